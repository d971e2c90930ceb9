//! Checks histories of transactions for the anomalies that a consistency level forbids.
//!
//! ```
//! use proofmark_history::transactions::{Consistency, Status, Transactions, Verdict, Workload};
//!
//! // Each transaction finds one list empty and appends to the other: write skew.
//! let mut history = Transactions::new(Workload::ListAppend);
//! history.add(1, Status::Committed, 0..=10).read("x", []).write("y", 1);
//! history.add(2, Status::Committed, 0..=10).read("y", []).write("x", 2);
//!
//! assert_eq!(history.check(Consistency::SnapshotIsolation, &|| false), Ok(Verdict::Valid));
//! let Ok(Verdict::Violated(found)) = history.check(Consistency::Serializable, &|| false) else { panic!() };
//! assert_eq!(found[0].name, "G2-item");
//! assert_eq!(found[0].cycle[0].reason, "T1 read key x as empty, and T2 appended 2 later.");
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
mod search;
mod table;
#[cfg(test)]
mod tests;
mod versions;

pub use explain::{Dependency, Finding};
pub use table::{Status, Steps, Transactions};

use anomaly::{Anomaly, Cycle};
use dependencies::Dependencies;
use explain::Explainer;
use graph::Shape;
use search::Outcome;
use std::fmt::{self, Display};
use table::{Names, Table};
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

/// The result of a check.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Verdict {
    /// The level allows the history.
    Valid,
    /// The level forbids the history. There is one finding for each kind of anomaly that was found.
    Violated(Vec<Finding>),
    /// The check was stopped before it had found an anomaly.
    Undecided,
}

/// The error for a history that writes a value to a key twice, so that a read does not identify its write.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct RepeatedWrite {
    /// The line of the transaction with the second write.
    pub line: usize,
    /// Names the key, the value and the line of the first write.
    pub message: String,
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

impl Display for RepeatedWrite {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        write!(f, "line {}: {}", self.line, self.message)
    }
}

impl std::error::Error for RepeatedWrite {}

fn check(
    table: &Table,
    names: &dyn Names,
    workload: Workload,
    level: Consistency,
    must_stop: &dyn Fn() -> bool,
) -> Result<Verdict, RepeatedWrite> {
    let versions = Versions::infer(table, workload, level).map_err(|pair| explain::ambiguity(table, names, &pair))?;
    let explainer = Explainer { table, names, versions: &versions, workload };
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
