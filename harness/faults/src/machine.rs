//! The disk and the clocks of a node, with their faults.
//!
//! The node's processes run unchanged under `ptrace`. A seccomp filter stops them only at the system calls that change
//! or sync files, or that concern the time. Unlike a preloaded library, this reaches static programs, and unlike FUSE
//! it needs no device. Unlike seccomp's notifications, it shows a call's result and each new program, and a signal
//! cannot make a write fail with `EINTR`.
#![cfg_attr(not(all(target_os = "linux", target_arch = "x86_64")), allow(dead_code, reason = "there is no tracer"))]

mod clock;
mod damage;
mod disk;
mod faults;
mod file;
mod names;
mod space;
#[cfg(all(test, target_os = "linux"))]
mod tests;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod tracer;

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
pub(crate) use tracer::{execute, trace};

use clock::Clock;
use disk::{Disk, Scope};
use faults::{Active, Faults};
use proofmark_base::lock;
use proofmark_scenario::disk::{CrashStates, Settings};
use proofmark_scenario::{Fault, FaultKind, Moment, Plan, Rng};
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Instant;
use std::{fmt, io};

/// The hardware of a node. It outlives the node's processes, so a kill leaves their writes unsynced. Its clones are the
/// same machine.
#[derive(Clone)]
pub(crate) struct Machine {
    pub(crate) parts: Parts,
    state: Arc<Mutex<State>>,
}

/// The parts of a machine that can have faults. Each slows the node down.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Parts {
    pub(crate) disk: bool,
    pub(crate) clocks: bool,
}

/// The things that a machine has seen and that a report must mention.
#[derive(Clone, Debug, Default)]
pub(crate) struct Remarks {
    /// The first thing that the node did and that could not be followed.
    pub(crate) unfollowed: Option<String>,
    /// The first file outside its directory that the node has synced.
    pub(crate) synced_elsewhere: Option<PathBuf>,
    /// The system calls that were answered with `ENOSYS`, and could have served to write files.
    pub(crate) refused: BTreeSet<&'static str>,
    pub(crate) has_written: bool,
    /// The times at which the node has ended after an error of its disk.
    pub(crate) ends_after_failure: Vec<Instant>,
}

struct State {
    disk: Disk,
    /// The files that belong to the test, and have no faults.
    spared: Vec<PathBuf>,
    clock: Clock,
    faults: Faults,
    behaviour: Behaviour,
    /// The moment at which the disk is to freeze.
    trap: Option<Moment>,
    /// Number of such moments that pass first.
    skipped_moments: u64,
    /// Whether each call that changes or syncs a file hangs, until the crash that follows.
    is_frozen: bool,
    /// Whether a fault has made a call fail since the node's last start.
    has_failed: bool,
    is_damaged: bool,
    remarks: Remarks,
    rng: Rng,
}

/// The properties that a plan gives to the disks for the whole run.
#[derive(Clone, Copy)]
struct Behaviour {
    tears: bool,
    reorders: bool,
    discards_on_failed_sync: bool,
}

impl Parts {
    /// Returns the parts that these faults need.
    pub(crate) fn of<'a>(faults: impl IntoIterator<Item = &'a Fault>) -> Self {
        let mut parts = Self::default();
        for fault in faults {
            parts.disk |= DISK_KINDS.contains(&fault.kind);
            parts.clocks |= CLOCK_KINDS.contains(&fault.kind);
        }
        parts
    }

    pub(crate) fn is_empty(self) -> bool {
        self == Self::default()
    }

    /// Returns the argument with which a helper gets them.
    pub(crate) fn word(self) -> &'static str {
        match (self.disk, self.clocks) {
            (true, true) => "disk,clocks",
            (true, false) => "disk",
            (false, _) => "clocks",
        }
    }
}

impl Machine {
    /// Takes the node's directory, which must have no symbolic links in its path.
    pub(crate) fn new(plan: &Plan, root: PathBuf, settings: Settings, spared: Vec<PathBuf>, rng: Rng) -> Self {
        let has = |kind| plan.faults.iter().any(|fault| fault.kind == kind);
        let state = State {
            disk: Disk::new(root, settings),
            spared,
            clock: Clock::default(),
            faults: Faults::default(),
            behaviour: Behaviour {
                tears: has(FaultKind::TornWrite),
                reorders: plan.reordering,
                discards_on_failed_sync: has(FaultKind::DiscardingSync),
            },
            trap: None,
            skipped_moments: 0,
            is_frozen: false,
            has_failed: false,
            is_damaged: false,
            remarks: Remarks::default(),
            rng,
        };
        Self { parts: Parts::of(&plan.faults), state: Arc::new(Mutex::new(state)) }
    }

    /// Begins a fault of a running disk or of the clocks.
    pub(crate) fn begin(&self, number: usize, fault: &Fault) {
        let mut state = lock(&self.state);
        state.faults.begin(number, fault);
        let result = state.clock.begin(fault);
        if state.note(result).is_none() {
            state.faults.deny_effect(fault.kind);
        }
    }

