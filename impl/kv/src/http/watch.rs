//! `/v3/watch`: a stream with any number of watches. Each is a task that asks the node for the next changes.

use super::body::{Output, Room, Task};
use super::decode::{Blob, Empty, Enum, Flag, Input, Int, List, Object, Variants};
use super::encode::{Header, Json};
use super::error::{Error, NO_LEADER, Result, TOO_LARGE, TOO_MANY_REQUESTS, wrong_response};
use super::{Caller, RETRY};
use hyper::body::Bytes;
use proofmark_impl::drive::COMMAND_BYTES;
use proofmark_impl::kv::{ClientError, Event, KeyRange, KeyValue, Rejection, Request, Response, WatchRequest};
use serde::Deserialize;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, watch};
use tokio::time::{Instant, sleep, timeout_at};

/// A request in the stream.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Message {
    #[serde(rename = "create_request", alias = "createRequest")]
    create: Object<Create>,
    #[serde(rename = "cancel_request", alias = "cancelRequest")]
    cancel: Object<Cancel>,
    #[serde(rename = "progress_request", alias = "progressRequest")]
    progress: Object<Empty>,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Create {
    key: Blob,
    #[serde(alias = "rangeEnd")]
    range_end: Blob,
    #[serde(alias = "startRevision")]
    start_revision: Int,
    #[serde(alias = "progressNotify")]
    progress_notify: Flag,
    filters: List<Enum<Filter>>,
    #[serde(alias = "prevKv")]
    prev_kv: Flag,
    #[serde(alias = "watchId")]
    watch_id: Int,
    fragment: Flag,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Cancel {
    #[serde(alias = "watchId")]
    watch_id: Int,
}

#[derive(Clone, Copy, PartialEq)]
enum Filter {
    NoPut,
    NoDelete,
}

/// The watches of one HTTP request.
pub(super) struct Stream {
    caller: Caller,
    output: Output,
    /// Whether the stream ends when the node cannot reach a leader. Otherwise it waits.
    needs_leader: bool,
    watches: BTreeMap<i64, Running>,
    next_id: i64,
}

struct Running {
    task: Task,
    next_revision: watch::Receiver<u64>,
    _slot: OwnedSemaphorePermit,
}

struct Watch {
    id: i64,
    range: KeyRange,
    options: Create,
    /// The first revision whose events have not been sent.
    next_revision: watch::Sender<u64>,
}

/// An event, and the key as it was before.
type Change = (Event, Option<Arc<KeyValue>>);

impl Stream {
    pub(super) fn new(caller: Caller, output: Output, needs_leader: bool) -> Self {
        Self { caller, output, needs_leader, watches: BTreeMap::new(), next_id: 0 }
    }

    /// Serves the stream until there are no more requests and all watches have ended.
    pub(super) async fn run(mut self, mut next: Option<Message>, mut input: Input) -> Result {
        while let Some(Message { create, cancel, progress }) = next {
            self.caller.check(&Request::Status)?;
            match (create.0, cancel.0, progress.0) {
                (Some(create), None, None) => self.create(create).await?,
                (None, Some(Cancel { watch_id }), None) => self.cancel(watch_id.0).await,
                (None, None, Some(Empty {})) => self.report_progress().await,
                (None, None, None) => {}
                _ => return Err(Error::invalid("a message of a watch stream has more than one request")),
            }
            next = input.next().await?;
        }
        for running in self.watches.values_mut() {
            running.task.join().await;
        }
        Ok(())
    }

    async fn create(&mut self, mut options: Create) -> Result {
        // A watch may last long, so it keeps each filter only once.
        let is_given = |filter: &Filter| options.filters.0.iter().any(|given| given.0 == *filter);
        options.filters = List([Filter::NoPut, Filter::NoDelete].into_iter().filter(is_given).map(Enum).collect());
        let gateway = self.caller.gateway.clone();
        if self.needs_leader && gateway.status().await.is_none_or(|status| status.log.leader.is_none()) {
            return Err(NO_LEADER);
        }
        let header = gateway.confirmed_header().await;
        let key = if options.key.0.is_empty() { Bytes::from_static(&[0]) } else { options.key.0.clone() };
        let range = KeyRange { key, range_end: options.range_end.0.clone() };
        let (id, slot) = match self.admit(&range, options.watch_id.0) {
            Ok(admitted) => admitted,
            Err(reason) => {
                let refusal = result(header, NO_WATCH, |json| {
                    json.flag("created", true).flag("canceled", true).text("cancel_reason", &reason);
                });
                self.output.send(refusal).await;
                return Ok(());
            }
        };
        let start = match options.start_revision.0 {
            // The node has not answered at all, so nobody knows when "now" is.
            0 if header.revision == 0 => return Err(NO_LEADER),
            0 => header.revision + 1,
            start => start.max(1).cast_unsigned(),
        };
        self.output.send(result(header, id, |json| _ = json.flag("created", true))).await;
        let (sender, next_revision) = watch::channel(start);
        let watch = Watch { id, range, options, next_revision: sender };
        let (caller, output, needs_leader) = (self.caller.clone(), self.output.clone(), self.needs_leader);
        let task = Task::spawn(async move { output.end_on_error(watch.run(&caller, &output, needs_leader).await) });
        self.watches.insert(id, Running { task, next_revision, _slot: slot });
        Ok(())
    }

    /// Returns the ID and the slot of a new watch, or the reason why it is refused.
    fn admit(&mut self, range: &KeyRange, wanted: i64) -> std::result::Result<(i64, OwnedSemaphorePermit), String> {
        let request = Request::Watch(WatchRequest { range: range.clone(), start_revision: 0 });
        self.caller.check(&request).map_err(|error| error.cancel_reason())?;
        if !range.contains(&range.key) {
            return Err("mvcc: watcher range is empty".to_owned());
        }
        if range.key.len().max(range.range_end.len()) > KEY_BYTES {
            return Err(TOO_LARGE.cancel_reason());
        }
        if wanted != 0 && self.watches.contains_key(&wanted) {
            return Err("mvcc: duplicate watch ID provided on the WatchStream".to_owned());
        }
        let slot = self.caller.gateway.watches.clone().try_acquire_owned();
        let slot = slot.map_err(|_| TOO_MANY_REQUESTS.cancel_reason())?;
        let mut id = wanted;
        if wanted == 0 {
            id = (self.next_id..i64::MAX).find(|id| !self.watches.contains_key(id)).expect("few IDs are in use");
            self.next_id = id + 1;
        }
        Ok((id, slot))
    }

    async fn cancel(&mut self, id: i64) {
        // All tasks run on one thread, so the watch sends nothing after it has been dropped.
        if self.watches.remove(&id).is_some() {
            let header = self.caller.gateway.latest_header().await;
            self.output.send(result(header, id, |json| _ = json.flag("canceled", true))).await;
        }
    }

    /// Sends a revision up to which all watches have sent their events. Unless one is far behind, it is the current one.
    async fn report_progress(&mut self) {
        let mut header = self.caller.gateway.latest_header().await;
        let deadline = Instant::now() + PROGRESS_WAIT;
        for Running { next_revision, .. } in self.watches.values_mut() {
            if timeout_at(deadline, next_revision.wait_for(|&next| next > header.revision)).await.is_err() {
                header.revision = header.revision.min(*next_revision.borrow() - 1);
            }
        }
        self.output.send(result(header, NO_WATCH, |_| {})).await;
    }
}

impl Watch {
    async fn run(self, caller: &Caller, output: &Output, needs_leader: bool) -> Result {
        let (gateway, mut last_sent, mut reserved) = (&caller.gateway, Instant::now(), None::<Room>);
        loop {
            let request = self.request();
            caller.check(&request)?;
            let (changes, next_revision) = match gateway.client.call(request).await {
                Ok(response) => self.changes(response)?,
                Err(ClientError::Rejected(Rejection::Compacted { oldest })) => {
                    drop(reserved);
                    let header = Header { revision: 0, ..gateway.latest_header().await };
                    let fields = |json: &mut Json| _ = json.flag("canceled", true).unsigned("compact_revision", oldest);
                    output.send(result(header, self.id, fields)).await;
                    return Ok(());
                }
                Err(error @ ClientError::Unavailable(_)) if needs_leader => return Err(NO_LEADER.because(error)),
                Err(ClientError::Unavailable(_)) => {
                    reserved = None;
                    sleep(RETRY).await;
                    continue;
                }
                Err(error) => return Err(error.into()),
            };
            let room = reserved.take();
            let lines = if !changes.is_empty() {
                self.encode(gateway.header(next_revision - 1).await, &changes)
            } else if self.options.progress_notify.0 && last_sent.elapsed() >= PROGRESS_PERIOD {
                // A watch may start in the future.
                let header = gateway.latest_header().await;
                self.encode(Header { revision: header.revision.min(next_revision - 1), ..header }, &[])
            } else {
                self.next_revision.send_replace(next_revision);
                continue;
            };
            let bytes = lines.len();
            if let Some(room) = room.filter(|room| room.bytes >= bytes).or_else(|| output.try_reserve(bytes)) {
                output.send_in(room, lines);
                self.next_revision.send_replace(next_revision);
                last_sent = Instant::now();
            } else {
                // The history keeps the events for a slow reader. There may be more of them when it has room again.
                drop((changes, lines));
                reserved = Some(output.reserve(2 * bytes).await);
            }
        }
    }

    fn request(&self) -> Request {
        let request = WatchRequest { range: self.range.clone(), start_revision: *self.next_revision.borrow() };
        if self.options.prev_kv.0 { Request::WatchWithPrevious(request) } else { Request::Watch(request) }
    }

    /// Returns the changes that pass the filters, and the revision with which the watch continues.
    fn changes(&self, response: Response) -> Result<(Vec<Change>, u64)> {
        let (response, previous) = match response {
            Response::Watch(response) => (response, Vec::new()),
            Response::WatchWithPrevious(response, previous) => (response, previous),
            _ => return Err(wrong_response()),
        };
        let changes = response.events.into_iter().zip(previous.into_iter().chain(std::iter::repeat(None)));
        let changes = changes.filter(|(event, _)| {
            let excluded_by = if matches!(event, Event::Put(_)) { Filter::NoPut } else { Filter::NoDelete };
            self.options.filters.0.iter().all(|filter| filter.0 != excluded_by)
        });
        Ok((changes.collect(), response.next_revision))
    }

    /// Returns one message, or several if the watch allows fragments and the changes exceed the size of a request.
    fn encode(&self, header: Header, mut changes: &[Change]) -> Vec<u8> {
        let mut lines = Vec::new();
        loop {
            let mut bytes = 0;
            let too_many = changes.iter().position(|(event, previous)| {
                let size = |kv: &KeyValue| kv.key.len() + kv.value.len() + EVENT_BYTES;
                bytes += size(event.kv()) + previous.as_deref().map_or(0, size);
                self.options.fragment.0 && bytes >= COMMAND_BYTES
            });
            let (now, later) = changes.split_at(too_many.map_or(changes.len(), |count| count.max(1)));
            let line = result(header, self.id, |json| {
                json.flag("fragment", !later.is_empty()).objects("events", now, write_change);
            });
            if lines.is_empty() {
                lines = line;
            } else {
                lines.extend(line);
            }
            if later.is_empty() {
                return lines;
            }
            changes = later;
        }
    }
}

fn write_change(json: &mut Json, (event, previous): &Change) {
    if matches!(event, Event::Delete(_)) {
        json.text("type", "DELETE");
    }
    json.object("kv", |json| json.key_value(event.kv()));
    if let Some(previous) = previous {
        json.object("prev_kv", |json| json.key_value(previous));
    }
}

fn result(header: Header, id: i64, fields: impl FnOnce(&mut Json)) -> Vec<u8> {
    Json::line("result", |json| fields(json.header(header).signed("watch_id", id)))
}

impl Variants for Filter {
    const ALL: &[(&str, Self)] = &[("NOPUT", Self::NoPut), ("NODELETE", Self::NoDelete)];
}

/// The ID in a message that belongs to no single watch.
const NO_WATCH: i64 = -1;
/// The store's limit on a key, which also bounds the memory of a watch.
const KEY_BYTES: usize = 16 << 10;
/// The silence after which a watch with `progress_notify` reports its revision. It is etcd's default.
const PROGRESS_PERIOD: Duration = Duration::from_mins(10);
/// The time for which a `progress_request` waits until all watches are up to date.
const PROGRESS_WAIT: Duration = Duration::from_secs(5);
/// An upper bound on what a key's numbers take in etcd's encoding.
const EVENT_BYTES: usize = 64;
