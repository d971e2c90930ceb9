//! Checks the history of the sharded store. Each family of keys has a checker, which sees what each request did to it.

mod steps;
#[cfg(test)]
mod tests;
mod watches;

pub(crate) use steps::keys_in_backup;

use super::{Family, KEYS, OPENING_BALANCE};
use crate::recording::{Operation, Recording, violation};
use proofmark_conform::history::transactions::Consistency;
use proofmark_conform::history::{CheckResult, HistoryBuilder, Limits, Outcome, Place, RecordedHistory, Value};
use proofmark_conform::links::Link;
use proofmark_conform::outcome::{ConformVerdict, Conformance, FoundDivergence};
use proofmark_impl::kv::Request;
use proofmark_scenario::{Workload, workload};
use std::num::NonZeroUsize;
use std::time::Duration;
use steps::{Effect, Step};

/// Checks a run. With the `evidence` of a mutant, the violations of other properties are ignored.
pub(crate) fn check(recording: &Recording, evidence: Option<&str>) -> Result<Conformance, String> {
    let operations = &recording.operations;
    let answers = operations.iter().filter_map(Operation::answered).count();
    let mut found = Conformance::new("", Link::ClientHistories, 1, answers as u64);
    let (keys, mut violations) = (steps::keys(operations), Vec::new());
    let mut effects = Vec::new();
    for (index, operation) in operations.iter().enumerate() {
        match steps::effect(operation, &keys, &recording.shards) {
            Ok(effect) => effects.push((index, effect)),
            Err(problem) => violations.push(violation(ANSWERS, format_args!("{operation}: {problem}"))),
        }
    }
    // Without the effect of an operation, the checkers would blame others.
    let families = if violations.is_empty() { &Family::ALL[..] } else { &[] };
    let wrong_watch = violations.is_empty().then(|| watches::check(operations, &effects).err()).flatten();
    violations.extend(wrong_watch.map(|observed| violation(WATCHES, observed)));
    let matters = |family: &&Family| evidence.is_none_or(|evidence| [BACKUPS, property(**family)].contains(&evidence));
    for family in families.iter().filter(matters) {
        let result = judge(*family, operations, effects.iter())?;
        // One run need not exercise each family. The suite requires that of all runs together.
        if result.undecided.is_some() && !result.is_vacuous() {
            found.verdict = ConformVerdict::Incomplete;
        }
        // The backups are to blame if the history is right without them.
        if let Some(of_all) = explain(BACKUPS, &result) {
            let others = effects.iter().filter(|(index, _)| operations[*index].request != Request::Snapshot);
            violations.push(explain(property(*family), &judge(*family, operations, others)?).unwrap_or(of_all));
        }
    }
    let mut violations = violations.into_iter().chain(recording.failure.clone());
    if let Some(first) = violations.find(|found| evidence.is_none_or(|evidence| found.evidence == evidence)) {
        found.verdict = ConformVerdict::Violated;
        found.divergence = Some(FoundDivergence { events: operations.len(), ..first });
    }
    for kind in effects.iter().filter_map(|(_, effect)| effect.kind) {
        *found.witnessed.entry(kind).or_default() += 1;
    }
    Ok(found)
}

fn property(family: Family) -> &'static str {
    match family {
        Family::Lists => LISTS,
        Family::Accounts => ACCOUNTS,
        Family::Registers => REGISTERS,
    }
}

fn judge<'a>(
    family: Family,
    operations: &[Operation],
    effects: impl Iterator<Item = &'a (usize, Effect)>,
) -> Result<CheckResult, String> {
    let (history, limits) = (history(family, operations, effects), Limits::default().with_threads(NonZeroUsize::MIN));
    let result = match family {
        Family::Lists => workload::list_append(Consistency::StrictSerializable).check(&history, &limits),
        Family::Accounts => workload::bank(false).check(&history, &limits),
        Family::Registers => workload::multi_register().check(&history, &limits),
    };
    result.map_err(|error| error.to_string())
}

