//! Workloads: generators of requests, each with the checker of its histories.
//!
//! The functions and values are those of Jepsen. Keys and values are integers.

use crate::Rng;
use proofmark_history::invariants::{self, Invariant};
use proofmark_history::objects::{self, Model};
use proofmark_history::transactions::{self, Consistency};
use proofmark_history::{CheckResult, HistoryError, Limits, RecordedHistory, Value};

/// The requests of one run, and the checker of its history.
pub trait Workload {
    /// Returns the next request of a client. All randomness must come from `rng`.
    fn generate(&mut self, client: usize, rng: &mut Rng) -> Request;

    /// Returns the requests that each client makes at the end, after the system has recovered and all other operations
    /// have completed. They should read everything, so that a lost write is noticed.
    fn final_requests(&self) -> Vec<Request> {
        Vec::new()
    }

    /// Checks the history of the run.
    ///
    /// # Errors
    /// If an operation has a value that the workload does not allow.
    fn check(&self, history: &RecordedHistory, limits: &Limits) -> Result<CheckResult, HistoryError>;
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
    Registers { has_cas: false, written: 0, latest: [0; KEYS] }
}

/// Like [`register`], with `cas [old new]`. It must fail if the register has another value than `old`.
pub fn cas_register() -> impl Workload {
    Registers { has_cas: true, written: 0, latest: [0; KEYS] }
}

/// Returns a workload of one set that loses no element. `add` inserts a new element, and `read` returns a list of all.
/// Reads may be stale until the system has recovered.
pub fn set() -> impl Workload {
    Accumulator { invariant: Invariant::SetFull, added: 0 }
}

/// Returns a workload of one counter, which starts at 0. `add` increases it, and `read` returns it. No read may miss a
/// completed `add`, or count one twice.
pub fn counter() -> impl Workload {
    Accumulator { invariant: Invariant::Counter, added: 0 }
}

/// Returns a workload of transactions on lists, which must have a level of consistency. The value of `txn` is a list of
/// steps, each `[append KEY VALUE]` or `[r KEY nil]`. It returns the steps with the lists that were read.
pub fn list_append(level: Consistency) -> impl Workload {
    ListAppend { level, appended: 0 }
}

struct Registers {
    has_cas: bool,
    written: i64,
    /// The value of the latest write to each key, which a `cas` expects.
    latest: [i64; KEYS],
}

impl Workload for Registers {
    fn generate(&mut self, _: usize, rng: &mut Rng) -> Request {
        // Low keys are contended. High keys are rarely written, so the loss of a write is seen before the next one.
        let key = rng.below(1 << KEYS).max(1).leading_zeros() as usize + KEYS - 64;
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

    fn final_requests(&self) -> Vec<Request> {
        (0..KEYS as u64).map(|key| Request::new("read", integer(key), Value::NIL)).collect()
    }

    fn check(&self, history: &RecordedHistory, limits: &Limits) -> Result<CheckResult, HistoryError> {
        objects::check(history, Model::CasRegister, &objects::Options::default(), limits)
    }
}

/// A set or a counter.
struct Accumulator {
    invariant: Invariant,
    added: i64,
}

impl Workload for Accumulator {
    fn generate(&mut self, _: usize, rng: &mut Rng) -> Request {
        if rng.one_in(4) {
            return Request::new("read", Value::NIL, Value::NIL);
        }
        self.added += 1;
        let value = if self.invariant == Invariant::Counter { 1 + integer(rng.below(5)) } else { self.added };
        Request::new("add", Value::NIL, value)
    }

    fn final_requests(&self) -> Vec<Request> {
        vec![Request::new("read", Value::NIL, Value::NIL)]
    }

