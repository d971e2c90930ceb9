#![doc = include_str!("../README.md")]

pub mod parts;
pub mod sample;
pub mod sim;

mod configuration;
mod event;
mod recorded_raft;
mod recorder;
mod store;
mod trace;

pub use proofmark_raft_runs::{Trace, check, on_all_processors, synced};
pub use raft;
pub use recorded_raft::RecordedRaft;
pub use recorder::Recorder;
pub use sim::{Run, Simulation};
pub use store::{Store, StoreContext, StoreResult};
pub use trace::NodeTrace;
