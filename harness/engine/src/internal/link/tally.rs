//! Sums up the runs, and finds what they have not tested.

use super::graph::{Edge, Graph, Kind};
use super::roles::Role;
use super::run::{Context, Finished, Moves};
use crate::driver::Coverage;
use foldhash::fast::FixedState;
use proofmark_check::text::plural;
use proofmark_vocabulary::Describe;
use std::collections::HashSet;

/// The sum of the runs so far.
pub(super) struct Tally<'a> {
    graph: &'a Graph,
    pub(super) runs: u64,
    pub(super) steps: u64,
    /// Whether a result was checked or a state rejected.
    pub(super) is_selective: bool,
    /// The use of each edge of the shared graph.
    edges: Vec<EdgeUse>,
    /// The keys of the edges that were taken in other graphs.
    taken_keys: HashSet<u64, FixedState>,
    /// The kinds of the shared graph, in its order, and then all others.
    kinds: Vec<(Kind, Moves)>,
}

#[derive(Clone, Copy, Default)]
struct EdgeUse {
    is_taken: bool,
    /// Whether the edge was among the doubts of a run, in each of these ways.
    was_withheld: bool,
    was_requested: bool,
}

impl<'a> Tally<'a> {
    pub(super) fn new(context: &'a Context) -> Self {
        let graph = &context.graph;
        let mut kinds: Vec<_> = graph.kinds.iter().map(|kind| (kind.clone(), Moves::default())).collect();
        let switched_off = context.link.model.switched_off();
        for (kind, _) in &mut kinds {
            kind.is_required &= !switched_off.contains(&&*kind.name);
        }
        let edges = vec![EdgeUse::default(); graph.edges.len()];
        Self { graph, runs: 0, steps: 0, is_selective: false, edges, taken_keys: HashSet::default(), kinds }
    }

    pub(super) fn add(&mut self, run: &Finished) {
        self.runs += 1;
        self.steps += run.steps;
        self.is_selective |= run.is_selective;

        if run.own_kinds.is_none() {
            for &edge in &run.taken {
                self.edges[edge as usize].is_taken = true;
            }
            for &edge in &run.doubts.withheld {
                self.edges[edge as usize].was_withheld = true;
            }
            for &edge in &run.doubts.requested {
                self.edges[edge as usize].was_requested = true;
            }
        } else if self.taken_keys.len() < MAX_KEYS {
            self.taken_keys.extend(&run.taken);
        }

        for (index, moves) in run.moves.iter().enumerate() {
            let index = run.own_kinds.as_ref().map_or(index, |kinds| self.merge(&kinds[index]));
            let (_, sum) = &mut self.kinds[index];
            sum.taken += moves.taken;
            sum.refused += moves.refused;
            sum.ignored += moves.ignored;
        }
    }

    /// Adds a kind of another graph, and returns its index.
    fn merge(&mut self, other: &Kind) -> usize {
        let Some(index) = self.kinds.iter().position(|(kind, _)| kind.name == other.name) else {
            self.kinds.push((other.clone(), Moves::default()));
            return self.kinds.len() - 1;
        };
        let (kind, _) = &mut self.kinds[index];
        kind.is_required |= other.is_required && other.is_enabled;
        kind.is_enabled |= other.is_enabled;
        kind.has_excluded |= other.has_excluded;
        index
    }

    /// Returns the reason why the actions make the result vacuous, with advice, if they do.
    pub(super) fn untested_actions(&self) -> Option<String> {
        let has_run =
            |kind: &Kind, moves: &Moves| moves.taken > 0 || (!kind.is_enabled && moves.refused + moves.ignored > 0);
        if let Some(names) = self.names(|kind, moves| kind.is_required && !kind.is_enabled && !has_run(kind, moves)) {
            return Some(format!("the model never enables {names}\nChange its constants, or `exclude` such actions."));
        }
        if let Some(names) = self.names(|kind, moves| kind.is_required && !has_run(kind, moves)) {
            return Some(format!(
                "the code never took {names}\nIf it cannot, or only after excluded actions, `exclude` such actions."
            ));
        }
        if self.steps == 0 {
            return Some(
                "no action was requested\nCheck the initial states, the boundary and the exclusions.".to_owned(),
            );
        }

        let roles = &self.graph.roles;
        if !roles.forbidden.is_empty() && self.kinds.iter().all(|(_, moves)| moves.refused == 0) {
            return Some("no forbidden action was tried\nList one in `try_forbidden` that is not enabled.".to_owned());
        }
        if roles.has(Role::TriedIfIgnored) && self.kinds.iter().all(|(_, moves)| moves.ignored == 0) {
            return Some("no ignored action was tried\nSelect one in `try_ignored` that has no next state.".to_owned());
        }
        None
    }

