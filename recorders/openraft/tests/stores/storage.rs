//! A storage on a map of keys to values, as users write one for an embedded database.
//! Its state is a hash of the commands.

// The errors are those of openraft.
#![allow(clippy::result_large_err)]

use super::disk::{Batch, Disk};
use proofmark_openraft::v0_9::openraft;

use openraft::{
    BasicNode, Entry, EntryPayload, LogId, LogState, OptionalSend, RaftLogReader, RaftSnapshotBuilder, Snapshot,
    SnapshotMeta, StorageError, StoredMembership, Vote,
};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::fmt::Debug;
use std::io::Cursor;
use std::ops::{Bound, RangeBounds};
use std::sync::Arc;

openraft::declare_raft_types!(pub(crate) Types: D = u64, R = u64);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Bug {
    /// `install_snapshot` writes the last applied entry and the state one after the other.
    InstallsInTwoWrites,
    /// `build_snapshot` reads the last applied entry, waits, and then reads the state.
    BuildsDuringApply,
    /// Keys have the index with its lowest byte first.
    LittleEndianKeys,
    /// `install_snapshot` returns an error.
    InstallationFails,
    /// `read_vote` finds nothing.
    VoteIsNotRead,
}

#[derive(Clone)]
pub(crate) struct Storage {
    disk: Disk,
    bug: Option<Bug>,
    /// Held while a snapshot is written, so that an older one does not replace a newer one.
    snapshots: Arc<tokio::sync::Mutex<()>>,
}

type Result<T> = std::result::Result<T, StorageError<u64>>;
type Applied = (Option<LogId<u64>>, StoredMembership<u64, BasicNode>);
type Meta = SnapshotMeta<u64, BasicNode>;

impl Storage {
    pub(crate) fn new(disk: Disk, bug: Option<Bug>) -> Self {
        Self { disk, bug, snapshots: Arc::default() }
    }

    pub(crate) fn state(&self) -> u64 {
        self.get("state").unwrap_or_default()
    }

    fn applied(&self) -> Applied {
        self.get("applied").unwrap_or_default()
    }

    fn get<T: DeserializeOwned>(&self, key: &str) -> Option<T> {
        self.disk.contents.lock().unwrap().get(key.as_bytes()).map(|value| serde_json::from_str(value).unwrap())
    }

    fn key(&self, index: u64) -> Vec<u8> {
        let bytes = if self.bug == Some(Bug::LittleEndianKeys) { index.to_le_bytes() } else { index.to_be_bytes() };
        [&[0][..], &bytes].concat()
    }

    fn entries(&self, range: impl RangeBounds<u64>) -> Vec<Entry<Types>> {
        let key = |bound: Bound<&u64>, last| match bound {
            Bound::Unbounded => Bound::Included(self.key(last)),
            bound => bound.map(|index| self.key(*index)),
        };
        let keys = (key(range.start_bound(), 0), key(range.end_bound(), u64::MAX));
        let contents = self.disk.contents.lock().unwrap();
        let found = contents.range((keys.0.clone(), Bound::Unbounded)).take_while(|(key, _)| keys.contains(*key));
        found.map(|(_, entry)| serde_json::from_str(entry).unwrap()).collect()
    }

    fn deletion(&self, range: impl RangeBounds<u64>) -> Batch {
        self.entries(range).iter().map(|entry| (self.key(entry.log_id.index), None)).collect()
    }

    fn log_state(&self) -> LogState<Types> {
        let last_purged_log_id = self.get("purged");
        LogState {
            last_purged_log_id,
            last_log_id: self.entries(..).last().map(|entry| entry.log_id).or(last_purged_log_id),
        }
    }

    /// Writes entries one by one, so that a crash may keep only the first ones.
    async fn write_entries(&self, entries: Vec<Entry<Types>>) {
        for entry in entries {
            self.disk.write(vec![(self.key(entry.log_id.index), serde_json::to_string(&entry).ok())]).await;
        }
    }

    async fn write_purge(&self, last: LogId<u64>) {
        self.disk.write([self.deletion(..=last.index), vec![put("purged", &last)]].concat()).await;
    }

    async fn write_applied(&self, entries: Vec<Entry<Types>>) -> Vec<u64> {
        let (mut applied, mut state, mut answers) = (self.applied(), self.state(), Vec::new());
        for Entry { log_id, payload } in entries {
            applied.0 = Some(log_id);
            match payload {
                EntryPayload::Normal(number) => state = (state * 31 + number) % 1_000_003,
                EntryPayload::Membership(members) => applied.1 = StoredMembership::new(Some(log_id), members),
                EntryPayload::Blank => {}
            }
            answers.push(state);
        }
        self.disk.write(vec![put("applied", &applied), put("state", &state)]).await;
        answers
    }

    async fn install(&self, meta: &Meta, data: &[u8]) -> Result<()> {
        if self.bug == Some(Bug::InstallationFails) {
            return Err(openraft::StorageIOError::write_snapshot(None, &std::io::Error::other("no space")).into());
        }
        self.write_snapshot(meta, data).await;
        Ok(())
    }

    async fn write_snapshot(&self, meta: &Meta, bytes: &[u8]) {
        let state = u64::from_le_bytes(bytes.try_into().unwrap());
        let _held = self.snapshots.lock().await;
        let mut batch =
            vec![put("snapshot", &(meta, state)), put("applied", &(meta.last_log_id, &meta.last_membership))];
        if self.bug == Some(Bug::InstallsInTwoWrites) {
            self.disk.write(std::mem::take(&mut batch)).await;
        }
        batch.push(put("state", &state));
        self.disk.write(batch).await;
    }
}

