//! The storage of a node in one part: `RaftStorage`.

use super::{entry, last, openraft, vote, voters};
use crate::recorder::{Entry, Read};
use crate::wrapped::Storage;
use openraft::storage::RaftStorage;
use openraft::{
    LogId, LogState, OptionalSend, RaftLogReader, RaftTypeConfig, Snapshot, SnapshotMeta, StorageError,
    StoredMembership, Vote,
};
use std::fmt::Debug;
use std::ops::RangeBounds;

type Failure<C> = StorageError<<C as RaftTypeConfig>::NodeId>;

impl<C: RaftTypeConfig, S: RaftStorage<C>> RaftLogReader<C> for Storage<S> {
    async fn try_get_log_entries<B: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: B,
    ) -> Result<Vec<C::Entry>, Failure<C>> {
        self.recorder.lives().await;
        self.inner.try_get_log_entries(range).await
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> Result<Vec<C::Entry>, Failure<C>> {
        self.recorder.lives().await;
        self.inner.limited_get_log_entries(start, end).await
    }
}

impl<C: RaftTypeConfig, S: RaftStorage<C>> RaftStorage<C> for Storage<S> {
    type LogReader = S::LogReader;
    type SnapshotBuilder = S::SnapshotBuilder;

    async fn save_vote(&mut self, saved: &Vote<C::NodeId>) -> Result<(), Failure<C>> {
        self.recorder.lives().await;
        let write = self.recorder.votes(vote(saved));
        self.recorder.syncs(write, self.inner.save_vote(saved)).await
    }

    async fn read_vote(&mut self) -> Result<Option<Vote<C::NodeId>>, Failure<C>> {
        self.recorder.lives().await;
        let found = self.inner.read_vote().await?;
        self.recorder.finds_vote(found.as_ref().map(vote));
        Ok(found)
    }

    async fn save_committed(&mut self, committed: Option<LogId<C::NodeId>>) -> Result<(), Failure<C>> {
        self.recorder.lives().await;
        if let Some(id) = &committed {
            self.recorder.commits(id.index + 1);
        }
        self.inner.save_committed(committed).await
    }

    async fn read_committed(&mut self) -> Result<Option<LogId<C::NodeId>>, Failure<C>> {
        self.recorder.lives().await;
        let found = self.inner.read_committed().await?;
        self.recorder.finds_committed(found.as_ref().map_or(0, |id| id.index + 1));
        Ok(found)
    }

    async fn get_log_state(&mut self) -> Result<LogState<C>, Failure<C>> {
        self.recorder.lives().await;
        let state = self.inner.get_log_state().await?;
        let purged = state.last_purged_log_id.as_ref();
        let mut found: Vec<_> = purged.map(last).into_iter().collect();
        // A storage may panic at a range that ends before its start.
        if let Some(end) = state.last_log_id.as_ref().filter(|end| purged.is_none_or(|id| id.index < end.index)) {
            let entries = self.inner.try_get_log_entries(purged.map_or(0, |id| id.index + 1)..=end.index).await?;
            found.extend(entries.iter().map(entry::<C>));
        }
        self.recorder.finds_log(&found);
        Ok(state)
    }

    async fn get_log_reader(&mut self) -> Self::LogReader {
        self.recorder.lives().await;
        self.inner.get_log_reader().await
    }

    async fn append_to_log<I>(&mut self, entries: I) -> Result<(), Failure<C>>
    where
        I: IntoIterator<Item = C::Entry> + OptionalSend,
    {
        self.recorder.lives().await;
        let entries: Vec<_> = entries.into_iter().collect();
        let write = self.recorder.appends(&entries.iter().map(entry::<C>).collect::<Vec<_>>());
        self.recorder.syncs(write, self.inner.append_to_log(entries)).await
    }

    async fn delete_conflict_logs_since(&mut self, since: LogId<C::NodeId>) -> Result<(), Failure<C>> {
        self.recorder.lives().await;
        self.recorder.truncates(since.index);
        self.inner.delete_conflict_logs_since(since).await
    }

    async fn purge_logs_upto(&mut self, id: LogId<C::NodeId>) -> Result<(), Failure<C>> {
        self.recorder.lives().await;
        // `Adaptor` allows one call at a time, so this cannot wait. `install_snapshot` makes up for it.
        if self.recorder.delays_purge(id.index + 1) {
            return Ok(());
        }
        self.inner.purge_logs_upto(id).await
    }

    async fn last_applied_state(
        &mut self,
    ) -> Result<(Option<LogId<C::NodeId>>, StoredMembership<C::NodeId, C::Node>), Failure<C>> {
        self.recorder.lives().await;
        let (applied, members) = self.inner.last_applied_state().await?;
        let entry = applied.as_ref().map(|id| Entry { voters: Some(voters(members.membership())), ..last(id) });
        self.finds(entry, &[Read::Vote, Read::Log]);
        Ok((applied, members))
    }

    async fn apply_to_state_machine(&mut self, entries: &[C::Entry]) -> Result<Vec<C::R>, Failure<C>> {
        use openraft::log_id::RaftLogId;
        self.recorder.lives().await;
        let answers = self.inner.apply_to_state_machine(entries).await?;
        self.recorder.lives().await;
        self.applied(entries.last().map(|entry| entry.get_log_id().index + 1));
        Ok(answers)
    }

    async fn get_snapshot_builder(&mut self) -> Self::SnapshotBuilder {
        self.recorder.lives().await;
        self.inner.get_snapshot_builder().await
    }

    async fn begin_receiving_snapshot(&mut self) -> Result<Box<C::SnapshotData>, Failure<C>> {
        self.recorder.lives().await;
        self.inner.begin_receiving_snapshot().await
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta<C::NodeId, C::Node>,
        snapshot: Box<C::SnapshotData>,
    ) -> Result<(), Failure<C>> {
        self.recorder.lives().await;
        let write = meta.last_log_id.as_ref().map(|id| self.recorder.restores(last(id)));
        self.inner.install_snapshot(meta, snapshot).await?;
        self.recorder.lives().await;
        if let Some(write) = write {
            self.recorder.synced(write);
        }
        self.applied(meta.last_log_id.as_ref().map(|id| id.index + 1));
        match meta.last_log_id.clone().filter(|id| self.recorder.has_delayed_purge(id.index + 1)) {
            Some(id) => self.inner.purge_logs_upto(id).await,
            None => Ok(()),
        }
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot<C>>, Failure<C>> {
        self.recorder.lives().await;
        self.inner.get_current_snapshot().await
    }
}
