//! Two-phase commit across passive resources, such as databases with `PREPARE TRANSACTION`.
//!
//! A [`ResourceCoordinator`] decides by the rules of [`Coordinator`](super::Coordinator), but participants learn the
//! outcome in another way. A resource only answers calls, so the coordinator lists what each has prepared, at its start
//! and then periodically, as with `xa_recover` in X/Open XA.
//!
//! A resource can list a transaction whose commit it has acknowledged: its standby may lack the commit, or another
//! server may have answered. So the coordinator keeps a history of all commits, as ranges of their numbers. It commits
//! a listed transaction that is in the history, and aborts a decided one that is missing where the history is complete.
//! It never finishes any other: see [`ResourceCoordinator::is_unknown`].
//!
//! The code refines the model `two-phase-resources`.
//!
//! # What a driver must do
//!
//! 1. Call [`Core::recover`](proofmark_core::Core::recover) with the last checkpoint and the records after it.
//! 2. After each step, carry out [`Effects::take_early`](proofmark_core::Effects::take_early) at once. The other
//!    outputs wait until the records of this step and of all earlier steps are durable. Any number of steps can share a
//!    sync, and neither a prepare nor an abort writes a record. Stop if the log fails.
//! 3. Give a message to the coordinator's own ID back to it. Any other [`Message`] is a call of a resource.
//! 4. Make the call of a [`Message::Prepare`] at most once. Every call may be dropped, overtake others, or take effect
//!    arbitrarily late, and all others may be repeated.
//! 5. To bound the log, replace it atomically with [`ResourceCoordinator::checkpoint`], between any two steps. Call
//!    [`ResourceCoordinator::forget_oldest`] first to bound the history too.
//! 6. If the log may lack synced records, as a backup does, call [`ResourceCoordinator::doubt_earlier_runs`] before the
//!    first step. The new incarnation may then have the number of a lost one, so keep their transactions apart.
//!
//! Only one coordinator may run with a given ID.
//!
//! # Example
//!
//! ```
//! use proofmark_core::{Core, Input, MemoryLog, NodeId, Output, Time};
//! use proofmark_protocols::two_phase::Decision;
//! use proofmark_protocols::two_phase::resources::{Config, Message, Request, ResourceCoordinator};
//! use std::collections::VecDeque;
//!
//! let resources = [NodeId(1), NodeId(2)];
//! let mut log = MemoryLog::new();
//! let (mut coordinator, mut effects) = ResourceCoordinator::recover(&Config::new(NodeId(0), resources), &[]);
//! let mut inputs = VecDeque::new();
//! let mut requests = vec![Input::Request(Request::new(7, resources))];
//! let mut decisions = Vec::new();
//! loop {
//!     for output in effects.release(&mut log)? {
//!         match output {
//!             Output::Send { to, message } => {
//!                 // These resources vote yes, and never fail.
//!                 let answer = match message {
//!                     Message::Prepare { transaction, .. } => Message::Yes { transaction },
//!                     Message::Commit { transaction } => Message::Committed { transaction },
//!                     Message::Started => Message::Started,
//!                     _ => continue,
//!                 };
//!                 inputs.push_back(Input::Receive { from: to, message: answer });
//!             }
//!             Output::Reply(reply) => decisions.push((reply.ticket, reply.decision)),
//!             Output::Arm { .. } | Output::Disarm(_) => {}
//!         }
//!     }
//!     let Some(input) = inputs.pop_front().or_else(|| requests.pop()) else { break };
//!     effects = coordinator.step(Time::default(), input);
//! }
//! assert_eq!(decisions, [(7, Decision::Commit)]);
//! assert_eq!(coordinator.in_doubt().count(), 0);
//! # Ok::<(), std::io::Error>(())
//! ```

mod bug;
mod coordinator;
mod history;

pub use bug::Bug;
pub use coordinator::ResourceCoordinator;

use super::{Decision, TransactionId};
use crate::Planted;
use proofmark_core::{NodeId, Wait};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::num::NonZeroUsize;
use std::time::Duration;

/// The configuration of a [`ResourceCoordinator`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Config {
    /// The coordinator's ID, which is part of each transaction's ID.
    pub id: NodeId,
    /// The resources. The log names them by these IDs, so each must keep its ID across restarts.
    pub resources: BTreeSet<NodeId>,
    /// The time for which a transaction waits for votes before it aborts; by default 10 seconds.
    pub votes: Wait,
    /// The time between two listings of a resource; by default a second.
    pub poll: Wait,
    /// The greatest number of commits that one listing sends again; by default 64. Each acknowledgement sends one more.
    pub window: NonZeroUsize,
    /// The planted bug.
    pub planted: Planted<Bug>,
}

