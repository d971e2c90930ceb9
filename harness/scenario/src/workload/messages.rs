//! The workloads of message brokers: a queue that keeps no order, and a partitioned log.

use super::{Options, Request, Workload, integer, step};
use crate::Rng;
use crate::run::FinalReads;
use proofmark_history::durability::Objects;
use proofmark_history::invariants::{self, Invariant};
use proofmark_history::{CheckResult, HistoryError, Limits, Outcome, RecordedHistory, Value};
use std::collections::BTreeMap;

/// Returns a workload of one queue that may reorder and repeat its values, but may neither lose nor invent one.
/// `enqueue` adds a new value. `dequeue` removes and returns any value, or `nil` if it finds none. At the end, `drain`
/// removes all values and returns a list of them.
pub fn total_queue() -> impl Workload {
    TotalQueue::default()
}

/// Returns a workload of logs with offsets, one for each key. Each client is a producer and a consumer.
///
/// - `send` takes `[[send KEY VALUE]]`, and returns `[[send KEY [OFFSET VALUE]]]`.
/// - `rewind` takes a list of keys. It replaces those of the consumer, and puts it at the beginning of each.
/// - `poll` takes `[[poll]]`, and returns the consumer's next records as `[[poll {KEY [[OFFSET VALUE] …]}]]`.
/// - At the end, `read` takes a list of keys, and returns all their records in the same form. It does not move the
///   consumer.
pub fn kafka() -> impl Workload {
    Logs::new(&Options::default())
}

#[derive(Default)]
struct TotalQueue {
    enqueued: i64,
    /// An estimate of the queue's length, from the successful requests.
    length: usize,
    /// The function of each client's open request.
    open: BTreeMap<usize, &'static str>,
}

impl Workload for TotalQueue {
    fn generate(&mut self, client: usize, rng: &mut Rng) -> Request {
        let request = if rng.one_in(if self.length < BACKLOG { 4 } else { 2 }) {
            Request::new("dequeue", Value::NIL, Value::NIL)
        } else {
            self.enqueued += 1;
            Request::new("enqueue", Value::NIL, self.enqueued)
        };
        self.open.insert(client, request.function);
        request
    }

    fn observe(&mut self, client: usize, outcome: Outcome, result: &Value) {
        match (self.open.remove(&client), outcome) {
            (Some("enqueue"), Outcome::Ok) => self.length += 1,
            (Some(_), Outcome::Ok) if result.is_nil() => self.length = 0,
            (Some(_), Outcome::Ok) => self.length = self.length.saturating_sub(1),
            _ => {}
        }
    }

    fn final_requests(&self) -> Vec<Request> {
        vec![Request::new("drain", Value::NIL, Value::NIL)]
    }

    fn final_reads(&self) -> FinalReads {
        FinalReads::Lagging(Objects::Queues)
    }

    fn check(&self, history: &RecordedHistory, limits: &Limits) -> Result<CheckResult, HistoryError> {
        invariants::check(history, Invariant::TotalQueue, &invariants::Options::default(), limits)
    }
}

pub(super) struct Logs {
    /// Number of keys that are in use at a time.
    keys: u64,
    writes_per_key: i64,
    sent: i64,
    /// The clients that have been asked to rewind since they were last replaced.
    consumers: BTreeMap<usize, Consumer>,
}

#[derive(Clone, Copy)]
enum Consumer {
    /// Its `rewind` is open.
    Rewinding,
    /// It has keys, and may be asked to poll.
    Rewound,
}

impl Logs {
    pub(super) fn new(options: &Options) -> Self {
        let writes_per_key = integer(options.writes_per_key);
        Self { keys: options.key_count(), writes_per_key, sent: 0, consumers: BTreeMap::new() }
    }

    /// Returns the lowest key in use. It rises, so that a consumer that starts again has little to repeat.
    fn first_key(&self) -> i64 {
        self.sent / self.writes_per_key
    }

    /// Returns a request for the keys from `first` to the highest in use.
    fn with_keys_from(&self, function: &'static str, first: i64) -> Request {
        Request::new(function, Value::NIL, Value::list(first..self.first_key() + integer(self.keys)))
    }

    fn consume(&mut self, client: usize, rng: &mut Rng) -> Request {
        if matches!(self.consumers.get(&client), Some(Consumer::Rewound)) && !rng.one_in(POLLS_PER_REWIND) {
            return Request::new("poll", Value::NIL, Value::list([Value::list(["poll"])]));
        }
        self.consumers.insert(client, Consumer::Rewinding);
        self.with_keys_from("rewind", self.first_key())
    }
}

impl Workload for Logs {
    fn generate(&mut self, client: usize, rng: &mut Rng) -> Request {
        if rng.one_in(2) {
            return self.consume(client, rng);
        }
        let key = self.first_key() + integer(rng.below(self.keys));
        self.sent += 1;
        Request::new("send", Value::NIL, Value::list([step("send", key, self.sent.into())]))
    }

    fn generate_read(&mut self, client: usize, rng: &mut Rng) -> Option<Request> {
        Some(self.consume(client, rng))
    }

    fn use_one_key(&mut self) {
        self.keys = 1;
    }

    fn observe(&mut self, client: usize, outcome: Outcome, _: &Value) {
        match (self.consumers.get(&client), outcome) {
            (Some(Consumer::Rewinding), Outcome::Ok) => _ = self.consumers.insert(client, Consumer::Rewound),
            // After an unknown outcome the client may be a new process, which has no keys.
            (_, Outcome::Info) | (Some(Consumer::Rewinding), _) => _ = self.consumers.remove(&client),
            _ => {}
        }
    }

    fn final_requests(&self) -> Vec<Request> {
        vec![self.with_keys_from("read", 0)]
    }

    fn final_reads(&self) -> FinalReads {
        FinalReads::Lagging(Objects::Logs)
    }

    fn check(&self, history: &RecordedHistory, limits: &Limits) -> Result<CheckResult, HistoryError> {
        invariants::check(history, Invariant::Kafka, &invariants::Options::default(), limits)
    }
}

/// The length below which the queue grows. A fault can lose only the values that wait in it.
const BACKLOG: usize = 32;
/// A consumer must follow the keys in use, but it can skip or repeat a record only between two polls.
const POLLS_PER_REWIND: u64 = 8;