    fn check(&self, history: &RecordedHistory, limits: &Limits) -> Result<CheckResult, HistoryError> {
        invariants::check(history, self.invariant, &invariants::Options::default(), limits)
    }
}

struct ListAppend {
    level: Consistency,
    appended: i64,
}

impl ListAppend {
    /// Returns the lowest key in use. It rises, so that the lists stay short.
    fn first_key(&self) -> i64 {
        self.appended / 16
    }
}

impl Workload for ListAppend {
    fn generate(&mut self, _: usize, rng: &mut Rng) -> Request {
        let steps = (0..=rng.below(4)).map(|_| {
            let key = self.first_key() + integer(rng.below(KEYS as u64));
            if rng.one_in(2) {
                return step("r", key, Value::NIL);
            }
            self.appended += 1;
            step("append", key, self.appended.into())
        });
        Request::new("txn", Value::NIL, Value::list(steps))
    }

    fn final_requests(&self) -> Vec<Request> {
        let reads = (0..self.first_key() + integer(KEYS as u64)).map(|key| step("r", key, Value::NIL));
        vec![Request::new("txn", Value::NIL, Value::list(reads))]
    }

    fn check(&self, history: &RecordedHistory, limits: &Limits) -> Result<CheckResult, HistoryError> {
        transactions::check(history, transactions::Workload::ListAppend, self.level, limits)
    }
}

fn step(function: &str, key: i64, value: Value) -> Value {
    Value::list([function.into(), key.into(), value])
}

fn integer(small: u64) -> i64 {
    small.cast_signed()
}

const KEYS: usize = 4;

#[cfg(test)]
mod tests {
    use super::*;
    use proofmark_history::{HistoryBuilder, Outcome, Place, Validity};
    use std::collections::BTreeMap;

    /// Lists by key, which can serve each workload.
    #[derive(Default)]
    struct Database(BTreeMap<Value, Vec<Value>>);

    impl Database {
        fn execute(&mut self, name: &str, Request { function, key, value }: &Request) -> Option<Value> {
            let list = self.0.entry(key.clone()).or_default();
            match (*function, name) {
                ("read", "set") | ("r", _) => return Some(Value::list(list.clone())),
                ("read", "counter") => return Some(list.iter().filter_map(Value::as_int).sum::<i64>().into()),
                ("read", _) => return Some(list.last().cloned().into()),
                ("cas", _) => list.push(value.as_tuple().filter(|[old, _]| list.last() == Some(old))?[1].clone()),
                ("txn", _) => {
                    let steps = value.items()?.filter_map(|step| step.as_tuple()).map(|[function, key, value]| {
                        let request = Request::new(if value.is_nil() { "r" } else { "append" }, key.clone(), value);
                        Value::list([function, key, self.execute(name, &request).into()])
                    });
                    return Some(Value::list(steps));
                }
                _ => list.push(value.clone()),
            }
            Some(value.clone())
        }
    }

    /// Runs a workload on a database that may lose everything before the final requests.
    fn validity(name: &str, mut workload: impl Workload, is_lossy: bool) -> Validity {
        let (mut history, mut database) = (HistoryBuilder::new(), Database::default());
        let requests: Vec<_> = (0..200).map(|turn| workload.generate(0, &mut Rng::of(1, &[turn]))).collect();
        for (index, request) in requests.into_iter().chain(workload.final_requests()).enumerate() {
            if is_lossy && index == 200 {
                database.0.clear();
            }
            let operation = history.invoke(0, request.function, request.value.clone(), Place::UNKNOWN);
            history.set_key(operation, request.key.clone());
            let result = database.execute(name, &request);
            let outcome = if result.is_some() { Outcome::Ok } else { Outcome::Fail };
            history.complete(operation, outcome, result, Place::UNKNOWN);
        }
        workload.check(&history.finish(), &Limits::default()).unwrap().validity()
    }

    #[test]
    fn each_workload_accepts_a_serial_database_and_notices_lost_writes() {
        for (is_lossy, expected) in [(false, Validity::Valid), (true, Validity::Violated)] {
            assert_eq!(validity("register", register(), is_lossy), expected);
            assert_eq!(validity("register", cas_register(), is_lossy), expected);
            assert_eq!(validity("set", set(), is_lossy), expected);
            assert_eq!(validity("counter", counter(), is_lossy), expected);
            assert_eq!(validity("lists", list_append(Consistency::StrictSerializable), is_lossy), expected);
        }
    }
}
