//! The configuration of shards and routers.

use super::{Bug, View};
use crate::Planted;
use crate::replicated::ConfigError;
use proofmark_core::NodeId;
use proofmark_protocols::internal::{POSITIVE, check};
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
    /// donor then aborts its handoff, and a router tries the next owner.
    pub patience: u32,
    /// The number of retries after which a router gives a command up. `None` means never.
    pub attempts: Option<u32>,
    /// The number of arcs that a donor copies to one receiver at a time.
    pub handoffs: NonZeroUsize,
    /// The number of new keys in a copy. It may have as many again that were written since they were copied.
    pub batch_keys: NonZeroUsize,
    /// The bytes of each of these two parts. The last key may exceed them.
    pub batch_bytes: u64,
    /// The greatest size of a key's [`Entry`](super::Entry), and of the answer to a query.
    pub entry_bytes: u64,
    /// The planted bug.
    pub planted: Planted<Bug>,
}

impl Settings {
    /// Checks that the settings can work on the driver, whose frames have 4 MiB.
    ///
    /// # Errors
    /// The first setting that is wrong.
    pub fn validate(&self) -> Result<(), ConfigError> {
        let half_a_copy = self.batch_bytes.saturating_add(self.entry_bytes);
        let rules = [
            (!self.retry.is_zero(), "retry", POSITIVE),
            (half_a_copy <= 3 << 19, "entry_bytes", "and `batch_bytes` must not exceed 1.5 MiB together"),
        ];
        check("sharding", &rules)
    }
}

impl Default for Settings {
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
