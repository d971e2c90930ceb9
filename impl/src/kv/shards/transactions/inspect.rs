//! Read-only views of the state that the conformance checks compare with the model.

use super::{AttemptId, Leader, Operation, Origin, Reads, Shard};
use crate::kv::Outcome;
use crate::kv::shards::ShardId;

/// An attempt without an outcome, as its coordinator has it.
#[derive(Debug)]
#[non_exhaustive]
pub struct AttemptView<'a> {
    /// The attempt.
    pub id: AttemptId,
    /// The operation that gets the answer.
    pub origin: Origin,
    /// The participants that have voted yes, with their results.
    pub votes: Vec<(ShardId, &'a Reads)>,
    /// Whether it asks the participants in order.
    pub is_ordered: bool,
    /// Whether it has stopped collecting votes.
    pub is_deciding: bool,
}

impl Shard {
    /// Returns the number of takeovers.
    pub fn epoch(&self) -> u64 {
        self.epoch
    }

    /// Returns the attempts that have ended here, and are not behind a horizon.
    pub fn finished(&self) -> impl Iterator<Item = AttemptId> {
        self.finished.iter().copied()
    }

    /// Returns the latest horizon of each coordinator.
    pub fn horizons(&self) -> impl Iterator<Item = AttemptId> {
        self.horizons.values().copied()
    }

    /// Returns the ID of each session, in ascending order, with its last answer.
    pub fn answers(&self) -> impl Iterator<Item = (u64, &Outcome)> {
        self.sessions.last.iter().map(|(session, last)| (*session, &*last.outcome))
    }
}

impl Leader {
    /// Returns the ID of its next attempt, once it has taken over.
    pub fn next_attempt(&self) -> Option<AttemptId> {
        self.coordinator.as_ref().map(|coordinator| coordinator.next)
    }

    /// Returns its attempts without an outcome, in the order in which they began.
    pub fn attempts(&self) -> impl Iterator<Item = AttemptView<'_>> {
        self.coordinator.iter().flat_map(|coordinator| &coordinator.attempts).map(|(&id, attempt)| AttemptView {
            id,
            origin: attempt.origin,
            votes: attempt.reads(),
            is_ordered: attempt.is_ordered,
            is_deciding: attempt.is_deciding,
        })
    }

    /// Returns the writers that have acknowledged each decision.
    pub fn acknowledged(&self) -> impl Iterator<Item = (AttemptId, ShardId)> {
        self.coordinator.iter().flat_map(|coordinator| &coordinator.acknowledged).copied()
    }

    /// Returns the operations that wait for locks.
    pub fn waiting(&self) -> impl Iterator<Item = &Operation> {
        self.queue.0.iter().map(|waiter| &waiter.operation)
    }
}
