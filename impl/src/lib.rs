//! Production implementations of protocols, written as sans-io cores.
//!
//! This crate knows no model. What it must do is stated in the models, and that it does so is checked from
//! outside, by links that neither side can bend.

// These come first, so that all other modules see `mutate!` and `tuned!`.
#[macro_use]
mod planted;
#[doc(hidden)]
#[macro_use]
pub mod tuning;

#[cfg(feature = "drive")]
pub mod drive;
pub mod failure_detector;
#[cfg(feature = "kv")]
pub mod kv;
pub mod locks;
pub mod paxos;
pub mod raft;
pub mod replicated;
pub mod sharding;
mod sync;
#[cfg_attr(not(feature = "kv"), allow(dead_code, reason = "only the store needs positions and weights"))]
mod tree;
pub mod two_phase;
#[cfg(feature = "wal")]
pub mod wal;

pub use planted::Planted;
