//! The workloads of strings, queues, accounts, IDs and long forks.

use super::{Options, Request, Workload, integer, step};
use crate::Rng;
use crate::run::FinalReads;
use proofmark_history::durability::Objects;
use proofmark_history::invariants::{self, Invariant};
use proofmark_history::objects::{self, Model};
use proofmark_history::{CheckResult, HistoryError, Limits, Outcome, RecordedHistory, Value};
use std::collections::BTreeSet;

/// Returns a workload of linearizable strings with the keys 0 to 3. `put` replaces a string, `append` extends it, and
/// `get` returns it, or `nil` if it is empty.
pub fn kv() -> impl Workload {
    Strings::new(&Options::default())
}

/// Returns a workload of one linearizable queue. `enqueue` adds a new value, and `dequeue` removes and returns the
/// oldest, or `nil` if there is none.
pub fn queue() -> impl Workload {
    Queue::default()
}

/// Returns a workload of the accounts 0 to 4, each of which starts with 20. `transfer` takes a map of `from`, `to` and
/// `amount`, and must fail if it would overdraw an account, unless `negative_balances` allows that. `read` returns a
/// map of all balances, whose total must be 100.
pub fn bank(negative_balances: bool) -> impl Workload {
    Bank { negative_balances, accounts: ACCOUNTS }
}

/// Returns a workload in which `generate` returns a value that it has never returned before.
pub fn unique_ids() -> impl Workload {
    UniqueIds
}

/// Returns a workload of registers that are written once. `write` takes `[[w KEY 1]]`. `read` takes a list of
/// `[r KEY nil]` and returns it with the values. No two reads may see two writes in opposite orders.
pub fn long_fork() -> impl Workload {
    LongFork::new(&Options::default())
}

pub(super) struct Strings {
    keys: u64,
    /// Number of keys that the requests use before the final ones.
    used_keys: u64,
    written: u64,
}

impl Strings {
    pub(super) fn new(options: &Options) -> Self {
        Self { keys: options.key_count(), used_keys: options.key_count(), written: 0 }
    }
}

impl Workload for Strings {
    fn generate(&mut self, _: usize, rng: &mut Rng) -> Request {
        let key = integer(rng.below(self.used_keys));
        if rng.one_in(2) {
            return Request::new("get", key, Value::NIL);
        }
        self.written += 1;
        Request::new(if rng.one_in(4) { "put" } else { "append" }, key, format!("x{}y", self.written).as_str())
    }

    fn generate_read(&mut self, _: usize, rng: &mut Rng) -> Option<Request> {
        Some(Request::new("get", integer(rng.below(self.used_keys)), Value::NIL))
    }

    fn use_one_key(&mut self) {
        self.used_keys = 1;
    }

    fn final_requests(&self) -> Vec<Request> {
        (0..self.keys).map(|key| Request::new("get", integer(key), Value::NIL)).collect()
    }

    fn check(&self, history: &RecordedHistory, limits: &Limits) -> Result<CheckResult, HistoryError> {
        objects::check(history, Model::Kv, &objects::Options::default(), limits)
    }
}

#[derive(Default)]
struct Queue {
    enqueued: i64,
    /// An estimate of the queue's length. It keeps the queue short, so that the final requests can empty it.
    length: usize,
    /// The clients whose open request is a `dequeue`.
    dequeuing: BTreeSet<usize>,
}

impl Workload for Queue {
    fn generate(&mut self, client: usize, rng: &mut Rng) -> Request {
        if rng.below(2 * USUAL_LENGTH) <= self.length as u64 {
            self.dequeuing.insert(client);
            return Request::new("dequeue", Value::NIL, Value::NIL);
        }
        self.enqueued += 1;
        self.length += 1;
        Request::new("enqueue", Value::NIL, self.enqueued)
    }

    fn observe(&mut self, client: usize, outcome: Outcome, result: &Value) {
        if self.dequeuing.remove(&client) && outcome == Outcome::Ok {
            self.length = if result.is_nil() { 0 } else { self.length.saturating_sub(1) };
        }
    }

    fn final_requests(&self) -> Vec<Request> {
        vec![Request::new("dequeue", Value::NIL, Value::NIL); self.length + 2]
    }

