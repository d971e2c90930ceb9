//! Requests, and their sequential semantics.

use proofmark_model_parts::Few;

/// The value of a key: the ID of the request that has written it, or 0.
pub type Value = u16;

/// A transaction. It reads the key of each participant, compares some of them, and writes its ID to others.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Request {
    /// The request's ID, from 1, which also names its session.
    pub id: Value,
    /// The participant to which the client sends it, each time.
    pub coordinator: u8,
    /// The shards whose keys it reads.
    pub participants: Few,
    /// The participants whose values must exceed `above`.
    pub compares: Few,
    /// The value with which it compares.
    pub above: Value,
    /// The participants that write if all comparisons hold.
    pub success: Few,
    /// The participants that write otherwise.
    pub failure: Few,
}

/// A branch of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Branch {
    /// All comparisons hold.
    Success,
    /// One of them does not hold.
    Failure,
}

/// The answer to a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Outcome {
    /// The request has taken this branch, and read these values. The value is 0 for a shard that is not a participant.
    Committed(Branch, [Value; MOST_SHARDS]),
    /// The request has had no effect, and never will.
    Aborted,
}

/// The part of a request that concerns one shard: the value that each branch writes, if any.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Work {
    /// The write if all comparisons hold.
    pub success: Option<Value>,
    /// The write otherwise.
    pub failure: Option<Value>,
}

impl Request {
    /// Returns whether it concerns only its coordinator's shard.
    pub fn is_local(self) -> bool {
        self.participants.len() == 1
    }

    /// Returns whether either branch writes.
    pub fn writes(self) -> bool {
        !self.success.union(self.failure).is_empty()
    }

    /// Returns the request's outcome if the keys have these values.
    pub fn outcome(self, values: [Value; MOST_SHARDS]) -> Outcome {
        let holds = self.compares.iter().all(|i| values[i] > self.above);
        let read = std::array::from_fn(|i| if self.participants.contains(i) { values[i] } else { 0 });
        Outcome::Committed(if holds { Branch::Success } else { Branch::Failure }, read)
    }

    /// Returns the shards that write if it has this outcome.
    pub fn writers(self, outcome: Outcome) -> Few {
        match outcome {
            Outcome::Committed(Branch::Success, _) => self.success,
            Outcome::Committed(Branch::Failure, _) => self.failure,
            Outcome::Aborted => Few::NONE,
        }
    }

    pub(super) fn work(self, i: usize) -> Work {
        let write = |writers: Few| writers.contains(i).then_some(self.id);
        Work { success: write(self.success), failure: write(self.failure) }
    }
}

impl Outcome {
    pub(super) fn branch(self) -> Option<Branch> {
        if let Self::Committed(branch, _) = self { Some(branch) } else { None }
    }
}

impl Work {
    /// The lock is exclusive if either branch writes, and shared otherwise.
    pub(super) fn is_exclusive(self) -> bool {
        self.success.or(self.failure).is_some()
    }

    pub(super) fn conflicts_with(self, other: Self) -> bool {
        self.is_exclusive() || other.is_exclusive()
    }

    pub(super) fn write(self, branch: Branch) -> Option<Value> {
        if branch == Branch::Success { self.success } else { self.failure }
    }
}

/// The greatest number of shards.
pub const MOST_SHARDS: usize = 3;
