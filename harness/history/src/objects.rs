//! Checks that a recorded history of a register, a key-value store, a lock or a queue is linearizable.

mod custom;
mod decide;
mod explain;
mod spec;
mod strings;
mod sweep;
#[cfg(test)]
mod tests;
mod unique_writes;

pub use custom::{Specification, check_with};

use crate::{Anomaly, CheckResult, HistoryError, Limits, Operation, Outcome, RecordedHistory, Validity, Value};
use decide::Key;
use foldhash::fast::FixedState;
use spec::{Action, Spec};
use std::collections::HashMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use unique_writes::Access;

/// The sequential specification of each key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Model {
    /// `read` and `write`.
    Register,
    /// `read`, `write` and `cas [old new]`.
    CasRegister,
    /// `txn` with a list of `[read key value]` and `[write key value]`.
    MultiRegister,
    /// `get`, `put` and `append` of strings.
    Kv,
    /// `acquire` and `release`, by any process.
    Mutex,
    /// `acquire`, which returns a greater token each time, and `release` by the process that holds the lock.
    FencedLock,
    /// `enqueue` and `dequeue`, first in, first out. An empty queue returns `nil`.
    Queue,
}

impl Model {
    /// All models.
    pub const ALL: &[Self] =
        &[Self::Register, Self::CasRegister, Self::MultiRegister, Self::Kv, Self::Mutex, Self::FencedLock, Self::Queue];

    /// Returns the name on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Self::Register => "register",
            Self::CasRegister => "cas-register",
            Self::MultiRegister => "multi-register",
            Self::Kv => "kv",
            Self::Mutex => "mutex",
            Self::FencedLock => "fenced-lock",
            Self::Queue => "queue",
        }
    }
}

/// The rules of registers on which tools differ.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Options {
    /// The value of a register before its first write. The default is `nil`.
    pub initial: Value,
    /// Whether a read of `nil` may have seen any value, as in Knossos. As there, a history in which every operation
    /// failed is then valid, and not undecided.
    pub nil_reads_anything: bool,
    /// Whether a failed `cas` shows that the value differed, as in Porcupine's tests. Otherwise it did not happen.
    pub failed_cas_compares: bool,
}

/// Checks each key, in parallel, and reports an anomaly for each that is not linearizable.
///
/// The result is undecided if there are operations but none succeeded, or if all values of a register are `nil`.
///
/// # Errors
/// If the model does not understand an operation.
pub fn check(
    history: &RecordedHistory,
    model: Model,
    options: &Options,
    limits: &Limits,
) -> Result<CheckResult, HistoryError> {
    let spec = Spec::of(model, options);
    let action = |operation: &Operation| Action::of(operation, model, options);
    let result = each_key(history, limits, action, |steps| match (accesses(history, &spec, steps), model) {
        (Some(accesses), _) => Ok(unique_writes::conflict(&accesses).map(|it| explain::conflict(history, steps, &it))),
        (None, Model::Kv) => strings::check(history, steps, limits),
        (None, Model::Queue) => Key::new(history, steps, limits).check(&spec),
        (None, _) => Key::new(history, steps, limits).check_finite(&spec, &spec),
    })?;
    Ok(requiring_evidence(result, history, model, options))
}

/// Makes a valid result undecided if the history could not have shown a violation.
fn requiring_evidence(result: CheckResult, history: &RecordedHistory, model: Model, options: &Options) -> CheckResult {
    let operations = history.operations();
    if operations.is_empty() || result.validity() != Validity::Valid {
        return result;
    }
    if options.nil_reads_anything && operations.iter().all(|it| it.outcome() == Outcome::Fail) {
        let note = "Every operation failed, so nothing was checked. By Knossos's rules, that is valid.";
        return CheckResult { notes: vec![note.to_owned()], ..result };
    }
    let mut result = result.requiring_success(history);
    let is_register = matches!(model, Model::Register | Model::CasRegister);
    if is_register && operations.iter().all(|it| it.input().is_nil() && it.output().is_nil()) {
        result.undecided.get_or_insert_with(|| "Every `value` is nil or missing, so nothing was checked.".to_owned());
    }
    result
}

/// Turns the operations into actions, and checks those of each key.
fn each_key<A: Sync>(
    history: &RecordedHistory,
    limits: &Limits,
    action: impl Fn(&Operation) -> Result<Option<A>, String>,
    check_key: impl Fn(&[Step<A>]) -> Verdict + Sync,
) -> Result<CheckResult, HistoryError> {
    let mut actions = Vec::with_capacity(history.operations().len());
    for (index, operation) in history.operations().iter().enumerate() {
        actions.push(action(operation).map_err(|problem| HistoryError::operation(history, index, problem))?);
    }
    let (keys, next) = (history.by_key(), AtomicUsize::new(0));
    let work = || {
        let mut results = Vec::new();
        while let Some((_, indices)) = keys.get(next.fetch_add(1, Ordering::Relaxed)) {
            let steps: Vec<_> = indices.iter().filter_map(|&index| Some((index, actions[index].as_ref()?))).collect();
            results.push((indices[0], limits.advance(steps.len() as u64).and_then(|()| check_key(&steps))));
        }
        results
    };
    let threads = if keys.len() > 1 && actions.len() >= PARALLEL { limits.threads().min(keys.len()) } else { 1 };
    let mut results = std::thread::scope(|scope| {
        let others: Vec<_> = (1..threads).map(|_| scope.spawn(work)).collect();
        let mut results = work();
        for other in others {
            results.extend(other.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)));
        }
        results
    });
    results.sort_by_key(|(first, _)| *first);
    let mut total = CheckResult::valid();
    for (_, result) in results {
        match result {
            Ok(anomaly) => total.anomalies.extend(anomaly),
            Err(reason) => total.undecided = Some(reason),
        }
    }
    Ok(total)
}

/// An operation's index in the history, and its meaning.
type Step<'a, A> = (usize, &'a A);

/// The anomaly of one key, if it has one. The error is the reason why that is undecided.
type Verdict = Result<Option<Anomaly>, String>;

/// Returns the steps as accesses if they are only reads, and writes of distinct values.
fn accesses(history: &RecordedHistory, spec: &Spec, steps: &[Step<Action>]) -> Option<Vec<Access>> {
    // The number of each value, and whether it has a source.
    let mut values: HashMap<&Value, (u32, bool), FixedState> = HashMap::default();
    values.insert(&spec.initial, (0, true));
    let mut accesses = Vec::with_capacity(steps.len());
    for &(index, action) in steps {
        let (Action::Read(value) | Action::Write(value)) = action else { return None };
        let (writes, fresh) = (matches!(action, Action::Write(_)), values.len() as u32);
        let (value, has_source) = values.entry(value).or_insert((fresh, false));
        if writes && std::mem::replace(has_source, true) {
            return None;
        }
        let call = history.operations()[index].invoked() as u32 + 1;
        let returned = returned(history, index).map_or(unique_writes::NEVER, |position| position as u32 + 1);
        accesses.push(Access { call, returned, value: *value, writes });
    }
    Some(accesses)
}

/// Returns the position by which an operation took effect, or `None` if it is pending.
fn returned(history: &RecordedHistory, index: usize) -> Option<usize> {
    let operation = &history.operations()[index];
    operation.completed().filter(|_| operation.outcome() != Outcome::Info)
}

/// Number of operations from which it pays to start threads.
const PARALLEL: usize = 500;
