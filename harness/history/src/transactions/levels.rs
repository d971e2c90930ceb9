//! The consistency levels: their names, what each forbids, and which implies which.

use super::anomaly::{Anomaly, Cycle};
use super::graph::Shape;
use std::str::FromStr;

/// A consistency level.
///
/// Levels form a partial order, which [`implies`](Self::implies) tests. `Ord` only sorts them as in
/// [`ALL`](Self::ALL): a greater level need not imply a lesser one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Consistency {
    /// Adya's PL-1, which forbids G0.
    ReadUncommitted,
    /// Adya's PL-2, which forbids G0, G1a, G1b and G1c.
    ReadCommitted,
    /// Once a transaction has read one write of another, its later reads see all writes of that one.
    MonotonicAtomicView,
    /// A transaction that reads one write of another sees all its writes.
    ReadAtomic,
    /// A transaction sees all that leads to it through reads and the order of each process.
    Causal,
    /// Forbids every cycle without two adjacent anti-dependencies.
    SnapshotIsolation,
    /// Adya's PL-2.99. Without predicate reads, it allows the same histories as `Serializable`.
    RepeatableRead,
    /// Adya's PL-3, which forbids every cycle.
    Serializable,
    /// Snapshot isolation in which a snapshot contains the earlier transactions of its process.
    StrongSessionSnapshotIsolation,
    /// Serializable in an order that keeps the order of each process.
    StrongSessionSerializable,
    /// Snapshot isolation in which a snapshot contains each transaction that completed before it was requested.
    StrongSnapshotIsolation,
    /// Also orders a transaction after each one that completed before it was invoked.
    #[default]
    StrictSerializable,
}

/// The demands of a level on what transactions read and write. Each includes the ones before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Isolation {
    Uncommitted,
    Committed,
    Monotonic,
    Atomic,
    Causal,
    Snapshot,
    Serial,
}

/// The transactions that a level orders by their times. Each includes the ones before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Timing {
    None,
    Process,
    RealTime,
}

impl Consistency {
    /// All levels. None implies a later one.
    pub const ALL: &[Self] = &[
        Self::ReadUncommitted,
        Self::ReadCommitted,
        Self::MonotonicAtomicView,
        Self::ReadAtomic,
        Self::Causal,
        Self::SnapshotIsolation,
        Self::RepeatableRead,
        Self::Serializable,
        Self::StrongSessionSnapshotIsolation,
        Self::StrongSessionSerializable,
        Self::StrongSnapshotIsolation,
        Self::StrictSerializable,
    ];

    /// Returns the name of the level on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Self::ReadUncommitted => "read-uncommitted",
            Self::ReadCommitted => "read-committed",
            Self::MonotonicAtomicView => "monotonic-atomic-view",
            Self::ReadAtomic => "read-atomic",
            Self::Causal => "causal",
            Self::SnapshotIsolation => "snapshot-isolation",
            Self::RepeatableRead => "repeatable-read",
            Self::Serializable => "serializable",
            Self::StrongSessionSnapshotIsolation => "strong-session-snapshot-isolation",
            Self::StrongSessionSerializable => "strong-session-serializable",
            Self::StrongSnapshotIsolation => "strong-snapshot-isolation",
            Self::StrictSerializable => "strict-serializable",
        }
    }

    /// Returns whether a database with this level also has the other. Each level implies itself.
    pub fn implies(self, other: Self) -> bool {
        // Repeatable read allows phantoms, which snapshots do not.
        let lacks_snapshots = self == Self::RepeatableRead && other != self && other.isolation() >= Isolation::Snapshot;
        self.allows_no_more_than(other) && !lacks_snapshots
    }

    /// Returns whether the other level allows each history without predicate reads that this one allows.
    pub(super) fn allows_no_more_than(self, other: Self) -> bool {
        self.isolation() >= other.isolation() && self.timing() >= other.timing()
    }

    pub(super) fn isolation(self) -> Isolation {
        match self {
            Self::ReadUncommitted => Isolation::Uncommitted,
            Self::ReadCommitted => Isolation::Committed,
            Self::MonotonicAtomicView => Isolation::Monotonic,
            Self::ReadAtomic => Isolation::Atomic,
            Self::Causal => Isolation::Causal,
            Self::SnapshotIsolation | Self::StrongSessionSnapshotIsolation | Self::StrongSnapshotIsolation => {
                Isolation::Snapshot
            }
            Self::RepeatableRead | Self::Serializable | Self::StrongSessionSerializable | Self::StrictSerializable => {
                Isolation::Serial
            }
        }
    }

    pub(super) fn timing(self) -> Timing {
        match self {
            Self::StrongSnapshotIsolation | Self::StrictSerializable => Timing::RealTime,
            Self::Causal | Self::StrongSessionSnapshotIsolation | Self::StrongSessionSerializable => Timing::Process,
            _ => Timing::None,
        }
    }

    /// Returns whether the level forbids this kind of cycle, if the graph has one.
    pub(super) fn forbids(self, cycle: Cycle) -> bool {
        self.isolation()
            >= match cycle {
                Cycle::G0 => Isolation::Uncommitted,
                Cycle::G1c => Isolation::Committed,
                Cycle::GSingle | Cycle::GNonadjacent => Isolation::Snapshot,
                Cycle::G2Item => Isolation::Serial,
            }
    }

    /// Returns whether an anomaly is a kind of cycle that the level forbids.
    pub(super) fn forbids_cycle(self, anomaly: Anomaly) -> bool {
        matches!(anomaly, Anomaly::Cycle { cycle, timing } if self.forbids(cycle) && timing <= self.timing())
    }

    pub(super) fn shape(self) -> Shape {
        if self.isolation() == Isolation::Snapshot { Shape::Split } else { Shape::Atomic }
    }
}

