//! The states of a run with the variables that `==` omits.
//!
//! The graph keeps the first of all equal states. If `==` omits a variable, such as the last reply, that state has the
//! value from another path. So the comparisons get states that are computed along the run itself.

use super::candidates::Candidate;
use super::graph::{Graph, RunGraph, Status};
use super::panics;
use super::record::{Move, MoveId, Record};
use proofmark_check::AnyState;
use proofmark_check::distinct::same;
use proofmark_vocabulary::Model;
use std::collections::VecDeque;

/// The states around the latest moves of a run. It stays empty if the graph's states serve as well.
#[derive(Default)]
pub(super) struct ExactStates {
    /// The ID of the first move that is kept.
    first: usize,
    moves: VecDeque<Option<Ends>>,
}

struct Ends {
    before: AnyState,
    after: AnyState,
}

impl ExactStates {
    /// Computes the states of the record's new moves, and forgets those before the previous step.
    pub(super) fn follow(&mut self, graph: &RunGraph<'_>, record: &Record) {
        if !graph.may_omit_variables() {
            return;
        }
        for next in &record.moves[self.first + self.moves.len()..] {
            self.moves.push_back(self.take(graph, record, next));
        }
        while record.moves.get(self.first).is_some_and(|old| old.step + 1 < record.requests.len()) {
            self.moves.pop_front();
            self.first += 1;
        }
    }

    /// Returns the state before a candidate's last move.
    pub(super) fn before<'a>(&'a self, graph: &'a Graph, candidate: &Candidate) -> &'a AnyState {
        match self.get(candidate.tip) {
            Some(ends) => &ends.before,
            None => graph.state(candidate.before),
        }
    }

    /// Returns a candidate's last state.
    pub(super) fn after<'a>(&'a self, graph: &'a Graph, candidate: &Candidate) -> &'a AnyState {
        match self.get(candidate.tip) {
            Some(ends) => &ends.after,
            None => graph.state(candidate.state),
        }
    }

    fn get(&self, id: Option<MoveId>) -> Option<&Ends> {
        if self.moves.is_empty() {
            return None;
        }
        self.moves.get((id? as usize).checked_sub(self.first)?)?.as_ref()
    }

    fn take(&self, graph: &Graph, record: &Record, next: &Move) -> Option<Ends> {
        let edge = next.edge.map(|id| graph.edges[id as usize]);
        let before = match self.get(next.parent) {
            Some(parent) => parent.after.clone(),
            None => graph.state(edge?.from).clone(),
        };
        let Some(edge) = edge.filter(|edge| edge.status == Status::Enabled) else {
            return Some(Ends { after: before.clone(), before });
        };

        // Nothing bounds an omitted counter, so a long walk may overflow it. The run then continues with the graph's.
        let after = panics::tolerate(|| graph.model.next_state(&before, record.action_of(next).clone())).flatten();
        let stored = graph.state(edge.to);
        Some(Ends { before, after: after.filter(|after| same(after, stored)).unwrap_or_else(|| stored.clone()) })
    }
}