    /// Returns the edges of states that the code may have reached, which no run could request.
    pub(super) fn withheld(&self) -> impl Iterator<Item = &Edge> {
        let edges = self.graph.edges.iter().zip(&self.edges);
        edges.filter(|(_, used)| used.was_withheld && !used.was_requested).map(|(edge, _)| edge)
    }

    pub(super) fn coverage(&self, is_complete: bool) -> Coverage {
        let graph = self.graph;
        let mut coverage = Coverage { is_complete, steps: self.steps, runs: self.runs, ..Coverage::default() };
        coverage.taken = self.taken_keys.len() as u64;
        let mut known = 0;
        for edge in graph.edges.iter().filter(|edge| graph.is_transition(edge)) {
            known += 1;
            if self.edges[edge.id as usize].is_taken {
                coverage.taken += 1;
            } else if graph.usage(edge.action).is_excluded() {
                coverage.excluded += 1;
            }
        }
        if graph.is_whole() {
            coverage.transitions = Some(known);
        }
        for (kind, moves) in &self.kinds {
            coverage.refused += moves.refused;
            coverage.ignored += moves.ignored;
            if kind.is_enabled {
                coverage.actions.insert(kind.name.to_string(), moves.taken);
            }
        }
        coverage.reservations = self.reservations(&coverage, known);
        coverage
    }

    fn reservations(&self, coverage: &Coverage, known: u64) -> Vec<String> {
        let graph = self.graph;
        let at_least = if graph.is_whole() { "" } else { "at least " };
        let transitions = |number: u64| format!("{at_least}{}", plural(number as usize, "transition", "transitions"));
        let mut lines = Vec::new();

        if !graph.is_whole() {
            lines.push(format!("the model has {}", transitions(known.max(coverage.taken))));
        }
        if self.taken_keys.len() >= MAX_KEYS {
            lines.push("the code took more transitions than were counted".to_owned());
        }
        if let Some(names) = self.names(|kind, _| kind.has_excluded) {
            lines.push(format!("excluded: {} of {names}", transitions(coverage.excluded)));
        }
        let others = known.saturating_sub(coverage.taken + coverage.excluded);
        if coverage.is_complete && others > 0 {
            let reason = if graph.roles.is_deterministic() {
                "only excluded actions lead to"
            } else {
                "the code did not choose or reach"
            };
            lines.push(format!("not taken: {} that {reason}, of {}", transitions(others), self.kinds_not_taken()));
        }

        let is_internal = |kind: &Kind| kind.is_enabled && !kind.is_required && !kind.has_excluded;
        if let Some(names) = self.names(|kind, moves| is_internal(kind) && moves.taken == 0) {
            lines.push(format!("never seen: the internal {names}; the code's sizes may be larger than the model's"));
        }
        let withheld = self.withheld().count();
        if withheld > 0 {
            let actions = plural(withheld, "action", "actions");
            lines.push(format!("not requested: {actions} of states that the comparisons do not tell apart"));
        }
        if graph.leaving > 0 {
            let steps = plural(graph.leaving as usize, "step that leaves", "steps that leave");
            lines.push(format!("not requested: {at_least}{steps} the boundary"));
        }
        lines
    }

    /// Returns the names of the kinds that have a transition that is neither taken nor excluded.
    fn kinds_not_taken(&self) -> String {
        let graph = self.graph;
        let mut names: HashSet<&str, FixedState> = HashSet::default();
        for (edge, used) in graph.edges.iter().zip(&self.edges) {
            if graph.is_transition(edge) && !used.is_taken && !graph.usage(edge.action).is_excluded() {
                names.insert(&graph.kinds[graph.kind(edge.action)].name);
            }
        }
        self.names(|kind, _| names.contains(&*kind.name)).unwrap_or_default()
    }

    /// Returns the names of the selected kinds, if there are any.
    fn names(&self, selects: impl Fn(&Kind, &Moves) -> bool) -> Option<String> {
        let selected = self.kinds.iter().filter(|(kind, moves)| selects(kind, moves));
        let names: Vec<_> = selected.map(|(kind, _)| format!("`{}`", kind.name)).collect();
        if names.is_empty() { None } else { Some(names.join(", ")) }
    }
}

/// Number of transitions that a long sample counts. They take about 150 MB.
const MAX_KEYS: usize = 10_000_000;
