//! Sums up the runs, and finds what they have not tested.

pub(super) mod gaps;

use super::graph::{Edge, Graph};
use super::job::Finished;
use super::kinds::{Kind, MAX_KINDS};
use super::moves::Moves;
use super::record::Pace;
use crate::runs::coverage::Coverage;
use foldhash::fast::FixedState;
use proofmark_check::text::plural;
use proofmark_vocabulary::Describe;
use std::collections::HashSet;

/// The sum of the runs so far.
pub(super) struct Tally<'a> {
    graph: &'a Graph,
    /// The properties that the model is known to violate. The code need not reach their goals.
    expected_failures: &'a [String],
    pub(super) runs: u64,
    pub(super) steps: u64,
    /// Number of runs with generated actions, and of their steps.
    generated_runs: u64,
    pub(super) generated: u64,
    /// Whether a result was checked or a state rejected.
    pub(super) is_selective: bool,
    /// Whether a run has let the background tasks fall behind.
    pub(super) has_hurried: bool,
    /// Whether the comparisons of a run have ruled out its initial state.
    has_left_initial: bool,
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
    pub(super) fn new(graph: &'a Graph, expected_failures: &'a [String]) -> Self {
        let mut kinds: Vec<_> = graph.kinds.iter().map(|kind| (kind.clone(), Moves::default())).collect();
        let switched_off = graph.model.switched_off();
        for (kind, _) in &mut kinds {
            kind.is_required &= !switched_off.contains(&&*kind.name);
        }
        let edges = vec![EdgeUse::default(); graph.edges.len()];
        Self {
            graph,
            expected_failures,
            runs: 0,
            steps: 0,
            generated_runs: 0,
            generated: 0,
            is_selective: false,
            has_hurried: false,
            has_left_initial: false,
            edges,
            taken_keys: HashSet::default(),
            kinds,
        }
    }

    pub(super) fn add(&mut self, run: &Finished) {
        self.runs += 1;
        self.steps += run.steps;
        if run.record.is_generated {
            self.generated_runs += 1;
            self.generated += run.steps;
        }
        self.is_selective |= run.is_selective;
        self.has_hurried |= run.record.pace == Pace::Hurried;
        self.has_left_initial |= run.has_left_initial;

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
            if let Some(index) = run.own_kinds.as_ref().map_or(Some(index), |kinds| self.merge(&kinds[index])) {
                self.kinds[index].1 += *moves;
            }
        }
    }

    /// Adds a kind of another graph, and returns its index, unless it is nested and there are too many.
    fn merge(&mut self, other: &Kind) -> Option<usize> {
        let is_same = |kind: &Kind| kind.name == other.name && kind.is_nested == other.is_nested;
        let Some(index) = self.kinds.iter().position(|(kind, _)| is_same(kind)) else {
            if other.is_nested && self.kinds.len() >= MAX_KINDS {
                return None;
            }
            self.kinds.push((other.clone(), Moves::default()));
            return Some(self.kinds.len() - 1);
        };
        let (kind, _) = &mut self.kinds[index];
        kind.is_required |= other.is_required && other.is_enabled;
        kind.is_enabled |= other.is_enabled;
        kind.has_excluded |= other.has_excluded;
        kind.has_change |= other.has_change;
        kind.has_internal_change |= other.has_internal_change;
        Some(index)
    }

    /// Returns the numbers of all moves.
    fn total(&self) -> Moves {
        let mut total = Moves::default();
        for (_, moves) in self.kinds.iter().filter(|(kind, _)| !kind.is_nested) {
            total += *moves;
        }
        total
    }

    /// Returns the edges of states that the code may have reached, which no run could request.
    pub(super) fn withheld(&self) -> impl Iterator<Item = &Edge> {
        let edges = self.graph.edges.iter().zip(&self.edges);
        edges.filter(|(_, used)| used.was_withheld && !used.was_requested).map(|(edge, _)| edge)
    }

    pub(super) fn coverage(&self, is_complete: bool) -> Coverage {
        let graph = self.graph;
        let mut coverage = Coverage { is_complete, steps: self.steps, runs: self.runs, ..Coverage::default() };
        coverage.generated = self.generated;
        coverage.taken = self.taken_keys.len() as u64;
        let mut known = 0;
        for edge in graph.edges.iter().filter(|edge| edge.is_transition()) {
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
        for (kind, moves) in self.kinds.iter().filter(|(kind, _)| !kind.is_nested) {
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
        if let Some(names) = self.outer_names(|kind, _| kind.has_excluded) {
            if coverage.excluded == 0 && graph.roles.generator.is_some() {
                lines.push(format!("excluded: the generated actions of {names}"));
            } else {
                lines.push(format!("excluded: {} of {names}", transitions(coverage.excluded)));
            }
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
        let is_unseen = |kind: &Kind, moves: &Moves| {
            (is_internal(kind) && moves.taken == 0) || gaps::is_unseen_internal(kind, moves)
        };
        if let Some(names) = self.names(is_unseen) {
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
            if edge.is_transition() && !used.is_taken && !graph.usage(edge.action).is_excluded() {
                names.insert(&graph.kinds[graph.kind(edge.action)].name);
            }
        }
        self.outer_names(|kind, _| names.contains(&*kind.name)).unwrap_or_default()
    }

    fn outer_names(&self, selects: impl Fn(&Kind, &Moves) -> bool) -> Option<String> {
        self.names(|kind, moves| !kind.is_nested && selects(kind, moves))
    }

    /// Returns a list of the selected kinds, if there are any.
    fn names(&self, selects: impl Fn(&Kind, &Moves) -> bool) -> Option<String> {
        let names: Vec<_> = self.outermost(selects).iter().map(|name| format!("`{name}`")).collect();
        if names.is_empty() { None } else { Some(names.join(", ")) }
    }

    /// Returns the names of the selected kinds. A kind stands for those that are nested in it.
    fn outermost(&self, selects: impl Fn(&Kind, &Moves) -> bool) -> Vec<&str> {
        let selected: Vec<_> = self.kinds.iter().filter(|(kind, moves)| selects(kind, moves)).collect();
        let outermost = selected.iter().filter(|(kind, _)| !selected.iter().any(|(other, _)| kind.is_within(other)));
        outermost.map(|(kind, _)| &*kind.name).collect()
    }
}

/// Number of transitions that a long sample counts. They take about 150 MB.
const MAX_KEYS: usize = 10_000_000;
