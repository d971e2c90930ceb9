//! Atomic commitment: Bernstein, Hadzilacos and Goodman, *Concurrency Control and Recovery in Database Systems* (1987),
//! section 7.3. AC1 to AC3 are its safety rules.

use crate::monitors::Violation;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;

/// The phase that a node has reached in a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Phase {
    /// It has voted yes, and does not know the decision.
    Prepared,
    /// It has committed.
    Committed,
    /// It has aborted, or voted no.
    Aborted,
}

/// Requires that one transaction commits everywhere or nowhere.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct AtomicCommitment<N = usize> {
    /// The participants that have not voted yes.
    missing_votes: BTreeSet<N>,
    /// The decision of each node that has one. They are all the same.
    decisions: BTreeMap<N, Phase>,
}

impl<N: Copy + Display + Ord> AtomicCommitment<N> {
    /// Returns the monitor of a transaction that needs the votes of these nodes. Others, such as a coordinator, may
    /// decide too.
    pub fn new(participants: impl IntoIterator<Item = N>) -> Self {
        Self { missing_votes: participants.into_iter().collect(), decisions: BTreeMap::new() }
    }

    /// Observes the phase of a node.
    ///
    /// A repeated observation changes nothing. Nor does a node that is prepared again after its decision: under presumed
    /// abort it may forget an abort, and must then reach the same decision again.
    ///
    /// # Errors
    /// `AC2 stability` if it reverses its decision, `AC1 agreement` if another node has decided otherwise, and
    /// `AC3 commit validity` if it commits before all participants have voted yes.
    pub fn observe(&mut self, node: N, phase: Phase) -> Result<(), Violation> {
        let (verb, opposite) = match phase {
            Phase::Committed => ("commits", "aborted"),
            Phase::Aborted => ("aborts", "committed"),
            Phase::Prepared => {
                if !self.decisions.contains_key(&node) {
                    self.missing_votes.remove(&node);
                }
                return Ok(());
            }
        };

        if self.decision_of(node).is_some_and(|own| own != phase) {
            return Err(Violation {
                rule: "AC2 stability",
                detail: format!("node {node} {verb} after it has {opposite}"),
            });
        }
        if let Some((other, &decision)) = self.decisions.first_key_value()
            && decision != phase
        {
            let detail = format!("node {node} {verb}, but node {other} has {opposite}");
            return Err(Violation { rule: "AC1 agreement", detail });
        }
        if phase == Phase::Committed
            && let Some(other) = self.missing_votes.first()
        {
            let detail = format!("node {node} commits, but node {other} has not voted yes");
            return Err(Violation { rule: "AC3 commit validity", detail });
        }

        self.decisions.insert(node, phase);
        Ok(())
    }

    /// Returns the decision, if any node has reached one.
    pub fn decision(&self) -> Option<Phase> {
        self.decisions.values().next().copied()
    }

    /// Returns the decision of one node.
    pub fn decision_of(&self, node: N) -> Option<Phase> {
        self.decisions.get(&node).copied()
    }
}
