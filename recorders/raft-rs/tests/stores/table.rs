//! A store on an ordered key-value table with atomic batches, as programs build them on embedded databases.

use super::journal::Journal;
use proofmark_raft_rs::{Store, StoreContext, StoreResult};
use protobuf::Message as _;
use raft::eraftpb::{Entry, HardState, Snapshot};
use raft::{GetEntriesContext, RaftState, Result, Storage, StorageError};
use std::collections::BTreeMap;
use std::ops::RangeBounds;

/// A bug of the store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Bug {
    /// An installation deletes the log in one batch, and writes the snapshot in the next.
    DeletesLogBeforeSnapshot,
    /// An installation writes the snapshot's index with the old data in one batch, and the new data in the next.
    WritesSnapshotDataLast,
    /// An installation leaves the commit index to the `set_hard_state` that follows.
    InstallsWithoutCommitIndex,
    /// Keys are little-endian, so 256 sorts before 255.
    LittleEndianKeys,
    /// Keys have 32 bits.
    ShortKeys,
    /// `append` overwrites conflicting entries, but keeps those after the new ones.
    KeepsConflictingTail,
    /// `sync` does nothing unless entries or a snapshot were written.
    HardStateNotSynced,
}

pub(crate) struct TableStore<J> {
    /// The entries, in the order of their keys.
    log: BTreeMap<Key, Entry>,
    hard_state: HardState,
    snapshot: Snapshot,
    journal: J,
    has_unsynced_log: bool,
    context: Option<StoreContext>,
    bug: Option<Bug>,
}

/// The kind of a value, and for an entry its encoded index.
type Key = [u8; 9];

/// Keys with their new values. An empty value deletes an entry.
type Batch = Vec<(Key, Vec<u8>)>;

impl<J: Journal> TableStore<J> {
    /// Replays a journal, and cuts off a torn batch at its end.
    pub(crate) fn open(mut journal: J, context: Option<&StoreContext>, bug: Option<Bug>) -> StoreResult<Self> {
        let bytes = journal.read()?;
        let (mut table, mut rest) = (BTreeMap::new(), bytes.as_slice());
        while let Some((mut batch, next)) = split_field(rest) {
            while let Some((key, value)) = batch.split_first_chunk() {
                let (value, next) = split_field(value).ok_or("the journal is damaged")?;
                table.insert(*key, value);
                batch = next;
            }
            rest = next;
        }
        journal.truncate(bytes.len() - rest.len())?;
        let (log, hard_state, snapshot) = Default::default();
        let mut store =
            Self { log, hard_state, snapshot, journal, has_unsynced_log: false, context: context.cloned(), bug };
        table.into_iter().try_for_each(|(key, value)| store.apply(key, value))?;
        Ok(store)
    }

    fn write(&mut self, batch: Batch) -> StoreResult {
        let changes: Vec<_> = batch.iter().map(|(key, value)| [key.as_slice(), &field(value)].concat()).collect();
        let bytes = field(&changes.concat());
        let (first, second) = bytes.split_at(bytes.len() / 2);
        self.journal.append(first)?;
        self.context.as_ref().map(StoreContext::crash_point).transpose()?;
        self.journal.append(second)?;
        self.has_unsynced_log |= batch.iter().any(|(key, _)| *key != HARD_STATE);
        batch.into_iter().try_for_each(|(key, value)| self.apply(key, &value))
    }

    fn apply(&mut self, key: Key, value: &[u8]) -> StoreResult {
        match key {
            HARD_STATE => self.hard_state = HardState::parse_from_bytes(value)?,
            SNAPSHOT => self.snapshot = Snapshot::parse_from_bytes(value)?,
            _ if value.is_empty() => _ = self.log.remove(&key),
            _ => _ = self.log.insert(key, Entry::parse_from_bytes(value)?),
        }
        Ok(())
    }

    fn key(&self, index: u64) -> Key {
        let mut key = [b'e'; 9];
        key[1..].copy_from_slice(&match self.bug {
            Some(Bug::LittleEndianKeys) => index.to_le_bytes(),
            Some(Bug::ShortKeys) => u64::from(index as u32).to_be_bytes(),
            _ => index.to_be_bytes(),
        });
        key
    }

    fn delete(&self, keys: impl RangeBounds<Key>) -> Batch {
        self.log.range(keys).map(|(key, _)| (*key, Vec::new())).collect()
    }

    fn entry(&self, index: u64) -> Result<&Entry> {
        if index < self.first_index()? {
            return Err(StorageError::Compacted.into());
        }
        Ok(self.log.get(&self.key(index)).ok_or(StorageError::Unavailable)?)
    }
}

