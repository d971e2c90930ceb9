//! The store with replicated shards and distributed transactions. `docs/operating/shards.md` is the manual, and
//! `impl/src/kv/shards/README.md` has the design.
//!
//! This module is public only so that other crates can check it. It may change in any release.

mod backup;
mod bug;
mod bundle;
mod config;
mod gate;
mod gateway;
mod mover;
mod node;
mod placement;
mod record;
mod replica;
mod rivals;
mod salvage;
mod transactions;
mod validate;

pub(super) use backup::first_shards;
pub use backup::restore;
pub use bug::Bug;
pub use bundle::Bundle;
pub use config::Config;
pub use node::{Node, Timer};
pub use record::Record;
pub use replica::Group;
pub(super) use salvage::Survivors;
pub use salvage::{SalvageReport, SalvagedShard};
pub use transactions::*;

use serde::{Deserialize, Serialize};
use std::fmt;

/// The number of a shard, from 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ShardId(pub u16);

impl ShardId {
    /// Returns the number as an index.
    pub fn index(self) -> usize {
        self.0.into()
    }
}

impl fmt::Display for ShardId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// Returns the shard of a key. This is part of the format of data directories.
pub fn shard_of(key: &[u8], shards: u16) -> ShardId {
    ShardId((proofmark_ring_core::hash(key) % u64::from(shards)) as u16)
}

/// The greatest number of shards.
pub(super) const MAX_SHARDS: u16 = 1_024;
