//! Stores each value once and computes each result once, for all threads of a search.
//!
//! A distributed system has far more states than its nodes have, since it combines theirs. The searches of actor models
//! and of protocols' code therefore keep each node and message in a [`Pool`], and each step of a node in a [`Memo`].

mod memo;
mod pool;

pub use memo::Memo;
pub use pool::Pool;

#[cfg(loom)]
use append_only_vec::AppendOnlyVec;
#[cfg(not(loom))]
use boxcar::Vec as AppendOnlyVec;
