//! Records the calls and the crash points of an incarnation, and injects its faults.
//!
//! An incarnation is one life of the code, in [`Stage`]s: 0 is `create` or `reopen`, 1 is its comparison with the model,
//! and each action adds two.

use super::faults::{FailedCall, applies, effect};
use super::output;
use super::timers::Pause;
use crate::kernel::fs::call::{Access, Call, CallFault, CallKind, Delay, DiskObserver};
use crate::kernel::fs::disk::{Disk, Snapshot};
use proofmark_base::lock;
use proofmark_check::{AnyState, memory};
use proofmark_engine::internal::link::{Stage, is_channel_error};
use proofmark_scenario::FaultKind;
use std::backtrace::Backtrace;
use std::mem::take;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

/// The observer of a host's disk.
pub(super) struct Recorder {
    /// The events, shared with the thread that reports a hang.
    log: Arc<Mutex<Log>>,
    options: RecorderOptions,
    /// The size of the process beyond which it records no further points.
    max_memory: u64,
    /// Whether a write was short, so that the next one finds no space.
    is_full: bool,
    /// Whether a call has had a fault.
    pub(super) has_failed: bool,
    /// Whether the code's threads run between two actions.
    pub(super) is_in_background: bool,
    /// The pause of the caller, once it has begun.
    pub(super) pause: Option<Pause>,
}

/// The things that a recorder is to do.
#[derive(Clone, Copy, Default)]
pub(super) struct RecorderOptions {
    pub(super) records_points: bool,
    pub(super) records_backtraces: bool,
    /// Whether the first stage has no crash points, and is followed by a sync of everything.
    pub(super) skips_open: bool,
    pub(super) fault: Option<FailedCall>,
    /// The index of the chance at which a thread is overtaken.
    pub(super) overtaking: Option<usize>,
    /// The index of the crash point at which to print a line.
    pub(super) announced_point: Option<usize>,
}

/// The events of an incarnation so far.
#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "the facts are independent")]
pub(super) struct Log {
    pub(super) stages: Vec<Stage>,
    pub(super) calls: Vec<LoggedCall>,
    pub(super) points: Vec<Point>,
    /// Whether the later points are missing for lack of memory.
    pub(super) is_out_of_memory: bool,
    pub(super) chances: Vec<Chance>,
    pub(super) has_slow_call: bool,
    pub(super) has_read_process_id: bool,
    /// The states that a crash may lead to in each stage, as far as they are known before its end.
    pub(super) allowed: Vec<Option<Arc<[AnyState]>>>,
    /// Whether the code has aborted or exited, at the last point.
    pub(super) has_died: bool,
    /// The panics of the code's threads before any fault, each with its stage.
    pub(super) panics_of_threads: Vec<(usize, String)>,
}

pub(super) struct LoggedCall {
    pub(super) call: Call,
    pub(super) stage: usize,
    /// The stamp of the disk's last change before it.
    pub(super) stamp_before: u64,
    pub(super) fault: Option<CallFault>,
    /// Whether `agree` has made it, and not a thread of the code.
    pub(super) is_of_comparison: bool,
    pub(super) backtrace: Option<Backtrace>,
}

/// A change or a sync during which another thread could run.
pub(super) struct Chance {
    pub(super) stage: usize,
    /// Number of calls, and of crash points, before it.
    pub(super) calls: usize,
    pub(super) points: usize,
    pub(super) access: Access,
    pub(super) delay: Delay,
    pub(super) path: PathBuf,
}

/// A moment at which the code may crash.
pub(super) struct Point {
    pub(super) stage: usize,
    /// Number of calls before it.
    pub(super) calls: usize,
    pub(super) place: Place,
    /// `None` before the call that is to fail. The run without that fault has already had these crashes.
    disk: Option<Snapshot>,
    pub(super) clock_ms: u64,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Place {
    BeforeChange,
    BeforeSync,
    /// After the last call of an action. The next point has the same disk and allows less, so only a report needs this.
    BeforeReturn,
    /// Between two actions, or at the end of the process.
    Idle,
}

impl Point {
    /// Returns whether the search may crash here.
    pub(super) fn has_disk(&self) -> bool {
        self.disk.is_some()
    }

    pub(super) fn disk(&self) -> &Snapshot {
        self.disk.as_ref().expect("no crash is tried before the call that is to fail")
    }
}

impl Recorder {
    pub(super) fn new(log: Arc<Mutex<Log>>, options: RecorderOptions, max_memory: u64) -> Self {
        Self { log, options, max_memory, is_full: false, has_failed: false, is_in_background: false, pause: None }
    }

    /// Returns the number of calls so far.
    pub(super) fn calls(&self) -> usize {
        lock(&self.log).calls.len()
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
        disk.observe_all_stores();
        self.log_stores(disk);
        if !self.options.records_points || self.is_skipping() {
            return;
        }
        let mut log = lock(&self.log);
        let calls = log.calls.len();
        let needs_disk = self.options.fault.is_none_or(|fault| calls > fault.call);
        if needs_disk && (log.points.len() + 1).is_multiple_of(POINTS_PER_MEASUREMENT) && !log.is_out_of_memory {
            log.is_out_of_memory = proofmark_hooks::outside(memory::resident) > self.max_memory;
        }
        if let Some(stage) = log.stages.len().checked_sub(1)
            && !log.is_out_of_memory
        {
            if self.options.announced_point == Some(log.points.len()) {
                output::announce_crash();
            }
            // A snapshot needs this, and the run must not depend on whether it has one.
            disk.record_closes();
            let disk = if needs_disk { Some(disk.snapshot()) } else { None };
            log.points.push(Point { stage, calls, place, disk, clock_ms });
        }
    }

