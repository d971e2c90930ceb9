//! A `RaftStorage` whose calls run in the process of its store.

use super::readers::{Failure, index, note_state};
use super::{Store, openraft};
use crate::sim::{Digested, Host, Hosted, Method};
use openraft::storage::{Adaptor, RaftStorage};
use openraft::{
    LogId, LogState, OptionalSend, RaftLogReader, RaftTypeConfig, Snapshot, SnapshotMeta, StoredMembership, Vote,
};
use std::fmt::Debug;
use std::ops::RangeBounds;
use std::sync::Arc;

type Recorded<S> = Adaptor<<S as Store>::Types, crate::Storage<Digested<<S as Store>::Storage>>>;

/// Opens the storage of a node, and returns its recorded log and state machine.
pub(super) async fn open<S: Store>(store: &Arc<S>, id: u64, host: &Host) -> (Recorded<S>, Recorded<S>) {
    let store = Arc::clone(store);
    let storage = host.open(move |host, directory| async move {
        let inner = host.adopt(store.open(id, &directory).await?);
        Ok(Digested::new(inner, store, |store, storage| async move { store.digest(&storage).await }))
    });
    Adaptor::new(host.recorder().storage(storage.await, |storage| storage.digest.clone()))
}

impl<C: RaftTypeConfig, S: RaftStorage<C>> RaftLogReader<C> for Digested<S> {
    async fn try_get_log_entries<B: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: B,
    ) -> Result<Vec<C::Entry>, Failure<C>> {
        RaftLogReader::<C>::try_get_log_entries(&mut self.inner, range).await
    }
}

impl<C: RaftTypeConfig<NodeId = u64, Entry: Clone>, S: RaftStorage<C>> RaftStorage<C> for Digested<S> {
    type LogReader = Hosted<S::LogReader>;
    type SnapshotBuilder = Hosted<S::SnapshotBuilder>;

    async fn get_log_state(&mut self) -> Result<LogState<C>, Failure<C>> {
        self.inner
            .call(Method::ReadLog, |mut storage, host| async move {
                storage.get_log_state().await.inspect(|state| note_state(&host, state))
            })
            .await
    }

    async fn get_log_reader(&mut self) -> Self::LogReader {
        self.inner
            .call(Method::Read, |mut storage, host| async move { host.adopt(storage.get_log_reader().await) })
            .await
    }

    async fn save_vote(&mut self, vote: &Vote<u64>) -> Result<(), Failure<C>> {
        let vote = *vote;
        self.inner.call(Method::SaveVote, move |mut storage, _| async move { storage.save_vote(&vote).await }).await
    }

    async fn read_vote(&mut self) -> Result<Option<Vote<u64>>, Failure<C>> {
        self.inner.call(Method::ReadLog, |mut storage, _| async move { storage.read_vote().await }).await
    }

    async fn save_committed(&mut self, id: Option<LogId<u64>>) -> Result<(), Failure<C>> {
        self.inner
            .call(Method::SaveCommitted, move |mut storage, _| async move { storage.save_committed(id).await })
            .await
    }

    async fn read_committed(&mut self) -> Result<Option<LogId<u64>>, Failure<C>> {
        self.inner.call(Method::ReadLog, |mut storage, _| async move { storage.read_committed().await }).await
    }

    async fn append_to_log<I>(&mut self, entries: I) -> Result<(), Failure<C>>
    where
        I: IntoIterator<Item = C::Entry> + OptionalSend,
    {
        let entries: Vec<_> = entries.into_iter().collect();
        let last = entries.last().map(index::<C>);
        self.inner
            .call(Method::Append, move |mut storage, host| async move {
                storage.append_to_log(entries).await.inspect(|()| host.log().appended(last))
            })
            .await
    }

    async fn delete_conflict_logs_since(&mut self, since: LogId<u64>) -> Result<(), Failure<C>> {
        self.inner
            .call(Method::Truncate, move |mut storage, host| async move {
                storage.delete_conflict_logs_since(since).await.inspect(|()| host.log().truncated(since.index))
            })
            .await
    }

    async fn purge_logs_upto(&mut self, last: LogId<u64>) -> Result<(), Failure<C>> {
        self.inner
            .call(Method::Purge, move |mut storage, host| async move {
                storage.purge_logs_upto(last).await.inspect(|()| host.log().purged(last.index))
            })
            .await
    }

    async fn last_applied_state(&mut self) -> Result<(Option<LogId<u64>>, StoredMembership<u64, C::Node>), Failure<C>> {
        self.call(Method::Read, |mut storage| async move { (storage.last_applied_state().await, storage) }).await
    }

    async fn apply_to_state_machine(&mut self, entries: &[C::Entry]) -> Result<Vec<C::R>, Failure<C>> {
        let entries = entries.to_vec();
        self.call(Method::Apply, |mut storage| async move { (storage.apply_to_state_machine(&entries).await, storage) })
            .await
    }

    async fn get_snapshot_builder(&mut self) -> Self::SnapshotBuilder {
        self.inner
            .call(Method::Read, |mut storage, host| async move { host.adopt(storage.get_snapshot_builder().await) })
            .await
    }

    async fn begin_receiving_snapshot(&mut self) -> Result<Box<C::SnapshotData>, Failure<C>> {
        self.inner.call(Method::Read, |mut storage, _| async move { storage.begin_receiving_snapshot().await }).await
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta<u64, C::Node>,
        snapshot: Box<C::SnapshotData>,
    ) -> Result<(), Failure<C>> {
        let meta = meta.clone();
        self.call(Method::InstallSnapshot, |mut storage| async move {
            (storage.install_snapshot(&meta, snapshot).await, storage)
        })
        .await
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot<C>>, Failure<C>> {
        self.inner
            .call(Method::ReadSnapshot, |mut storage, _| async move { storage.get_current_snapshot().await })
            .await
    }
}
