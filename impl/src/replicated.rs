//! Replicated logs, and the state machines that they feed.
//!
//! A [`Server`] is a node of any [`ReplicatedLog`], such as [`raft::Raft`](crate::raft::Raft), with a [`StateMachine`].
//! Services depend on this module alone, so they run on any log. With [`Sessions`], a command that a client repeats
//! takes effect once.

pub(crate) mod nested;
mod server;
mod service;
mod sessions;

pub use bytes::Bytes;
#[doc(inline)]
pub use proofmark_protocols::replicated::{
    Batch, ConfigError, ENTRY_BYTES, Fingerprint, Limits, Operation, Proposal, ReplicatedLog, Reply, Request,
    StateMachine, Status,
};
pub use server::{Config, Prepared, Response, Server};
pub use service::{Service, Task};
pub use sessions::{SessionCommand, SessionOutput, Sessions};

pub(crate) use proofmark_protocols::internal::{Commit, MAX_COUNTER, Outbox, SnapshotStorage, discard, size};

/// Encodes a state machine. Its size is found first, since a buffer that grows takes up to three times the memory.
pub(crate) fn encode_snapshot<S: StateMachine>(machine: &S) -> Bytes {
    let buffer = Vec::with_capacity(size(machine) as usize);
    postcard::to_extend(machine, buffer).expect("a state machine can be serialised").into()
}