    /// Ends a fault, and returns it if this machine had it.
    pub(crate) fn end(&self, number: usize) -> Option<Active> {
        let mut state = lock(&self.state);
        let active = state.faults.end(number)?;
        let result = state.clock.end(&active.fault);
        state.note(result);
        Some(active)
    }

    /// Lets fast clocks gain on the real ones, and stores to mapped files age. It must be called every few milliseconds.
    pub(crate) fn tick(&self) {
        let mut state = lock(&self.state);
        let result = state.clock.drift();
        if state.note(result).is_none() {
            state.faults.deny_effect(FaultKind::ClockDrift);
        }
        let result = state.disk.tick();
        state.note(result);
    }

    /// Lets the disk freeze at such a moment, after skipping some. A [`crash`](Self::crash) must follow.
    pub(crate) fn set_trap(&self, moment: Moment, skipped: u64) {
        let mut state = lock(&self.state);
        state.trap = Some(moment);
        state.skipped_moments = skipped;
    }

    pub(crate) fn is_frozen(&self) -> bool {
        lock(&self.state).is_frozen
    }

    /// Loses unsynced changes of a node that is down. Returns a phrase for each loss.
    pub(crate) fn crash(&self) -> Vec<String> {
        let state = &mut *lock(&self.state);
        (state.trap, state.is_frozen) = (None, false);
        let losses = state.disk.crash(|states| state.behaviour.choose(states, &mut state.rng));
        state.note(losses).unwrap_or_default()
    }

    /// Damages a file of a node that is down, if it has written one whose path contains this text. Returns a phrase.
    pub(crate) fn damage(&self, wanted: &str) -> Option<String> {
        let state = &mut *lock(&self.state);
        let damage = state.disk.damage(wanted, &mut state.rng);
        let damage = state.note(damage).flatten();
        state.is_damaged |= damage.is_some();
        damage
    }

    /// Makes all changes durable, so that a program which is not traced can change the directory.
    pub(crate) fn sync(&self) {
        let mut state = lock(&self.state);
        let result = state.disk.sync(&[Scope::All]);
        state.note(result);
    }

    pub(crate) fn is_damaged(&self) -> bool {
        lock(&self.state).is_damaged
    }

    /// Returns whether a fault of the disk has made a call fail since the node's last start.
    pub(crate) fn has_failed(&self) -> bool {
        lock(&self.state).has_failed
    }

    /// Returns whether a fault makes calls fail now.
    pub(crate) fn is_failing(&self) -> bool {
        let faults = &lock(&self.state).faults;
        faults.has(FaultKind::FailingDisk) || faults.has(FaultKind::FullDisk)
    }

    /// Returns the reason why a timerfd has not followed a jump of the clock.
    pub(crate) fn timer_error(&self) -> Option<String> {
        lock(&self.state).clock.timer_error.clone()
    }

    pub(crate) fn remarks(&self) -> Remarks {
        lock(&self.state).remarks.clone()
    }
}

impl Behaviour {
    /// Draws the state that a crash leaves.
    fn choose(self, states: &CrashStates, rng: &mut Rng) -> proofmark_scenario::disk::State {
        let total_loss_percent = if self.reorders { TOTAL_LOSS_PERCENT } else { TOTAL_LOSS_PERCENT_WITHOUT_REORDERING };
        if !self.tears || rng.percent(total_loss_percent) {
            return states.all_lost();
        }
        let below = &mut |limit| rng.below(limit);
        if self.reorders { states.random(below) } else { states.random_prefix_of_changes(below) }
    }
}

impl State {
    /// Returns the value of a result, or notes that the node cannot be followed.
    fn note<T>(&mut self, result: io::Result<T>) -> Option<T> {
        result.map_err(|error| _ = self.remarks.unfollowed.get_or_insert(error.to_string())).ok()
    }
}

impl fmt::Debug for Machine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Machine").field("parts", &self.parts).finish_non_exhaustive()
    }
}

#[cfg(not(all(target_os = "linux", target_arch = "x86_64")))]
pub(crate) fn trace(_: &Machine, _: i32) -> io::Result<std::thread::JoinHandle<()>> {
    Err(io::Error::other("it needs Linux on x86-64"))
}

#[cfg(not(all(target_os = "linux", target_arch = "x86_64")))]
pub(crate) fn execute() -> io::Result<()> {
    Err(io::Error::other("it needs Linux on x86-64"))
}

pub(crate) const DISK_KINDS: [FaultKind; 7] = [
    FaultKind::Crash,
    FaultKind::TornWrite,
    FaultKind::SlowDisk,
    FaultKind::FailingDisk,
    FaultKind::FullDisk,
    FaultKind::Corruption,
    FaultKind::DiscardingSync,
];
pub(crate) const CLOCK_KINDS: [FaultKind; 3] = [FaultKind::ClockJump, FaultKind::ClockDrift, FaultKind::WallClockJump];
/// Probability that a crash with torn writes loses all unsynced changes, which shows a missing sync best.
const TOTAL_LOSS_PERCENT: u64 = 25;
/// The same probability in a plan without `reordering`.
const TOTAL_LOSS_PERCENT_WITHOUT_REORDERING: u64 = 50;
