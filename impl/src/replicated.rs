//! Replicated logs, and the state machines that they feed.
//!
//! A [`Server`] is a node of any [`ReplicatedLog`], such as [`raft::Raft`](crate::raft::Raft), with a [`StateMachine`].
//! Services depend on this module alone, so they run on any log. With [`Sessions`], a command that a client repeats
//! takes effect once. With the feature `drive`, a `Node` is a server that also replicates the addresses of its members.
//!
//! An [`Upgrade`] adds a version to a state machine, and a [`Schema`] detects types that have changed without one.

#[cfg(feature = "drive")]
pub(crate) mod change;
#[cfg(feature = "drive")]
pub(crate) mod members;
pub(crate) mod nested;
#[cfg(feature = "drive")]
mod node;
mod schema;
mod server;
mod service;
mod sessions;
mod snapshot;
mod upgrade;

pub use bytes::Bytes;
#[cfg(feature = "drive")]
pub use node::{Entry, EntryCommand, Node};
#[doc(inline)]
pub use proofmark_protocols::replicated::{
    Batch, ConfigError, ENTRY_BYTES, Fingerprint, Limits, Operation, Proposal, ReplicatedLog, Reply, Request,
    StateMachine, Status,
};
pub use schema::Schema;
pub use server::{Config, Prepared, Response, Server};
pub use service::{Service, Task};
pub use sessions::{SessionCommand, SessionOutput, Sessions};
pub use upgrade::{Migrate, Upgrade};

#[cfg(feature = "drive")]
pub(crate) use change::{AdminError, Change, Peers};
pub(crate) use proofmark_protocols::internal::{
    Commit, MAX_COUNTER, Outbox, SnapshotStorage, VersionList, discard, size,
};
#[cfg(feature = "kv")]
pub(crate) use snapshot::encode_snapshot;