/// Parses the name of a level, or another name that Elle has for it, in any letter case.
///
/// The error suggests no similar name, since that is often the name of a weaker level.
impl FromStr for Consistency {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let name = text.trim().trim_start_matches(':').replace([' ', '_'], "-");
        let is_meant = |known: &str| known.eq_ignore_ascii_case(&name);
        let own = Self::ALL.iter().map(|&level| (level.name(), level));
        if let Some((_, level)) = own.chain(OTHER_NAMES).find(|(known, _)| is_meant(known)) {
            return Ok(level);
        }
        if let Some((level, _)) = IMPLIED.iter().find(|(_, names)| names.iter().copied().any(is_meant)) {
            let level = level.name();
            return Err(format!("`{text}` cannot be checked by itself; check `{level}`, which implies it"));
        }
        let names: Vec<_> = Self::ALL.iter().map(|level| level.name()).collect();
        Err(format!("there is no level `{text}`; use one of {}", names.join(", ")))
    }
}

const OTHER_NAMES: [(&str, Consistency); 10] = [
    ("PL-1", Consistency::ReadUncommitted),
    ("PL-2", Consistency::ReadCommitted),
    ("PL-SI", Consistency::SnapshotIsolation),
    ("PL-2.99", Consistency::RepeatableRead),
    ("PL-3", Consistency::Serializable),
    ("conflict-serializable", Consistency::Serializable),
    ("1SR", Consistency::Serializable),
    ("session-serializable", Consistency::StrongSessionSerializable),
    ("PL-SS", Consistency::StrictSerializable),
    ("strong-serializable", Consistency::StrictSerializable),
];

/// Elle's other levels, under a weakest one of ours that implies them.
const IMPLIED: [(Consistency, &[&str]); 5] = [
    (
        Consistency::Causal,
        &[
            "causal-cerone",
            "PRAM",
            "monotonic-reads",
            "monotonic-writes",
            "read-your-writes",
            "writes-follow-reads",
            "strong-session-read-committed",
            "strong-session-PL-2",
            "strong-session-read-uncommitted",
            "strong-session-PL-1",
        ],
    ),
    (
        Consistency::SnapshotIsolation,
        &[
            "consistent-view",
            "PL-2+",
            "cursor-stability",
            "PL-CS",
            "forward-consistent-view",
            "PL-FCV",
            "monotonic-snapshot-read",
            "PL-MSR",
            "monotonic-view",
            "PL-2L",
            "parallel-snapshot-isolation",
            "prefix",
            "update-atomic",
        ],
    ),
    (Consistency::Serializable, &["update-serializable", "PL-3U", "view-serializable"]),
    (
        Consistency::StrongSnapshotIsolation,
        &["strong-read-committed", "strong-PL-2", "strong-read-uncommitted", "strong-PL-1"],
    ),
    (Consistency::StrictSerializable, &["linearizable", "sequential"]),
];
