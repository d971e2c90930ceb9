//! Counts what a run has done with each kind of action.

use super::graph::{Edge, Graph};
use super::record::{Manner, Move, Record};
use std::ops::AddAssign;

/// Numbers of moves of one kind.
#[derive(Clone, Copy, Default)]
pub(super) struct Moves {
    pub(super) taken: u64,
    /// The taken ones that have changed the state, and those whose action is internal.
    pub(super) changes: u64,
    pub(super) internal: u64,
    pub(super) refused: u64,
    pub(super) ignored: u64,
    /// The requests that would have changed the state, and for which the code chose another action.
    pub(super) declined: u64,
    /// The declined ones whose replacement has changed the state too.
    pub(super) replaced: u64,
}

impl Moves {
    /// Adds a move along an edge to the numbers of the graph's kinds.
    pub(super) fn count(of_kinds: &mut [Self], graph: &Graph, record: &Record, passed: &Move, edge: &Edge) {
        let facts = graph.facts(edge.action);
        let is_internal = facts.usage.is_internal();
        of_kinds[facts.kind].add_move(passed.manner, edge, is_internal);
        for &kind in &facts.nested_kinds {
            of_kinds[kind].add_move(passed.manner, edge, is_internal);
        }

        if matches!(passed.manner, Manner::Chosen) {
            let request = &record.requests[passed.step - 1];
            let is_declined = |other: &&Edge| other.is_change() && graph.action(other.action) == request;
            if let Some(declined) = graph.edges_of(edge.from).iter().find(is_declined) {
                for kind in graph.kinds_of(declined.action) {
                    of_kinds[kind].declined += 1;
                    of_kinds[kind].replaced += u64::from(edge.is_change());
                }
            }
        }
    }

    fn add_move(&mut self, manner: Manner, edge: &Edge, is_internal: bool) {
        match manner {
            Manner::Refused => self.refused += 1,
            Manner::Ignored => self.ignored += 1,
            Manner::Requested | Manner::Chosen | Manner::Internal => {
                self.taken += 1;
                self.changes += u64::from(edge.is_change());
                self.internal += u64::from(is_internal);
            }
        }
    }
}

impl AddAssign for Moves {
    fn add_assign(&mut self, other: Self) {
        self.taken += other.taken;
        self.changes += other.changes;
        self.internal += other.internal;
        self.refused += other.refused;
        self.ignored += other.ignored;
        self.declined += other.declined;
        self.replaced += other.replaced;
    }
}
