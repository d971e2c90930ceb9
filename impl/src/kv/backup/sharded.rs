//! The snapshot file of a sharded store. It has the shards one after the other, so it can be written while they are
//! fetched. The totals are known only at the end, and are stored there.

use super::{MAGIC, Trailer, VERSION_WITH_SHARDS, encoder::write};
use crate::kv::history::History;
use crate::kv::keyspace::Keys;
use crate::kv::size::Size;
use crate::kv::{KeyRange, KeyValue, Store};
use crate::locks::service::Locks;
use crate::replicated::Bytes;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Some consecutive keys of one shard.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(in crate::kv) struct Chunk {
    /// The revision of the shard.
    revision: u64,
    kvs: Vec<Arc<KeyValue>>,
    /// Whether the shard has further keys.
    more: bool,
}

/// The state of a file that is being written.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::kv) struct Writer {
    /// The greatest revision so far.
    revision: u64,
    keys: u64,
    trailer: Trailer,
    /// The checksum of the bytes so far.
    checksum: u32,
}

impl Chunk {
    /// Returns the keys from `first` on, until they count `bytes` against the quota.
    pub(in crate::kv) fn read(store: &Store, first: Bytes, bytes: u64) -> Self {
        let mut rest = store.keys.range(&KeyRange { key: first, range_end: Bytes::from_static(&[0]) }).peekable();
        let (mut kvs, mut size) = (Vec::new(), 0);
        while let Some(kv) = rest.next_if(|_| size < bytes) {
            size += Size::from(&**kv).bytes();
            kvs.push(kv.clone());
        }
        Self { revision: store.revision(), kvs, more: rest.peek().is_some() }
    }

    /// Returns the key at which the next chunk of the shard begins, if there is one.
    pub(in crate::kv) fn next_key(&self) -> Option<Bytes> {
        self.kvs.last().filter(|_| self.more).map(|last| last.successor())
    }

    pub(in crate::kv) fn into_kvs(self) -> Vec<Arc<KeyValue>> {
        self.kvs
    }
}

impl Writer {
    /// Appends the start of a file. All chunks of this number of shards must follow.
    pub(in crate::kv) fn begin(&mut self, bytes: &mut Vec<u8>, locks: &Locks, trailer: Trailer, shards: usize) {
        self.trailer = trailer;
        self.append(bytes, &(MAGIC, VERSION_WITH_SHARDS, (!locks.is_unused()).then(|| locks.save()), shards));
    }

    pub(in crate::kv) fn push(&mut self, bytes: &mut Vec<u8>, chunk: &Chunk) {
        (self.revision, self.keys) = (self.revision.max(chunk.revision), self.keys + chunk.kvs.len() as u64);
        self.append(bytes, chunk);
    }

    /// Appends the shards that a salvaged file lacks, the trailer, the totals and the checksum.
    pub(in crate::kv) fn end(&mut self, bytes: &mut Vec<u8>, missing_shards: &[u16]) {
        self.append(bytes, &(missing_shards, self.trailer));
        self.append(bytes, &(self.revision.to_le_bytes(), self.keys.to_le_bytes()));
        bytes.extend(self.checksum.to_le_bytes());
    }

    fn append(&mut self, bytes: &mut Vec<u8>, value: &impl Serialize) {
        let (start, mut hasher) = (bytes.len(), crc32fast::Hasher::new_with_initial(self.checksum));
        write(bytes, value);
        hasher.update(&bytes[start..]);
        self.checksum = hasher.finalize();
    }
}

/// Returns the greatest revision and the number of keys, from the bytes before the checksum.
pub(super) fn totals(body: &[u8]) -> Option<(u64, u64)> {
    let (rest, keys) = body.split_last_chunk()?;
    Some((u64::from_le_bytes(*rest.last_chunk()?), u64::from_le_bytes(*keys)))
}

/// Returns a store that begins at a revision with these keys, which are in ascending order and have no leases.
pub(in crate::kv) fn store_of(kvs: Vec<Arc<KeyValue>>, revision: u64) -> Store {
    let keys: Keys = kvs.into_iter().map(|kv| (kv.key.clone(), kv)).collect();
    Store { changes: revision - 1, keys: keys.into(), history: History::after(revision), ..Store::default() }
}

/// The length of the totals and the checksum.
pub(super) const END_BYTES: usize = 20;
