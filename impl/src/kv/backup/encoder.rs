//! Writes a snapshot file a little at a time, from a clone of the store.

use super::{MAGIC, Safeguards, Trailer, VERSION};
use crate::kv::leases::StoredLease;
use crate::kv::{KeyRange, Store};
use crate::replicated::Bytes;
use serde::Serialize;

/// The state of a file that is being written. In postcard's format, a map or a set is its length and then its items.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Encoder {
    pub(super) store: Store,
    trailer: Trailer,
    next: Section,
    /// The checksum of the bytes so far.
    checksum: u32,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Section {
    Header,
    /// The keys from this one on.
    Keys(Bytes),
    /// The lease at a position, without the keys that are written.
    Lease {
        position: usize,
        written: usize,
    },
    /// The renewals from this position on.
    Renewals(usize),
    Locks,
    Checksum,
    Done,
}

impl Encoder {
    pub(super) fn new(store: &Store, safeguards: Safeguards) -> Self {
        Self { store: store.clone(), trailer: Trailer::new(store, safeguards), next: Section::Header, checksum: 0 }
    }

    pub(super) fn is_done(&self) -> bool {
        self.next == Section::Done
    }

    /// Returns a number of bytes that the whole file exceeds.
    pub(super) fn least_bytes(&self) -> u64 {
        let size = self.store.keys.size();
        2 * size.key_bytes + size.value_bytes + 7 * size.keys
    }

    /// Appends the next bytes, until there are `enough`, the file ends, or a step has done its share of the work.
    pub(super) fn fill(&mut self, bytes: &mut Vec<u8>, enough: usize) {
        let mut work = 0;
        while bytes.len() < enough && work < tuned!(EncodedItems, STEP_ITEMS) && !self.is_done() {
            let start = bytes.len();
            self.next = self.write_next(bytes, enough, &mut work);
            let mut hasher = crc32fast::Hasher::new_with_initial(self.checksum);
            hasher.update(&bytes[start..]);
            self.checksum = hasher.finalize();
        }
    }

    /// Appends a few items of the next section, and returns where to continue.
    fn write_next(&self, bytes: &mut Vec<u8>, enough: usize, work: &mut usize) -> Section {
        let (store, keys, leases) = (&self.store, &self.store.keys, &self.store.leases);
        match self.next {
            Section::Header => {
                write(bytes, &(MAGIC, VERSION, store.changes, keys.len()));
                Section::Keys(Bytes::new())
            }
            Section::Keys(ref first) => {
                let range = KeyRange { key: first.clone(), range_end: Bytes::from_static(&[0]) };
                let mut rest = keys.range(&range).map(|kv| (&kv.key, kv));
                *work += write_some(bytes, &mut rest, enough);
                if let Some((next, _)) = rest.next() {
                    return Section::Keys(next.clone());
                }
                write(bytes, &(keys.size().bytes(), leases.len()));
                Section::Lease { position: 0, written: 0 }
            }
            Section::Lease { position, mut written } => {
                let Some((id, StoredLease { ttl_ms, renewal, keys })) = leases.by_id(position).next() else {
                    write(bytes, &leases.len());
                    return Section::Renewals(0);
                };
                if written == 0 {
                    write(bytes, &(id, StoredLease { ttl_ms, renewal, keys: keys.len() }));
                }
                let count = write_some(bytes, &mut keys.slice(written..keys.len()).map(|(key, _)| key), enough);
                (written, *work) = (written + count, *work + count + 1 + leases.pending_deletions());
                let (position, written) = if written < keys.len() { (position, written) } else { (position + 1, 0) };
                Section::Lease { position, written }
            }
            Section::Renewals(position) => {
                let (by_renewal, renewals) = leases.by_renewal();
                let count = write_some(bytes, &mut by_renewal.slice(position..by_renewal.len()), enough);
                *work += count;
                if position + count < by_renewal.len() {
                    return Section::Renewals(position + count);
                }
                write(bytes, &renewals);
                Section::Locks
            }
            Section::Locks => {
                write(bytes, &(store.locks().save(), self.trailer));
                Section::Checksum
            }
            Section::Checksum | Section::Done => {
                bytes.extend(self.checksum.to_le_bytes());
                Section::Done
            }
        }
    }
}

/// Appends at least one item, if there is any, and at most a batch. Returns their number.
fn write_some(bytes: &mut Vec<u8>, items: &mut impl Iterator<Item: Serialize>, enough: usize) -> usize {
    let mut count = 0;
    for item in items.take(tuned!(EncodedBatch, BATCH_ITEMS)) {
        write(bytes, &item);
        count += 1;
        if bytes.len() >= enough {
            break;
        }
    }
    count
}

pub(super) fn write(bytes: &mut Vec<u8>, value: &impl Serialize) {
    *bytes = postcard::serialize_with_flavor(value, std::mem::take(bytes)).expect("postcard can write the store");
}

/// The number of keys, leases and renewals after which a step ends.
const STEP_ITEMS: usize = 16_384;
/// The number of them that are written after one search.
const BATCH_ITEMS: usize = 256;
