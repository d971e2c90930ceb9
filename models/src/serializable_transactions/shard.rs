//! The variables of one shard. All lists are sorted, so that equal states are equal values.

use super::{Branch, MOST_SHARDS, Outcome, Request, Value, Work};
use proofmark_model_parts::Few;

/// A shard. All but `coordinators` is in its replicated log, and survives a crash.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Shard {
    /// The value of its key.
    pub value: Value,
    /// The attempts that have a lock on it.
    pub prepared: Vec<(AttemptId, Work)>,
    /// The attempts that have ended here, unless they are behind their coordinator's horizon.
    pub finished: Vec<AttemptId>,
    /// For each coordinator, the epoch and the number of its latest horizon.
    pub horizons: [(u8, u8); MOST_SHARDS],
    /// The number of takeovers.
    pub epoch: u8,
    /// The commits that another shard may not have yet.
    pub decisions: Vec<(AttemptId, Decision)>,
    /// The answers to the requests that can write, by their IDs.
    pub sessions: Vec<(Value, Outcome)>,
    /// The memory of each leader that has taken over and not crashed. All but the last are deposed.
    pub coordinators: Vec<Coordinator>,
}

/// The name of an attempt. Those of one shard are ordered as they began.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct AttemptId {
    /// The shard that decides.
    pub coordinator: u8,
    /// The epoch of its leader.
    pub epoch: u8,
    /// The number of earlier attempts in `epoch`.
    pub number: u8,
}

/// A commit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Decision {
    /// The branch that takes effect.
    pub branch: Branch,
    /// The other shards in which it writes.
    pub writers: Few,
}

/// The memory of a leader.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Coordinator {
    /// The ID of its next attempt.
    pub next: AttemptId,
    /// The leader's attempts that have no outcome in the log.
    pub attempts: Vec<Attempt>,
}

/// An attempt to execute a request over several shards.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Attempt {
    /// The attempt's ID.
    pub id: AttemptId,
    /// The request.
    pub request: Request,
    /// Whether it asks the participants in ascending order, and waits for their locks.
    pub is_ordered: bool,
    /// The value with which each participant has voted yes.
    pub votes: [Option<Value>; MOST_SHARDS],
    /// The attempt's phase.
    pub phase: Phase,
}

/// The progress of an attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Phase {
    /// The coordinator collects votes.
    Voting,
    /// The coordinator has proposed this outcome to the log.
    Deciding(Outcome),
    /// The request is read-only, and waits for the confirmation that its coordinator still leads.
    Confirming,
}

impl Shard {
    /// Returns whether an attempt has no lock here, and never gets one.
    pub fn has_ended(&self, id: AttemptId) -> bool {
        !self.is_prepared(id) && (self.finished.contains(&id) || self.is_behind_horizon(id))
    }

    pub(super) fn is_prepared(&self, id: AttemptId) -> bool {
        find(&self.prepared, &id).is_some()
    }

    pub(super) fn is_behind_horizon(&self, id: AttemptId) -> bool {
        (id.epoch, id.number) < self.horizons[usize::from(id.coordinator)]
    }

    /// Returns the attempts whose locks conflict with the one that this work needs.
    pub(super) fn rivals(&self, work: Work) -> impl Iterator<Item = AttemptId> {
        self.prepared.iter().filter(move |(_, held)| held.conflicts_with(work)).map(|(id, _)| *id)
    }

    pub(super) fn coordinator(&self, epoch: u8) -> Option<&Coordinator> {
        self.coordinators.iter().find(|coordinator| coordinator.next.epoch == epoch)
    }

    pub(super) fn attempt(&self, id: AttemptId) -> Option<Attempt> {
        self.coordinator(id.epoch)?.attempts.iter().copied().find(|attempt| attempt.id == id)
    }
}

impl Coordinator {
    /// Returns the coordinator's first attempt without an outcome, which may be the next one.
    pub(super) fn horizon(&self) -> AttemptId {
        self.attempts.first().map_or(self.next, |attempt| attempt.id)
    }
}

impl Attempt {
    /// Returns the participants that were asked, and have not voted.
    pub fn awaited(&self) -> Few {
        self.asked().iter().filter(|&i| self.votes[i].is_none()).collect()
    }

    pub(super) fn asked(&self) -> Few {
        let count = if self.is_ordered { self.votes.iter().flatten().count() + 1 } else { MOST_SHARDS };
        self.request.participants.iter().take(count).collect()
    }

    /// Returns the outcome that follows from the votes.
    pub(super) fn outcome(&self) -> Outcome {
        self.request.outcome(self.votes.map(Option::unwrap_or_default))
    }
}

/// Returns the value of a key in a list of pairs.
pub(super) fn find<K: PartialEq, V: Copy>(pairs: &[(K, V)], key: &K) -> Option<V> {
    pairs.iter().find(|(other, _)| other == key).map(|(_, value)| *value)
}

/// Adds a member to a sorted list, unless it is there.
pub(super) fn insert<T: Ord>(sorted: &mut Vec<T>, member: T) {
    if let Err(position) = sorted.binary_search(&member) {
        sorted.insert(position, member);
    }
}
