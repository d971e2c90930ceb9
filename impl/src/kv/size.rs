//! The sizes of keys, as the quota, the history and answers count them.

use super::KeyValue;
use crate::tree::Weight;
use std::ops::{Add, Sub};
use std::sync::Arc;

/// The sums over some keys.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Size {
    pub(super) keys: u64,
    /// The number of keys that have a lease.
    pub(super) leased: u64,
    pub(super) key_bytes: u64,
    pub(super) value_bytes: u64,
}

/// The room that is left in an answer.
pub(super) struct Page {
    keys: u64,
    bytes: u64,
}

impl Size {
    pub(super) fn of_pair(key: &[u8], value: &[u8]) -> Self {
        Self { keys: 1, leased: 0, key_bytes: key.len() as u64, value_bytes: value.len() as u64 }
    }

    /// Returns the bytes that the keys count against limits. A snapshot has a key up to three times: in the index,
    /// with its value, and in its lease.
    pub(super) fn bytes(self) -> u64 {
        3 * self.key_bytes + self.value_bytes + self.keys * ITEM_BYTES
    }

    pub(super) fn is_slow_to_free(self) -> bool {
        self.bytes() >= 4 << 20
    }
}

impl From<&KeyValue> for Size {
    fn from(kv: &KeyValue) -> Self {
        Self { leased: (kv.lease != 0).into(), ..Self::of_pair(&kv.key, &kv.value) }
    }
}

impl Weight<Arc<KeyValue>> for Size {
    fn of(kv: &Arc<KeyValue>) -> Self {
        Self::from(&**kv)
    }

    fn is_large(self) -> bool {
        self.is_slow_to_free()
    }
}

impl Add for Size {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self {
            keys: self.keys + other.keys,
            leased: self.leased + other.leased,
            key_bytes: self.key_bytes + other.key_bytes,
            value_bytes: self.value_bytes + other.value_bytes,
        }
    }
}

impl Sub for Size {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        Self {
            keys: self.keys - other.keys,
            leased: self.leased - other.leased,
            key_bytes: self.key_bytes - other.key_bytes,
            value_bytes: self.value_bytes - other.value_bytes,
        }
    }
}

impl Page {
    /// Returns room for `limit` keys, or for as many as possible if that is 0.
    pub(super) fn new(limit: u64) -> Self {
        let most = tuned!(PageKeys, PAGE_KEYS);
        Self { keys: if limit == 0 { most } else { limit.min(most) }, bytes: PAGE_BYTES }
    }

    /// Returns the room for one shard's part of a page. Keys are spread evenly, so twice an equal part nearly always
    /// fills the page.
    pub(super) fn share(&self, shards: u16) -> Self {
        let share = |whole: u64, least| whole.min(2 * whole / u64::from(shards.max(1)) + least);
        Self { keys: share(self.keys, tuned!(ShareKeys, 16)), bytes: share(self.bytes, 16 << 10) }
    }

    pub(super) fn is_full(&self) -> bool {
        self.keys == 0 || self.bytes == 0
    }

    /// Takes room for some keys. Returns false if the page was full.
    pub(super) fn take(&mut self, size: Size) -> bool {
        let has_room = !self.is_full();
        (self.keys, self.bytes) = (self.keys.saturating_sub(size.keys), self.bytes.saturating_sub(size.bytes()));
        has_room
    }
}

/// The bytes that each key and each lease counts besides its contents.
pub(super) const ITEM_BYTES: u64 = 256;
const PAGE_KEYS: u64 = 1_000;
const PAGE_BYTES: u64 = 4 << 20;