impl Config {
    /// Returns the default configuration.
    pub fn new(id: NodeId, resources: impl IntoIterator<Item = NodeId>) -> Self {
        Self {
            id,
            resources: resources.into_iter().collect(),
            votes: Wait::of(Duration::from_secs(10)),
            poll: Wait::of(Duration::from_secs(1)),
            window: DEFAULT_WINDOW,
            planted: Planted::none(),
        }
    }
}

/// A call of a resource, or its result. A failed commit, abort or listing has no result: the next listing repairs it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Message {
    /// Tells the coordinator itself that the record of its start is durable. Until then, it aborts all requests.
    Started,
    /// Asks a resource to prepare. The result is [`Self::Yes`], [`Self::No`] or [`Self::Unknown`].
    Prepare {
        /// The transaction.
        transaction: TransactionId,
        /// The ticket of the request, by which the driver finds the work.
        ticket: u64,
    },
    /// The resource has durably prepared, and will commit or abort only when it is told to.
    Yes {
        /// The transaction.
        transaction: TransactionId,
    },
    /// The resource refuses. It has not prepared, and never will.
    No {
        /// The transaction.
        transaction: TransactionId,
    },
    /// The call to prepare has failed. It may have taken effect, or do so later.
    Unknown {
        /// The transaction.
        transaction: TransactionId,
    },
    /// Tells a resource to commit. The result is [`Self::Committed`].
    Commit {
        /// The transaction.
        transaction: TransactionId,
    },
    /// The resource has durably committed. It also says so if the transaction is no longer prepared, since an earlier
    /// call has then committed it.
    Committed {
        /// The transaction.
        transaction: TransactionId,
    },
    /// Tells a resource to abort a transaction if that is prepared. There is no result.
    Abort {
        /// The transaction.
        transaction: TransactionId,
    },
    /// Asks a resource for its prepared transactions. The result is [`Self::Listed`].
    List,
    /// The transactions that were prepared at some moment. The list may be arbitrarily old.
    Listed {
        /// The transactions, of any coordinators.
        transactions: Vec<TransactionId>,
    },
}

/// A record in the coordinator's log.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Record {
    /// The coordinator has started.
    Started {
        /// The number of this start, from 1.
        incarnation: u64,
    },
    /// The coordinator has decided to commit.
    Committed {
        /// The transaction.
        transaction: TransactionId,
        /// The resources that must learn the outcome.
        participants: Vec<NodeId>,
    },
    /// Every resource has acknowledged the commit.
    Ended {
        /// The transaction.
        transaction: TransactionId,
    },
    /// Consecutive transactions of one incarnation have committed. Only checkpoints have this record.
    Commits {
        /// The first of them.
        first: TransactionId,
        /// Their number.
        count: u64,
    },
    /// The log may lack commits of earlier transactions.
    Incomplete {
        /// The ID from which it lacks none.
        before: TransactionId,
    },
}

/// A client's request to commit a transaction.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Request {
    /// The client's name for the transaction, which each [`Message::Prepare`] and the reply repeat.
    pub ticket: u64,
    /// The resources that take part. The transaction aborts if one is not in [`Config::resources`].
    pub resources: BTreeSet<NodeId>,
}

impl Request {
    /// Returns a request for a transaction of these resources.
    pub fn new(ticket: u64, resources: impl IntoIterator<Item = NodeId>) -> Self {
        Self { ticket, resources: resources.into_iter().collect() }
    }
}

/// The decision on a request. It precedes the calls that carry it out. Without a reply, the outcome is unknown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Reply {
    /// The ticket of the request.
    pub ticket: u64,
    /// The decision, which is final.
    pub decision: Decision,
}

/// A timer of a [`ResourceCoordinator`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Timer {
    /// A transaction has waited for votes long enough.
    Votes(TransactionId),
    /// A resource is listed again.
    Poll(NodeId),
}

/// A transaction that the coordinator has not finished.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct InDoubt {
    /// The transaction.
    pub transaction: TransactionId,
    /// Whether the coordinator has decided to commit. The record of that may still wait for its sync.
    pub is_committed: bool,
    /// The resources that have not acknowledged the commit or, before the decision, have not voted.
    pub waits_for: Vec<NodeId>,
}

const DEFAULT_WINDOW: NonZeroUsize = NonZeroUsize::new(64).unwrap();
