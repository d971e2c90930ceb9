//! A small durable store: a `MemStorage` that each sync saves to one file.

use protobuf::{CodedInputStream, Message as _};
use raft::eraftpb::{Entry, HardState, Snapshot};
use raft::storage::MemStorage;
use raft::{GetEntriesContext, RaftState, Result, Storage, StorageError};
use std::fs::{self, File};
use std::io::{ErrorKind, Write};
use std::path::{Path, PathBuf};

pub struct FileStore {
    directory: PathBuf,
    log: MemStorage,
    /// `MemStorage` keeps no data of snapshots.
    snapshot: Snapshot,
}

impl FileStore {
    /// Opens the store in a directory. It is empty if nothing was saved there.
    pub fn open(directory: &Path) -> Result<Self> {
        let mut store = Self { directory: directory.to_owned(), log: MemStorage::new(), snapshot: Snapshot::default() };
        let bytes = match fs::read(directory.join("state")) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(store),
            bytes => bytes?,
        };
        let mut input = CodedInputStream::from_bytes(&bytes);
        store.replace_log(&input.read_message()?)?;
        store.write_hard_state(&input.read_message()?);
        while !input.eof()? {
            store.write_entries(&[input.read_message()?])?;
        }
        Ok(store)
    }

    pub fn write_entries(&mut self, entries: &[Entry]) -> Result<()> {
        self.log.wl().append(entries)
    }

    pub fn write_hard_state(&mut self, hard_state: &HardState) {
        self.log.wl().set_hardstate(hard_state.clone());
    }

    /// Replaces all entries by a snapshot.
    pub fn replace_log(&mut self, snapshot: &Snapshot) -> Result<()> {
        let hard_state = self.initial_state()?.hard_state;
        (self.log, self.snapshot) = (MemStorage::new(), snapshot.clone());
        if !snapshot.is_empty() {
            self.log.wl().apply_snapshot(snapshot.clone())?;
        }
        let commit = hard_state.commit.max(snapshot.get_metadata().index);
        self.write_hard_state(&HardState { commit, ..hard_state });
        Ok(())
    }

    /// Replaces the entries up to a snapshot's index.
    pub fn shorten_log(&mut self, snapshot: &Snapshot) -> Result<()> {
        let kept = self.entries_after(snapshot)?;
        self.replace_log(snapshot)?;
        self.write_entries(&kept)
    }

    /// Saves everything. The rename is atomic, so a crash leaves the old state or the new one.
    /// `synced` tells a simulation what a power loss must keep.
    pub fn save(&self) -> Result<()> {
        let mut bytes = self.snapshot.write_length_delimited_to_bytes()?;
        bytes.extend(self.initial_state()?.hard_state.write_length_delimited_to_bytes()?);
        for entry in self.entries_after(&self.snapshot)? {
            bytes.extend(entry.write_length_delimited_to_bytes()?);
        }
        let mut file = File::create(self.directory.join("state.new"))?;
        file.write_all(&bytes)?;
        file.sync_all()?;
        proofmark_raft_rs::synced(self.directory.join("state.new"))?;
        fs::rename(self.directory.join("state.new"), self.directory.join("state"))?;
        File::open(&self.directory)?.sync_all()?;
        Ok(proofmark_raft_rs::synced(&self.directory)?)
    }

    fn entries_after(&self, snapshot: &Snapshot) -> Result<Vec<Entry>> {
        self.entries(snapshot.get_metadata().index + 1, self.last_index()? + 1, None, GetEntriesContext::empty(false))
    }
}

impl Storage for FileStore {
    fn initial_state(&self) -> Result<RaftState> {
        self.log.initial_state()
    }

    fn entries(&self, low: u64, high: u64, max: impl Into<Option<u64>>, why: GetEntriesContext) -> Result<Vec<Entry>> {
        // `MemStorage::entries` panics if it has no entries.
        if low == high { Ok(Vec::new()) } else { self.log.entries(low, high, max, why) }
    }

    fn term(&self, index: u64) -> Result<u64> {
        self.log.term(index)
    }

    fn first_index(&self) -> Result<u64> {
        self.log.first_index()
    }

    fn last_index(&self) -> Result<u64> {
        self.log.last_index()
    }

    fn snapshot(&self, request_index: u64, _to: u64) -> Result<Snapshot> {
        if self.snapshot.is_empty() || self.snapshot.get_metadata().index < request_index {
            return Err(StorageError::SnapshotTemporarilyUnavailable.into());
        }
        Ok(self.snapshot.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proofmark_raft_rs::{Simulation, Store, StoreResult};

    impl Store for FileStore {
        fn install_snapshot(&mut self, snapshot: &Snapshot) -> StoreResult {
            Ok(self.replace_log(snapshot)?)
        }

        fn append(&mut self, entries: &[Entry]) -> StoreResult {
            Ok(self.write_entries(entries)?)
        }

        fn set_hard_state(&mut self, hard_state: &HardState) -> StoreResult {
            self.write_hard_state(hard_state);
            Ok(())
        }

        fn compact(&mut self, snapshot: &Snapshot) -> StoreResult {
            Ok(self.shorten_log(snapshot)?)
        }

        fn sync(&mut self) -> StoreResult {
            Ok(self.save()?)
        }
    }

    #[test]
    fn the_store_survives_faults() {
        let config = raft::Config { pre_vote: true, ..raft::Config::default() };
        // Two seeds keep this example fast. The default is 100.
        Simulation::new().seeds(2).assert_store(|node| Ok(FileStore::open(node.directory())?), &config, "raft.jsonl");
    }
}
