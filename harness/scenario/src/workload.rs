//! Workloads: generators of requests, each with the checker of its histories.
//!
//! The functions and values are those of Jepsen, except for locks. docs/reference/workloads.md lists them.

mod lock;
mod messages;
mod options;
pub(crate) mod selection;
mod simple;
#[cfg(test)]
mod tests;
mod transactions;

pub use lock::{fenced_lock, lock};
pub use messages::{kafka, total_queue};
pub use selection::Selection;
pub use simple::{bank, kv, long_fork, queue, unique_ids};
pub use transactions::{list_append, multi_register, rw_register};

use crate::Rng;
use crate::run::FinalReads;
use options::Options;
use proofmark_history::durability;
use proofmark_history::invariants::{self, Invariant};
use proofmark_history::objects::{self, Model};
use proofmark_history::{CheckResult, HistoryError, Limits, Outcome, RecordedHistory, Value};

/// The requests of one run, and the checker of its history.
pub trait Workload {
    /// Returns the next request of a client. All randomness must come from `rng`.
    fn generate(&mut self, client: usize, rng: &mut Rng) -> Request;

    /// Returns the next request of a client that only reads. With `None`, the client gets a request of
    /// [`generate`](Self::generate) instead. By default it is one of the final requests that `read` a key.
    fn generate_read(&mut self, _client: usize, rng: &mut Rng) -> Option<Request> {
        let mut reads = self.final_requests();
        reads.retain(|request| request.function == "read" && !request.key.is_nil());
        if reads.is_empty() { None } else { rng.pick(&reads).cloned() }
    }

    /// Asks for the same key in all requests. It is called before the first, in some of the runs.
    fn use_one_key(&mut self) {}

    /// Takes the outcome and the result of a client's latest request. When a client is replaced, it is also called with
    /// [`Outcome::Info`], even if no request is open.
    fn observe(&mut self, _client: usize, _outcome: Outcome, _result: &Value) {}

    /// Returns whether a client holds a lock and will be asked about it again, so that pausing it now tests the lock.
    /// Returns `None` if the workload has no locks.
    fn holds_lock(&self, _client: usize) -> Option<bool> {
        None
    }

    /// Returns the requests that each client makes at the end, after the system has recovered and all other operations
    /// have completed. They should read everything, so that a lost write is noticed.
    fn final_requests(&self) -> Vec<Request> {
        Vec::new()
    }

    /// Returns how a run treats the final requests. Only the workloads of this module choose that.
    #[doc(hidden)]
    fn final_reads(&self) -> FinalReads {
        FinalReads::Unmarked
    }

    /// Checks the history of the run.
    ///
    /// # Errors
    /// If an operation has a value that the workload does not allow.
    fn check(&self, history: &RecordedHistory, limits: &Limits) -> Result<CheckResult, HistoryError>;
}

/// Lets the workload of a [`Selection`] be used wherever that of a function can.
impl Workload for Box<dyn Workload + Send> {
    fn generate(&mut self, client: usize, rng: &mut Rng) -> Request {
        (**self).generate(client, rng)
    }

    fn generate_read(&mut self, client: usize, rng: &mut Rng) -> Option<Request> {
        (**self).generate_read(client, rng)
    }

    fn use_one_key(&mut self) {
        (**self).use_one_key();
    }

    fn observe(&mut self, client: usize, outcome: Outcome, result: &Value) {
        (**self).observe(client, outcome, result);
    }

    fn holds_lock(&self, client: usize) -> Option<bool> {
        (**self).holds_lock(client)
    }

    fn final_requests(&self) -> Vec<Request> {
        (**self).final_requests()
    }

    fn final_reads(&self) -> FinalReads {
        (**self).final_reads()
    }

    fn check(&self, history: &RecordedHistory, limits: &Limits) -> Result<CheckResult, HistoryError> {
        (**self).check(history, limits)
    }
}

/// The invocation of an operation.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Request {
    /// The name of the function, such as `read`.
    pub function: &'static str,
    /// The key of the object, or `nil` if there is only one.
    pub key: Value,
    /// The argument, or `nil` if there is none.
    pub value: Value,
}

impl Request {
    /// Returns a request.
    pub fn new(function: &'static str, key: impl Into<Value>, value: impl Into<Value>) -> Self {
        Self { function, key: key.into(), value: value.into() }
    }
}

/// Returns a workload of linearizable registers with the keys 0 to 3. `write` stores a value that no other write has.
/// `read` returns the value, or `nil` before the first write.
pub fn register() -> impl Workload {
    Registers::new(&Options::default())
}

/// Like [`register`], with `cas [old new]`. It must fail if the register has another value than `old`.
pub fn cas_register() -> impl Workload {
    Registers::with_cas(&Options::default())
}

/// Returns a workload of one set that loses no element. `add` inserts a new element, and `read` returns a list of all.
/// Reads may be stale until the system has recovered.
pub fn set() -> impl Workload {
    Accumulator::new(Invariant::SetFull)
}

