//! The messages that a node receives and sends. Each is one line of JSON.

use serde::{Deserialize, Serialize};

/// A request to a node. `Rpc` is the type of the library's own messages.
#[derive(Serialize, Deserialize)]
pub enum Request<Rpc> {
    /// Asks for a [`Status`].
    Status,
    /// Asks for an [`Answer`].
    Operation(Operation),
    /// Asks for the library's response.
    Raft(Rpc),
}

/// An operation of the workload `register`, in the format of `proofmark faults`. It is also the command in an entry.
#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(tag = "f", rename_all = "lowercase")]
pub enum Operation {
    Read { key: u64 },
    Write { key: u64, value: i64 },
}

/// The result of applying an entry, for which the libraries demand a type.
#[derive(Clone, Serialize, Deserialize)]
pub struct Applied;

/// The outcome of an operation, in the format of `proofmark faults`.
#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "lowercase")]
pub enum Answer {
    /// The operation took effect, and the register had this value afterwards.
    Ok { value: Option<i64> },
    /// The operation had no effect, and never will.
    Fail { error: String },
    /// The outcome is unknown.
    Info { error: String },
}

/// A node's view of itself, from the library's metrics.
#[derive(Serialize, Deserialize)]
pub struct Status {
    /// The library's name for the node's state, such as `Leader` or `Candidate`.
    pub role: String,
    pub term: u64,
    pub leader: Option<u64>,
    pub last_applied: u64,
}

impl Status {
    pub fn is_leader(&self) -> bool {
        self.role == "Leader"
    }
}