    pub(super) fn allow(&self, stage: usize, states: Option<Arc<[AnyState]>>) {
        let allowed = &mut lock(&self.log).allowed;
        allowed.truncate(stage);
        allowed.push(states);
    }

    /// Notes the panic of a thread, unless it follows an injected error, or the drop has closed its channel.
    pub(super) fn note_panic(&self, message: String) {
        if !self.has_failed {
            let mut log = lock(&self.log);
            if log.stages.last() == Some(&Stage::Drop) && is_channel_error(&message) {
                return;
            }
            let stage = log.stages.len().saturating_sub(1);
            log.panics_of_threads.push((stage, message));
        }
    }

    /// Returns whether a whole action has run since a thread was overtaken, provided that the code is idle.
    pub(super) fn has_overtaken_by_action(&self) -> bool {
        let log = lock(&self.log);
        let chance = self.options.overtaking.and_then(|index| log.chances.get(index));
        chance
            .is_some_and(|chance| log.stages[chance.stage + 1..].iter().any(|stage| matches!(stage, Stage::Perform(_))))
    }

    /// Lists the stores through mappings as calls, so that no other call is blamed for their loss.
    fn log_stores(&self, disk: &mut Disk) {
        for store in take(disk.stores.get_or_insert_default()) {
            let path = disk.latest_path(store.file).into();
            let call = Call { kind: CallKind::Store(store.range), path, number: Some(store.file) };
            self.log_call(call, store.stamp_before, None);
        }
    }

    fn log_call(&self, call: Call, stamp_before: u64, fault: Option<CallFault>) {
        let mut log = lock(&self.log);
        let Some(stage) = log.stages.len().checked_sub(1) else { return };
        let backtrace = if self.options.records_backtraces { Some(Backtrace::force_capture()) } else { None };
        let is_of_comparison = matches!(log.stages[stage], Stage::Agree) && !self.is_in_background;
        log.calls.push(LoggedCall { call, stage, stamp_before, fault, is_of_comparison, backtrace });
    }

    fn is_skipping(&self) -> bool {
        self.options.skips_open && lock(&self.log).stages.len() == 1
    }
}

impl DiskObserver for Recorder {
    fn end_process(&mut self, disk: &mut Disk, clock_ms: u64) {
        self.add_point(Place::Idle, disk, clock_ms);
    }

    fn begin_call(&mut self, call: &Call, disk: &mut Disk, clock_ms: u64) -> Option<CallFault> {
        // The user's runtime may use files before the code is opened.
        if lock(&self.log).stages.is_empty() {
            return None;
        }
        match call.kind {
            _ if only_reads(call) => self.log_stores(disk),
            CallKind::Sync(_) | CallKind::SyncAll => self.add_point(Place::BeforeSync, disk, clock_ms),
            _ => self.add_point(Place::BeforeChange, disk, clock_ms),
        }

        let index = lock(&self.log).calls.len();
        let fault = match self.options.fault {
            Some(fault) if fault.call == index && applies(fault.kind, call) => {
                disk.caches_discards = fault.is_cached;
                Some(effect(fault.kind, call, disk))
            }
            Some(fault) if fault.second_call == Some(index) => Some(CallFault::Io),
            _ if self.is_full && applies(FaultKind::FullDisk, call) => Some(CallFault::NoSpace),
            _ => None,
        };
        if let Some(fault) = fault {
            self.is_full = matches!(fault, CallFault::ShortWrite(_));
            self.has_failed = true;
        }

        // The file may have been renamed since it was opened. Reports omit the many reads that succeed.
        let mut call = call.clone();
        if (fault.is_some() || !only_reads(&call))
            && let Some(path) = call.number.and_then(|number| disk.path_of(number))
        {
            call.path = path.into();
        }
        self.log_call(call, disk.stamp(), fault);
        fault
    }

    fn overtakes(&mut self, access: Access, path: &Path, delay: Delay) -> bool {
        if self.is_skipping() {
            return false;
        }
        let Log { stages, calls, points, chances, has_slow_call, .. } = &mut *lock(&self.log);
        let Some(stage) = stages.len().checked_sub(1) else { return false };
        chances.push(Chance { stage, calls: calls.len(), points: points.len(), access, delay, path: path.to_owned() });
        let is_taken = self.options.overtaking == Some(chances.len() - 1);
        if is_taken && delay == Delay::Slow {
            // The code may answer a timeout as it answers an error.
            self.has_failed = true;
            *has_slow_call = true;
        }
        is_taken
    }
}

pub(super) fn only_reads(call: &Call) -> bool {
    matches!(call.kind, CallKind::Open | CallKind::Status | CallKind::List | CallKind::Read(_))
}

/// Index of the stage that follows the opening of the code and its comparison.
pub(super) const FIRST_ACTION: usize = 2;
/// An action and its comparison.
pub(super) const STAGES_OF_STEP: usize = 2;
/// Number of points after which the size of the process is measured again.
const POINTS_PER_MEASUREMENT: usize = 16;