fn put(key: &str, value: &impl Serialize) -> (Vec<u8>, Option<String>) {
    (key.into(), serde_json::to_string(value).ok())
}

fn snapshot((meta, state): (Meta, u64)) -> Snapshot<Types> {
    Snapshot { meta, snapshot: Box::new(Cursor::new(state.to_le_bytes().to_vec())) }
}

impl RaftLogReader<Types> for Storage {
    async fn try_get_log_entries<B: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: B,
    ) -> Result<Vec<Entry<Types>>> {
        Ok(self.entries(range))
    }
}

impl RaftSnapshotBuilder<Types> for Storage {
    async fn build_snapshot(&mut self) -> Result<Snapshot<Types>> {
        let _held = self.snapshots.lock().await;
        let ((last_log_id, last_membership), mut state) = {
            let contents = self.disk.contents.lock().unwrap();
            let [applied, state] = ["applied", "state"].map(|key| &contents[key.as_bytes()]);
            (serde_json::from_str::<Applied>(applied).unwrap(), state.parse().unwrap())
        };
        if self.bug == Some(Bug::BuildsDuringApply) {
            tokio::task::yield_now().await;
            state = self.state();
        }
        let snapshot_id = last_log_id.map_or_default(|id| id.to_string());
        let built = (Meta { last_log_id, last_membership, snapshot_id }, state);
        self.disk.write(vec![put("snapshot", &built)]).await;
        Ok(snapshot(built))
    }
}

#[cfg(not(feature = "storage-v2"))]
impl openraft::RaftStorage<Types> for Storage {
    type LogReader = Self;
    type SnapshotBuilder = Self;

    async fn get_log_state(&mut self) -> Result<LogState<Types>> {
        Ok(self.log_state())
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote<u64>) -> Result<()> {
        self.disk.write(vec![put("vote", vote)]).await;
        Ok(())
    }

    async fn read_vote(&mut self) -> Result<Option<Vote<u64>>> {
        Ok(self.get("vote").filter(|_| self.bug != Some(Bug::VoteIsNotRead)))
    }

    async fn append_to_log<I: IntoIterator<Item = Entry<Types>> + OptionalSend>(&mut self, entries: I) -> Result<()> {
        self.write_entries(Vec::from_iter(entries)).await;
        Ok(())
    }

    async fn delete_conflict_logs_since(&mut self, since: LogId<u64>) -> Result<()> {
        self.disk.write(self.deletion(since.index..)).await;
        Ok(())
    }

    async fn purge_logs_upto(&mut self, last: LogId<u64>) -> Result<()> {
        self.write_purge(last).await;
        Ok(())
    }

    async fn last_applied_state(&mut self) -> Result<Applied> {
        Ok(self.applied())
    }

    async fn apply_to_state_machine(&mut self, entries: &[Entry<Types>]) -> Result<Vec<u64>> {
        Ok(self.write_applied(entries.to_vec()).await)
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn begin_receiving_snapshot(&mut self) -> Result<Box<Cursor<Vec<u8>>>> {
        Ok(Box::default())
    }

    async fn install_snapshot(&mut self, meta: &Meta, snapshot: Box<Cursor<Vec<u8>>>) -> Result<()> {
        self.install(meta, snapshot.get_ref()).await
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot<Types>>> {
        Ok(self.get("snapshot").map(snapshot))
    }
}

#[cfg(feature = "storage-v2")]
impl openraft::storage::RaftLogStorage<Types> for Storage {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Result<LogState<Types>> {
        Ok(self.log_state())
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote<u64>) -> Result<()> {
        self.disk.write(vec![put("vote", vote)]).await;
        Ok(())
    }

    async fn read_vote(&mut self) -> Result<Option<Vote<u64>>> {
        Ok(self.get("vote").filter(|_| self.bug != Some(Bug::VoteIsNotRead)))
    }

    async fn append<I>(&mut self, entries: I, flushed: openraft::storage::LogFlushed<Types>) -> Result<()>
    where
        I: IntoIterator<Item = Entry<Types>> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        self.write_entries(Vec::from_iter(entries)).await;
        flushed.log_io_completed(Ok(()));
        Ok(())
    }

    async fn truncate(&mut self, since: LogId<u64>) -> Result<()> {
        self.disk.write(self.deletion(since.index..)).await;
        Ok(())
    }

    async fn purge(&mut self, last: LogId<u64>) -> Result<()> {
        self.write_purge(last).await;
        Ok(())
    }
}

#[cfg(feature = "storage-v2")]
impl openraft::storage::RaftStateMachine<Types> for Storage {
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> Result<Applied> {
        Ok(self.applied())
    }

    async fn apply<I>(&mut self, entries: I) -> Result<Vec<u64>>
    where
        I: IntoIterator<Item = Entry<Types>> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        Ok(self.write_applied(Vec::from_iter(entries)).await)
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn begin_receiving_snapshot(&mut self) -> Result<Box<Cursor<Vec<u8>>>> {
        Ok(Box::default())
    }

    async fn install_snapshot(&mut self, meta: &Meta, snapshot: Box<Cursor<Vec<u8>>>) -> Result<()> {
        self.install(meta, snapshot.get_ref()).await
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot<Types>>> {
        Ok(self.get("snapshot").map(snapshot))
    }
}
