//! Checks a queue that may reorder and repeat values, but neither lose nor invent them.
//!
//! A value that never came out may still be in the queue, or may have gone to a consumer whose answer is missing. It
//! is lost only if a later `drain` rules out the first, and too few requests are unanswered for the second.

use super::{Affected, Checker, Indexed, acknowledged_at};
use crate::durability::LOST_ELEMENT;
use crate::result::Halt;
use crate::{Operation, Outcome, Value};
use foldhash::fast::FixedState;
use std::collections::HashMap;

/// The operations with one value. A test may enqueue a value more than once.
#[derive(Default)]
struct Tally {
    /// The position of the first `enqueue` that did not fail.
    invoked: Option<usize>,
    /// Number of `enqueue`s that did not fail.
    attempts: usize,
    /// The index of an `enqueue` that failed.
    failed: Option<usize>,
    /// Number of times that the value came out.
    deliveries: usize,
}

type Tallies<'a> = HashMap<&'a Value, Tally, FixedState>;

impl Checker<'_> {
    /// Returns whether a `dequeue` or a `drain` succeeded.
    pub(super) fn check_total_queue(&mut self, operations: &[Indexed<'_>]) -> Result<bool, Halt> {
        let mut tallies = self.tally_enqueues(operations)?;
        for &Indexed { index, operation } in operations {
            for value in delivered(operation) {
                self.poller.poll()?;
                match tallies.get_mut(&value) {
                    Some(tally) if tally.invoked.is_some_and(|at| Some(at) < operation.completed()) => {
                        tally.deliveries += 1;
                    }
                    tally => self.report_unexpected_value(index, &value, tally.and_then(|it| it.failed)),
                }
            }
        }
        let repeats: usize = tallies.values().map(|it| it.deliveries.saturating_sub(it.attempts)).sum();
        if repeats > 0 {
            self.count("Deliveries that repeat a value, which the queue may do", repeats);
        }
        let is_read = |it: &Indexed<'_>| it.operation.function() != "enqueue" && it.operation.outcome() == Outcome::Ok;
        let has_read = operations.iter().any(is_read);
        if has_read {
            self.check_undelivered(operations, undelivered(operations, tallies));
        }
        Ok(has_read)
    }

    /// Counts the `enqueue`s of each value, and refuses operations that do not belong to the workload.
    fn tally_enqueues<'a>(&self, operations: &[Indexed<'a>]) -> Result<Tallies<'a>, Halt> {
        let mut tallies = Tallies::default();
        for &Indexed { index, operation } in operations {
            self.poller.poll()?;
            match (operation.function(), operation.outcome()) {
                ("enqueue", _) if operation.input().is_nil() => {
                    return Err(self.refuse(index, "`nil` stands for an empty queue, so enqueue another value"));
                }
                ("enqueue", Outcome::Fail) => tallies.entry(operation.input()).or_default().failed = Some(index),
                ("enqueue", _) => {
                    let tally = tallies.entry(operation.input()).or_default();
                    tally.invoked.get_or_insert(operation.invoked());
                    tally.attempts += 1;
                }
                ("drain", Outcome::Ok) if operation.output().items().is_none() && !operation.output().is_nil() => {
                    return Err(self.refuse(index, "a drain returns a list of values"));
                }
                ("dequeue" | "drain", _) => {}
                _ => return Err(self.refuse_function(index, "`total-queue` has only `enqueue`, `dequeue` and `drain`")),
            }
        }
        Ok(tallies)
    }

    fn report_unexpected_value(&mut self, index: usize, value: &Value, failed: Option<usize>) {
        let operation = &self.history.operations()[index];
        let function = operation.function();
        let affected = Affected::Element { key: operation.key().clone(), element: value.clone() };
        if let Some(failed) = failed {
            self.report_on(affected, "unexpected-element", [failed, index], |[enqueue, at]| {
                format!("The {function} at {at} returns {}, but its enqueue failed at {enqueue}.", value.brief())
            });
        } else {
            self.report_on(affected, "unexpected-element", [index], |[at]| {
                format!("The {function} at {at} returns {}, which no enqueue could have put there.", value.brief())
            });
        }
    }

    /// Judges the acknowledged `enqueue`s whose values never came out.
    fn check_undelivered(&mut self, operations: &[Indexed<'_>], mut missing: Vec<Indexed<'_>>) {
        let select = |function, outcome| {
            operations.iter().filter(move |it| it.operation.function() == function && it.operation.outcome() == outcome)
        };
        let drain = select("drain", Outcome::Ok).next_back();
        let undelivered = missing.len();
        missing.retain(|it| drain.is_some_and(|drain| it.operation.completed() < Some(drain.operation.invoked())));
        if undelivered > missing.len() {
            let count = undelivered - missing.len();
            let reason = format!("Values that never came out, and may be lost, since no drain follows them: {count}.");
            self.result.undecided.get_or_insert(reason);
        }
        let Some(drain) = drain else { return };
        if missing.is_empty() {
            return;
        }

        // An unanswered request may take effect at any time, but it excuses nothing once all drains have completed.
        let end = select("drain", Outcome::Ok).filter_map(|it| it.operation.completed()).max();
        let unanswered = |function| select(function, Outcome::Info).filter(|it| Some(it.operation.invoked()) < end);
        let dequeues = unanswered("dequeue").count();
        let count = missing.len();
        if count <= dequeues {
            self.count("Values that never came out, but that unanswered dequeues may have taken", count);
        } else if let Some(other) = unanswered("drain").next() {
            let at = self.history.label(other.index);
            let reason = format!("Values that are lost, unless the unanswered drain at {at} took them: {count}.");
            self.result.undecided.get_or_insert(reason);
        } else {
            self.report_lost_values(&missing, drain.index, dequeues);
        }
    }

    fn report_lost_values(&mut self, missing: &[Indexed<'_>], drain: usize, unanswered: usize) {
        let excuse = match unanswered {
            0 => String::new(),
            _ => format!(" Unanswered dequeues can have taken only {unanswered} of the {} such values.", missing.len()),
        };
        for &Indexed { index, operation } in missing {
            let affected = Affected::Element { key: operation.key().clone(), element: operation.input().clone() };
            self.report_on(affected, LOST_ELEMENT, [index, drain], |[enqueue, drain]| {
                let value = operation.input().brief();
                format!(
                    "The value {value} was enqueued at {enqueue} and never came out, although the later drain at \
                     {drain} emptied the queue.{excuse}"
                )
            });
        }
    }
}

/// Returns the values that an operation has taken from the queue. An interrupted `drain` may list some too.
pub(crate) fn delivered(operation: &Operation) -> impl Iterator<Item = Value> {
    let (dequeued, drained) = match (operation.function(), operation.outcome()) {
        ("dequeue", Outcome::Ok) if !operation.output().is_nil() => (Some(operation.output().clone()), None),
        ("drain", Outcome::Ok | Outcome::Info) => (None, operation.output().items()),
        _ => (None, None),
    };
    drained.into_iter().flatten().chain(dequeued)
}

/// Returns the acknowledged `enqueue`s that are left when each delivery is matched with the earliest of its value.
fn undelivered<'a>(operations: &[Indexed<'a>], mut tallies: Tallies<'a>) -> Vec<Indexed<'a>> {
    let is_owed = |it: &Indexed<'_>| it.operation.function() == "enqueue" && it.operation.outcome() == Outcome::Ok;
    let mut enqueues: Vec<_> = operations.iter().copied().filter(is_owed).collect();
    enqueues.sort_by_key(|it| acknowledged_at(it.operation));
    enqueues.retain(|it| {
        let deliveries = &mut tallies.entry(it.operation.input()).or_default().deliveries;
        let is_missing = *deliveries == 0;
        *deliveries = deliveries.saturating_sub(1);
        is_missing
    });
    enqueues
}
