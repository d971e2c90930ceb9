//! The states of the model that explain a run.
//!
//! A step of the code is explained by any number of internal steps, then the requested action or one that the code may
//! choose instead, and then internal steps again.

use super::graph::{ActionId, Edge, EdgeId, Graph, RunGraph, StateId, Status};
use super::record::{Cause, Manner, Move, MoveId, Record};
use super::roles::Initiative;
use super::roles::Role;
use foldhash::fast::FixedState;
use std::collections::HashSet;

/// The behaviours of the model that explain a run so far.
pub(super) struct Candidates {
    /// The behaviours, simplest first. It is never empty. Between steps, no two end in the same state.
    pub(super) all: Vec<Candidate>,
    /// Whether internal steps beyond the boundary might explain the run too. They may lead back inside, to a state
    /// that is no candidate, so it stays true for the rest of the run.
    pub(super) is_truncated: bool,
    pub(super) doubts: Doubts,
    /// Scratch space for the states that a search has seen.
    seen: HashSet<StateId, FixedState>,
}

/// The requests of states that the code may have been in. They are kept only if there can be several such states.
#[derive(Default)]
pub(super) struct Doubts {
    /// The edges that could not be requested, since another candidate did not allow their action.
    pub(super) withheld: HashSet<EdgeId, FixedState>,
    /// The edges that were requested.
    pub(super) requested: Vec<EdgeId>,
}

/// A behaviour of the model.
#[derive(Clone, Copy)]
pub(super) struct Candidate {
    /// The last state.
    pub(super) state: StateId,
    /// The last move; `None` at the initial state.
    pub(super) tip: Option<MoveId>,
    /// Number of choices and internal steps.
    cost: u32,
    /// The start, action and manner of the last move, if there is one.
    pub(super) before: StateId,
    pub(super) action: ActionId,
    pub(super) manner: Manner,
}

impl Candidates {
    pub(super) fn new(initial: impl IntoIterator<Item = StateId>) -> Self {
        let start = |state| Candidate { state, tip: None, cost: 0, before: state, action: 0, manner: Manner::Ignored };
        let all = initial.into_iter().map(start).collect();
        Self { all, is_truncated: false, doubts: Doubts::default(), seen: HashSet::default() }
    }

    pub(super) fn states(&self) -> Vec<StateId> {
        self.all.iter().map(|candidate| candidate.state).collect()
    }

    /// Returns a fingerprint of the set of states.
    pub(super) fn key(&self, graph: &RunGraph<'_>) -> u64 {
        match self.all[..] {
            [only] => graph.state_key(only.state),
            ref all => all.iter().fold(0, |sum, candidate| sum.wrapping_add(graph.state_key(candidate.state))),
        }
    }

    /// Returns the state of the code, if that is known and no internal step can change it.
    pub(super) fn only_state(&self, graph: &Graph) -> Option<StateId> {
        match self.all[..] {
            [only] if !graph.roles.has_internal_steps() => Some(only.state),
            _ => None,
        }
    }

    /// Returns the state whose requests are exactly those of the run, if there is one.
    pub(super) fn sole_state(&self, graph: &Graph) -> Option<StateId> {
        match self.all[..] {
            [only] if !graph.roles.has(Role::InternalOnDemand) => Some(only.state),
            _ => None,
        }
    }

    /// Lists the actions that can be requested whichever state the code is in. For any other, correct code could do
    /// anything. The order depends only on the set of states.
    pub(super) fn requests(&mut self, graph: &RunGraph<'_>, requests: &mut Vec<ActionId>) {
        requests.clear();
        if let Some(state) = self.sole_state(graph) {
            requests.extend_from_slice(graph.requests_of(state));
            return;
        }

        let offers: Vec<_> = self.all.iter().map(|candidate| offer(graph, candidate.state, &mut self.seen)).collect();
        requests.extend(offers.iter().flatten().filter(|edge| edge.is_request).map(|edge| edge.action));
        requests.sort_unstable();
        requests.dedup();

        for (candidate, edges) in self.all.iter().zip(&offers) {
            requests.retain(|&request| {
                edges.binary_search_by_key(&request, |edge| edge.action).is_ok()
                    || edges.iter().any(|edge| is_same_call(graph, request, edge))
                    || may_be_done(graph, request, candidate.state)
            });
        }

        let withheld =
            offers.iter().flatten().filter(|edge| edge.is_request && requests.binary_search(&edge.action).is_err());
        self.doubts.withheld.extend(withheld.map(|edge| edge.id));
    }

