//! Reads the steps of transactions from the values of a recorded history.

use super::Workload;
use super::table::{Status, Steps, Transactions};
use crate::{HistoryError, Operation, Outcome, RecordedHistory, Value};

/// Whether each operation is invoked in a line of its own, which can then name it.
pub(super) fn has_lines(history: &RecordedHistory) -> bool {
    let lines = history.operations().iter().map(|operation| operation.invocation().line());
    let mut lines: Vec<_> = lines.collect();
    lines.sort_unstable();
    lines.first() != Some(&None) && lines.is_sorted_by(|one, other| one < other)
}

/// Returns a transaction for each operation, with the same index.
pub(super) fn transactions(
    history: &RecordedHistory,
    workload: Workload,
    has_lines: bool,
) -> Result<Transactions<Value, Value>, HistoryError> {
    let mut transactions = Transactions::new(workload);
    for (index, operation) in history.operations().iter().enumerate() {
        let status = match operation.outcome() {
            Outcome::Ok => Status::Committed,
            Outcome::Fail => Status::Failed,
            Outcome::Info => Status::Unknown,
        };
        let number = operation.invocation().line().filter(|_| has_lines).unwrap_or(index + 1);
        let times = operation.invoked() as u64..=operation.completed().unwrap_or(usize::MAX) as u64;
        add_steps(operation, workload, &mut transactions.add(number, status, times)).ok_or_else(|| {
            let problem = match workload {
                Workload::ListAppend => "expected a list of steps, each [append KEY VALUE] or [r KEY LIST]",
                Workload::RwRegister => {
                    "expected a list of steps, each [w KEY VALUE] or [r KEY VALUE]; nil is no value"
                }
            };
            HistoryError::operation(history, index, problem)
        })?;
    }
    Ok(transactions)
}

fn add_steps(operation: &Operation, workload: Workload, steps: &mut Steps<Value, Value>) -> Option<()> {
    for step in list(operation.value())? {
        let [function, mut key, value] = step.as_tuple()?;
        if !operation.key().is_nil() {
            key = Value::list([operation.key().clone(), key]);
        }
        let function = function.as_text()?;
        let is = |name: &str| function.eq_ignore_ascii_case(name);
        let reads = is("r") || is("read");
        match workload {
            _ if reads && (value.is_nil() || operation.outcome() != Outcome::Ok) => steps.read(key, []),
            Workload::ListAppend if reads => steps.read(key, list(&value)?),
            Workload::RwRegister if reads => steps.read(key, [value]),
            Workload::ListAppend if is("append") => steps.write(key, value),
            Workload::RwRegister if (is("w") || is("write")) && !value.is_nil() => steps.write(key, value),
            _ => return None,
        };
    }
    Some(())
}

/// Returns the elements of a list. A set has no order, so it is none.
fn list(value: &Value) -> Option<impl Iterator<Item = Value>> {
    value.items().filter(|_| value.as_ints().is_some() || value.as_mixed_list().is_some())
}
