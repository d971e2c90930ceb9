//! Records the calls and the crash points of an incarnation, and lets one call fail.

use crate::FaultKind;
use crate::fs::call::{Call, CallFault, CallKind};
use crate::fs::disk::Disk;
use crate::parallel::lock;
use proofmark_testing::internal::link::Stage;
use std::backtrace::Backtrace;
use std::sync::{Arc, Mutex};

/// The observer of a host's disk.
pub(crate) struct Recorder {
    /// It is shared with the thread that reports a hang.
    log: Arc<Mutex<Log>>,
    orders: Orders,
    /// Whether a write was short, so that the next one finds no space.
    is_full: bool,
    /// Whether a call has returned an injected error.
    pub(super) has_failed: bool,
}

/// The things that a recorder is to do.
#[derive(Clone, Copy, Default)]
pub(super) struct Orders {
    pub(super) records_points: bool,
    pub(super) records_backtraces: bool,
    /// Whether the first stage has no crash points, and is followed by a sync of everything.
    pub(super) skips_open: bool,
    pub(super) fault: Option<Fault>,
}

/// The failure of one call.
#[derive(Clone, Copy, Hash)]
pub(super) struct Fault {
    /// The index of the call.
    pub(super) call: usize,
    pub(super) kind: FaultKind,
    /// Whether discarded data stays in the cache.
    pub(super) is_cached: bool,
}

/// The events of an incarnation so far.
#[derive(Default)]
pub(super) struct Log {
    pub(super) stages: Vec<Stage>,
    pub(super) calls: Vec<LoggedCall>,
    pub(super) points: Vec<Point>,
    /// The stage and the message of the first panic of a thread that the code has started.
    pub(super) panic_of_thread: Option<(usize, String)>,
}

pub(super) struct LoggedCall {
    pub(super) call: Call,
    pub(super) stage: usize,
    /// The stamp of the disk's last change before it.
    pub(super) stamp_before: u64,
    pub(super) fault: Option<CallFault>,
    pub(super) backtrace: Option<Backtrace>,
}

/// A moment at which the code may crash.
pub(super) struct Point {
    pub(super) stage: usize,
    /// Number of calls before it.
    pub(super) calls: usize,
    pub(super) place: Place,
    pub(super) disk: Disk,
    pub(super) clock_ms: u64,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Place {
    BeforeChange,
    BeforeSync,
    /// After the last call of an action. The next point has the same disk and allows less, so only a report needs this.
    BeforeReturn,
    /// Between two actions, or after the drop.
    Idle,
}

impl Recorder {
    pub(super) fn new(log: Arc<Mutex<Log>>, orders: Orders) -> Self {
        Self { log, orders, is_full: false, has_failed: false }
    }

    /// Notes a call that has not taken effect yet, and returns its fault.
    pub(crate) fn begin_call(&mut self, call: &Call, disk: &mut Disk, clock_ms: u64) -> Option<CallFault> {
        // The user's runtime may use files before the code is opened.
        let stage = lock(&self.log).stages.len().checked_sub(1)?;
        match call.kind {
            CallKind::Read(_) => {}
            CallKind::Sync(_) | CallKind::SyncAll => self.add_point(Place::BeforeSync, disk, clock_ms),
            _ => self.add_point(Place::BeforeChange, disk, clock_ms),
        }

        let mut log = lock(&self.log);
        let fault = match self.orders.fault {
            Some(fault) if fault.call == log.calls.len() => {
                disk.caches_discards = fault.is_cached;
                fault_of(fault.kind, call)
            }
            _ if self.is_full && fault_of(FaultKind::FullDisk, call).is_some() => Some(CallFault::NoSpace),
            _ => None,
        };
        if let Some(fault) = fault {
            self.is_full = matches!(fault, CallFault::ShortWrite(_));
            self.has_failed |= !self.is_full;
        }

        let backtrace = if self.orders.records_backtraces { Some(Backtrace::force_capture()) } else { None };
        log.calls.push(LoggedCall { call: call.clone(), stage, stamp_before: disk.stamp(), fault, backtrace });
        fault
    }

    /// Ends the current stage and begins the next. Returns the number of stages.
    pub(super) fn begin_stage(&mut self, stage: Stage, disk: &mut Disk, clock_ms: u64) -> usize {
        let has_returned = matches!(stage, Stage::Agree);
        let has_changed = lock(&self.log).points.last().is_some_and(|point| point.place != Place::Idle);
        if has_returned {
            self.add_point(Place::BeforeReturn, disk, clock_ms);
        } else if has_changed {
            self.add_point(Place::Idle, disk, clock_ms);
        }

        if self.is_skipping() {
            disk.sync_everything();
        }
        lock(&self.log).stages.push(stage);
        if has_returned {
            self.add_point(Place::Idle, disk, clock_ms);
        }
        lock(&self.log).stages.len()
    }

    pub(super) fn add_point(&self, place: Place, disk: &mut Disk, clock_ms: u64) {
        disk.advance(clock_ms);
        if !self.orders.records_points || self.is_skipping() {
            return;
        }
        let mut log = lock(&self.log);
        if let Some(stage) = log.stages.len().checked_sub(1) {
            let calls = log.calls.len();
            log.points.push(Point { stage, calls, place, disk: disk.fork(), clock_ms });
        }
    }

    /// Notes the panic of a thread, unless it follows an injected error.
    pub(super) fn note_panic(&self, message: String) {
        if !self.has_failed {
            let mut log = lock(&self.log);
            let stage = log.stages.len().saturating_sub(1);
            log.panic_of_thread.get_or_insert((stage, message));
        }
    }

    fn is_skipping(&self) -> bool {
        self.orders.skips_open && lock(&self.log).stages.len() == 1
    }
}

/// Returns the faults of some kinds that apply to the call with this index.
pub(super) fn faults_of(kinds: &[FaultKind], index: usize, call: &Call) -> Vec<Fault> {
    let mut faults = Vec::new();
    for &kind in kinds.iter().filter(|&&kind| fault_of(kind, call).is_some()) {
        faults.push(Fault { call: index, kind, is_cached: false });
        if kind == FaultKind::DiscardingSync {
            faults.push(Fault { call: index, kind, is_cached: true });
        }
    }
    faults
}

/// Returns the way in which a kind of fault makes a call fail, if it does.
fn fault_of(kind: FaultKind, call: &Call) -> Option<CallFault> {
    match (kind, &call.kind) {
        (_, CallKind::SyncAll) => None,
        (FaultKind::FailingDisk, _) => Some(CallFault::Io),
        (FaultKind::FullDisk, CallKind::Write(range)) => match (range.end - range.start) / 2 {
            0 => Some(CallFault::NoSpace),
            half => Some(CallFault::ShortWrite(half)),
        },
        (FaultKind::DiscardingSync, CallKind::Sync(_)) => Some(CallFault::DiscardingSync),
        _ => None,
    }
}