    /// Returns whether [`Self::requests`] would list an action.
    pub(super) fn allow(&mut self, graph: &RunGraph<'_>, action: ActionId) -> bool {
        if let Some(state) = self.sole_state(graph) {
            return graph.requests_of(state).contains(&action);
        }
        let mut requests = Vec::new();
        self.requests(graph, &mut requests);
        requests.contains(&action)
    }

    /// Extends the behaviours up to the action that answers a request, which [`Self::requests`] has listed.
    pub(super) fn request(
        &mut self,
        graph: &mut RunGraph<'_>,
        request: ActionId,
        record: &mut Record,
    ) -> Result<(), Cause> {
        if !graph.roles.is_deterministic() {
            self.note_request(graph, request);
        } else if let [only] = &mut self.all[..]
            && let Some(edge) = graph.edge_of(only.state, request)
        {
            *only = only.then(graph, request, Some(edge), manner_of_request(edge), record);
            return Ok(());
        }
        self.add_internal_steps(graph, record)?;

        let has_choices = !graph.roles.choices.is_empty();
        for candidate in std::mem::take(&mut self.all) {
            let requested = graph.edge_of(candidate.state, request).copied();
            let answers = if has_choices { graph.edges_of(candidate.state) } else { requested.as_slice() };
            for edge in answers {
                if let Some(manner) = manner(graph, request, edge) {
                    self.all.push(candidate.then(graph, edge.action, Some(edge), manner, record));
                }
            }
            if requested.is_none() && may_be_done(graph, request, candidate.state) {
                self.all.push(candidate.then(graph, request, None, Manner::Ignored, record));
            }
        }

        // The code must not refuse or ignore a request that it can enable.
        if graph.roles.has(Role::InternalOnDemand) {
            let enables = |edge: &&Edge| edge.action == request && edge.status == Status::Enabled;
            self.all.retain(|candidate| {
                !matches!(candidate.manner, Manner::Refused | Manner::Ignored)
                    || !offer(graph, candidate.state, &mut self.seen).iter().any(enables)
            });
        }
        self.all.sort_by_key(|candidate| candidate.cost);
        Ok(())
    }

    fn note_request(&mut self, graph: &Graph, request: ActionId) {
        let id_if_requested = |edge: &Edge| if edge.action == request { Some(edge.id) } else { None };
        for candidate in &self.all {
            if graph.roles.has(Role::InternalOnDemand) {
                let edges = offer(graph, candidate.state, &mut self.seen);
                self.doubts.requested.extend(edges.into_iter().filter_map(id_if_requested));
            } else {
                self.doubts.requested.extend(graph.edge_of(candidate.state, request).map(|edge| edge.id));
            }
        }
    }

    /// Adds the behaviours that continue with internal steps, keeps one for each state, and computes the edges of those
    /// states.
    pub(super) fn add_internal_steps(&mut self, graph: &mut RunGraph<'_>, record: &mut Record) -> Result<(), Cause> {
        if let Some(state) = self.only_state(graph) {
            graph.expand(state);
            return Ok(());
        }

        let has_internal_steps = graph.roles.has_internal_steps();
        self.seen.clear();
        let mut given = std::mem::take(&mut self.all).into_iter().peekable();
        let mut next = 0;
        loop {
            // Behaviours join in the order of their cost, so each state keeps its simplest one.
            let limit = self.all.get(next).map_or(u32::MAX, |candidate| candidate.cost + 1);
            if let Some(candidate) = given.next_if(|candidate| candidate.cost <= limit) {
                if self.seen.insert(candidate.state) {
                    self.all.push(candidate);
                }
                continue;
            }

            let Some(&candidate) = self.all.get(next) else { return Ok(()) };
            if next == MAX_CANDIDATES {
                return Err(Cause::TooManyStates);
            }
            graph.expand(candidate.state);
            self.is_truncated |= has_internal_steps && !graph.is_inside(candidate.state);
            for edge in graph.edges_of(candidate.state) {
                if graph.usage(edge.action).is_internal() && self.seen.insert(edge.to) {
                    self.all.push(candidate.then(graph, edge.action, Some(edge), Manner::Internal, record));
                }
            }
            next += 1;
        }
    }

