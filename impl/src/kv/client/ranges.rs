//! Reads a range of several pages at one revision.
//!
//! Without shards, each page shows the store at its own revision, and a watch collects all changes since the first one.
//! A key that has changed is taken from its last event. Any other key is the same at all these revisions. So the result
//! is the range at the revision that the watch has reached. Nodes keep nothing for it, and any of them can continue.
//!
//! Shards have no common revision. There, one node scans clones of all shards that were made at one moment.

use super::{Client, ClientError, Result, after, call, wrong_response};
use crate::drive::Backoff;
use crate::kv::{
    Event, KeyValue, Op, OpResult, RangeOp, RangeRequest, RangeResponse, Rejection, Request, Response, ScanRequest,
    Transaction, WatchRequest, WatchResponse,
};
use crate::replicated::Bytes;
use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::Arc;
use tokio::time::Instant;

/// The pages of a range, and the changes since the first of them.
struct Pages {
    /// The keys of the pages, as the events have left them.
    keys: BTreeMap<Bytes, Arc<KeyValue>>,
    /// The last event of each key that no page has reached yet. That of a deletion is `None`.
    ahead: BTreeMap<Bytes, Option<Arc<KeyValue>>>,
    /// The first key of the next page, unless the pages have reached the end of the range.
    next_key: Option<Bytes>,
    /// The revision of the first page.
    first: u64,
    /// The greatest revision of any page.
    latest: u64,
    /// The revision up to which all events have arrived.
    watched: u64,
}

impl Client {
    /// Reads the keys of a range, up to the request's limit, as they were at one revision or, with shards, at one
    /// moment. The timeout holds for each page.
    ///
    /// # Errors
    /// As for any call, and [`ClientError::Interrupted`] if the pages cannot be brought to one revision.
    pub async fn range(&self, request: RangeRequest) -> Result<RangeResponse> {
        let first = self.page(request.clone()).await?;
        let count = first.count.unwrap_or(first.kvs.len() as u64);
        if !first.more || count == request.limit {
            return Ok(first);
        }
        if self.shards().is_some() {
            return self.scan_until_complete(&request).await;
        }
        if request.count_only {
            return self.read_at_once(&request).await;
        }
        match self.read_pages(&request, first).await {
            Err(ClientError::Rejected(Rejection::Compacted { .. })) => self.read_at_once(&request).await,
            result => result,
        }
    }

    async fn page(&self, request: RangeRequest) -> Result<RangeResponse> {
        call!(self, Request::Range(request), Response::Range(page) => page)
    }

    /// Reads the pages after the first, and watches the range meanwhile.
    async fn read_pages(&self, request: &RangeRequest, first: RangeResponse) -> Result<RangeResponse> {
        // One key beyond the limit shows that there are more.
        let wanted = if request.limit == 0 { u64::MAX } else { request.limit.saturating_add(1) };
        let mut pages = Pages::new(first);
        let read_next = |pages: &Pages| {
            let mut next = request.clone();
            next.range.key = pages.next_key.clone().unwrap_or_default();
            next.limit = wanted.saturating_sub(pages.keys.len() as u64).max(1);
            self.page(next)
        };
        let watch_next = |pages: &Pages| {
            let watch = WatchRequest { range: request.range.clone(), start_revision: pages.watched + 1 };
            async { call!(self, Request::Watch(watch), Response::Watch(changes) => changes) }
        };

        let mut page = pin!(read_next(&pages));
        let mut changes = pin!(watch_next(&pages));
        loop {
            let lacks_keys = pages.next_key.is_some() && (pages.keys.len() as u64) < wanted;
            if !lacks_keys && pages.watched >= pages.latest {
                return Ok(response(request, pages.watched, pages.keys));
            }
            // A watch without events takes half a second, so it begins only when the store has changed.
            let has_changed = pages.latest > pages.first;
            tokio::select! {
                biased;
                result = &mut changes, if has_changed => {
                    pages.add_changes(result?);
                    changes.set(watch_next(&pages));
                }
                result = &mut page, if lacks_keys => {
                    pages.add_page(result?)?;
                    page.set(read_next(&pages));
                }
            }
        }
    }

    /// Reads a range with a single transaction, which needs no history. It can count any number of keys.
    async fn read_at_once(&self, request: &RangeRequest) -> Result<RangeResponse> {
        let count_only = request.count_only && request.limit == 0;
        let read =
            RangeOp { limit: request.limit, count_only, keys_only: request.count_only, ..request.range.clone().into() };
        let transaction = Transaction { serializable: request.serializable, ..Op::Range(read).into() };
        let mut result = match self.transact(transaction).await {
            Err(ClientError::Rejected(Rejection::AnswerTooLarge)) if !request.count_only => {
                return Err(interrupted(
                    "more has changed meanwhile than the nodes keep; try again, or raise --history",
                ));
            }
            result => result?,
        };
        let Some(OpResult::Keys(keys)) = result.results.pop() else { return Err(wrong_response()) };
        if count_only {
            return Ok(RangeResponse { revision: keys.revision, count: Some(keys.count), ..RangeResponse::default() });
        }
        Ok(RangeResponse::of_page(keys.revision, keys.kvs, keys.more, request.count_only))
    }

