//! Checks that a recorded history of a register, a key-value store, a lock or a queue is linearizable.

mod budget;
mod custom;
mod decide;
mod explain;
mod hints;
mod learning;
mod lookahead;
mod multi_register;
mod prefix;
mod process_order;
mod spec;
mod strings;
mod sweep;
#[cfg(test)]
mod tests;
mod unique;
mod unique_queue;
mod unique_writes;
mod usage;

pub use custom::{Specification, check_with};

use crate::evidence::{self, Observations};
use crate::result::Problem;
use crate::{Anomaly, CheckResult, Gap, HistoryError, Limits, Operation, Outcome, RecordedHistory, Validity, Value};
use decide::Key;
use hints::Hints;
use prefix::{Effort, Prefix, first_violation};
use proofmark_base::parallel;
use spec::{Action, Rules, Spec};
use unique::Finding;

/// The sequential specification of each key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Model {
    /// `read` and `write`.
    Register,
    /// `read`, `write` and `cas [old new]`.
    CasRegister,
    /// `txn`, `read` or `write` with a list of `[read key value]` and `[write key value]`.
    MultiRegister,
    /// `get`, `put` and `append` of strings.
    Kv,
    /// `acquire` and `release`, by any process.
    Mutex,
    /// `acquire`, which returns a greater token each time, and `release` by the holder. It is not reentrant.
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
    /// failed is then not vacuous, and only has a [gap](CheckResult::take_gaps).
    pub nil_reads_anything: bool,
    /// Whether a failed `cas` shows that the value differed, as in Porcupine's tests. Otherwise it did not happen.
    pub failed_cas_compares: bool,
}

/// Checks each key, in parallel, and reports an anomaly for each that is not linearizable. It explains the first
/// response of its key that no order explains, and the anomalies are in the order of these responses.
///
/// The result is [vacuous](CheckResult::is_vacuous) unless a read and a write succeeded, a `dequeue` returned a value,
/// or a lock was acquired twice.
///
/// # Errors
/// If the model does not understand an operation.
pub fn check(
    history: &RecordedHistory,
    model: Model,
    options: &Options,
    limits: &Limits,
) -> Result<CheckResult, HistoryError> {
    let checker = Checker::new(history, model, options);
    validate(history, &|operation| checker.rules.action(operation).map(drop))?;
    let action = |index| checker.action(&Prefix::whole(history), index);
    let by_positions = |indices: &[usize]| checker.check_key(indices, limits);
    let search = |history: &Prefix, steps: &[Step<Action>], budget| {
        process_order::search_built_in(history, model, options, steps, budget, limits)
    };
    let mut result = process_order::check(history, &action, &by_positions, &search, limits);
    if !result.anomalies.is_empty() {
        result.notes.extend(hints::keys_in_values(history, model));
    }
    Ok(require_observations(result, history, model, &checker.rules))
}

/// Checks the keys of a history against a built-in model.
struct Checker<'a> {
    history: &'a RecordedHistory,
    model: Model,
    spec: Spec,
    rules: Rules<'a>,
}

impl<'a> Checker<'a> {
    fn new(history: &'a RecordedHistory, model: Model, options: &'a Options) -> Self {
        Self { history, model, spec: Spec::of(model, options), rules: Rules::of(history, model, options) }
    }

    fn check_key(&self, indices: &[usize], limits: &Limits) -> Verdict {
        let decide = |prefix: &Prefix, indices: &[usize], effort: &Effort| self.decide(prefix, indices, effort);
        let Some(mut refutation) = first_violation(self.history, indices, limits, &decide)? else { return Ok(None) };
        if matches!(self.model, Model::Register | Model::CasRegister | Model::MultiRegister)
            && limits.advance(0).is_ok()
        {
            let history = &Prefix::whole(self.history);
            let initial = &self.rules.options.initial;
            let action = |index| self.action(history, index);
            refutation.anomaly = with_steps(indices, action, |steps| {
                Hints { history, indices, steps, initial }.add_to(refutation.anomaly, limits)
            });
        }
        Ok(Some(refutation))
    }

    /// Decides the operations of a key in a prefix, with the fastest algorithm that applies.
    fn decide(&self, prefix: &Prefix, indices: &[usize], effort: &Effort) -> Verdict {
        let spec = &self.spec;
        let action = |index| self.action(prefix, index);
        let finding = unique::check(prefix, self.model, &spec.initial, indices, &action);
        if matches!(finding, Some(Finding::Valid)) {
            return Ok(None);
        }
        let initial = &self.rules.options.initial;
        with_steps(indices, action, |steps| match (finding, self.model) {
            (Some(finding), _) => Ok(finding.refutation(prefix, steps)),
            (None, Model::Kv) => strings::check(prefix, steps, effort),
            (None, Model::Queue) => Key::new(prefix, steps, effort).check(spec),
            (None, Model::MultiRegister) => multi_register::check(prefix, spec, initial, steps, effort),
            (None, _) => Key::new(prefix, steps, effort).check_finite(spec, spec),
        })
    }

    /// Returns the meaning of an operation in a prefix. Actions are made on demand: stored, they would take most of the
    /// memory of the check of unique values.
    fn action(&self, prefix: &Prefix, index: usize) -> Option<Action> {
        let action = self.rules.action(&self.history.operations()[index]).ok()??;
        if prefix.completes_later(index) { action.without_result() } else { Some(action) }
    }
}