    /// Keeps the behaviours that pass a test, and returns true. If none does, keeps all and returns false.
    pub(super) fn narrow(&mut self, passes: &dyn Fn(&Candidate) -> bool) -> bool {
        if let [only] = &self.all[..] {
            return passes(only);
        }

        let mut kept = 0;
        for index in 0..self.all.len() {
            if passes(&self.all[index]) {
                self.all[kept] = self.all[index];
                kept += 1;
            }
        }
        if kept > 0 {
            self.all.truncate(kept);
        }
        kept > 0
    }
}

impl Candidate {
    /// Returns this behaviour with one more move.
    fn then(self, graph: &Graph, action: ActionId, edge: Option<&Edge>, manner: Manner, record: &mut Record) -> Self {
        let tip = Some(record.moves.len() as MoveId);
        let is_unrequested = matches!(manner, Manner::Chosen | Manner::Internal);
        record.moves.push(Move {
            parent: self.tip,
            unrequested: if is_unrequested { Some(graph.action(action).clone()) } else { None },
            edge: edge.map(|edge| edge.id),
            manner,
            step: record.requests.len(),
        });
        let cost = self.cost + u32::from(is_unrequested);
        Self { state: edge.map_or(self.state, |edge| edge.to), tip, cost, before: self.state, action, manner }
    }
}

/// Returns the edges within the boundary from a state, and from those that steps on demand lead to, sorted by action.
fn offer<'a>(graph: &'a Graph, state: StateId, seen: &mut HashSet<StateId, FixedState>) -> Vec<&'a Edge> {
    seen.clear();
    let mut edges: Vec<_> = graph.edges_of(state).iter().collect();
    let mut next = 0;
    while let Some(edge) = edges.get(next) {
        if graph.usage(edge.action).initiative == Initiative::OnDemand && edge.to != state && seen.insert(edge.to) {
            // Nothing makes the code take a step only to refuse or ignore a request.
            edges.extend(graph.edges_of(edge.to).iter().filter(|edge| edge.status == Status::Enabled));
        }
        next += 1;
    }
    edges.retain(|edge| graph.is_inside(edge.to));
    edges.sort_unstable_by_key(|edge| edge.action);
    edges
}

/// Returns how an edge answers a request, if it does.
fn manner(graph: &Graph, request: ActionId, edge: &Edge) -> Option<Manner> {
    if edge.action == request {
        return Some(manner_of_request(edge));
    }
    let is_chosen =
        edge.status == Status::Enabled && graph.roles.may_choose(graph.action(request), graph.action(edge.action));
    is_chosen.then_some(Manner::Chosen)
}

/// Returns how an edge answers a request for its own action.
fn manner_of_request(edge: &Edge) -> Manner {
    match edge.status {
        Status::Enabled => Manner::Requested,
        Status::Forbidden => Manner::Refused,
        Status::Ignored => Manner::Ignored,
    }
}

/// Returns whether a request and an enabled action are outcomes of one call, since each may be chosen for the other.
fn is_same_call(graph: &Graph, request: ActionId, edge: &Edge) -> bool {
    manner(graph, request, edge) == Some(Manner::Chosen)
        && graph.roles.may_choose(graph.action(edge.action), graph.action(request))
}

/// Returns whether a request that is not enabled in a state may change nothing, since the code can take it by itself.
fn may_be_done(graph: &Graph, request: ActionId, state: StateId) -> bool {
    graph.usage(request).is_internal() && graph.is_inside(state)
}

/// Number of states that may explain a run. Internal steps can lead to infinitely many.
pub(super) const MAX_CANDIDATES: usize = 10_000;
