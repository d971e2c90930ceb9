//! Transactions over shards: strict two-phase locking, and two-phase commit with presumed abort (Mohan, Lindsay and
//! Obermarck, *Transaction Management in the R\* Distributed Database Management System*, TODS 1986), in which each
//! participant and the coordinator are replicated (Corbett et al., *Spanner*, OSDI 2012, section 4.2).
//!
//! [`Shard`] is the replicated state. [`Leader`] is the rest, which is lost when a replica stops leading. Neither knows
//! how the log is replicated, or where a shard is. The order of fields and variants is part of the formats.

mod coordinator;
mod inspect;
mod leader;
mod locks;
mod queue;
mod quota;
mod sessions;
mod shard;
#[cfg(test)]
mod tests;
mod work;

pub use inspect::AttemptView;
pub use leader::{Leader, LeaderConfig};
pub(super) use quota::Allowance;
pub use shard::Shard;
pub use work::{Reads, Work, route};
pub(super) use work::{is_local, participants};

use super::ShardId;
use crate::kv::{Call, Limits, Outcome};
use proofmark_core::NodeId;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::sync::Arc;

/// One attempt to execute a request over several shards. Those of one coordinator are ordered as they began.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct AttemptId {
    /// The shard that decides.
    pub coordinator: ShardId,
    /// The number of takeovers in that shard's log when the attempt began.
    pub epoch: u64,
    /// The number of earlier attempts in that epoch.
    pub number: u64,
}

/// A message between the leaders of two shards, which may be the same. It may be lost, repeated or late.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Message {
    /// Asks a participant for its locks and its vote.
    Prepare(Prepare),
    /// Answers `Prepare`.
    Vote(AttemptId, Vote),
    /// Tells a participant that it can release its locks.
    Finish(Finish),
    /// The participant has logged a commit.
    Acknowledge(AttemptId),
    /// A prepared participant asks for the outcome.
    Inquire(AttemptId),
}

/// A request for a participant's vote.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Prepare {
    /// The attempt.
    pub attempt: AttemptId,
    /// The participant's part of the request.
    pub work: Arc<Work>,
    /// Whether the participant waits for locks, instead of voting no.
    pub waits: bool,
    /// The coordinator needs no more votes for its attempts before this one. So the participant refuses their
    /// prepares, and need not remember them.
    pub horizon: AttemptId,
}

/// A participant's answer to a prepare.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Vote {
    /// The prepare is in its log, and it keeps its locks until it hears from the coordinator.
    Yes {
        /// The results of its work.
        reads: Arc<Reads>,
        /// For a backup, the node that has pinned the shard's keys.
        pinned_at: Option<NodeId>,
    },
    /// Another attempt has a lock or waits for it, or this one has ended.
    No,
}

/// The end of an attempt at a participant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Finish {
    /// The attempt.
    pub attempt: AttemptId,
    /// The branch whose writes take effect. Without one, the attempt has aborted, or writes nothing in this shard.
    pub commit: Option<Branch>,
    /// The coordinator's horizon, as in [`Prepare`].
    pub horizon: AttemptId,
}

/// A branch of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Branch {
    /// The comparisons hold in all shards.
    Success,
    /// One of them does not hold.
    Failure,
}

/// A commit, which the coordinator keeps until all writers have acknowledged it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Decision {
    /// The branch that takes effect.
    pub branch: Branch,
    /// The shards in which that branch writes.
    pub writers: Vec<ShardId>,
}

/// A command for a shard's log.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Command {
    /// Executes a request within this shard. A read takes no entry.
    Execute(Call),
    /// Takes a participant's locks.
    Prepare(Prepare),
    /// Executes a participant's writes, if any, and releases its locks.
    Finish(Finish),
    /// Begins the next epoch. No attempt of an earlier one can commit after it.
    TakeOver(Limits),
    /// Commits an attempt, unless its epoch is over or its request already has an answer. It also finishes the attempt
    /// in the coordinator's own shard, if that is a writer.
    Decide {
        /// The attempt.
        attempt: AttemptId,
        /// The session of the request, and its number there.
        session: Option<(u64, u64)>,
        /// The answer to the request.
        outcome: Arc<Outcome>,
        /// The writes. Without any, the entry only records the answer.
        decision: Decision,
    },
    /// Confirms that the epoch of an attempt is not over. It takes no entry.
    Confirm(AttemptId),
    /// Forgets decisions that all writers have acknowledged.
    Forget(Vec<AttemptId>),
    /// Sets the replicas that the shard should have, unless it has a later version of them.
    Place {
        /// The version.
        version: u64,
        /// The IDs of the replicas.
        voters: BTreeSet<NodeId>,
    },
    /// Sets the floor of the revisions in a restored shard, unless it has one. The number is the leader's clock in
    /// microseconds since 1970.
    SetFloor(u64),
}

/// The result of a [`Command`].
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Output {
    /// The command has taken effect.
    Done,
    /// The request has this answer. For `Decide`, this attempt has committed.
    Answered(Outcome),
    /// `Decide` has changed nothing, since the request already had this answer.
    AnsweredBefore(Outcome),
    /// The participant has its locks.
    Prepared(Arc<Reads>),
    /// The command has changed nothing, since a prepared transaction has a lock that it needs.
    Locked,
    /// The command has changed nothing, since its attempt or its epoch is over, or the attempt is prepared with
    /// other work.
    Ended,
    /// This epoch has begun.
    Epoch(u64),
}

/// The operation of a client at the node that took it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Origin {
    /// The node.
    pub node: NodeId,
    /// The identifier of the operation there.
    pub id: u64,
}

/// A leader's answer to a request.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Answer {
    /// The request has this result.
    Done(Outcome),
    /// The leader has dropped this copy of the request. Another copy may still take effect.
    Busy,
    /// Answers `Snapshot`. The keys of all shards are pinned as they were at one moment.
    Pinned {
        /// The name of the pinned copies.
        attempt: AttemptId,
        /// The node that has the copy of each shard.
        nodes: Vec<NodeId>,
    },
}

/// A command that a leader wants its log to execute.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Operation {
    /// The receiver of the answer to `Execute`.
    pub origin: Option<Origin>,
    /// The command.
    pub command: Command,
}

/// The outputs of a leader, which its replica carries out. None of them has to wait for a disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Actions {
    /// Operations for the shard's log, in this order. Each goes back to [`Leader::completed`], at most once.
    pub operations: Vec<Operation>,
    /// Messages for the leaders of shards.
    pub messages: Vec<(ShardId, Message)>,
    /// Answers to requests.
    pub answers: Vec<(Origin, Answer)>,
    /// The backups for which the node must keep a clone of the shard's store as it is now, unless it has one.
    pub pins: Vec<AttemptId>,
}

impl From<Command> for Operation {
    fn from(command: Command) -> Self {
        Self { origin: None, command }
    }
}