/// Makes a valid result vacuous if the history could not have shown a violation.
fn require_observations(
    mut result: CheckResult,
    history: &RecordedHistory,
    model: Model,
    rules: &Rules<'_>,
) -> CheckResult {
    let operations = history.operations();
    let options = rules.options;
    if options.nil_reads_anything && operations.iter().all(|it| it.outcome() == Outcome::Fail) {
        result.add_gap(Gap::FewSuccesses, "No operation succeeded, so nothing was checked.");
        return result;
    }
    if result.validity() != Validity::Valid {
        return result;
    }
    let answered = operations.iter().filter(|it| it.outcome() != Outcome::Info);
    let succeeded =
        |function| operations.iter().filter(move |it| it.outcome() == Outcome::Ok && it.function() == function);
    let missing = match model {
        Model::Mutex | Model::FencedLock => {
            succeeded("acquire").nth(1).is_none().then_some("Fewer than two `acquire` succeeded")
        }
        Model::Queue => succeeded("dequeue").all(|it| it.output().is_nil()).then_some("No `dequeue` returned a value"),
        Model::Register | Model::CasRegister | Model::MultiRegister | Model::Kv => {
            let initial = if model == Model::Kv { "".into() } else { options.initial.clone() };
            let mut observations = Observations::default();
            for operation in answered {
                if observations.are_complete() {
                    break;
                }
                if let Ok(Some(action)) = rules.action(operation) {
                    action.observe(&initial, &mut observations);
                }
            }
            return observations.mark_if_vacuous(result, history, "write");
        }
    };
    evidence::mark_if_vacuous(result, history, missing.map(str::to_owned))
}

/// Returns the error for the first operation that the model does not understand.
fn validate(history: &RecordedHistory, test: &dyn Fn(&Operation) -> Result<(), Problem>) -> Result<(), HistoryError> {
    for (index, operation) in history.operations().iter().enumerate() {
        test(operation).map_err(|problem| HistoryError::of_problem(history, index, &problem))?;
    }
    Ok(())
}

/// Calls a function with those of the operations that have an action.
fn with_steps<A, T>(indices: &[usize], action: impl Fn(usize) -> Option<A>, then: impl FnOnce(&[Step<A>]) -> T) -> T {
    let actions: Vec<_> = indices.iter().map(|&index| action(index)).collect();
    let mut steps = Vec::with_capacity(indices.len());
    steps.extend(
        indices.iter().zip(&actions).filter_map(|(&index, action)| Some(Step { index, action: action.as_ref()? })),
    );
    then(&steps)
}

/// Calls `check_key` with the indices of the operations of each key.
fn check_each_key(
    history: &RecordedHistory,
    limits: &Limits,
    check_key: &(dyn Fn(&[usize]) -> Verdict + Sync),
) -> CheckResult {
    let keys = history.by_key();
    let check =
        |indices: &[usize]| (indices[0], limits.advance(indices.len() as u64).and_then(|()| check_key(indices)));
    let threads =
        if keys.len() > 1 && history.operations().len() >= PARALLEL { limits.threads().min(keys.len()) } else { 1 };
    let results = if threads == 1 {
        keys.iter().map(|(_, indices)| check(indices)).collect()
    } else {
        parallel::filter_map(threads, keys.len() as u64, |key, _| Some(check(&keys[key as usize].1)))
    };
    combine_verdicts(history, results)
}

/// Combines the verdicts of all keys, each of which is given with its first operation.
fn combine_verdicts(history: &RecordedHistory, mut verdicts: Vec<(usize, Verdict)>) -> CheckResult {
    verdicts.sort_unstable_by_key(|(first, _)| *first);
    let keys = verdicts.len();
    let mut total = CheckResult::valid();
    let mut refutations = Vec::new();
    let mut undecided = Vec::new();
    for (first, verdict) in verdicts {
        match verdict {
            Ok(refutation) => refutations.extend(refutation),
            Err(reason) => {
                total.undecided = Some(reason);
                undecided.push(history.operations()[first].key());
            }
        }
    }
    refutations.sort_by_key(|it| history.operations()[it.blamed].completed().unwrap_or(usize::MAX));
    total.anomalies = refutations.into_iter().map(|refutation| refutation.anomaly).collect();
    if keys > 1
        && let Some(first) = undecided.first()
    {
        total.notes.push(format!("Undecided keys: {} of {keys}. The first is {}.", undecided.len(), first.brief()));
    }
    total
}

/// An operation's index in the history, and its meaning.
struct Step<'a, A> {
    index: usize,
    action: &'a A,
}

/// The completion by which an operation took effect. Completions are ordered by real time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Completion {
    position: usize,
    /// The index of the operation in the history.
    index: usize,
}

impl Completion {
    /// Returns `None` if the operation is pending.
    fn of(history: &Prefix, index: usize) -> Option<Self> {
        Some(Self { position: returned(history, index)?, index })
    }
}

/// The explanation of why a key is not linearizable.
#[derive(Debug, PartialEq, Eq)]
struct Refutation {
    anomaly: Anomaly,
    /// The index of the operation whose result it calls impossible.
    blamed: usize,
}

impl Refutation {
    /// Appends a sentence to the explanation.
    fn sentence(self, text: impl Into<String>, operations: &[usize]) -> Self {
        Self { anomaly: self.anomaly.sentence(text, operations), ..self }
    }
}

/// The refutation of one key, if it has one. The error is the reason why that is undecided.
type Verdict = Result<Option<Refutation>, String>;

/// Returns the position by which an operation took effect, or `None` if it is pending.
fn returned(history: &Prefix, index: usize) -> Option<usize> {
    let operation = &history.operations()[index];
    operation.completed().filter(|&position| operation.outcome() != Outcome::Info && history.contains(position))
}

/// Returns whether an operation took effect before another was invoked. Both are indices in the history.
fn precedes(history: &Prefix, first: usize, second: usize) -> bool {
    returned(history, first).is_some_and(|position| position < history.operations()[second].invoked())
}

/// Number of operations from which it pays to start threads.
const PARALLEL: usize = 500;
