//! The configuration of shards and routers.

use super::{Bug, View};
use crate::Planted;
use proofmark_core::NodeId;
use std::num::NonZeroUsize;
use std::time::Duration;

/// The configuration of a shard.
#[derive(Clone, Debug)]
pub struct Config {
    /// The node.
    pub id: NodeId,
    /// The cluster's first view. Every shard needs the same one, also if it joins later. Only a first start reads it.
    pub first: View,
    /// The timing and the limits.
    pub settings: Settings,
}

/// The timing and the limits of shards and routers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Settings {
    /// The time after which a message without an answer is repeated.
    pub retry: Duration,
    /// The number of retries without an answer after which the other side seems to be down. If there is a later view, a
    /// donor then aborts its handoff, and a router tries the owner in that view.
    pub patience: u32,
    /// The number of retries after which a router gives a command up. `None` means never.
    pub attempts: Option<u32>,
    /// The number of arcs that a donor copies to one receiver at a time.
    pub handoffs: NonZeroUsize,
    /// The number of new keys in a copy. It may have as many again that were written since they were copied.
    pub batch_keys: NonZeroUsize,
    /// The bytes of each of these two parts. The last key may exceed them.
    pub batch_bytes: u64,
    /// The greatest size of a key's [`Entry`](super::Entry).
    pub entry_bytes: u64,
    /// The planted bug.
    pub planted: Planted<Bug>,
}

impl Default for Settings {
    /// The largest copy then has 2.5 MiB, which fits into a frame of the driver.
    fn default() -> Self {
        Self {
            retry: Duration::from_millis(100),
            patience: 20,
            attempts: Some(300),
            handoffs: const { NonZeroUsize::new(8).unwrap() },
            batch_keys: const { NonZeroUsize::new(1_024).unwrap() },
            batch_bytes: 256 << 10,
            entry_bytes: 1 << 20,
            planted: Planted::none(),
        }
    }
}
