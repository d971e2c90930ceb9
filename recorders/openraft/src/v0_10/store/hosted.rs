//! A log and a state machine whose calls run in the process of their store.

use super::{Seeded, Store, openraft};
use crate::sim::{Digested, Host, Hosted, Method};
use crate::{LogStore, StateMachine};
use futures_util::{Stream, StreamExt, stream};
use openraft::entry::RaftEntry;
use openraft::storage::{EntryResponder, IOFlushed, RaftLogStorage, RaftStateMachine};
use openraft::type_config::TypeConfigExt;
use openraft::type_config::alias::{LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf, VoteOf};
use openraft::{LogState, OptionalSend, RaftLogReader, RaftSnapshotBuilder, RaftTypeConfig};
use std::fmt::Debug;
use std::io;
use std::ops::{Bound, RangeBounds, RangeInclusive};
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

impl<C: RaftTypeConfig, R: RaftLogReader<C>> RaftLogReader<Seeded<C>> for Hosted<R> {
    async fn try_get_log_entries<B: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: B,
    ) -> io::Result<Vec<C::Entry>> {
        let range = (range.start_bound().cloned(), range.end_bound().cloned());
        self.call(Method::ReadLog, move |mut reader, host| async move {
            let read = reader.try_get_log_entries(range).await;
            read.inspect(|entries| host.check_read(range, false, entries.iter().map(index::<C>)))
        })
        .await
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> io::Result<Vec<C::Entry>> {
        let range = (Bound::Included(start), Bound::Excluded(end));
        self.call(Method::ReadLog, move |mut reader, host| async move {
            let read = reader.limited_get_log_entries(start, end).await;
            read.inspect(|entries| host.check_read(range, true, entries.iter().map(index::<C>)))
        })
        .await
    }

    async fn read_vote(&mut self) -> io::Result<Option<VoteOf<C>>> {
        self.call(Method::ReadLog, |mut reader, _| async move { reader.read_vote().await }).await
    }

    async fn get_key_log_ids(&mut self, range: RangeInclusive<LogIdOf<C>>) -> io::Result<Vec<LogIdOf<C>>> {
        self.call(Method::ReadLog, |mut reader, _| async move { reader.get_key_log_ids(range).await }).await
    }
}

impl<C: RaftTypeConfig, L: RaftLogStorage<C>> RaftLogStorage<Seeded<C>> for Hosted<L> {
    type LogReader = Hosted<L::LogReader>;

    async fn get_log_state(&mut self) -> io::Result<LogState<Seeded<C>>> {
        self.call(Method::ReadLog, |mut log, host| async move {
            let LogState { last_purged_log_id, last_log_id } = log.get_log_state().await?;
            let [purged, last] = [&last_purged_log_id, &last_log_id].map(|id| id.as_ref().map(|id| id.index));
            host.log().found(purged, last);
            Ok(LogState { last_purged_log_id, last_log_id })
        })
        .await
    }

    async fn get_log_reader(&mut self) -> Self::LogReader {
        self.call(Method::Read, |mut log, host| async move { host.adopt(log.get_log_reader().await) }).await
    }

    async fn save_vote(&mut self, vote: &VoteOf<C>) -> io::Result<()> {
        let vote = vote.clone();
        self.call(Method::SaveVote, |mut log, _| async move { log.save_vote(&vote).await }).await
    }

    async fn save_committed(&mut self, id: Option<LogIdOf<C>>) -> io::Result<()> {
        self.call(Method::SaveCommitted, |mut log, _| async move { log.save_committed(id).await }).await
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogIdOf<C>>> {
        self.call(Method::ReadLog, |mut log, _| async move { log.read_committed().await }).await
    }

    /// The call includes the flush, which may wait for a thread too.
    async fn append<I>(&mut self, entries: I, callback: IOFlushed<Seeded<C>>) -> io::Result<()>
    where
        I: IntoIterator<Item = C::Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let entries: Vec<_> = entries.into_iter().collect();
        let last = entries.last().map(index::<C>);
        self.call(Method::Append, move |mut log, host| async move {
            let (sender, flushed) = C::oneshot::<io::Result<()>>();
            log.append(entries, IOFlushed::signal(sender)).await?;
            host.log().appended(last);
            flushed.await.unwrap_or_else(|_| Err(io::Error::other("`append` drops its callback without calling it")))
        })
        .await?;
        callback.io_completed(Ok(()));
        Ok(())
    }

