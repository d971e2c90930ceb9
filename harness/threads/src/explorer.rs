//! The interface to loom, shuttle and real threads.

/// Defines `Counter`, a [`Signal`] that is made of the `Mutex` and the `Condvar` in scope.
macro_rules! define_counter {
    () => {
        #[derive(Default)]
        struct Counter {
            count: Mutex<usize>,
            changed: Condvar,
        }

        impl Signal for Counter {
            fn notify(&self) {
                *self.count.lock().expect("no holder panics") += 1;
                self.changed.notify_one();
            }

            fn wait(&self, seen: usize) -> usize {
                let mut count = self.count.lock().expect("no holder panics");
                while *count == seen {
                    count = self.changed.wait(count).expect("no holder panics");
                }
                *count
            }
        }
    };
}

#[cfg(feature = "loom")]
mod loom;
#[cfg(feature = "loom")]
mod loom_log;
mod real;
#[cfg(feature = "shuttle")]
mod shuttle;

#[cfg(feature = "loom")]
pub(crate) use self::loom::Loom;
#[cfg(feature = "shuttle")]
pub(crate) use self::shuttle::Shuttle;
pub(crate) use real::Real;

use crate::protocol::Kind;
use crate::test::Options;
use std::sync::Arc;

/// A way to run threads.
pub(crate) trait Explorer: Sync {
    /// Returns words such as "under loom".
    fn place(&self) -> &'static str;

    /// Returns the advice for an object in whose calls threads never switch.
    fn remedy(&self) -> &'static str;

    /// Returns whether it explores all interleavings within a bound, and weak memory.
    fn is_exhaustive(&self) -> bool {
        false
    }

    /// Returns whether its threads take turns on one real thread. They then share std's thread-locals, and all stop if
    /// one blocks in a lock that the explorer does not see.
    fn shares_thread(&self) -> bool {
        true
    }

    /// Returns the number of processors that one search needs.
    fn processors(&self) -> usize {
        1
    }

    /// Runs `body`, which starts this many threads, in each interleaving, or once if there are none. Returns whether the
    /// bound on preemptions had to be lowered to 1.
    fn explore(&self, options: &Options, threads: usize, body: Body) -> bool;

    /// Runs each task on a new thread, and waits for all.
    fn parallel(&self, tasks: Vec<Task>);

    /// Returns a function at whose calls threads can switch. If `synchronises`, each call happens before the next.
    fn ticker(&self, synchronises: bool) -> Box<dyn Fn() + Send + Sync>;

    fn signal(&self) -> Box<dyn Signal>;

    /// Lets other threads run while this one spins.
    fn yield_now(&self);

    /// Returns whether a yield in this execution has ruled out interleavings.
    fn has_yielded(&self) -> bool {
        false
    }

    /// Gives other threads a chance to run in the middle of a write. An explorer with a [`Cell`] has no need to.
    fn pause(&self) {}

    /// Tries only one interleaving of the rest of this execution.
    fn stop_branching(&self) {}

    /// Returns memory in which the explorer detects data races, if it can.
    #[track_caller]
    fn cell(&self) -> Option<Box<dyn Cell>> {
        None
    }

    /// Starts to record the switches of the current execution, with the times that `now` returns.
    fn start_trace(&self, _now: Box<dyn Fn() -> usize + Send>) {}

    fn take_trace(&self) -> Trace {
        Trace::default()
    }

    /// Returns the programs of the self-test.
    fn samples(&self) -> &'static [Sample] {
        &[]
    }

    /// Returns false if the explorer relies on a log that lacks the steps of a known program.
    fn can_trace(&self, _options: &Options) -> bool {
        true
    }
}

/// A small program whose result is known.
pub(crate) struct Sample {
    pub name: &'static str,
    pub failure: Option<Kind>,
    pub body: fn(),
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

/// The explorer's account of one execution.
#[derive(Default)]
pub(crate) struct Trace {
    pub switches: Vec<Switch>,
    /// Whether a `SeqCst` load may have returned an older value than real hardware allows.
    pub has_doubtful_load: bool,
    /// Whether one thread stores to an atomic that another reads and modifies, which loom may leave unordered.
    pub has_doubtful_store: bool,
    /// Whether threads have switched, but no backtrace names a function of loom.
    pub lacks_symbols: bool,
}

impl Trace {
    /// Returns whether a thread has last paused in an attempt to lock. loom can block such a call.
    pub(crate) fn ends_in_attempt(&self, thread: usize) -> bool {
        let last = self.switches.iter().rfind(|switch| switch.thread == thread);
        last.is_some_and(|switch| {
            ["`try_lock`", "`try_read`", "`try_write`"].iter().any(|call| switch.place.starts_with(call))
        })
    }
}

/// A point in the user's code at which a thread stopped running.
pub(crate) struct Switch {
    pub thread: usize,
    /// Time of the next invocation or response.
    pub time: usize,
    pub place: String,
    /// Whether the thread is using a thread-local of std.
    pub is_in_thread_local: bool,
}

pub(crate) type Body = Arc<dyn Fn() + Send + Sync>;
pub(crate) type Task = Box<dyn FnOnce() + Send>;

/// Size of a thread's stack. The defaults of loom and shuttle are too small for unoptimised code.
pub(crate) const STACK_BYTES: usize = 256 << 10;
