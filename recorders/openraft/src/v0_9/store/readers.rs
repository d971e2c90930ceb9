//! The log readers and snapshot builders of a store, whose calls run in its process.

use super::openraft;
use crate::sim::{Host, Hosted, Method};
use openraft::{
    LogState, OptionalSend, RaftLogId, RaftLogReader, RaftSnapshotBuilder, RaftTypeConfig, Snapshot, StorageError,
};
use std::fmt::Debug;
use std::ops::{Bound, RangeBounds};

pub(super) type Failure<C> = StorageError<<C as RaftTypeConfig>::NodeId>;

impl<C: RaftTypeConfig, R: RaftLogReader<C>> RaftLogReader<C> for Hosted<R> {
    async fn try_get_log_entries<B: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: B,
    ) -> Result<Vec<C::Entry>, Failure<C>> {
        let range = (range.start_bound().cloned(), range.end_bound().cloned());
        self.call(Method::ReadLog, move |mut reader, host| async move {
            let read = reader.try_get_log_entries(range).await;
            read.inspect(|entries| host.check_read(range, false, entries.iter().map(index::<C>)))
        })
        .await
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> Result<Vec<C::Entry>, Failure<C>> {
        let range = (Bound::Included(start), Bound::Excluded(end));
        self.call(Method::ReadLog, move |mut reader, host| async move {
            let read = reader.limited_get_log_entries(start, end).await;
            read.inspect(|entries| host.check_read(range, true, entries.iter().map(index::<C>)))
        })
        .await
    }
}

impl<C: RaftTypeConfig, B: RaftSnapshotBuilder<C>> RaftSnapshotBuilder<C> for Hosted<B> {
    async fn build_snapshot(&mut self) -> Result<Snapshot<C>, Failure<C>> {
        self.call(Method::BuildSnapshot, |mut builder, _| async move { builder.build_snapshot().await }).await
    }
}

pub(super) fn index<C: RaftTypeConfig>(entry: &C::Entry) -> u64 {
    entry.get_log_id().index
}

/// Notes the entries that the log says it has.
pub(super) fn note_state<C: RaftTypeConfig>(host: &Host, state: &LogState<C>) {
    let [purged, last] = [&state.last_purged_log_id, &state.last_log_id].map(|id| id.as_ref().map(|id| id.index));
    host.log().found(purged, last);
}