    /// Scans the shards, and starts over if a node that has the scan or its clones fails.
    async fn scan_until_complete(&self, request: &RangeRequest) -> Result<RangeResponse> {
        let deadline = after(self.router.options.timeout);
        let mut backoff = Backoff::default();
        let mut attempts = 1;
        loop {
            match self.scan(request).await {
                Err(ClientError::Rejected(Rejection::SnapshotNotFound)) => {}
                result => return result,
            }
            if attempts >= SCAN_ATTEMPTS && Instant::now() >= deadline {
                return Err(interrupted("the nodes keep losing their clones of the shards; try again"));
            }
            attempts += 1;
            backoff.wait().await;
        }
    }

    async fn scan(&self, request: &RangeRequest) -> Result<RangeResponse> {
        let count_only = request.count_only && request.limit == 0;
        let mut scan = ScanRequest { range: request.range.clone(), count_only, cursor: None };
        let mut keys = BTreeMap::new();
        let mut count = 0;
        loop {
            let part = call!(self, Request::Scan(scan.clone()), Response::Scan(part) => part)?;
            count += part.count;
            keys.extend(part.kvs.into_iter().map(|kv| (kv.key.clone(), kv)));
            // One key beyond the limit shows that there are more. No shard needs to send any later one.
            while request.limit > 0
                && keys.len() as u64 > request.limit.saturating_add(1)
                && let Some((beyond, _)) = keys.pop_last()
            {
                scan.range.range_end = beyond;
            }
            match part.next {
                Some(cursor) => scan.cursor = Some(cursor),
                None if count_only => return Ok(RangeResponse { count: Some(count), ..RangeResponse::default() }),
                None => return Ok(response(request, 0, keys)),
            }
        }
    }
}

impl Pages {
    fn new(first: RangeResponse) -> Self {
        let revision = first.revision;
        let next_key = next_key(&first);
        let keys = first.kvs.into_iter().map(|kv| (kv.key.clone(), kv)).collect();
        Self { keys, ahead: BTreeMap::new(), next_key, first: revision, latest: revision, watched: revision }
    }

    fn add_page(&mut self, page: RangeResponse) -> Result<()> {
        // After a failover, a stale read can reach a node that lacks changes from before the watch.
        if page.revision < self.first {
            return Err(Rejection::Compacted { oldest: self.first }.into());
        }
        self.latest = self.latest.max(page.revision);
        self.next_key = next_key(&page);
        self.keys.extend(page.kvs.into_iter().map(|kv| (kv.key.clone(), kv)));

        let still_ahead = self.next_key.as_ref().map_or_default(|next| self.ahead.split_off(next));
        for (key, kv) in std::mem::replace(&mut self.ahead, still_ahead) {
            self.set(key, kv);
        }
        Ok(())
    }

    fn add_changes(&mut self, changes: WatchResponse) {
        self.watched = changes.next_revision.saturating_sub(1);
        for event in changes.events {
            match event {
                Event::Put(kv) => self.set(kv.key.clone(), Some(kv)),
                Event::Delete(kv) => self.set(kv.key.clone(), None),
            }
        }
    }

    fn set(&mut self, key: Bytes, kv: Option<Arc<KeyValue>>) {
        if self.next_key.as_ref().is_some_and(|next| key >= *next) {
            self.ahead.insert(key, kv);
        } else if let Some(kv) = kv {
            self.keys.insert(key, kv);
        } else {
            self.keys.remove(&key);
        }
    }
}

fn next_key(page: &RangeResponse) -> Option<Bytes> {
    page.kvs.last().filter(|_| page.more).map(|last| last.successor())
}

/// Returns the answer for the first keys of a range. They are all its keys, or more than the limit.
fn response(request: &RangeRequest, revision: u64, keys: BTreeMap<Bytes, Arc<KeyValue>>) -> RangeResponse {
    let limit = if request.limit == 0 { usize::MAX } else { usize::try_from(request.limit).unwrap_or(usize::MAX) };
    let more = keys.len() > limit;
    RangeResponse::of_page(revision, keys.into_values().take(limit).collect(), more, request.count_only)
}

fn interrupted(reason: &str) -> ClientError {
    ClientError::Interrupted(reason.to_owned())
}

/// The number of scans that a read tries, however long they take.
const SCAN_ATTEMPTS: u32 = 3;
