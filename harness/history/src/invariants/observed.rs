//! The observations without which an invariant holds for lack of cases.

use super::{Invariant, Options, is_final, kafka, total_queue};
use crate::evidence::{self, Observations};
use crate::{CheckResult, Gap, Operation, Outcome, RecordedHistory, Validity, durability};

/// Makes a valid result vacuous if the history lacks an observation. `unread` names a key that no read has seen.
pub(super) fn mark_if_vacuous(
    mut result: CheckResult,
    history: &RecordedHistory,
    invariant: Invariant,
    options: &Options,
    unread: Option<String>,
) -> CheckResult {
    if result.validity() != Validity::Valid {
        return result;
    }
    let [read, update] = invariant.functions();
    let invoked = |function| {
        let is_named = move |name: &str| name == function || (function == update && invariant.is_update(name));
        history.operations().iter().filter(move |it| is_named(it.function()))
    };
    let succeeded = |function| invoked(function).filter(|it| it.outcome() == Outcome::Ok);
    // Jepsen accepts tests of a counter that never read, and of a bank that never transfer. So these are only gaps.
    let omitted = match invariant {
        Invariant::Counter if succeeded(update).next().is_some() => Some((read, Gap::UnreadCounter)),
        Invariant::Bank if unread.is_none() && succeeded(read).next().is_some() => Some((update, Gap::NoTransfers)),
        _ => None,
    };
    if let Some((function, gap)) = omitted.filter(|&(function, _)| invoked(function).next().is_none()) {
        result.add_gap(gap, format!("The history has no `{function}`, so it shows little."));
        return result;
    }
    let missing = match invariant {
        _ if unread.is_some() => unread,
        Invariant::UniqueIds => succeeded(read).nth(1).is_none().then(|| "Only one `generate` succeeded".to_owned()),
        Invariant::LongFork => {
            let mut values = succeeded(read).flat_map(|read| durability::steps(read.output(), true));
            values.all(|(_, value)| value.is_nil()).then(|| "No `read` saw any write".to_owned())
        }
        Invariant::Bank => {
            let reads: Vec<_> = succeeded(read).collect();
            unseen_transfers(&reads, succeeded(update), options).map(str::to_owned)
        }
        Invariant::TotalQueue => {
            let mut values = history.operations().iter().flat_map(total_queue::delivered);
            values.next().is_none().then(|| "No `dequeue` or `drain` returned a value".to_owned())
        }
        Invariant::Kafka => {
            let mut records = history.operations().iter().filter_map(kafka::polled).flatten();
            records.all(|batch| batch.records.is_empty()).then(|| "No `poll` or `read` returned a record".to_owned())
        }
        Invariant::Set
        | Invariant::SetFull
        | Invariant::Broadcast
        | Invariant::Counter
        | Invariant::GCounter
        | Invariant::PnCounter => {
            let mut observations = Observations::default();
            let is_eventual = matches!(invariant, Invariant::GCounter | Invariant::PnCounter);
            for seen in succeeded(read).filter(|read| !is_eventual || is_final(read)).map(Operation::output) {
                let is_zero = seen.is_nil() || seen.as_int() == Some(0);
                observations.read(seen.items().map_or(is_zero, |items| items.len() == 0));
            }
            if succeeded(update).next().is_some() {
                observations.update();
            }
            return observations.mark_if_vacuous(result, history, &format!("`{update}`"));
        }
    };
    evidence::mark_if_vacuous(result, history, missing)
}

/// Returns the reason why the reads of a bank do not show that a transfer keeps the total.
fn unseen_transfers<'a>(
    reads: &[&Operation],
    transfers: impl Iterator<Item = &'a Operation>,
    options: &Options,
) -> Option<&'static str> {
    if reads.iter().any(|read| read.output() != reads[0].output()) {
        return None;
    }
    let last = transfers.filter_map(Operation::completed).max();
    match last.zip(reads.first()) {
        None => Some("No `transfer` succeeded"),
        Some((last, first)) if first.invoked() < last => Some("No `read` saw the acknowledged transfers"),
        Some(_) => options.total.is_none().then_some("No `read` precedes the transfers, and no total is given"),
    }
}
