//! Checks histories of transactions for the anomalies that a consistency level forbids.
//!
//! ```
//! use proofmark_history::transactions::{Consistency, Options, Workload, check};
//! use proofmark_history::{Limits, RecordedHistory, Validity};
//!
//! // Each transaction finds one list empty and appends to the other: write skew.
//! let history = RecordedHistory::parse(
//!     "{:process 0, :type :invoke, :value [[:r 1 nil] [:append 2 7]]}
//!      {:process 1, :type :invoke, :value [[:r 2 nil] [:append 1 8]]}
//!      {:process 0, :type :ok, :value [[:r 1 []] [:append 2 7]]}
//!      {:process 1, :type :ok, :value [[:r 2 []] [:append 1 8]]}",
//! )?;
//! let at = |level| check(&history, Workload::ListAppend, level, &Options::default(), &Limits::default());
//! assert_eq!(at(Consistency::SnapshotIsolation)?.validity(), Validity::Valid);
//! let anomaly = &at(Consistency::Serializable)?.anomalies[0];
//! assert_eq!(anomaly.name, "G2-item");
//! assert_eq!(anomaly.cycle[0].reason, "T1 read key 1 as empty, and T2 appended 8 later.");
//! # Ok::<(), proofmark_history::HistoryError>(())
//! ```
//!
//! The levels are those of Adya (*Weak Consistency*, MIT 1999), and snapshot isolation is characterised as by Cerone
//! and Gotsman (*Analysing Snapshot Isolation*, PODC 2016). Dependencies are inferred from the reads as by Kingsbury
//! and Alvaro (*Elle*, VLDB 2020). Where those leave the order of versions open, a search completes it. So a history
//! is valid only if there is an order of all versions without a forbidden cycle.

mod anomaly;
mod clocks;
mod cycles;
mod decide;
mod dependencies;
mod explain;
mod graph;
mod input;
mod key_order;
mod levels;
mod options;
mod search;
mod survey;
mod table;
#[cfg(test)]
mod tests;
mod versions;
mod visibility;

pub(crate) use input::Numbering;
pub use levels::Consistency;
pub use options::Options;

use crate::durability::{FinalReads, Objects};
use crate::result::Halt;
use crate::{CheckResult, HistoryError, Limits, RecordedHistory, Value};
use decide::Task;

/// The objects that the transactions use. Each write to a key must have a value of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Workload {
    /// Lists, which are empty at first. A write appends a value, and a read returns the whole list.
    ListAppend,
    /// Registers, which have [one value](Options::initial) at first. A write replaces the value.
    RwRegister,
}

/// Checks a history in which the value of each operation is a list of steps, such as `[[:r 1 [7]] [:append 1 8]]`.
///
/// At every level, a [final read](crate::HistoryBuilder::mark_final) must have all acknowledged writes. The result is
/// [vacuous](CheckResult::is_vacuous) unless a read and a write have committed.
///
/// # Errors
/// If an operation is no transaction of the workload or commits other writes than it invoked, if two writes that did
/// not fail have the same key and value, or if such a write has the initial value.
pub fn check(
    history: &RecordedHistory,
    workload: Workload,
    level: Consistency,
    options: &Options,
    limits: &Limits,
) -> Result<CheckResult, HistoryError> {
    let numbering = Numbering::of(history);
    let initial = if workload == Workload::RwRegister { options.initial.clone() } else { Value::NIL };
    let table = match input::transactions(history, workload, &initial, numbering, &limits.poller()) {
        Ok(table) => table,
        Err(Halt::Refused(error)) => return Err(error),
        Err(Halt::LimitReached) => {
            return Ok(CheckResult { undecided: limits.advance(0).err(), ..CheckResult::valid() });
        }
    };

    // The final reads come first, since a search may use up the limits.
    let objects = if workload == Workload::ListAppend { Objects::Lists } else { Objects::Registers };
    let mut result =
        FinalReads { initial, ..FinalReads::of(history, objects) }.add_losses(CheckResult::valid(), limits);
    let has_loss = !result.anomalies.is_empty();

    let task = Task { table: &table, workload, options, must_stop: &|| limits.advance(1).is_err() };
    let survey = survey::run(task, level).map_err(|it| HistoryError::operation(history, it.transaction, it.message))?;
    if !survey.is_decided {
        result.undecided = limits.advance(0).err().or_else(|| Some("The history has too many steps.".to_owned()));
    }
    result.notes.extend(survey.accepted.iter().map(|accepted| {
        let example: Vec<_> = accepted.sentences.iter().map(|sentence| sentence.text.as_str()).collect();
        format!("The history has {}, which is accepted. {}", accepted.name, example.join(" "))
    }));
    if let Some(first) = survey.anomalies.iter().chain(&survey.accepted).next() {
        result.notes.push(numbering.explain(history, first.operations[0]));
        result.numbering = Some(numbering);
    }
    result.anomalies.extend(survey.anomalies);

    let mut result = input::observations(history, &table.initial).mark_if_vacuous(result, history, "write");
    if !options.tries_other_levels {
        return Ok(result);
    }
    if has_loss {
        // Every level forbids the loss of a write.
        result.violated = vec![Consistency::ReadUncommitted];
    } else if !result.is_vacuous() {
        result.satisfied = survey.satisfied;
        result.violated = survey.violated;
        result.has_skipped_levels = survey.has_skipped_levels;
        result.has_linearizable_keys = options.linearizable_keys;
    }
    Ok(result)
}

impl Workload {
    /// All workloads.
    pub const ALL: [Self; 2] = [Self::ListAppend, Self::RwRegister];

    /// Returns the name of the workload on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Self::ListAppend => "list-append",
            Self::RwRegister => "rw-register",
        }
    }
}

/// The error for a second write of a value to a key, after which a read does not identify its write.
#[derive(Debug)]
struct RepeatedWrite {
    transaction: usize,
    message: String,
}

/// The reason why a check gave up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stopped {
    /// The user's limit.
    Limit,
    /// The work that was allowed for this turn.
    Work,
}

/// The index of a transaction, step, key, value, version, vertex or edge.
type Id = u32;

/// The absence of an `Id`.
const NONE: Id = Id::MAX;
