//! Tests of the production code.

mod checkpoints;
#[cfg(feature = "drive")]
mod clusters;
mod deadlocks;
#[cfg(all(feature = "drive", feature = "mutants"))]
mod driver;
#[cfg(feature = "fence")]
mod lock_service;
mod lock_table;
mod paxos;
mod planted;
mod raft;
mod snapshots;
mod two_phase;
#[cfg(all(feature = "wal", feature = "mutants"))]
mod wal;
