//! The faults that a test injects, and their effects on a call.

use crate::kernel::fs::call::{Call, CallFault, CallKind};
use crate::kernel::fs::disk::Disk;
use proofmark_scenario::FaultKind;
use proofmark_scenario::disk::{Contents, PAGE};

/// A fault that [`CrashTest::without`](super::CrashTest::without) can exclude: a whole kind, or a part of one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Fault {
    /// All faults of a kind. `without` also takes a [`FaultKind`] itself.
    Kind(FaultKind),
    /// `stat` or a similar call fails for a path that exists. This is a part of `FailingDisk`.
    FailingStat,
    /// The listing of a directory fails. This is a part of `FailingDisk`.
    FailingListing,
    /// One of the three calls after a failed one fails too. This is a part of `FailingDisk`.
    SecondFailedCall,
    /// The caller repeats a change that a kill has interrupted, and then the power fails. This is a part of `Kill`.
    RetryAfterKill,
    /// The caller repeats or undoes an action that has failed, and then a crash follows. Without this, such an action
    /// may find nothing to change and leave the failed one in doubt. It can follow each kind of failed or slow call.
    RetryOrUndoAfterError,
}

/// The user's choice of faults.
#[derive(Clone, Default)]
pub(super) struct Faults {
    /// Whether the test has called `all_faults`, so that each exclusion concerns only its own kind.
    pub(super) asks_for_all: bool,
    pub(super) excluded: Vec<Fault>,
}

/// The failure of one call.
#[derive(Clone, Copy, Hash)]
pub(super) struct FailedCall {
    /// The index of the call.
    pub(super) call: usize,
    pub(super) kind: FaultKind,
    /// Whether discarded data stays in the cache.
    pub(super) is_cached: bool,
    /// The index of a later call that fails too, with `EIO`.
    pub(super) second_call: Option<usize>,
}

impl Fault {
    /// Returns the kind whose exclusion also excludes it, if there is one.
    fn kind(self) -> Option<FaultKind> {
        match self {
            Self::Kind(kind) => Some(kind),
            Self::FailingStat | Self::FailingListing | Self::SecondFailedCall => Some(FaultKind::FailingDisk),
            Self::RetryAfterKill => Some(FaultKind::Kill),
            Self::RetryOrUndoAfterError => None,
        }
    }

    /// Returns the narrowest fault that lets a call fail with `EIO`.
    pub(super) fn of_failing(call: &Call) -> Self {
        match call.kind {
            CallKind::Status => Self::FailingStat,
            CallKind::List => Self::FailingListing,
            _ => Self::Kind(FaultKind::FailingDisk),
        }
    }
}

impl From<FaultKind> for Fault {
    fn from(kind: FaultKind) -> Self {
        Self::Kind(kind)
    }
}

impl Faults {
    /// Returns whether one of the [`KINDS`] or the [`PARTS`] is injected.
    pub(super) fn includes(&self, fault: impl Into<Fault>) -> bool {
        let fault = fault.into();
        let kind = fault.kind();
        // A sync that discards its data fails with `EIO`, which code without a failing disk need not expect.
        if kind == Some(FaultKind::DiscardingSync) && !self.asks_for_all && !self.includes(FaultKind::FailingDisk) {
            return false;
        }
        !self.excluded.contains(&fault) && kind.is_none_or(|kind| !self.excluded.contains(&kind.into()))
    }

    /// Returns whether a kind of fault is injected into a call.
    pub(super) fn hits(&self, kind: FaultKind, call: &Call) -> bool {
        let fault = if kind == FaultKind::FailingDisk { Fault::of_failing(call) } else { kind.into() };
        applies(kind, call) && self.includes(fault)
    }

    /// Returns the faults of the call with this index.
    pub(super) fn of_call(&self, index: usize, call: &Call) -> Vec<FailedCall> {
        let mut faults = Vec::new();
        for kind in KINDS.into_iter().filter(|&kind| self.hits(kind, call)) {
            let fault = FailedCall { call: index, kind, is_cached: false, second_call: None };
            faults.push(fault);
            if kind == FaultKind::DiscardingSync {
                faults.push(FailedCall { is_cached: true, ..fault });
            }
        }
        faults
    }
}

pub(super) fn applies(kind: FaultKind, call: &Call) -> bool {
    match kind {
        FaultKind::FailingDisk => !matches!(call.kind, CallKind::SyncAll | CallKind::Store(_)),
        FaultKind::FullDisk => matches!(call.kind, CallKind::Write(_)),
        FaultKind::DiscardingSync => matches!(call.kind, CallKind::Sync(_)),
        _ => false,
    }
}

/// Returns the effect of a fault that applies to a call.
pub(super) fn effect(kind: FaultKind, call: &Call, disk: &Disk) -> CallFault {
    match (kind, &call.kind) {
        (FaultKind::FullDisk, CallKind::Write(range)) => {
            // Space ends at the border of a block. After other earlier data, that could be anywhere in an append.
            let is_append = call.number.is_some_and(|file| range.start >= Contents::length(disk, file));
            match (range.start + 1).next_multiple_of(PAGE) {
                border if border < range.end => CallFault::ShortWrite(border - range.start),
                _ if is_append && range.end - range.start > 1 => CallFault::ShortWrite((range.end - range.start) / 2),
                _ => CallFault::NoSpace,
            }
        }
        (FaultKind::DiscardingSync, _) => CallFault::DiscardingSync,
        _ => CallFault::Io,
    }
}

pub(super) const KINDS: [FaultKind; 8] = [
    FaultKind::Kill,
    FaultKind::TornWrite,
    FaultKind::FailingDisk,
    FaultKind::FullDisk,
    FaultKind::DiscardingSync,
    FaultKind::SlowDisk,
    FaultKind::WallClockJump,
    FaultKind::PauseClient,
];
/// The faults, other than whole kinds, that a test can exclude.
pub(super) const PARTS: [Fault; 5] = [
    Fault::FailingStat,
    Fault::FailingListing,
    Fault::SecondFailedCall,
    Fault::RetryAfterKill,
    Fault::RetryOrUndoAfterError,
];
