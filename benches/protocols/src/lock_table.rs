//! Benchmarks of the lock table and its peers: the cost of a lock and unlock, the latency of a hand-over, fairness, the
//! cost of deadlock detection at a hot key, and the memory of a held lock.
//!
//! Every subject locks the same keys, which are drawn beforehand, and does nothing while it holds one. Subjects take
//! turns in every run, so what disturbs the machine disturbs all of them.

pub mod contender;
pub mod crowd;
pub mod hand_over;
pub mod held;
pub mod hot_key;
pub mod keys;
pub mod tables;

pub use contender::{Calls, Contender};
pub use keys::Keys;

/// The name and version of a peer, as the lock file has them.
macro_rules! version {
    ($name:literal) => {
        concat!($name, " ", env!(concat!("VERSION_", $name)))
    };
}
pub(crate) use version;

/// Number of shards for tables that let the caller choose. It is our table's default on a machine with few cores.
pub const SHARDS: usize = 64;
