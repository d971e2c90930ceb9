//! Records nodes of openraft, simulates clusters of them, and checks both against the rules of Raft.
//!
//! [`Simulation`] runs your storage in a cluster with faults. [`Recorder`] wraps the parts that a program gives to
//! `Raft::new`. `README.md` shows how to use them.

pub mod disk;
mod faults;
mod message;
mod recorder;
mod sim;
#[cfg(feature = "v0_10")]
pub mod v0_10;
#[cfg(feature = "v0_9")]
pub mod v0_9;
mod wrapped;

pub use faults::{Faults, Rates};
pub use proofmark_conform::sim::SimRng;
pub use proofmark_raft_runs::{
    Finding, Operation, REGISTERS, Registers, Trace, check, on_all_processors, synced, wrong_answer,
};
pub use recorder::Recorder;
pub use sim::{Counts, Peers, Run, Simulation, StoreRun};
/// The runtime of simulated nodes, for tests that do not depend on it themselves.
pub use tokio;
#[cfg(any(feature = "storage-v2", feature = "v0_10"))]
pub use wrapped::LogStore;
#[cfg(all(feature = "v0_9", not(feature = "storage-v2")))]
pub use wrapped::Storage;
pub use wrapped::{Network, Server, StateMachine};
