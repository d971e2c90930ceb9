//! Orders operations that were recorded with the times of their calls and returns.

use super::{Record, TWO_TO_THE_63, is_nemesis};
use crate::{HistoryBuilder, Outcome, Place, Value};

/// An operation with its times.
pub(super) struct Timed {
    record: Record,
    line: usize,
    outcome: Outcome,
    call: Time,
    returned: Option<Time>,
}

/// The integer part and the bits of the fraction, which is not negative. Integers stay exact beyond 2^53.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Time(i64, u64);

impl Timed {
    pub(super) fn new(record: Record, line: usize) -> Result<Self, String> {
        if record.process.is_nil() {
            return Err("the operation has no `process`".to_owned());
        }
        record.refuse_misplaced_value()?;
        let call = Time::of(&record.call, "call")?;
        let returned = (!record.returned.is_nil()).then(|| Time::of(&record.returned, "return")).transpose()?;
        let outcome = match (record.kind.is_nil(), returned) {
            (true, Some(_)) => Outcome::Ok,
            (true, None) => Outcome::Info,
            (false, _) => {
                let refuse = || format!("`type` must be ok, fail or info, not {}", record.kind.brief());
                record.outcome().ok_or_else(refuse)?
            }
        };
        match returned {
            Some(returned) if returned < call => Err("the operation returns before its call".to_owned()),
            None if outcome != Outcome::Info => Err(format!("an operation with `{}` needs `return`", outcome.name())),
            _ => Ok(Self { record, line, outcome, call, returned }),
        }
    }
}

/// Appends the events in the order of their times. At equal times calls come first, so the operations overlap.
pub(super) fn append(operations: &[Timed], builder: &mut HistoryBuilder) {
    let calls = operations.iter().enumerate().map(|(row, operation)| (operation.call, false, row));
    let returns = operations.iter().enumerate().filter_map(|(row, operation)| Some((operation.returned?, true, row)));
    let mut events: Vec<_> = calls.chain(returns).collect();
    events.sort_unstable();
    let mut indices = vec![0; operations.len()];
    for (_, is_return, row) in events {
        let Timed { record, line, outcome, .. } = &operations[row];
        let (function, value) = (record.function.as_text().unwrap_or_default(), record.value.clone());
        // The unit of the times is unknown, so they are not shown.
        let at = Place::new(Some(*line), None);
        match (is_nemesis(&record.process), is_return) {
            (true, true) => {}
            (true, false) => builder.fault(function, value, at),
            (false, true) => builder.complete(indices[row], *outcome, value, at),
            (false, false) => {
                indices[row] = builder.invoke(record.process.clone(), function, value, at);
                builder.set_key(indices[row], record.key.clone());
            }
        }
    }
}

impl Time {
    fn of(value: &Value, name: &str) -> Result<Self, String> {
        let written = value.as_text().map_or_else(|| value.to_string(), ToOwned::to_owned);
        match (written.parse::<i64>(), written.parse::<f64>()) {
            (Ok(int), _) => Ok(Self(int, 0)),
            (_, Ok(time)) if time.abs() >= TWO_TO_THE_63 => {
                Err(format!("`{name}` must have a magnitude below 2^63; use a larger unit or a later origin"))
            }
            (_, Ok(time)) if time.is_finite() => Ok(Self(time.floor() as i64, (time - time.floor()).to_bits())),
            _ => Err(format!("`{name}` must be a number such as 1200 or 1.2, not {}", value.brief())),
        }
    }
}
