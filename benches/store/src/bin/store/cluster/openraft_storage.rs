//! A log and a state machine in memory for openraft, which do as little work as its traits allow.

use super::openraft::Types;
use futures_util::{Stream, TryStreamExt};
use openraft::storage::{EntryResponder, IOFlushed, RaftLogStorage, RaftStateMachine};
use openraft::type_config::alias::{EntryOf, LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf, VoteOf};
use openraft::{EntryPayload, LogState, RaftLogReader, RaftSnapshotBuilder};
use parking_lot::{Mutex, RwLock};
use std::collections::VecDeque;
use std::io::Result;
use std::ops::{Bound, RangeBounds};
use std::sync::Arc;

/// The log of a node. Clones share it.
#[derive(Clone, Default)]
pub struct MemoryLog(Arc<RwLock<Contents>>);

#[derive(Default)]
struct Contents {
    vote: Option<VoteOf<Types>>,
    purged: Option<LogIdOf<Types>>,
    entries: VecDeque<EntryOf<Types>>,
}

impl Contents {
    /// Returns the number of stored entries before `index`.
    fn position(&self, index: u64) -> usize {
        let first = self.entries.front().map_or(0, |entry| entry.log_id.index);
        usize::try_from(index.saturating_sub(first)).unwrap_or(usize::MAX).min(self.entries.len())
    }
}

impl RaftLogReader<Types> for MemoryLog {
    async fn try_get_log_entries<R: RangeBounds<u64> + Send>(&mut self, range: R) -> Result<Vec<EntryOf<Types>>> {
        let log = self.0.read();
        let start = match range.start_bound() {
            Bound::Included(&index) => log.position(index),
            Bound::Excluded(&index) => log.position(index + 1),
            Bound::Unbounded => 0,
        };
        let end = match range.end_bound() {
            Bound::Included(&index) => log.position(index + 1),
            Bound::Excluded(&index) => log.position(index),
            Bound::Unbounded => log.entries.len(),
        };
        Ok(log.entries.range(start..end).cloned().collect())
    }

    async fn read_vote(&mut self) -> Result<Option<VoteOf<Types>>> {
        Ok(self.0.read().vote)
    }
}

impl RaftLogStorage<Types> for MemoryLog {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Result<LogState<Types>> {
        let log = self.0.read();
        let last_log_id = log.entries.back().map(|entry| entry.log_id).or(log.purged);
        Ok(LogState { last_purged_log_id: log.purged, last_log_id })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &VoteOf<Types>) -> Result<()> {
        self.0.write().vote = Some(*vote);
        Ok(())
    }

    async fn append<I>(&mut self, entries: I, done: IOFlushed<Types>) -> Result<()>
    where
        I: IntoIterator<Item = EntryOf<Types>> + Send,
    {
        self.0.write().entries.extend(entries);
        done.io_completed(Ok(()));
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogIdOf<Types>>) -> Result<()> {
        let mut log = self.0.write();
        let kept = last.map_or(0, |last| log.position(last.index + 1));
        log.entries.truncate(kept);
        Ok(())
    }

    async fn purge(&mut self, last: LogIdOf<Types>) -> Result<()> {
        let mut log = self.0.write();
        let purged = log.position(last.index + 1);
        log.entries.drain(..purged);
        log.purged = Some(last);
        Ok(())
    }
}

/// The state machine of a node. Clones share it.
#[derive(Clone, Default)]
pub struct Counter(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    value: u64,
    applied: Option<LogIdOf<Types>>,
    members: StoredMembershipOf<Types>,
    snapshot: Option<Snapshot>,
}

type Snapshot = SnapshotOf<Types, u64>;

impl Counter {
    pub fn value(&self) -> u64 {
        self.0.lock().value
    }
}

impl RaftSnapshotBuilder<Types> for Counter {
    type SnapshotData = u64;

    async fn build_snapshot(&mut self) -> Result<Snapshot> {
        let State { value, applied, members, snapshot } = &mut *self.0.lock();
        let meta = SnapshotMetaOf::<Types> { last_log_id: *applied, last_membership: members.clone() };
        Ok(snapshot.insert(Snapshot { meta, snapshot: *value }).clone())
    }
}

impl RaftStateMachine<Types> for Counter {
    type SnapshotData = u64;
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> Result<(Option<LogIdOf<Types>>, StoredMembershipOf<Types>)> {
        let state = self.0.lock();
        Ok((state.applied, state.members.clone()))
    }

    async fn apply<S>(&mut self, mut entries: S) -> Result<()>
    where
        S: Stream<Item = Result<EntryResponder<Types>>> + Unpin + Send,
    {
        // The state is locked per batch, not per entry.
        let (mut value, mut applied, mut members) = (self.value(), None, None);
        while let Some((entry, client)) = entries.try_next().await? {
            applied = Some(entry.log_id);
            match entry.payload {
                EntryPayload::Blank => {}
                EntryPayload::Normal(amount) => value += amount,
                EntryPayload::Membership(new) => members = Some(StoredMembershipOf::<Types>::new(applied, new)),
            }
            if let Some(client) = client {
                client.send(value);
            }
        }
        let mut state = self.0.lock();
        (state.value, state.applied) = (value, applied.or(state.applied));
        if let Some(members) = members {
            state.members = members;
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMetaOf<Types>, value: u64) -> Result<()> {
        let snapshot = Some(Snapshot { meta: meta.clone(), snapshot: value });
        *self.0.lock() = State { value, applied: meta.last_log_id, members: meta.last_membership.clone(), snapshot };
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot>> {
        Ok(self.0.lock().snapshot.clone())
    }
}