    async fn truncate_after(&mut self, kept: Option<LogIdOf<C>>) -> io::Result<()> {
        let since = kept.as_ref().map_or(0, |id| id.index + 1);
        self.call(Method::Truncate, move |mut log, host| async move {
            log.truncate_after(kept).await.inspect(|()| host.log().truncated(since))
        })
        .await
    }

    async fn purge(&mut self, id: LogIdOf<C>) -> io::Result<()> {
        let last = id.index;
        self.call(Method::Purge, move |mut log, host| async move {
            log.purge(id).await.inspect(|()| host.log().purged(last))
        })
        .await
    }
}

impl<C: RaftTypeConfig, B: RaftSnapshotBuilder<C>> RaftSnapshotBuilder<Seeded<C>> for Hosted<B> {
    type SnapshotData = B::SnapshotData;

    async fn build_snapshot(&mut self) -> io::Result<SnapshotOf<C, B::SnapshotData>> {
        self.call(Method::BuildSnapshot, |mut builder, _| async move { builder.build_snapshot().await }).await
    }
}

impl<C: RaftTypeConfig, M: RaftStateMachine<C>> RaftStateMachine<Seeded<C>> for Digested<M> {
    type SnapshotData = M::SnapshotData;
    type SnapshotBuilder = Hosted<M::SnapshotBuilder>;

    async fn applied_state(&mut self) -> io::Result<(Option<LogIdOf<C>>, StoredMembershipOf<C>)> {
        self.call(Method::Read, |mut machine| async move { (machine.applied_state().await, machine) }).await
    }

    async fn apply<E>(&mut self, mut stream: E) -> io::Result<()>
    where
        E: Stream<Item = io::Result<EntryResponder<Seeded<C>>>> + Unpin + OptionalSend,
    {
        let (mut entries, mut clients) = (Vec::new(), Vec::new());
        while let Some(next) = stream.next().await {
            let (entry, client) = next?;
            entries.push(Ok((entry, None)));
            clients.extend(client);
        }
        self.call(Method::Apply, |mut machine| async move { (machine.apply(stream::iter(entries)).await, machine) })
            .await
            .inspect(|()| clients.into_iter().for_each(|client| client.send(())))
    }

    async fn try_create_snapshot_builder(&mut self, force: bool) -> Option<Self::SnapshotBuilder> {
        self.inner
            .call(Method::Read, move |mut machine, host| async move {
                machine.try_create_snapshot_builder(force).await.map(|builder| host.adopt(builder))
            })
            .await
    }

    async fn get_snapshot_builder(&mut self) -> Self::SnapshotBuilder {
        self.inner
            .call(Method::Read, |mut machine, host| async move { host.adopt(machine.get_snapshot_builder().await) })
            .await
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMetaOf<C>, snapshot: Self::SnapshotData) -> io::Result<()> {
        let meta = meta.clone();
        self.call(Method::InstallSnapshot, |mut machine| async move {
            (machine.install_snapshot(&meta, snapshot).await, machine)
        })
        .await
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<SnapshotOf<C, Self::SnapshotData>>> {
        self.inner
            .call(Method::ReadSnapshot, |mut machine, _| async move { machine.get_current_snapshot().await })
            .await
    }
}

fn index<C: RaftTypeConfig>(entry: &C::Entry) -> u64 {
    entry.log_id_parts().1
}
