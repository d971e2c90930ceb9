//! The part of an explorer that runs the threads, and chooses their interleavings.
//!
//! Only child processes explore, and each has one exploration at a time. So a runner may keep its state in statics.

use crate::protocol::{Extent, Job, Purpose};
use crate::schedule::Schedule;
use crate::test::Options;
use std::process::Command;
use std::sync::Arc;

pub(crate) trait Runner: Sync {
    /// Sets the environment of a child process, in its parent.
    fn prepare_command(&self, _command: &mut Command) {}

    /// Sets up a child process, before that starts any thread.
    fn prepare_process(&self, _job: &Job) {}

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
