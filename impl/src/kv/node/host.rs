//! The facts that a node learns from the process that runs it, since a core has no clock and no listener.

use super::Node;
use crate::kv::backup::Safeguards;
use std::time::Duration;

/// The facts about a node's process. Without a driver, they are zero.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::kv) struct Host {
    /// The time since 1970 at which the node's own time began.
    pub(in crate::kv) epoch: Duration,
    /// The time after a restore in which the node grants no lock.
    pub(in crate::kv) restore_lock_delay: Duration,
    /// The same for the locks of the HTTP API, whose default lease is longer.
    pub(in crate::kv) restore_http_lock_delay: Duration,
    /// Its roles and TLS, which its snapshot files record.
    pub(in crate::kv) safeguards: Safeguards,
}

/// A node with or without shards.
pub(in crate::kv) trait Hosted {
    fn set_host(&mut self, host: Host);
}

impl<L> Hosted for Node<L> {
    fn set_host(&mut self, host: Host) {
        self.host = host;
    }
}

impl<L> Node<L> {
    pub(in crate::kv) fn host(&self) -> Host {
        self.host
    }
}
