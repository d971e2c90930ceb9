//! The contents of a snapshot file, read by the documented format.

use super::State;
use proofmark_impl::kv::{Backup, KeyValue};
use proofmark_impl::replicated::Bytes;
use serde::Deserialize;

/// A snapshot file without its checksum. Maps and sets are read as lists, which shows their order and any duplicates.
#[derive(Deserialize)]
pub(crate) struct SnapshotFile {
    _magic_and_version: [u8; 9],
    changes: u64,
    keys: Vec<(Bytes, KeyValue)>,
    bytes_of_keys: u64,
    leases: Vec<(u64, Lease)>,
}

#[derive(Deserialize)]
struct Lease {
    ttl_ms: u64,
    _renewal: u64,
    keys: Vec<Bytes>,
}

impl SnapshotFile {
    /// Reads a file, unless the store would refuse to restore it.
    pub(crate) fn read(file: &[u8]) -> Option<Self> {
        Backup::read(file).ok().and(postcard::from_bytes(file).ok())
    }

    pub(crate) fn revision(&self) -> u64 {
        self.changes + 1
    }

    /// Returns whether the file has exactly the keys and the leases of a state.
    pub(super) fn holds(&self, state: &State) -> bool {
        let leases = state.leases.iter().map(|(&id, lease)| (id, lease.ttl_ms, state.keys_of(id)));
        (self.revision(), self.bytes_of_keys) == (state.revision, state.bytes_of_keys())
            && self.keys.iter().map(|(key, kv)| (key, kv)).eq(state.keys.iter().map(|kv| (&kv.key, &**kv)))
            && self.leases.iter().map(|(id, lease)| (*id, lease.ttl_ms, lease.keys.clone())).eq(leases)
    }
}
