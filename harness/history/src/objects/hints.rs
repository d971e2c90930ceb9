//! Adds likely causes to the explanation of a violation. They are no part of its proof.

use super::spec::{Action, transaction};
use super::{Model, Step, returned};
use crate::{Anomaly, Operation, Outcome, RecordedHistory, Value};

/// The operations of one key, if the model has registers.
pub(super) struct Hints<'a> {
    pub(super) history: &'a RecordedHistory,
    /// All operations, also those that failed.
    pub(super) indices: &'a [usize],
    pub(super) steps: &'a [Step<'a, Action>],
    pub(super) initial: &'a Value,
}

impl Hints<'_> {
    /// Adds the hints about the values that the operations of an anomaly have read.
    pub(super) fn add_to(&self, mut anomaly: Anomaly) -> Anomaly {
        let shown = anomaly.operations.clone();
        for &(index, action) in self.steps.iter().filter(|step| shown.binary_search(&step.0).is_ok()) {
            let mut reads = action.reads().into_iter().map(|(register, value)| self.about(index, register, value));
            for (text, about) in reads.find(|hints| !hints.is_empty()).unwrap_or_default() {
                if about == index || !anomaly.operations.contains(&about) {
                    anomaly = anomaly.sentence(text, &[about]);
                }
            }
        }
        anomaly
    }

    /// Returns sentences about a value that an operation read, each with the operation that it names.
    fn about(&self, reader: usize, register: Option<&Value>, value: &Value) -> Vec<(String, usize)> {
        let (history, operations) = (self.history, self.history.operations());
        let Some(end) = returned(history, reader) else { return Vec::new() };
        // Whether the value can have been written, and the last write that completed before the read was invoked.
        let (mut has_source, mut last) = (value == self.initial, None);
        for &(index, action) in self.steps.iter().take_while(|step| operations[step.0].invoked() < end) {
            let completion = returned(history, index).filter(|&position| position < operations[reader].invoked());
            for (_, new) in action.writes().into_iter().filter(|&(written, _)| written == register) {
                has_source |= new == value;
                last = last.max(completion.map(|position| (position, index, new != value)));
            }
        }
        let mut hints = Vec::new();
        let mut name = |index, text: &str| {
            hints.push((format!("At {}, `{}` {text}.", history.label(index), operations[index]), index));
        };
        let has_failed =
            |&index: &usize| operations[index].invoked() < end && failed_to_write(&operations[index], register, value);
        let failed = (!has_source).then(|| self.indices.iter().copied().rfind(has_failed)).flatten();
        if let Some(failed) = failed {
            name(failed, "failed, so it must have no effect");
        }
        if let (Some(register), Some((_, writer, true))) = (register, last) {
            name(writer, &format!("was the last to write {} before {}", register.brief(), history.label(reader)));
        }
        if !has_source && last.is_none() && failed.is_none() {
            let (initial, value, at) = (self.initial.brief(), value.brief(), history.label(reader));
            hints.push((
                format!("The initial value is {initial}. If it should be {value}, as at {at}, use `--initial`."),
                reader,
            ));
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

fn failed_to_write(operation: &Operation, register: Option<&Value>, value: &Value) -> bool {
    operation.outcome() == Outcome::Fail
        && match operation.function() {
            _ if register.is_some() => {
                transaction(operation.input(), &|_| None).is_ok_and(|it| it.writes().contains(&(register, value)))
            }
            "cas" => operation.input().as_tuple().is_some_and(|[_, new]| new == *value),
            function => function == "write" && operation.input() == value,
        }
}