/// Returns the history of a family. Each operation has the line that it has in the recording.
fn history<'a>(
    family: Family,
    operations: &[Operation],
    effects: impl Iterator<Item = &'a (usize, Effect)>,
) -> RecordedHistory {
    let mut calls = Vec::new();
    for (index, effect) in effects {
        let outcome = if operations[*index].answered().is_some() { Outcome::Ok } else { Outcome::Info };
        for (steps, outcome) in [(&effect.taken, outcome), (&effect.skipped, Outcome::Fail)] {
            calls.extend(call(family, steps).map(|(function, value)| (*index, function, value, outcome)));
        }
    }
    // A request that is made at the time of an answer comes after it.
    let mut events = Vec::new();
    for (call, (index, .., outcome)) in calls.iter().enumerate() {
        events.push((operations[*index].invoked, true, call));
        // A client that has accepted a refusal has no answer. The time of a failure does not matter.
        let failed = (*outcome == Outcome::Fail).then_some(operations[*index].invoked + Duration::from_nanos(1));
        events.extend(operations[*index].answered().or(failed).map(|completed| (completed, false, call)));
    }
    events.sort_unstable();
    let (mut builder, mut invocations) = (HistoryBuilder::new(), vec![0; calls.len()]);
    for (time, is_invocation, call) in events {
        let (index, function, value, outcome) = &calls[call];
        let place = Place::new(Some(index + 1), time.as_nanos().try_into().ok());
        if is_invocation {
            // A client can have several open operations after it has given one up, which a process cannot.
            invocations[call] = builder.invoke((call as u64).cast_signed(), function, value.clone(), place);
        } else {
            builder.complete(invocations[call], *outcome, value.clone(), place);
        }
    }
    builder.finish()
}

/// Returns the function and the value that the checker of a family expects for some steps, unless it has no use for them.
fn call(family: Family, steps: &[Step]) -> Option<(&'static str, Value)> {
    let steps: Vec<_> = steps.iter().filter(|step| step.family == family).collect();
    if family == Family::Accounts {
        let balance = |step: &&Step| (step.number, step.value.as_ref().map_or(OPENING_BALANCE, |value| value[0]));
        let reads_all = (0..KEYS).all(|number| steps.iter().any(|step| step.number == number && !step.is_write));
        return reads_all.then(|| ("read", Value::map(steps.iter().map(balance))));
    }
    let of_step = |step: &&Step| {
        let last = step.value.as_ref().and_then(|value| value.last()).map_or(Value::NIL, |&last| last.into());
        let (function, value) = match (family, step.is_write) {
            (Family::Lists, true) => ("append", last),
            (Family::Lists, false) => ("r", Value::list(step.value.iter().flatten().copied())),
            (_, true) => ("w", last),
            (_, false) => ("r", last),
        };
        Value::list([function.into(), step.number.into(), value])
    };
    (!steps.is_empty()).then(|| ("txn", Value::list(steps.iter().map(of_step))))
}

fn explain(property: &str, result: &CheckResult) -> Option<FoundDivergence> {
    let anomaly = result.anomalies.first()?;
    let sentences: Vec<_> = anomaly.sentences.iter().map(|sentence| sentence.text.as_str()).collect();
    Some(violation(property, format_args!("{}: {}", anomaly.name, sentences.join(" "))))
}

pub(crate) const LISTS: &str = "list-append is strictly serializable";
pub(crate) const ACCOUNTS: &str = "the bank keeps its total";
pub(crate) const REGISTERS: &str = "registers are linearizable together";
pub(crate) const BACKUPS: &str = "a backup holds the store at one moment";
const WATCHES: &str = "a watch has each change of its key";
pub(crate) const ANSWERS: &str = "each answer fits its request";

/// The kinds of operation that a suite must have.
pub(crate) const KINDS: &[&str] = steps::KINDS;
