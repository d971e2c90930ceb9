//! The storage of a node.

use super::{Majorities, entry, last, openraft, vote, voters};
use crate::recorder::{Entry, Read};
use crate::wrapped::{LogStore, StateMachine};
use futures_util::{Stream, StreamExt};
use openraft::entry::RaftEntry;
use openraft::storage::{EntryResponder, IOFlushed, RaftLogStorage, RaftStateMachine};
use openraft::type_config::TypeConfigExt;
use openraft::type_config::alias::{LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf, VoteOf};
use openraft::{LogState, OptionalSend, RaftLogReader};
use std::io;
use std::sync::atomic::{AtomicU64, Ordering};

impl<C: Majorities, S: RaftLogStorage<C>> RaftLogStorage<C> for LogStore<S> {
    type LogReader = S::LogReader;

    async fn get_log_state(&mut self) -> Result<LogState<C>, io::Error> {
        self.recorder.lives().await;
        let state = self.inner.get_log_state().await?;
        let mut reader = self.inner.get_log_reader().await;
        self.recorder.finds_vote(reader.read_vote().await?.as_ref().map(vote::<C>));
        let purged = state.last_purged_log_id.as_ref();
        let mut found: Vec<_> = purged.map(last::<C>).into_iter().collect();
        // A storage may panic at a range that ends before its start.
        if let Some(end) = state.last_log_id.as_ref().filter(|end| purged.is_none_or(|id| id.index < end.index)) {
            let entries = reader.try_get_log_entries(purged.map_or(0, |id| id.index + 1)..=end.index).await?;
            found.extend(entries.iter().map(entry::<C>));
        }
        self.recorder.finds_log(&found);
        Ok(state)
    }

    async fn get_log_reader(&mut self) -> Self::LogReader {
        self.recorder.lives().await;
        self.inner.get_log_reader().await
    }

    async fn save_vote(&mut self, saved: &VoteOf<C>) -> Result<(), io::Error> {
        self.recorder.lives().await;
        let write = self.recorder.votes(vote::<C>(saved));
        self.recorder.syncs(write, self.inner.save_vote(saved)).await
    }

    async fn save_committed(&mut self, committed: Option<LogIdOf<C>>) -> Result<(), io::Error> {
        self.recorder.lives().await;
        if let Some(id) = &committed {
            self.recorder.commits(id.index + 1);
        }
        self.inner.save_committed(committed).await
    }

    async fn read_committed(&mut self) -> Result<Option<LogIdOf<C>>, io::Error> {
        self.recorder.lives().await;
        let found = self.inner.read_committed().await?;
        self.recorder.finds_committed(found.as_ref().map_or(0, |id| id.index + 1));
        Ok(found)
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<C>) -> Result<(), io::Error>
    where
        I: IntoIterator<Item = C::Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        self.recorder.lives().await;
        let entries: Vec<_> = entries.into_iter().collect();
        let write = self.recorder.appends(&entries.iter().map(entry::<C>).collect::<Vec<_>>());
        let (sender, flushed) = C::oneshot::<Result<(), io::Error>>();
        let recorder = self.recorder.clone();
        drop(C::spawn(async move {
            // Without an answer, the storage never says that it has flushed, and openraft waits.
            let Ok(result) = flushed.await else { return };
            recorder.lives().await;
            if result.is_ok() {
                recorder.synced(write);
            }
            callback.io_completed(result);
        }));
        self.inner.append(entries, IOFlushed::signal(sender)).await
    }

    async fn truncate_after(&mut self, kept: Option<LogIdOf<C>>) -> Result<(), io::Error> {
        self.recorder.lives().await;
        self.recorder.truncates(kept.as_ref().map_or(0, |id| id.index + 1));
        self.inner.truncate_after(kept).await
    }

    async fn purge(&mut self, id: LogIdOf<C>) -> Result<(), io::Error> {
        self.recorder.lives().await;
        self.inner.purge(id).await
    }
}

impl<C: Majorities, S: RaftStateMachine<C>> RaftStateMachine<C> for StateMachine<S> {
    type SnapshotData = S::SnapshotData;
    type SnapshotBuilder = S::SnapshotBuilder;

    async fn applied_state(&mut self) -> Result<(Option<LogIdOf<C>>, StoredMembershipOf<C>), io::Error> {
        self.recorder.lives().await;
        let (applied, members) = self.inner.applied_state().await?;
        let entry = applied.as_ref().map(|id| Entry { voters: Some(voters(members.membership())), ..last::<C>(id) });
        self.finds(entry, &[Read::Vote, Read::Log, Read::Snapshot]);
        Ok((applied, members))
    }

    async fn apply<E>(&mut self, entries: E) -> Result<(), io::Error>
    where
        E: Stream<Item = Result<EntryResponder<C>, io::Error>> + Unpin + OptionalSend,
    {
        self.recorder.lives().await;
        let end = AtomicU64::new(0);
        let seen = entries.inspect(|entry| {
            if let Ok((entry, _)) = entry {
                end.store(entry.log_id_parts().1 + 1, Ordering::Relaxed);
            }
        });
        self.inner.apply(seen).await?;
        self.recorder.lives().await;
        self.applied(Some(end.into_inner()).filter(|end| *end > 0));
        Ok(())
    }

    async fn try_create_snapshot_builder(&mut self, force: bool) -> Option<Self::SnapshotBuilder> {
        self.recorder.lives().await;
        self.inner.try_create_snapshot_builder(force).await
    }

    async fn get_snapshot_builder(&mut self) -> Self::SnapshotBuilder {
        self.recorder.lives().await;
        self.inner.get_snapshot_builder().await
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMetaOf<C>,
        snapshot: Self::SnapshotData,
    ) -> Result<(), io::Error> {
        self.recorder.lives().await;
        if !self.recorder.has_started() {
            // The node loads its own snapshot. `applied_state` shows the result.
            return self.inner.install_snapshot(meta, snapshot).await;
        }
        let write = meta.last_log_id.as_ref().map(|id| self.recorder.restores(last::<C>(id)));
        self.inner.install_snapshot(meta, snapshot).await?;
        self.recorder.lives().await;
        if let Some(write) = write {
            self.recorder.synced(write);
        }
        self.applied(meta.last_log_id.as_ref().map(|id| id.index + 1));
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<SnapshotOf<C, Self::SnapshotData>>, io::Error> {
        self.recorder.lives().await;
        self.recorder.reads(Read::Snapshot);
        self.inner.get_current_snapshot().await
    }
}
