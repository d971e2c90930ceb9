//! The log and the counter. Shared memory stands for the disk, which has the log and the latest snapshot.

use crate::Types;
use openraft::storage::{LogFlushed, RaftLogStorage, RaftStateMachine};
use openraft::{
    BasicNode, Entry, EntryPayload, LogId, LogState, OptionalSend, RaftLogReader, RaftSnapshotBuilder, Snapshot,
    SnapshotMeta, StorageError, StoredMembership, Vote,
};
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::io::Cursor;
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex};

/// The log of a node.
#[derive(Clone, Default)]
pub struct Log(Arc<Mutex<Stored>>);

#[derive(Default)]
struct Stored {
    vote: Option<Vote<u64>>,
    purged: Option<LogId<u64>>,
    entries: BTreeMap<u64, Entry<Types>>,
}

/// The latest snapshot of a node.
#[derive(Clone, Default)]
pub struct Snapshots(Arc<Mutex<Option<Saved>>>);

type Saved = (SnapshotMeta<u64, BasicNode>, u64);

impl Snapshots {
    /// Keeps the later snapshot: one may be installed while an earlier one is still being built.
    fn save(&self, saved: &Saved) {
        let mut latest = self.0.lock().unwrap();
        if latest.as_ref().is_none_or(|(meta, _)| meta.last_log_id <= saved.0.last_log_id) {
            *latest = Some(saved.clone());
        }
    }

    fn load(&self) -> Option<Saved> {
        self.0.lock().unwrap().clone()
    }
}

fn snapshot((meta, sum): Saved) -> Snapshot<Types> {
    Snapshot { meta, snapshot: Box::new(Cursor::new(sum.to_le_bytes().to_vec())) }
}

/// The counter of a node.
#[derive(Clone, Default)]
pub struct Counter {
    /// The sum.
    pub sum: u64,
    forgets: Option<u64>,
    applied: Option<LogId<u64>>,
    members: StoredMembership<u64, BasicNode>,
    snapshots: Snapshots,
}

impl Counter {
    /// Returns the counter as the latest snapshot has it.
    pub fn open(snapshots: Snapshots) -> Self {
        let (meta, sum) = snapshots.load().unwrap_or_default();
        Self { sum, forgets: None, applied: meta.last_log_id, members: meta.last_membership, snapshots }
    }

    /// Returns a counter with a bug: it leaves this number out.
    pub fn forgetting(number: Option<u64>) -> Self {
        Self { forgets: number, ..Self::default() }
    }
}

type Result<T> = std::result::Result<T, StorageError<u64>>;

impl RaftLogReader<Types> for Log {
    async fn try_get_log_entries<B: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: B,
    ) -> Result<Vec<Entry<Types>>> {
        Ok(self.0.lock().unwrap().entries.range(range).map(|(_, entry)| entry.clone()).collect())
    }
}

impl RaftLogStorage<Types> for Log {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Result<LogState<Types>> {
        let stored = self.0.lock().unwrap();
        let last = stored.entries.last_key_value().map(|(_, entry)| entry.log_id);
        Ok(LogState { last_purged_log_id: stored.purged, last_log_id: last.or(stored.purged) })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote<u64>) -> Result<()> {
        self.0.lock().unwrap().vote = Some(*vote);
        Ok(())
    }

    async fn read_vote(&mut self) -> Result<Option<Vote<u64>>> {
        Ok(self.0.lock().unwrap().vote)
    }

    async fn append<I>(&mut self, entries: I, flushed: LogFlushed<Types>) -> Result<()>
    where
        I: IntoIterator<Item = Entry<Types>> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        self.0.lock().unwrap().entries.extend(entries.into_iter().map(|entry| (entry.log_id.index, entry)));
        flushed.log_io_completed(Ok(()));
        Ok(())
    }

    async fn truncate(&mut self, since: LogId<u64>) -> Result<()> {
        self.0.lock().unwrap().entries.split_off(&since.index);
        Ok(())
    }

    async fn purge(&mut self, last: LogId<u64>) -> Result<()> {
        let mut stored = self.0.lock().unwrap();
        stored.entries = stored.entries.split_off(&(last.index + 1));
        stored.purged = Some(last);
        Ok(())
    }
}

impl RaftSnapshotBuilder<Types> for Counter {
    async fn build_snapshot(&mut self) -> Result<Snapshot<Types>> {
        let meta = SnapshotMeta {
            last_log_id: self.applied,
            last_membership: self.members.clone(),
            snapshot_id: self.applied.map_or_else(String::new, |id| id.to_string()),
        };
        let saved = (meta, self.sum);
        self.snapshots.save(&saved);
        Ok(snapshot(saved))
    }
}

impl RaftStateMachine<Types> for Counter {
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> Result<(Option<LogId<u64>>, StoredMembership<u64, BasicNode>)> {
        Ok((self.applied, self.members.clone()))
    }

    async fn apply<I>(&mut self, entries: I) -> Result<Vec<u64>>
    where
        I: IntoIterator<Item = Entry<Types>> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let mut answers = Vec::new();
        for Entry { log_id, payload } in entries {
            self.applied = Some(log_id);
            match payload {
                EntryPayload::Normal(number) if self.forgets != Some(number) => self.sum += number,
                EntryPayload::Membership(members) => self.members = StoredMembership::new(Some(log_id), members),
                EntryPayload::Normal(_) | EntryPayload::Blank => {}
            }
            answers.push(self.sum);
        }
        Ok(answers)
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn begin_receiving_snapshot(&mut self) -> Result<Box<Cursor<Vec<u8>>>> {
        Ok(Box::default())
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta<u64, BasicNode>,
        snapshot: Box<Cursor<Vec<u8>>>,
    ) -> Result<()> {
        self.sum = snapshot.into_inner().try_into().map_or(0, u64::from_le_bytes);
        (self.applied, self.members) = (meta.last_log_id, meta.last_membership.clone());
        self.snapshots.save(&(meta.clone(), self.sum));
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot<Types>>> {
        Ok(self.snapshots.load().map(snapshot))
    }
}
