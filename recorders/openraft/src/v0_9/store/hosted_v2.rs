//! A `RaftLogStorage` and a `RaftStateMachine` whose calls run in the process of their store.

use super::readers::{Failure, index, note_state};
use super::{Store, openraft};
use crate::sim::{Digested, Host, Hosted, Method};
use crate::{LogStore, StateMachine};
use openraft::storage::{LogFlushed, RaftLogStorage, RaftLogStorageExt, RaftStateMachine};
use openraft::{LogId, LogState, OptionalSend, RaftTypeConfig, Snapshot, SnapshotMeta, StoredMembership, Vote};
use std::sync::Arc;

/// Opens the storage of a node, and returns its recorded log and state machine.
pub(super) async fn open<S: Store>(
    store: &Arc<S>,
    id: u64,
    host: &Host,
) -> (LogStore<Hosted<S::Log>>, StateMachine<Digested<S::Machine>>) {
    let store = Arc::clone(store);
    let parts = host.open(move |host, directory| async move {
        let (log, machine) = store.open(id, &directory).await?;
        let (log, machine) = (host.adopt(log), host.adopt(machine));
        Ok((log, Digested::new(machine, store, |store, machine| async move { store.digest(&machine).await })))
    });
    let (log, machine) = parts.await;
    (host.recorder().log(log), host.recorder().state_machine(machine, |machine| machine.digest.clone()))
}

impl<C: RaftTypeConfig<NodeId = u64>, L: RaftLogStorage<C>> RaftLogStorage<C> for Hosted<L> {
    type LogReader = Hosted<L::LogReader>;

    async fn get_log_state(&mut self) -> Result<LogState<C>, Failure<C>> {
        self.call(Method::ReadLog, |mut log, host| async move {
            log.get_log_state().await.inspect(|state| note_state(&host, state))
        })
        .await
    }

    async fn get_log_reader(&mut self) -> Self::LogReader {
        self.call(Method::Read, |mut log, host| async move { host.adopt(log.get_log_reader().await) }).await
    }

    async fn save_vote(&mut self, vote: &Vote<u64>) -> Result<(), Failure<C>> {
        let vote = *vote;
        self.call(Method::SaveVote, move |mut log, _| async move { log.save_vote(&vote).await }).await
    }

    async fn read_vote(&mut self) -> Result<Option<Vote<u64>>, Failure<C>> {
        self.call(Method::ReadLog, |mut log, _| async move { log.read_vote().await }).await
    }

    async fn save_committed(&mut self, id: Option<LogId<u64>>) -> Result<(), Failure<C>> {
        self.call(Method::SaveCommitted, move |mut log, _| async move { log.save_committed(id).await }).await
    }

    async fn read_committed(&mut self) -> Result<Option<LogId<u64>>, Failure<C>> {
        self.call(Method::ReadLog, |mut log, _| async move { log.read_committed().await }).await
    }

    async fn append<I>(&mut self, entries: I, callback: LogFlushed<C>) -> Result<(), Failure<C>>
    where
        I: IntoIterator<Item = C::Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let entries: Vec<_> = entries.into_iter().collect();
        let last = entries.last().map(index::<C>);
        self.call(Method::Append, move |mut log, host| async move {
            log.blocking_append(entries).await.inspect(|()| host.log().appended(last))
        })
        .await?;
        callback.log_io_completed(Ok(()));
        Ok(())
    }

    async fn truncate(&mut self, since: LogId<u64>) -> Result<(), Failure<C>> {
        self.call(Method::Truncate, move |mut log, host| async move {
            log.truncate(since).await.inspect(|()| host.log().truncated(since.index))
        })
        .await
    }

    async fn purge(&mut self, last: LogId<u64>) -> Result<(), Failure<C>> {
        self.call(Method::Purge, move |mut log, host| async move {
            log.purge(last).await.inspect(|()| host.log().purged(last.index))
        })
        .await
    }
}

impl<C: RaftTypeConfig<NodeId = u64>, M: RaftStateMachine<C>> RaftStateMachine<C> for Digested<M> {
    type SnapshotBuilder = Hosted<M::SnapshotBuilder>;

    async fn applied_state(&mut self) -> Result<(Option<LogId<u64>>, StoredMembership<u64, C::Node>), Failure<C>> {
        self.call(Method::Read, |mut machine| async move { (machine.applied_state().await, machine) }).await
    }

    async fn apply<I>(&mut self, entries: I) -> Result<Vec<C::R>, Failure<C>>
    where
        I: IntoIterator<Item = C::Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let entries: Vec<_> = entries.into_iter().collect();
        self.call(Method::Apply, |mut machine| async move { (machine.apply(entries).await, machine) }).await
    }

    async fn get_snapshot_builder(&mut self) -> Self::SnapshotBuilder {
        self.inner
            .call(Method::Read, |mut machine, host| async move { host.adopt(machine.get_snapshot_builder().await) })
            .await
    }

    async fn begin_receiving_snapshot(&mut self) -> Result<Box<C::SnapshotData>, Failure<C>> {
        self.inner.call(Method::Read, |mut machine, _| async move { machine.begin_receiving_snapshot().await }).await
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta<u64, C::Node>,
        snapshot: Box<C::SnapshotData>,
    ) -> Result<(), Failure<C>> {
        let meta = meta.clone();
        self.call(Method::InstallSnapshot, |mut machine| async move {
            (machine.install_snapshot(&meta, snapshot).await, machine)
        })
        .await
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot<C>>, Failure<C>> {
        self.inner
            .call(Method::ReadSnapshot, |mut machine, _| async move { machine.get_current_snapshot().await })
            .await
    }
}
