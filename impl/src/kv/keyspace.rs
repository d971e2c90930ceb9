//! The keys of the store, and reads of them.

use super::{Compare, CompareTarget, KeyRange, KeyValue, PutRequest};
use crate::replicated::Bytes;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::ops::Bound;
use std::sync::Arc;

/// The keys with their current values. Answers and the history share them.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) struct Keyspace {
    keys: BTreeMap<Bytes, Arc<KeyValue>>,
    bytes: u64,
}

/// The room that is left in an answer.
pub(super) struct Page {
    keys: u64,
    bytes: u64,
}

impl Keyspace {
    pub(super) fn bytes(&self) -> u64 {
        self.bytes
    }

    pub(super) fn len(&self) -> usize {
        self.keys.len()
    }

    pub(super) fn get(&self, key: &[u8]) -> Option<&KeyValue> {
        self.keys.get(key).map(Arc::as_ref)
    }

    pub(super) fn range(&self, range: &KeyRange) -> impl DoubleEndedIterator<Item = &Arc<KeyValue>> {
        let end = match &range.range_end[..] {
            [] => Bound::Included(&range.key),
            [0] => Bound::Unbounded,
            _ => Bound::Excluded((&range.range_end).max(&range.key)),
        };
        self.keys.range::<Bytes, _>((Bound::Included(&range.key), end)).map(|(_, kv)| kv)
    }

    pub(super) fn count(&self, range: &KeyRange) -> u64 {
        self.range(range).count() as u64
    }

    /// Returns the keys of a range that fit into a page, and whether there are more.
    pub(super) fn read(&self, range: &KeyRange, page: &mut Page) -> (Vec<Arc<KeyValue>>, bool) {
        let mut keys = self.range(range).peekable();
        let kvs = std::iter::from_fn(|| keys.next_if(|kv| page.take(kv))).cloned().collect();
        (kvs, keys.peek().is_some())
    }

    pub(super) fn holds(&self, compare: &Compare) -> bool {
        let kv = self.get(&compare.key);
        let order = match (&compare.target, kv) {
            (CompareTarget::Value(_), None) => return false,
            (CompareTarget::Value(value), Some(kv)) => kv.value.cmp(value),
            (CompareTarget::Version(version), _) => kv.map_or(0, |kv| kv.version).cmp(version),
            (CompareTarget::Create(revision), _) => kv.map_or(0, |kv| kv.create_revision).cmp(revision),
            (CompareTarget::Mod(revision), _) => kv.map_or(0, |kv| kv.mod_revision).cmp(revision),
            (CompareTarget::Lease(lease), _) => kv.map_or(0, |kv| kv.lease).cmp(lease),
        };
        compare.result.accepts(order)
    }

    /// Sets a key. Returns it, and the lease that it had before.
    pub(super) fn put(&mut self, put: &PutRequest, revision: u64) -> (Arc<KeyValue>, u64) {
        let PutRequest { key, value, lease } = put.clone();
        let mut kv = KeyValue { key, value, create_revision: revision, mod_revision: revision, version: 1, lease };
        self.bytes += size(&kv);
        match self.keys.entry(put.key.clone()) {
            Entry::Vacant(place) => (place.insert(Arc::new(kv)).clone(), 0),
            Entry::Occupied(mut place) => {
                (kv.create_revision, kv.version) = (place.get().create_revision, place.get().version + 1);
                let old = place.insert(Arc::new(kv));
                self.bytes -= size(&old);
                (place.get().clone(), old.lease)
            }
        }
    }

    pub(super) fn remove(&mut self, key: &[u8]) -> Option<Arc<KeyValue>> {
        self.keys.remove(key).inspect(|old| self.bytes -= size(old))
    }
}

impl Page {
    /// Returns room for `limit` keys, or for as many as possible if that is 0.
    pub(super) fn new(limit: u64) -> Self {
        Self { keys: if limit == 0 { PAGE_KEYS } else { limit.min(PAGE_KEYS) }, bytes: PAGE_BYTES }
    }

    /// Takes room for a key. Returns false if the page was full.
    pub(super) fn take(&mut self, kv: &KeyValue) -> bool {
        let has_room = self.keys > 0 && self.bytes > 0;
        (self.keys, self.bytes) = (self.keys.saturating_sub(1), self.bytes.saturating_sub(size(kv)));
        has_room
    }
}

/// Returns the bytes that a key counts against limits.
pub(super) fn size(kv: &KeyValue) -> u64 {
    size_of_pair(&kv.key, &kv.value)
}

/// A snapshot has a key up to three times: in the index, with its value, and in its lease.
pub(super) fn size_of_pair(key: &[u8], value: &[u8]) -> u64 {
    (3 * key.len() + value.len()) as u64 + ITEM_BYTES
}

/// The bytes that each key and each lease counts besides its contents.
pub(super) const ITEM_BYTES: u64 = 256;
const PAGE_KEYS: u64 = 1_000;
const PAGE_BYTES: u64 = 4 << 20;
