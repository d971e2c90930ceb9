//! Finds the mildest fault that shows a failure.

use super::causes::causes_without_tears;
use super::failure::{Crash, Failure};
use super::groups::Filter;
use super::search::{Search, Stop};
use super::{Options, shrink};
use proofmark_scenario::disk::Durability;
use std::fmt::{self, Display};
use std::sync::Arc;

/// The harshest fault of a failure. The order of threads and the passing of time do not count as faults.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Severity {
    NoFault,
    Kill,
    PowerLossOnExt4,
    PowerLoss,
    TornSector,
    IoError,
    ClockJump,
}

impl Severity {
    /// Judges a failure by its events, which do not say whether ext4 allows a loss.
    pub(super) fn of(failure: &Failure) -> Self {
        let mut crashes = failure.crashes.iter();
        if failure.has_clock_jump() {
            Self::ClockJump
        } else if failure.has_failed_call() {
            Self::IoError
        } else if crashes.clone().any(Crash::tears_sector) {
            Self::TornSector
        } else if crashes.any(|crash| !crash.losses().is_empty()) {
            Self::PowerLoss
        } else if failure.crashes.is_empty() || failure.is_clean_restart() {
            Self::NoFault
        } else {
            Self::Kill
        }
    }
}

impl Display for Severity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NoFault => "none",
            Self::Kill => "a kill",
            Self::PowerLossOnExt4 => "a power loss on ext4",
            Self::PowerLoss => "a power loss that POSIX allows",
            Self::TornSector => "a torn sector",
            Self::IoError => "an I/O error",
            Self::ClockJump => "a clock jump",
        })
    }
}

/// A failure that a disk with stronger promises shows too.
pub(super) struct Milder<'a> {
    pub(super) severity: Severity,
    /// The search on that disk.
    pub(super) search: Search<'a>,
    pub(super) failure: Failure,
}

/// Tries the actions of a failure on ext4, and then without torn sectors. Returns the first failure with its cause.
pub(super) fn find_milder<'a>(search: &Search<'a>, failure: &Failure) -> Option<Milder<'a>> {
    let severity = Severity::of(failure);
    if !matches!(severity, Severity::PowerLoss | Severity::TornSector) {
        return None;
    }
    let cause = causes_without_tears(failure).into_iter().next()?;

    let try_on = |durability, severity| {
        let options = Options { durability, atomic_sectors: true, ..search.options.clone() };
        let mut search = Search {
            hosts: Arc::new(search.hosts.with_disk(&options)),
            filter: Filter { wanted: Some(cause.clone()), pinned: Vec::new(), ..search.filter.clone() },
            ..search.restarted()
        };
        shrink::start_part(&mut search);
        match search.try_last_action(&failure.path()) {
            Err(Stop::Failed(failure)) if causes_without_tears(&failure).contains(&cause) => {
                Some(Milder { severity, search, failure })
            }
            _ => None,
        }
    };

    let on_ext4 = try_on(Durability::Ext4, Severity::PowerLossOnExt4);
    if on_ext4.is_none() && severity == Severity::TornSector && search.options.durability == Durability::Strict {
        return try_on(Durability::Strict, Severity::PowerLoss);
    }
    on_ext4
}
