//! Checks histories of transactions for the anomalies that a consistency level forbids.
//!
//! ```
//! use proofmark_history::transactions::{Consistency, Workload, check};
//! use proofmark_history::{Limits, RecordedHistory, Validity};
//!
//! // Each transaction finds one list empty and appends to the other: write skew.
//! let history = RecordedHistory::parse(
//!     "{:process 0, :type :invoke, :value [[:r 1 nil] [:append 2 7]]}
//!      {:process 1, :type :invoke, :value [[:r 2 nil] [:append 1 8]]}
//!      {:process 0, :type :ok, :value [[:r 1 []] [:append 2 7]]}
//!      {:process 1, :type :ok, :value [[:r 2 []] [:append 1 8]]}",
//! )?;
//! let at = |level| check(&history, Workload::ListAppend, level, &Limits::default());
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
mod cycles;
mod dependencies;
mod explain;
mod graph;
mod input;
mod search;
mod table;
#[cfg(test)]
mod tests;
mod versions;

pub(crate) use input::Numbering;

use crate::durability::{self, Objects};
use crate::{CheckResult, HistoryError, Limits, RecordedHistory};
use anomaly::{Anomaly, Cycle};
use dependencies::Dependencies;
use explain::Explainer;
use graph::Shape;
use search::Outcome;
use table::Table;
use versions::Versions;

/// The objects that the transactions use. Each write to a key must have a value of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Workload {
    /// Lists, which are empty at first. A write appends a value, and a read returns the whole list.
    ListAppend,
    /// Registers, which have no value at first. A write replaces the value.
    RwRegister,
}

/// A consistency level. Each forbids all that the ones before it forbid.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Consistency {
    /// Adya's PL-2, which forbids G0, G1a, G1b and G1c.
    ReadCommitted,
    /// Forbids every cycle without two adjacent anti-dependencies.
    SnapshotIsolation,
    /// Adya's PL-3, which forbids every cycle.
    Serializable,
    /// Also orders a transaction after each one that completed before it was invoked.
    #[default]
    StrictSerializable,
}

/// Checks a history in which the value of each operation is a list of steps, such as `[[:r 1 [7]] [:append 1 8]]`.
///
/// At every level, a [final read](crate::HistoryBuilder::mark_final) must have all acknowledged writes. The result is
/// [vacuous](CheckResult::is_vacuous) unless a read and a write have committed.
///
/// # Errors
/// If an operation is no transaction of the workload or commits other writes than it invoked, or two writes that did
/// not fail have the same key and value.
pub fn check(
    history: &RecordedHistory,
    workload: Workload,
    level: Consistency,
    limits: &Limits,
) -> Result<CheckResult, HistoryError> {
    let numbering = Numbering::of(history);
    let verdict = input::transactions(history, workload, numbering)?.check(level, &|| limits.advance(1).is_err());
    let result = match verdict.map_err(|error| HistoryError::operation(history, error.transaction, error.message))? {
        Verdict::Valid => CheckResult::valid(),
        Verdict::Violated(anomalies) => {
            let notes = vec![numbering.explain(history, anomalies[0].operations[0])];
            CheckResult { notes, numbering: Some(numbering), ..CheckResult::of(anomalies) }
        }
        Verdict::Undecided => {
            let reason = limits.advance(0).err().unwrap_or_else(|| "The history has too many steps.".to_owned());
            CheckResult::undecided(reason)
        }
    };
    let objects = if workload == Workload::ListAppend { Objects::Lists } else { Objects::Registers };
    Ok(input::observations(history).mark_if_vacuous(durability::add_losses(result, history, objects), history, "write"))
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

impl Consistency {
    /// All levels, from the weakest.
    pub const ALL: [Self; 4] =
        [Self::ReadCommitted, Self::SnapshotIsolation, Self::Serializable, Self::StrictSerializable];

    /// Returns the name of the level on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Self::ReadCommitted => "read-committed",
            Self::SnapshotIsolation => "snapshot-isolation",
            Self::Serializable => "serializable",
            Self::StrictSerializable => "strict-serializable",
        }
    }

    fn forbids(self, anomaly: Anomaly) -> bool {
        self >= match anomaly {
            Anomaly::Cycle { real_time: true, .. } => Self::StrictSerializable,
            Anomaly::Cycle { cycle: Cycle::G2Item, .. } => Self::Serializable,
            Anomaly::Cycle { cycle: Cycle::GSingle | Cycle::GNonadjacent, .. } => Self::SnapshotIsolation,
            _ => Self::ReadCommitted,
        }
    }

    fn shape(self) -> Shape {
        if self == Self::SnapshotIsolation { Shape::Split } else { Shape::Atomic }
    }
}

#[derive(Debug, PartialEq, Eq)]
enum Verdict {
    Valid,
    Violated(Vec<crate::Anomaly>),
    /// The check was stopped before it had found an anomaly.
    Undecided,
}

/// The error for a second write of a value to a key, after which a read does not identify its write.
#[derive(Debug)]
struct RepeatedWrite {
    transaction: usize,
    message: String,
}

fn decide(
    table: &Table,
    workload: Workload,
    level: Consistency,
    must_stop: &dyn Fn() -> bool,
) -> Result<Verdict, RepeatedWrite> {
    let versions = Versions::infer(table, workload, level).map_err(|pair| explain::ambiguity(table, &pair))?;
    let explainer = Explainer { table, versions: &versions, workload };
    let mut findings: Vec<_> = versions.flaws.iter().map(|(&anomaly, &flaw)| explainer.flaw(anomaly, flaw)).collect();
    let conclude =
        |findings: Vec<_>| if findings.is_empty() { Verdict::Undecided } else { Verdict::Violated(findings) };
    if must_stop() {
        return Ok(conclude(findings));
    }

    let dependencies = Dependencies::of(table, &versions, workload, level);
    let cycles = cycles::find(&dependencies, level, must_stop);
    findings.extend(cycles.iter().flatten().map(|(&anomaly, edges)| explainer.cycle(anomaly, edges)));
    if cycles.is_some() || !findings.is_empty() {
        return Ok(conclude(findings));
    }

    // In the other cases, any topological order of the graph puts the remaining versions into a valid order.
    let needs_search = match workload {
        Workload::ListAppend => level == Consistency::SnapshotIsolation,
        Workload::RwRegister => level >= Consistency::SnapshotIsolation,
    };
    if !needs_search {
        return Ok(Verdict::Valid);
    }
    Ok(match search::order_versions(dependencies, &versions, level.shape(), must_stop) {
        Outcome::Ordered => Verdict::Valid,
        Outcome::Refuted(refutation) => Verdict::Violated(vec![explainer.refutation(refutation)]),
        Outcome::Stopped => Verdict::Undecided,
    })
}

/// The index of a transaction, step, key, value, version, vertex or edge.
type Id = u32;

/// The absence of an `Id`.
const NONE: Id = Id::MAX;
