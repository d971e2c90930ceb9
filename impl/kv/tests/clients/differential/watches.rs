//! Streams of watches, which stay open while other requests change the keys.

use super::{Answer, Generator, Pair};
use crate::http::{Response, number};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The same stream at etcd and at one of our nodes.
pub(super) struct Stream {
    request: String,
    node: usize,
    watches: Vec<Watch>,
    readers: [Reader; 2],
}

struct Watch {
    id: i64,
    key: Value,
    start_revision: i64,
    has_puts: bool,
    has_deletions: bool,
}

/// Sorts the messages of a stream, since neither the order of different watches nor the batches of events are defined.
struct Reader {
    response: Response,
    /// The messages without events that have not been compared.
    replies: Vec<Value>,
    events: BTreeMap<i64, Vec<Value>>,
}

impl Stream {
    /// Creates some watches, and compares the replies.
    ///
    /// Since 3.4.25, etcd answers a `progress_request` only if the stream has a watch, and none that is catching up.
    /// Recent versions also want none that starts in the future. So a stream that asks for its progress begins with a
    /// watch of one key, which is never refused, and all its watches start now.
    pub(super) fn open(pair: &mut Pair, random: &mut Generator) -> Self {
        let (mut request, mut watches) = (String::new(), Vec::new());
        let asks_progress = random.one_in(4);
        for index in 0..=random.below(3) {
            let now = random.revision;
            let starts = [0, 0, 0, 1, (now - 20).max(1), now, now + 1, now + 5];
            let start_revision = if asks_progress { 0 } else { random.pick(&starts) };
            let range_end = if asks_progress && index == 0 { Value::Null } else { random.range_end(4) };
            let (message, watch) = Watch::random(random, start_revision, range_end);
            // Go's server discards the body once it has answered, and etcd reads 512 bytes at a time.
            if request.len() + message.len() < 400 {
                request += &message;
                request += random.pick(&["", "\n"]);
                watches.push(watch);
            }
        }
        let mut replies = watches.len();
        if random.one_in(4) {
            request += r#"{"create_request":{"key":"eA==","watch_id":99}}{"cancel_request":{"watch_id":99}}"#;
            replies += 2;
        }
        if asks_progress {
            request += r#"{"progress_request":{}}"#;
            replies += 1;
        }
        pair.catch_up();
        let mut readers = pair.call_both("watch", &request).map(|call| Reader::new(call.response().unwrap()));
        let [mut expected, ours] = readers.each_mut().map(|reader| {
            reader.read_until(|reader| reader.replies.len() >= replies);
            reader.take_replies()
        });
        // Since 3.4.25, etcd sends this reply through the queue of events, so it can overtake the other replies.
        expected.messages.sort_by_key(is_progress);
        for (watch, reply) in watches.iter_mut().zip(&expected.messages) {
            watch.id = number(&reply["result"]["watch_id"]);
        }
        watches.retain(|watch| watch.id != NO_WATCH);
        pair.compare("watch", &request, expected, ours);
        Self { request, node: pair.node, watches, readers }
    }

    /// Makes a last change for each watch, and compares its events up to that one.
    pub(super) fn close(mut self, pair: &mut Pair) {
        pair.node = self.node;
        for watch in &self.watches {
            let last = watch.change_key(pair);
            pair.last_request = format!("watch {}", self.request);
            let [mut expected, mut ours] = self.readers.each_mut().map(|reader| {
                reader.read_until(|reader| reader.last_revision(watch.id) >= last);
                let mut answer = reader.take_replies();
                answer.messages.extend(reader.events.remove(&watch.id).unwrap_or_default());
                answer
            });
            expected.messages.iter_mut().zip(&mut ours.messages).for_each(allow_intended_difference);
            // A report starts at the first difference.
            let common = expected.messages.iter().zip(&ours.messages).take_while(|(left, right)| left == right).count();
            expected.messages.drain(..common);
            ours.messages.drain(..common);
            pair.compare("watch", &format!("{}, events of watch {}", self.request, watch.id), expected, ours);
        }
    }
}

impl Watch {
    fn random(random: &mut Generator, start_revision: i64, range_end: Value) -> (String, Self) {
        let id = random.pick(&[0, 0, 0, 1, 2, i64::MAX]);
        let (has_puts, has_deletions, key) = (!random.one_in(4), !random.one_in(4), random.key());
        let filters = [has_puts, has_deletions].into_iter().enumerate().filter(|(_, is_wanted)| !is_wanted);
        let fields = [
            ("key", key.clone()),
            ("range_end", range_end),
            ("start_revision", random.integer(start_revision)),
            ("filters", filters.map(|(index, _)| random.variant(index, &["NOPUT", "NODELETE"])).collect()),
            ("prev_kv", random.one_in(2).into()),
            ("watch_id", random.integer(id)),
            ("fragment", random.one_in(8).into()),
        ];
        let create = random.message(fields);
        // A watch without a key is one of the least key.
        let key = if key.is_null() { "AA==".into() } else { key };
        let watch = Self { id, key, start_revision, has_puts, has_deletions };
        (random.message([("create_request", create)]).to_string(), watch)
    }

    /// Puts and deletes the first key of the range. Returns the revision of the last event that the watch gets, or 0.
    fn change_key(&self, pair: &mut Pair) -> i64 {
        let request = json!({ "key": self.key }).to_string();
        for _ in 0..(self.start_revision - pair.revision).max(1) {
            pair.send("kv/put", &request);
        }
        let put = pair.revision;
        pair.send("kv/deleterange", &request);
        match (self.has_puts, self.has_deletions) {
            (_, true) => pair.revision,
            (true, false) => put,
            (false, false) => 0,
        }
    }
}

impl Reader {
    fn new(response: Response) -> Self {
        Self { response, replies: Vec::new(), events: BTreeMap::new() }
    }

    fn read_until(&mut self, is_enough: impl Fn(&Self) -> bool) {
        while !is_enough(self) {
            let Some(message) = self.response.message() else { return };
            let Some(events) = message["result"]["events"].as_array() else {
                self.replies.push(message);
                continue;
            };
            let id = number(&message["result"]["watch_id"]);
            assert!(revision(events.first()) > self.last_revision(id), "a revision is split or repeated: {message}");
            assert!(revision(events.last()) <= number(&message["result"]["header"]["revision"]), "{message}");
            self.events.entry(id).or_default().extend_from_slice(events);
        }
    }

    fn last_revision(&self, id: i64) -> i64 {
        revision(self.events.get(&id).and_then(|events| events.last()))
    }

    fn take_replies(&mut self) -> Answer {
        Answer { status: self.response.status, messages: std::mem::take(&mut self.replies) }
    }
}

/// If one transaction puts and then deletes a key, our `prev_kv` is the result of the put. etcd's is from before both.
fn allow_intended_difference((expected, ours): (&mut Value, &mut Value)) {
    let previous = &ours["prev_kv"];
    if ours["type"] == "DELETE"
        && previous["mod_revision"] == ours["kv"]["mod_revision"]
        && previous["version"].is_string()
    {
        expected["prev_kv"] = previous.clone();
    }
}

fn is_progress(reply: &Value) -> bool {
    number(&reply["result"]["watch_id"]) == NO_WATCH && reply["result"]["created"].is_null()
}

fn revision(event: Option<&Value>) -> i64 {
    event.map_or(0, |event| number(&event["kv"]["mod_revision"]))
}

/// The ID in the reply to a watch that was not created, and in that to a `progress_request`.
const NO_WATCH: i64 = -1;
