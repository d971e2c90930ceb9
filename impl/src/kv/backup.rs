//! Snapshots for operators: their file format, and their transfer in parts.

use super::history::History;
use super::{Outcome, Rejection, Response, SnapshotResponse, Store};
use crate::locks::service::Locks;
use crate::replicated::Bytes;
use proofmark_core::Time;
use std::collections::BTreeMap;
use std::time::Duration;

/// The keys, leases and locks' data of a store at one revision, read from a snapshot file.
#[derive(Clone, Debug)]
pub struct Backup {
    pub(super) store: Box<Store>,
    pub(super) checksum: u32,
}

/// The snapshots that clients are downloading from a node, with the time of the last request.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Downloads(BTreeMap<u64, (Bytes, Time)>);

impl Backup {
    /// The greatest size of a snapshot file.
    pub const MAX_BYTES: u64 = 1 << 30;

    /// Reads the contents of a snapshot file.
    ///
    /// # Errors
    /// If they are not a snapshot, are damaged, or have an unknown version.
    pub fn read(file: &[u8]) -> Result<Self, String> {
        let damaged = || "the snapshot is damaged or incomplete".to_owned();
        let rest = file.strip_prefix(MAGIC).ok_or("this is not a snapshot of the store")?;
        let (&version, rest) = rest.split_first().ok_or_else(damaged)?;
        if ![VERSION, VERSION_WITH_LOCKS].contains(&version) {
            return Err(format!("the snapshot has version {version}, but this program reads versions 1 and 2"));
        }
        let (body, checksum) = rest.split_last_chunk().ok_or_else(damaged)?;
        let checksum = u32::from_le_bytes(*checksum);
        if checksum != crc32fast::hash(&file[..file.len() - 4]) {
            return Err(damaged());
        }
        let ((changes, keys, leases), rest) = postcard::take_from_bytes(body).map_err(|_| damaged())?;
        let mut store = Box::new(Store { changes, keys, leases, ..Store::default() });
        store.history = History::after(store.revision());
        if version == VERSION_WITH_LOCKS {
            store.tail.locks = Locks::restore(postcard::from_bytes(rest).map_err(|_| damaged())?);
        }
        Ok(Self { store, checksum })
    }

    /// Returns the revision.
    pub fn revision(&self) -> u64 {
        self.store.revision()
    }

    /// Returns the number of keys.
    pub fn keys(&self) -> usize {
        self.store.keys.len()
    }
}

impl Downloads {
    pub(super) fn is_full(&self) -> bool {
        self.0.len() >= DOWNLOADS
    }

    /// Takes a snapshot, and returns its first part.
    pub(super) fn start(&mut self, id: u64, now: Time, store: &Store) -> Outcome {
        self.0.insert(id, (encode(store).into(), now));
        self.part(id, 0, now)
    }

    pub(super) fn part(&mut self, id: u64, offset: u64, now: Time) -> Outcome {
        let (file, _) = self.0.remove(&id).ok_or(Rejection::SnapshotNotFound)?;
        let rest = file.get(offset as usize..).ok_or(Rejection::SnapshotNotFound)?;
        let blob = file.slice_ref(&rest[..rest.len().min(PART_BYTES)]);
        let remaining_bytes = (rest.len() - blob.len()) as u64;
        if remaining_bytes > 0 {
            self.0.insert(id, (file, now));
        }
        Ok(Response::Snapshot(SnapshotResponse { id, blob, remaining_bytes }))
    }

    /// Drops the snapshots whose clients have gone.
    pub(super) fn expire(&mut self, now: Time) {
        self.0.retain(|_, (_, used)| now - *used < IDLE);
    }
}

/// Returns the contents of a snapshot file.
pub(super) fn encode(store: &Store) -> Vec<u8> {
    let version = if store.locks().is_unused() { VERSION } else { VERSION_WITH_LOCKS };
    let contents = (MAGIC, version, store.changes, &store.keys, &store.leases);
    let mut file = postcard::to_allocvec(&contents).expect("postcard can write the store");
    if version == VERSION_WITH_LOCKS {
        file = postcard::to_extend(&store.locks().save(), file).expect("postcard can write the locks");
    }
    file.extend(crc32fast::hash(&file).to_le_bytes());
    file
}

const MAGIC: &[u8; 8] = b"PMKVSNAP";
/// Commit `9568bec` reads and writes only this version.
const VERSION: u8 = 1;
const VERSION_WITH_LOCKS: u8 = 2;
const DOWNLOADS: usize = 2;
const PART_BYTES: usize = 1 << 20;
const IDLE: Duration = Duration::from_secs(5);
