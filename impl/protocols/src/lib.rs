//! [Raft](raft), [Multi-Paxos](paxos) and [two-phase commit](two_phase) as sans-io cores, and a
//! [lock table](locks::table).
//!
//! `proofmark-impl` re-exports these modules at the same paths. It adds a server for state machines, a write-ahead log,
//! a driver for tokio and a key-value store.
//!
//! This crate imports no model. Separate crates check that the code refines its models.

// This comes first, so that all other modules see `mutate!`.
#[macro_use]
mod planted;

#[doc(hidden)]
pub mod internal;
pub mod locks;
pub mod paxos;
pub mod raft;
pub mod replicated;
mod sync;
pub mod two_phase;

pub use planted::Planted;
