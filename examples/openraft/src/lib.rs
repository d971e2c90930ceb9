//! A replicated counter on openraft.

mod network;
mod storage;

pub use network::{Nodes, Router};
pub use storage::{Counter, Log, Snapshots};

use std::io::Cursor;

openraft::declare_raft_types!(
    /// A command is a number to add, its answer the sum.
    pub Types: D = u64, R = u64,
);
