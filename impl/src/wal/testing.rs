//! File systems that lose unsynced data, and a crash test of the log against a model.

mod check;
mod model;
mod simulated;
mod volatile;

use std::fmt;

pub use check::{Counts, check};
pub use simulated::{Fault, SimulatedDisk};
pub use volatile::VolatileDisk;

use super::Bug;

/// A failure of [`check`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{property} is violated: {explanation}")]
pub struct Violation {
    /// Violated property.
    pub property: Property,
    /// Injected faults in their order, and the result.
    pub explanation: String,
}

impl Violation {
    fn after(self, fault: impl fmt::Display) -> Self {
        Self { explanation: format!("{fault}; {}", self.explanation), ..self }
    }
}

/// A property of the log. It is displayed as its name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Property {
    /// After a crash the log opens, has every acknowledged frame and snapshot, and accepts more.
    Durability,
    /// Recovery returns only data that was written, in order and without gaps.
    Integrity,
    /// After a recovery and a power loss, the next recovery returns the same contents and finds no torn tail.
    StableRecovery,
    /// After an I/O error, the log refuses every append and sync.
    FailStop,
    /// A flipped bit or a shortened or missing file is either reported or does not affect the contents.
    CorruptionDetected,
    /// On a full disk the log syncs, opens and leaves no temporary or free file. It continues once there is space.
    SurvivesFullDisk,
}

impl Property {
    fn violated(self, explanation: impl fmt::Display) -> Violation {
        Violation { property: self, explanation: explanation.to_string() }
    }
}

impl fmt::Display for Property {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}

/// Bugs with the property that [`check`] must report for each.
pub const MUTANTS: &[(Bug, Property)] = &[
    (Bug::NoSync, Property::Durability),
    (Bug::NoDirectorySync, Property::Durability),
    (Bug::FailedSyncRetried, Property::FailStop),
    (Bug::ChecksumIgnored, Property::Integrity),
    (Bug::CorruptionTruncated, Property::CorruptionDetected),
    (Bug::TornTailKept, Property::StableRecovery),
    (Bug::RecoveryTrustsCache, Property::StableRecovery),
    (Bug::DeletesBeforeSnapshot, Property::Durability),
    (Bug::SnapshotRenamedBeforeSync, Property::Durability),
    (Bug::OldSnapshotFreedEarly, Property::Durability),
];