    fn check(&self, history: &RecordedHistory, limits: &Limits) -> Result<CheckResult, HistoryError> {
        objects::check(history, Model::Queue, &objects::Options::default(), limits)
    }
}

pub(super) struct Bank {
    negative_balances: bool,
    accounts: u64,
}

impl Bank {
    pub(super) fn new(options: &Options) -> Self {
        Self { negative_balances: options.negative_balances, accounts: options.keys.unwrap_or(ACCOUNTS) }
    }
}

impl Workload for Bank {
    fn generate(&mut self, _: usize, rng: &mut Rng) -> Request {
        if rng.one_in(2) {
            return Request::new("read", Value::NIL, Value::NIL);
        }
        let from = rng.below(self.accounts);
        let to = (from + 1 + rng.below(self.accounts - 1)) % self.accounts;
        let fields = [("from", from), ("to", to), ("amount", 1 + rng.below(5))];
        Request::new("transfer", Value::NIL, Value::map(fields.map(|(name, value)| (name, integer(value)))))
    }

    fn generate_read(&mut self, _: usize, _: &mut Rng) -> Option<Request> {
        Some(Request::new("read", Value::NIL, Value::NIL))
    }

    fn final_requests(&self) -> Vec<Request> {
        vec![Request::new("read", Value::NIL, Value::NIL)]
    }

    fn final_reads(&self) -> FinalReads {
        FinalReads::Lagging(Objects::Accounts)
    }

    fn check(&self, history: &RecordedHistory, limits: &Limits) -> Result<CheckResult, HistoryError> {
        let mut options = invariants::Options::default();
        options.total = Some(integer(self.accounts * OPENING_BALANCE));
        options.negative_balances = self.negative_balances;
        invariants::check(history, Invariant::Bank, &options, limits)
    }
}

struct UniqueIds;

impl Workload for UniqueIds {
    fn generate(&mut self, _: usize, _: &mut Rng) -> Request {
        Request::new("generate", Value::NIL, Value::NIL)
    }

    fn check(&self, history: &RecordedHistory, limits: &Limits) -> Result<CheckResult, HistoryError> {
        invariants::check(history, Invariant::UniqueIds, &invariants::Options::default(), limits)
    }
}

pub(super) struct LongFork {
    /// Number of keys that a read has.
    group_size: i64,
    /// Number of writes, which is also the next key.
    written: i64,
}

impl LongFork {
    pub(super) fn new(options: &Options) -> Self {
        Self { group_size: integer(options.keys.unwrap_or(GROUP_SIZE)), written: 0 }
    }

    fn read_group(&self, group: i64) -> Request {
        let keys = group * self.group_size..(group + 1) * self.group_size;
        Request::new("read", Value::NIL, Value::list(keys.map(|key| step("r", key, Value::NIL))))
    }

    fn latest_group(&self) -> i64 {
        (self.written - 1).max(0) / self.group_size
    }
}

impl Workload for LongFork {
    fn generate(&mut self, _: usize, rng: &mut Rng) -> Request {
        if rng.one_in(3) {
            self.written += 1;
            return Request::new("write", Value::NIL, Value::list([step("w", self.written - 1, 1.into())]));
        }
        // Only the group of the latest write can still fork.
        self.read_group(self.latest_group())
    }

    fn generate_read(&mut self, _: usize, _: &mut Rng) -> Option<Request> {
        Some(self.read_group(self.latest_group()))
    }

    fn final_requests(&self) -> Vec<Request> {
        (0..=self.latest_group()).map(|group| self.read_group(group)).collect()
    }

    fn final_reads(&self) -> FinalReads {
        FinalReads::Lagging(Objects::Registers)
    }

    fn check(&self, history: &RecordedHistory, limits: &Limits) -> Result<CheckResult, HistoryError> {
        invariants::check(history, Invariant::LongFork, &invariants::Options::default(), limits)
    }
}

/// The length of a queue at which both functions are about equally likely.
const USUAL_LENGTH: u64 = 8;
const ACCOUNTS: u64 = 5;
const OPENING_BALANCE: u64 = 20;
const GROUP_SIZE: u64 = 3;
