//! Tests of the production code.

mod checkpoints;
mod clusters;
mod deadlocks;
mod driver;
mod invalid_messages;
mod lock_scenarios;
mod lock_service;
mod lock_table;
mod paxos;
mod planted;
mod raft;
mod snapshots;
mod two_phase;
mod wal;
