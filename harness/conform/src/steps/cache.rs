//! Results that are computed once for all threads.

use super::node::SharedNode;
use crossbeam_utils::sync::ShardedLock;
use foldhash::fast::FixedState;
use proofmark_core::Core;
use std::collections::HashMap;
use std::hash::Hash;
use std::sync::PoisonError;

/// The results of a function of a node and another argument. Nodes are compared with `==`, since their `Hash` may omit
/// fields. That is cheap, because equal nodes are nearly always the same copy.
pub(super) struct Cache<C: Core, K, V>(ShardedLock<Map<SharedNode<C>, Map<K, V>>>);

type Map<K, V> = HashMap<K, V, FixedState>;

impl<C: Core, K: Clone + Eq + Hash, V> Cache<C, K, V> {
    pub(super) fn new() -> Self {
        Self(ShardedLock::default())
    }

    /// Reads the result for a node and `key`, which `compute` returns the first time. `read` must not use this cache.
    pub(super) fn get<R>(
        &self,
        node: &SharedNode<C>,
        key: &K,
        compute: impl FnOnce() -> V,
        read: impl FnOnce(&V) -> R,
    ) -> R {
        let all = self.0.read().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = all.get(node).and_then(|of_node| of_node.get(key)) {
            return read(known);
        }
        drop(all);
        let value = compute();
        let result = read(&value);
        self.0
            .write()
            .unwrap_or_else(PoisonError::into_inner)
            .entry(node.clone())
            .or_default()
            .insert(key.clone(), value);
        result
    }

    /// Shows all results.
    pub(super) fn each(&self, see: impl FnMut(&V)) {
        self.0.read().unwrap_or_else(PoisonError::into_inner).values().flat_map(HashMap::values).for_each(see);
    }
}
