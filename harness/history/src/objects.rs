//! Checks that a recorded history of a register, a key-value store, a lock or a queue is linearizable.

mod explain;
mod spec;
#[cfg(test)]
mod tests;
mod unique_writes;

use crate::linearizability::find_stuck;
use crate::{Anomaly, CheckResult, History, HistoryError, Limits, Outcome, RecordedHistory, Value, minimise};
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
    /// Whether a read of `nil` may have seen any value, as in Knossos.
    pub nil_reads_anything: bool,
    /// Whether a failed `cas` shows that the value differed, as in Porcupine's tests. Otherwise it did not happen.
    pub failed_cas_compares: bool,
}

/// Checks each key, in parallel, and reports an anomaly for each that is not linearizable.
///
/// # Errors
/// If the model does not understand an operation.
pub fn check(
    history: &RecordedHistory,
    model: Model,
    options: &Options,
    limits: &Limits,
) -> Result<CheckResult, HistoryError> {
    let action = |(index, operation)| {
        Action::of(operation, model, options).map_err(|problem| HistoryError::operation(history, index, problem))
    };
    let actions = history.operations().iter().enumerate().map(action).collect::<Result<Vec<_>, _>>()?;
    let spec = Spec::of(model, options);
    let (keys, next) = (history.by_key(), AtomicUsize::new(0));
    let work = || {
        let mut results = Vec::new();
        while let Some((_, indices)) = keys.get(next.fetch_add(1, Ordering::Relaxed)) {
            let steps: Vec<_> = indices.iter().filter_map(|&index| Some((index, actions[index].as_ref()?))).collect();
            results.push((indices[0], check_key(history, &spec, &steps, limits)));
        }
        results
    };
    let mut results = std::thread::scope(|scope| {
        let others: Vec<_> = (1..limits.threads().min(keys.len())).map(|_| scope.spawn(work)).collect();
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
type Step<'a> = (usize, &'a Action);

/// Returns the anomaly of one key, if it has one. The error is the reason why that is undecided.
fn check_key(
    history: &RecordedHistory,
    spec: &Spec,
    steps: &[Step],
    limits: &Limits,
) -> Result<Option<Anomaly>, String> {
    limits.advance(steps.len() as u64)?;
    if let Some(accesses) = accesses(history, spec, steps) {
        return Ok(unique_writes::conflict(&accesses).map(|conflict| explain::conflict(history, steps, &conflict)));
    }
    let spec = &spec.observing(steps.iter().map(|&(_, action)| action));
    let mut events: Vec<_> = steps.iter().map(|&(index, _)| history.operations()[index].invoked()).zip(0..).collect();
    events.extend(steps.iter().zip(0..).filter_map(|(&(index, _), step)| Some((returned(history, index)?, step))));
    events.sort_unstable();
    let (mut searched, mut ids) = (History::new(), Vec::new());
    for (_, step) in events {
        match ids.get(step) {
            Some(&id) => _ = searched.respond(id, ()),
            None => ids.push(searched.invoke(steps[step].1.clone())),
        }
    }
    let Some(stuck) = find_stuck(spec, &searched, limits)? else { return Ok(None) };
    if let Some(anomaly) = explain::surplus(history, steps, steps[stuck.overdue.index()].0) {
        return Ok(Some(anomaly));
    }
    let (shown, overdue): (Vec<_>, _) = match minimise(spec, &searched, SHRINKING_BUDGET) {
        Some(small) => {
            let overdue = small.operations[small.stuck.overdue.index()];
            (small.operations, overdue)
        }
        None => (stuck.next.iter().map(|&(id, _)| id).collect(), stuck.overdue),
    };
    let shown: Vec<_> = shown.iter().map(|id| steps[id.index()].0).collect();
    Ok(Some(explain::stuck(history, &shown, steps[overdue.index()].0)))
}

/// Returns the steps as accesses if they are only reads, and writes of distinct values.
fn accesses(history: &RecordedHistory, spec: &Spec, steps: &[Step]) -> Option<Vec<Access>> {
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

/// Number of configurations that may be visited to make a violation smaller.
const SHRINKING_BUDGET: u64 = 20_000;
