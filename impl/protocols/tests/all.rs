//! Tests of Raft, Multi-Paxos, two-phase commit and the lock table.

mod deadlocks;
mod invalid_messages;
mod lock_scenarios;
mod lock_table;
mod paxos;
mod raft;
mod two_phase;
mod two_phase_resources;
