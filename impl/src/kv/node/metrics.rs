//! The gauges of a node. Each takes constant time to read.

use super::{Entry, Node};
use crate::replicated::ReplicatedLog;

impl<L: ReplicatedLog<Entry>> Node<L> {
    pub(super) fn read_gauges(&self) -> Vec<(&'static str, u64)> {
        let store = self.store();
        let (locks, sessions, holders_and_waiters) = store.locks().counts();
        vec![
            ("proofmark_revision", store.revision()),
            ("proofmark_size_bytes", store.size()),
            ("proofmark_quota_bytes", store.limits.quota_bytes),
            ("proofmark_keys", store.keys.len() as u64),
            ("proofmark_leases", store.leases.len() as u64),
            ("proofmark_watches", self.watches.len() as u64),
            ("proofmark_locks", locks),
            ("proofmark_lock_sessions", sessions),
            ("proofmark_lock_holders_and_waiters", holders_and_waiters),
        ]
    }
}
