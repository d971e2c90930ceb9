//! Adds likely causes to the explanation of a violation. They are no part of its proof.

use super::prefix::Prefix;
use super::spec::{Action, Cell, transaction};
use super::{Completion, Model, Step, returned};
use crate::{Anomaly, Limits, Operation, Outcome, RecordedHistory, Value};

/// The operations of one key, if the model has registers.
pub(super) struct Hints<'a> {
    pub(super) history: &'a Prefix<'a>,
    /// All operations, also those that failed.
    pub(super) indices: &'a [usize],
    pub(super) steps: &'a [Step<'a, Action>],
    pub(super) initial: &'a Value,
}

/// A sentence, and the operation that it names.
struct Hint {
    text: String,
    about: usize,
}

impl Hints<'_> {
    /// Adds the hints about the values that the operations of an anomaly have read.
    pub(super) fn add_to(&self, mut anomaly: Anomaly, limits: &Limits) -> Anomaly {
        let shown = anomaly.operations.clone();
        for &Step { index, action } in self.steps.iter().filter(|step| shown.binary_search(&step.index).is_ok()) {
            // Each read takes a pass over all writes.
            let reads = action.reads().into_iter().take(MAX_READS).take_while(|_| limits.advance(0).is_ok());
            let mut reads = reads.map(|cell| self.about_read(index, cell));
            for Hint { text, about } in reads.find(|hints| !hints.is_empty()).unwrap_or_default() {
                if about == index || !anomaly.operations.contains(&about) {
                    anomaly = anomaly.sentence(text, &[about]);
                }
            }
        }
        anomaly
    }

    /// Returns the hints about a value that an operation read.
    fn about_read(&self, reader: usize, cell: Cell<'_>) -> Vec<Hint> {
        let Cell { register, value } = cell;
        let history = self.history;
        let operations = self.history.operations();
        let Some(end) = returned(history, reader) else { return Vec::new() };
        let mut has_source = value == self.initial;
        // The last write that completed before the read was invoked, and whether it wrote another value.
        let mut last = None;
        let mut lookalike = None;
        for &Step { index, action } in self.steps.iter().take_while(|step| operations[step.index].invoked() < end) {
            let completion = Completion::of(history, index).filter(|it| it.position < operations[reader].invoked());
            for written in action.writes().into_iter().filter(|written| written.register == register) {
                has_source |= written.value == value;
                lookalike =
                    (is_quoted(value, written.value) || is_quoted(written.value, value)).then_some(index).or(lookalike);
                last = last.max(completion.map(|completion| (completion, written.value != value)));
            }
        }
        let mut hints = Vec::new();
        let mut add_hint = |index, text: &str| {
            let text = format!("At {}, `{}` {text}.", history.label(index), operations[index]);
            hints.push(Hint { text, about: index });
        };
        let has_failed =
            |&index: &usize| operations[index].invoked() < end && failed_to_write(&operations[index], cell);
        let failed = if has_source { None } else { self.indices.iter().copied().rfind(has_failed) };
        if let Some(failed) = failed {
            add_hint(failed, "failed, so it must have no effect");
        }
        if !has_source && let Some(write) = lookalike {
            add_hint(write, "has the same digits, but a number and a string are different values");
        }
        if let Some(register) = register
            && let Some((write, differs)) = last
            && differs
        {
            add_hint(
                write.index,
                &format!("was the last to write {} before {}", register.brief(), history.label(reader)),
            );
        }
        if !has_source && last.is_none() && failed.is_none() {
            let initial = self.initial.brief();
            let value = value.brief();
            let at = history.label(reader);
            let advice = "an earlier run may have left it, or `proofmark history` needs `--initial`";
            let text = format!("The initial value is {initial}. If it should be {value}, as at {at}, {advice}.");
            hints.push(Hint { text, about: reader });
        }
        hints
    }
}

/// Returns a note if the history may have keys in its values, as Jepsen's `independent` workloads record them.
pub(super) fn keys_in_values(history: &RecordedHistory, model: Model) -> Option<String> {
    let has_key = |operation: &Operation| {
        let is_value = |value: &Value| operation.function() != "cas" || value.as_tuple::<2>().is_some();
        operation.key().is_nil() && operation.value().as_tuple().is_some_and(|[_, value]| is_value(&value))
    };
    let mut completed = history.operations().iter().filter(|operation| operation.outcome() == Outcome::Ok);
    (model != Model::MultiRegister && completed.all(has_key))
        .then(|| "All values are pairs. If they have the form [key value], use `--independent`.".to_owned())
}

/// Returns whether a value is a string with the digits of a number.
fn is_quoted(text: &Value, number: &Value) -> bool {
    number.as_int().is_some_and(|number| text.as_text().is_some_and(|text| text.parse() == Ok(number)))
}

fn failed_to_write(operation: &Operation, cell: Cell<'_>) -> bool {
    operation.outcome() == Outcome::Fail
        && match operation.function() {
            _ if cell.register.is_some() => {
                transaction(operation.input(), &|_| None).is_ok_and(|it| it.writes().contains(&cell))
            }
            "cas" => operation.input().as_tuple().is_some_and(|[_, new]| new == *cell.value),
            function => function == "write" && operation.input() == cell.value,
        }
}

/// Number of reads of one transaction that are examined.
const MAX_READS: usize = 100;