impl<J: Journal> Store for TableStore<J> {
    const LOSES_UNSYNCED_WRITES: bool = !J::IS_REOPENED;

    fn install_snapshot(&mut self, snapshot: &Snapshot) -> StoreResult {
        let mut batch = self.delete(..);
        if self.bug == Some(Bug::DeletesLogBeforeSnapshot) {
            self.write(std::mem::take(&mut batch))?;
        }
        if self.bug != Some(Bug::InstallsWithoutCommitIndex) {
            let hard_state = HardState { commit: snapshot.get_metadata().index, ..self.hard_state.clone() };
            batch.push((HARD_STATE, hard_state.write_to_bytes()?));
        }
        if self.bug == Some(Bug::WritesSnapshotDataLast) {
            let mixed = Snapshot { data: self.snapshot.data.clone(), ..snapshot.clone() };
            batch.push((SNAPSHOT, mixed.write_to_bytes()?));
            self.write(std::mem::take(&mut batch))?;
        }
        batch.push((SNAPSHOT, snapshot.write_to_bytes()?));
        self.write(batch)
    }

    /// Each entry is a batch of its own, so a crash can keep any number of them.
    fn append(&mut self, entries: &[Entry]) -> StoreResult {
        let first = self.key(entries[0].index);
        let conflicts = self.delete(first..);
        if entries[0].index <= self.last_index()? && self.bug != Some(Bug::KeepsConflictingTail) {
            self.write(conflicts)?;
        }
        entries.iter().try_for_each(|entry| self.write(vec![(self.key(entry.index), entry.write_to_bytes()?)]))
    }

    fn set_hard_state(&mut self, hard_state: &HardState) -> StoreResult {
        self.write(vec![(HARD_STATE, hard_state.write_to_bytes()?)])
    }

    fn compact(&mut self, snapshot: &Snapshot) -> StoreResult {
        let last = self.key(snapshot.get_metadata().index);
        self.write(vec![(SNAPSHOT, snapshot.write_to_bytes()?)])?;
        self.write(self.delete(..=last))
    }

    fn sync(&mut self) -> StoreResult {
        if std::mem::take(&mut self.has_unsynced_log) || self.bug != Some(Bug::HardStateNotSynced) {
            self.journal.sync()?;
        }
        Ok(())
    }

    fn crash(mut self) -> Option<Self> {
        self.journal.lose_unsynced();
        (!J::IS_REOPENED).then(|| Self::open(self.journal, self.context.as_ref(), self.bug).unwrap())
    }
}

impl<J: Journal> Storage for TableStore<J> {
    fn initial_state(&self) -> Result<RaftState> {
        Ok(RaftState::new(self.hard_state.clone(), self.snapshot.get_metadata().get_conf_state().clone()))
    }

    fn entries(
        &self,
        low: u64,
        high: u64,
        max_size: impl Into<Option<u64>>,
        _: GetEntriesContext,
    ) -> Result<Vec<Entry>> {
        let mut entries = (low..high).map(|index| self.entry(index).cloned()).collect::<Result<_>>()?;
        raft::util::limit_size(&mut entries, max_size.into());
        Ok(entries)
    }

    fn term(&self, index: u64) -> Result<u64> {
        let metadata = self.snapshot.get_metadata();
        if index == metadata.index { Ok(metadata.term) } else { Ok(self.entry(index)?.term) }
    }

    fn first_index(&self) -> Result<u64> {
        Ok(self.snapshot.get_metadata().index + 1)
    }

    fn last_index(&self) -> Result<u64> {
        let last = self.log.values().next_back();
        Ok(last.map_or(0, |entry| entry.index).max(self.snapshot.get_metadata().index))
    }

    fn snapshot(&self, request_index: u64, _: u64) -> Result<Snapshot> {
        if self.snapshot.get_metadata().index < request_index {
            return Err(StorageError::SnapshotTemporarilyUnavailable.into());
        }
        Ok(self.snapshot.clone())
    }
}

/// Returns bytes with their length before them.
fn field(bytes: &[u8]) -> Vec<u8> {
    [&(bytes.len() as u32).to_le_bytes(), bytes].concat()
}

/// Returns the contents of the first [`field`] and the bytes after it, if the field is complete.
fn split_field(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let (length, rest) = bytes.split_first_chunk()?;
    rest.split_at_checked(u32::from_le_bytes(*length) as usize)
}

const HARD_STATE: Key = *b"hardstate";
const SNAPSHOT: Key = *b"snapshot ";