/// Like [`set`], with the names of Maelstrom: `broadcast` sends a new message to all nodes, and `read` returns a list
/// of those that the client's node has received.
pub fn broadcast() -> impl Workload {
    Accumulator { thins_reads: true, ..Accumulator::new(Invariant::Broadcast) }
}

/// Returns a workload of one counter, which starts at 0. `add` increases it, and `read` returns it. No read may miss a
/// completed `add`, or count one twice.
pub fn counter() -> impl Workload {
    Accumulator::new(Invariant::Counter)
}

struct Registers {
    has_cas: bool,
    has_one_key: bool,
    written: i64,
    /// The value of the latest write to each key, which a `cas` expects.
    latest: Vec<i64>,
}

impl Registers {
    fn new(options: &Options) -> Self {
        Self { has_cas: false, has_one_key: false, written: 0, latest: vec![0; options.key_count() as usize] }
    }

    fn with_cas(options: &Options) -> Self {
        Self { has_cas: true, ..Self::new(options) }
    }

    /// Draws a key. Low keys are contended. High keys are rarely written, so the loss of a write is seen before the
    /// next one.
    fn key(&self, rng: &mut Rng) -> usize {
        if self.has_one_key {
            return 0;
        }
        let quarter = match rng.below(8) {
            4.. => 0,
            2 | 3 => 1,
            1 => 2,
            0 => 3,
        };
        let [first, end] = [quarter, quarter + 1].map(|quarter| quarter * self.latest.len() / 4);
        // A quarter of one key takes no random number, since that would change the requests of saved plans.
        if end - first > 1 { first + rng.below((end - first) as u64) as usize } else { first }
    }
}

impl Workload for Registers {
    fn generate(&mut self, _: usize, rng: &mut Rng) -> Request {
        let key = self.key(rng);
        let name = integer(key as u64);
        if rng.one_in(2) {
            return Request::new("read", name, Value::NIL);
        }
        self.written += 1;
        if self.has_cas && rng.one_in(2) {
            return Request::new("cas", name, Value::list([self.latest[key], self.written]));
        }
        self.latest[key] = self.written;
        Request::new("write", name, self.written)
    }

    fn generate_read(&mut self, _: usize, rng: &mut Rng) -> Option<Request> {
        Some(Request::new("read", integer(self.key(rng) as u64), Value::NIL))
    }

    fn use_one_key(&mut self) {
        self.has_one_key = true;
    }

    fn final_requests(&self) -> Vec<Request> {
        (0..self.latest.len() as u64).map(|key| Request::new("read", integer(key), Value::NIL)).collect()
    }

    fn check(&self, history: &RecordedHistory, limits: &Limits) -> Result<CheckResult, HistoryError> {
        objects::check(history, Model::CasRegister, &objects::Options::default(), limits)
    }
}

/// A set, a broadcast or a counter.
struct Accumulator {
    invariant: Invariant,
    options: invariants::Options,
    /// Whether reads get rarer as the set grows, so that the history's size stays linear.
    thins_reads: bool,
    added: i64,
}

impl Accumulator {
    fn new(invariant: Invariant) -> Self {
        Self { invariant, options: invariants::Options::default(), thins_reads: false, added: 0 }
    }
}

impl Workload for Accumulator {
    fn generate(&mut self, _: usize, rng: &mut Rng) -> Request {
        if rng.one_in(4 + if self.thins_reads { self.added.cast_unsigned() / 32 } else { 0 }) {
            return Request::new("read", Value::NIL, Value::NIL);
        }
        self.added += 1;
        let value = if self.invariant == Invariant::Counter { 1 + integer(rng.below(5)) } else { self.added };
        Request::new(if self.invariant == Invariant::Broadcast { "broadcast" } else { "add" }, Value::NIL, value)
    }

    /// A client that only read a set would make the size of the history quadratic.
    fn generate_read(&mut self, _: usize, _: &mut Rng) -> Option<Request> {
        (self.invariant == Invariant::Counter).then(|| Request::new("read", Value::NIL, Value::NIL))
    }

    fn final_requests(&self) -> Vec<Request> {
        vec![Request::new("read", Value::NIL, Value::NIL)]
    }

    fn final_reads(&self) -> FinalReads {
        match self.invariant {
            Invariant::SetFull if self.options.linearizable => FinalReads::Fresh,
            Invariant::SetFull | Invariant::Broadcast => FinalReads::Lagging(durability::Objects::Sets),
            _ => FinalReads::Unmarked,
        }
    }

    fn check(&self, history: &RecordedHistory, limits: &Limits) -> Result<CheckResult, HistoryError> {
        invariants::check(history, self.invariant, &self.options, limits)
    }
}

fn step(function: &str, key: i64, value: Value) -> Value {
    Value::list([function.into(), key.into(), value])
}

fn integer(small: u64) -> i64 {
    small.cast_signed()
}
