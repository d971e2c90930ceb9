//! The part of an explorer that runs the threads, and chooses their interleavings.
//!
//! Only child processes explore, and each has one exploration at a time. So a runner may keep its state in statics.

use super::Options;
use crate::schedule::Schedule;
use serde::{Deserialize, Serialize};
use std::ops::Range;
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;

pub(crate) trait Runner: Sync {
    /// Sets the environment of a child process, in its parent.
    fn prepare_command(&self, _command: &mut Command) {}

    /// Sets up a child process, before that starts any thread. It gets the functions whose weak exchanges may fail, and
    /// the time for its scenarios, which the self-test lacks.
    fn prepare_process(&self, _weak_exchanges: &[Range<isize>], _time_left: Option<Duration>) {}

    /// Runs `body` in each interleaving, or once if it starts no threads.
    fn explore(&self, plan: &Plan<'_>, body: Body) -> Extent;

    /// Runs each task on a new thread, and waits for all.
    fn parallel(&self, tasks: Vec<Task>);

    /// Returns a function at whose calls threads can switch. If `synchronises`, each call happens before the next.
    fn ticker(&self, synchronises: bool) -> Box<dyn Fn() + Send + Sync>;

    fn signal(&self) -> Box<dyn Signal>;

    /// Lets other threads run while this one spins.
    fn yield_now(&self);

    /// Gives other threads a chance to run in the middle of a write to the `Value` with this ID, or before a read. An
    /// explorer with a [`Cell`] has no need to.
    fn pause(&self, _value: u64, _is_write: bool) {}

    /// Returns memory in which the explorer detects data races, if it can.
    #[track_caller]
    fn cell(&self) -> Option<Box<dyn Cell>> {
        None
    }

    /// Waits until the threads that the object has started have nothing left to do, if the explorer can tell. Returns
    /// false if a [`Signal`] is notified before that.
    fn settle(&self) -> bool {
        true
    }

    /// Declares that an atomic of std is our own for the rest of this execution, so threads need not switch at it.
    fn ignore(&self, _address: usize) {}

    /// Tries only one interleaving of the rest of this execution.
    fn stop_branching(&self) {}
}

/// The size of an exploration, and the reason for it.
#[cfg_attr(not(feature = "scheduler"), expect(dead_code, reason = "the other explorers need only a part"))]
pub(crate) struct Plan<'a> {
    pub options: &'a Options,
    /// Number of threads that the body starts.
    pub threads: usize,
    /// Number of calls before and in the threads.
    pub calls: usize,
    /// The schedule that runs first.
    pub schedule: Option<&'a Schedule>,
    pub purpose: Purpose,
}

impl<'a> Plan<'a> {
    /// Returns the plan for a body that is no scenario.
    pub(crate) fn new(options: &'a Options, threads: usize) -> Self {
        Self { options, threads, calls: 0, schedule: None, purpose: Purpose::Search }
    }
}

/// The reason for which a scenario runs. It decides the scheduler's effort.
#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(crate) enum Purpose {
    Search,
    Pin,
    /// Only the scenario's schedule runs.
    Replay,
}

/// The part of a scenario's interleavings that has run.
#[derive(Clone, Copy, Default, Serialize, Deserialize)]
pub(crate) struct Extent {
    /// Whether loom's bound on preemptions was lowered to 1.
    pub has_lower_bound: bool,
    pub search: Option<Search>,
    /// Whether the scenario's schedule has a decision that the code never reaches.
    pub has_stale_schedule: bool,
    /// Whether the scheduler has stopped at the `time_limit`.
    pub is_late: bool,
    pub clock: Clock,
}

/// The object's use of the scheduler's clock. Of several executions, the highest counts.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Clock {
    #[default]
    Unread,
    Still,
    Advanced,
}

/// The search that the scheduler has finished.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Search {
    Random,
    /// The search was meant to be systematic, but the code took other steps under the same schedule.
    Unrepeatable,
    Systematic {
        preemptions: usize,
    },
}

/// A count of notifications, for which one thread can wait. It has no spurious wakeups, which would hide lost ones.
pub(crate) trait Signal: Send + Sync {
    fn notify(&self);

    /// Blocks until the count differs from `seen`, and returns it.
    fn wait(&self, seen: usize) -> usize;
}

pub(crate) trait Cell: Send {
    #[track_caller]
    fn read(&self);

    #[track_caller]
    fn write(&self);
}

pub(crate) type Body = Arc<dyn Fn() + Send + Sync>;
pub(crate) type Task = Box<dyn FnOnce() + Send>;

/// Size of a thread's stack. The defaults of loom and shuttle are too small for unoptimised code.
pub(crate) const STACK_BYTES: usize = 256 << 10;
