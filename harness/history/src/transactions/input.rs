//! Reads the steps of transactions from the values of a recorded history.

use super::table::{Status, Steps, Table};
use super::{Id, Workload};
use crate::evidence::Observations;
use crate::limits::Poller;
use crate::result::Halt;
use crate::step::Step;
use crate::{HistoryError, Operation, Outcome, RecordedHistory, Value};
use std::collections::BTreeSet;

/// The source of the numbers in the names of transactions, such as `T7`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Numbering {
    /// The line of the invocation, if each has its own.
    Lines,
    /// The order of the invocations.
    Order,
}

impl Numbering {
    pub(super) fn of(history: &RecordedHistory) -> Self {
        let mut lines: Vec<_> = history.operations().iter().map(|operation| operation.invocation().line()).collect();
        lines.sort_unstable();
        if lines.first() != Some(&None) && lines.is_sorted_by(|one, other| one < other) {
            Self::Lines
        } else {
            Self::Order
        }
    }

    pub(crate) fn number(self, history: &RecordedHistory, index: usize) -> usize {
        match history.operations()[index].invocation().line() {
            Some(line) if self == Self::Lines => line,
            _ => index + 1,
        }
    }

    /// Returns a sentence that says how transactions are named, with one of them as the example.
    pub(super) fn explain(self, history: &RecordedHistory, index: usize) -> String {
        let number = self.number(history, index);
        let rule = "Transactions are named after the lines of their invocations.";
        match (self, history.operations()[index].completion().line()) {
            (Self::Order, _) => "Transactions are numbered in the order of their invocations, from T1.".to_owned(),
            (Self::Lines, Some(line)) if line != number => format!("{rule} T{number} completes at line {line}."),
            (Self::Lines, _) => rule.to_owned(),
        }
    }
}

/// Returns a transaction for each operation, with the same index.
pub(super) fn transactions(
    history: &RecordedHistory,
    workload: Workload,
    initial: &Value,
    numbering: Numbering,
    poller: &Poller,
) -> Result<Table, Halt> {
    let mut transactions = Table::default();
    transactions.initial = initial.clone();
    if history.rounds() > 1 {
        transactions.turns = (0..history.operations().len()).map(|index| history.turn(index)).collect();
    }
    for (index, operation) in history.operations().iter().enumerate() {
        let status = match operation.outcome() {
            Outcome::Ok => Status::Committed,
            Outcome::Fail => Status::Failed,
            Outcome::Info => Status::Unknown,
        };
        let number = numbering.number(history, index);
        let times = operation.invoked() as u64..=operation.completed().unwrap_or(usize::MAX) as u64;
        let mut steps = transactions.add(number, operation.process() as Id, status, times);
        let added = add_steps(operation, workload, initial, &mut steps, poller);
        poller.poll()?;
        added.ok_or_else(|| {
            let problem = match workload {
                Workload::ListAppend => "expected a list of steps, each [append KEY VALUE] or [r KEY LIST]",
                Workload::RwRegister => {
                    "expected a list of steps, each [w KEY VALUE] or [r KEY VALUE]; nil is not a value"
                }
            };
            Halt::Refused(HistoryError::operation(history, index, problem))
        })?;
        let writes_initial = |step: Step| !step.is_read() && step.value == initial;
        if !initial.is_nil() && status != Status::Failed && Step::all(operation.value()).any(writes_initial) {
            let problem = "it writes the initial value; give each write its own value, or leave out `--initial`";
            return Err(Halt::Refused(HistoryError::operation(history, index, problem)));
        }
        if !has_invoked_writes(operation) {
            let problem = format!("it was invoked with other writes: {}", operation.input().brief());
            return Err(Halt::Refused(HistoryError::operation(history, index, problem)));
        }
    }
    Ok(transactions)
}

/// Returns what the committed transactions have read and written.
pub(super) fn observations(history: &RecordedHistory, initial: &Value) -> Observations {
    let mut observations = Observations::default();
    let committed = history.operations().iter().filter(|operation| operation.outcome() == Outcome::Ok);
    for step in committed.flat_map(|operation| Step::all(operation.output())) {
        if step.is_read() {
            observations.read(step.value == initial || step.value.as_ints().is_some_and(<[_]>::is_empty));
        } else {
            observations.update();
        }
        if observations.are_complete() {
            break;
        }
    }
    observations
}

/// Returns `None` if a step is malformed. At a limit it leaves the transaction incomplete, so the caller must poll.
fn add_steps(
    operation: &Operation,
    workload: Workload,
    initial: &Value,
    steps: &mut Steps,
    poller: &Poller,
) -> Option<()> {
    let may_continue = |_: &Value| poller.poll().is_ok();
    for step in steps_of(operation.value())? {
        poller.poll().ok()?;
        let step = Step::parse(step)?;
        let Step { function, key, value } = step;
        let pair = (!operation.key().is_nil()).then(|| Value::list([operation.key().clone(), key.clone()]));
        let key = pair.as_ref().unwrap_or(key);
        let is = |name: &str| function.eq_ignore_ascii_case(name);
        match (workload, step.is_read(), value.as_ints()) {
            (_, true, _) if value == initial || operation.outcome() != Outcome::Ok => steps.read(key, []),
            (Workload::ListAppend, true, Some(ints)) => {
                steps.read(key, ints.iter().copied().map(Value::from).take_while(may_continue));
            }
            (Workload::ListAppend, true, None) => {
                steps.read(key, value.as_mixed_list()?.iter().take_while(|it| may_continue(it)).cloned());
            }
            (Workload::RwRegister, true, _) => steps.read(key, [value.clone()]),
            (Workload::ListAppend, ..) if is("append") => steps.write(key, value),
            (Workload::RwRegister, ..) if (is("w") || is("write")) && !value.is_nil() => steps.write(key, value),
            _ => return None,
        }
    }
    Some(())
}

/// Returns whether a commit has the writes of its invocation, as far as that lists any with their keys and values.
fn has_invoked_writes(operation: &Operation) -> bool {
    fn writes(value: &Value) -> impl Iterator<Item = (&Value, &Value)> {
        Step::all(value).filter(|step| !step.is_read()).map(|step| (step.key, step.value))
    }
    let invoked = || writes(operation.input()).filter(|(key, value)| !key.is_nil() && !value.is_nil());
    let committed = || writes(operation.value());
    // A client may reorder the steps, or decide on further writes as it reads.
    invoked().eq(committed()) || {
        let committed: BTreeSet<_> = committed().collect();
        invoked().all(|write| committed.contains(&write))
    }
}

/// Returns the elements of a list that is empty or may have steps.
fn steps_of(value: &Value) -> Option<&[Value]> {
    value.as_mixed_list().or(value.as_ints().filter(|ints| ints.is_empty()).map(|_| [].as_slice()))
}
