//! Production implementations of protocols, written as sans-io cores.
//!
//! This crate knows no model. What it must do is stated in the models, and that it does so is checked from
//! outside, by links that neither side can bend.
//!
//! [`raft`], [`paxos`], [`two_phase`] and [`locks::table`] are re-exported from the smaller `proofmark-protocols`.

// These come first, so that all other modules see `mutate!`, `if_mutants!` and `tuned!`.
#[macro_use]
extern crate proofmark_protocols;
#[doc(hidden)]
#[macro_use]
pub mod tuning;

#[cfg(feature = "coordinator")]
pub mod coordinator;
#[cfg(feature = "drive")]
pub mod drive;
pub mod failure_detector;
#[cfg(feature = "kv")]
pub mod kv;
pub mod locks;
pub mod replicated;
pub mod sharding;
#[cfg_attr(not(feature = "kv"), allow(dead_code, reason = "only the store needs positions and weights"))]
mod tree;
#[cfg(feature = "wal")]
pub mod wal;

#[doc(inline)]
pub use proofmark_protocols::{Planted, paxos, raft, two_phase};
