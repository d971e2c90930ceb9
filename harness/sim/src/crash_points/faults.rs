//! The faults that a test injects, and their effects on a call.

use crate::kernel::fs::call::{Call, CallFault, CallKind};
use crate::kernel::fs::disk::Disk;
use proofmark_disk::{Contents, PAGE};
use proofmark_scenario::FaultKind;

/// The user's choice of faults.
#[derive(Clone, Default)]
pub(super) struct Faults {
    /// Whether the test has called `all_faults`, so that each exclusion concerns only its own kind.
    pub(super) asks_for_all: bool,
    pub(super) excluded: Vec<FaultKind>,
}

/// The failure of one call.
#[derive(Clone, Copy, Hash)]
pub(super) struct Fault {
    /// The index of the call.
    pub(super) call: usize,
    pub(super) kind: FaultKind,
    /// Whether discarded data stays in the cache.
    pub(super) is_cached: bool,
    /// The index of a later call that fails too, with `EIO`.
    pub(super) second_call: Option<usize>,
}

impl Faults {
    /// Returns whether one of the [`KINDS`] is injected.
    pub(super) fn includes(&self, kind: FaultKind) -> bool {
        // A sync that discards its data fails with `EIO`, which code without a failing disk need not expect.
        if kind == FaultKind::DiscardingSync && !self.asks_for_all && !self.includes(FaultKind::FailingDisk) {
            return false;
        }
        !self.excluded.contains(&kind)
    }

    pub(super) fn fails_calls(&self) -> bool {
        [FaultKind::FailingDisk, FaultKind::FullDisk, FaultKind::DiscardingSync]
            .into_iter()
            .any(|kind| self.includes(kind))
    }

    /// Returns the faults of the call with this index.
    pub(super) fn of_call(&self, index: usize, call: &Call) -> Vec<Fault> {
        let mut faults = Vec::new();
        for kind in KINDS.into_iter().filter(|&kind| self.includes(kind) && applies(kind, call)) {
            let fault = Fault { call: index, kind, is_cached: false, second_call: None };
            faults.push(fault);
            if kind == FaultKind::DiscardingSync {
                faults.push(Fault { is_cached: true, ..fault });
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
