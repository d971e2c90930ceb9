//! The interface to our scheduler, loom, shuttle and real threads.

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

#[cfg(any(feature = "loom", feature = "scheduler"))]
mod frames;
#[cfg(feature = "loom")]
mod loom;
#[cfg(feature = "loom")]
mod loom_log;
mod real;
#[cfg(feature = "scheduler")]
mod scheduler;
#[cfg(feature = "shuttle")]
mod shuttle;

#[cfg(feature = "loom")]
pub(crate) use self::loom::Loom;
#[cfg(feature = "shuttle")]
pub(crate) use self::shuttle::Shuttle;
pub(crate) use real::Real;
#[cfg(feature = "scheduler")]
pub(crate) use scheduler::Scheduler;

use crate::protocol::{Extent, Job, Kind, Purpose};
use crate::schedule::Schedule;
use crate::test::Options;
use std::hint::black_box;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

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

    /// Returns whether it is our scheduler, whose real threads take turns, and whose failures have schedules.
    fn is_scheduler(&self) -> bool {
        false
    }

    /// Returns whether only one thread runs at a time.
    fn takes_turns(&self) -> bool {
        self.shares_thread() || self.is_scheduler()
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

    /// Runs `body` in each interleaving, or once if it starts no threads.
    fn explore(&self, plan: &Plan<'_>, body: Body) -> Extent;

    /// Runs each task on a new thread, and waits for all.
    fn parallel(&self, tasks: Vec<Task>);

    /// Returns a function at whose calls threads can switch. If `synchronises`, each call happens before the next.
    fn ticker(&self, synchronises: bool) -> Box<dyn Fn() + Send + Sync>;

    fn signal(&self) -> Box<dyn Signal>;

    /// Lets other threads run while this one spins.
    fn yield_now(&self);

    /// Returns a count that grows at each access before which it can switch threads, if it can tell.
    fn accesses(&self) -> u64 {
        0
    }

    /// Returns how often this execution has read the clock, if the explorer controls that.
    fn clock_reads(&self) -> u32 {
        0
    }

    /// Returns whether a yield in this execution has ruled out interleavings.
    fn has_yielded(&self) -> bool {
        false
    }

    /// Returns the reason why a lost wakeup or a leak in the last exploration would prove nothing, if there is one.
    fn doubt(&self) -> Option<&'static str> {
        None
    }

    /// Gives other threads a chance to run in the middle of a write to the `Value` with this ID, or before a read. An
    /// explorer with a [`Cell`] has no need to.
    fn pause(&self, _value: u64, _is_write: bool) {}

    /// Waits until the threads that the object has started have nothing left to do, if the explorer can tell. Returns
    /// false if a [`Signal`] is notified before that.
    fn settle(&self) -> bool {
        true
    }

    /// Declares that an atomic is our own until the end of this execution, so that threads need not switch at it.
    fn ignore(&self, _address: usize) {}

    /// Tries only one interleaving of the rest of this execution.
    fn stop_branching(&self) {}

    /// Returns memory in which the explorer detects data races, if it can.
    #[track_caller]
    fn cell(&self) -> Option<Box<dyn Cell>> {
        None
    }

    /// Starts to record the switches of the current execution, with the times that `now` returns.
    fn start_trace(&self, _now: Box<dyn Fn() -> usize + Send>) {}

    /// Adds the panic of the calling thread to the trace. The place that a panic names may be in std.
    fn trace_panic(&self) {}

    fn take_trace(&self) -> Trace {
        Trace::default()
    }

    /// Returns the schedule of each execution of the last exploration, if the explorer has schedules.
    fn take_schedules(&self) -> Vec<Schedule> {
        Vec::new()
    }

    /// Returns the functions of this program whose weak exchanges the explorer might be able to fail.
    fn find_weak_exchanges(&self) -> Vec<Range<isize>> {
        Vec::new()
    }

    /// Sets up a child process, before that starts any thread.
    fn prepare_process(&self, _job: &Job) {}

    /// Returns the name of the signal with which a thread has crashed, if the explorer has kept the process alive.
    fn crash(&self) -> Option<&'static str> {
        None
    }

    /// Returns whether weak exchanges can fail, or the reason why this build cannot be explored.
    fn test_instrumentation(&self, _options: &Options, _probe: Probe) -> Result<bool, String> {
        Ok(false)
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

/// Runs code of the object. Our scheduler sees nothing else.
pub(crate) fn visible<R>(code: impl FnOnce() -> R) -> R {
    #[cfg(feature = "scheduler")]
    let _visible = proofmark_hooks::set_visible(true);
    code()
}

/// Hides our own code that the object calls, until the result is dropped.
pub(crate) fn hide() -> Hidden {
    Hidden {
        #[cfg(feature = "scheduler")]
        _restore: proofmark_hooks::set_visible(false),
    }
}

pub(crate) struct Hidden {
    #[cfg(feature = "scheduler")]
    _restore: proofmark_hooks::Visibility,
}

/// Makes a weak exchange that would succeed, and returns whether it has failed without an effect. With the user's type
/// as its parameter, it is compiled like the user's code.
pub(crate) fn probe<T>() -> bool {
    black_box(size_of::<T>());
    let atomic = AtomicU32::new(1);
    let result = black_box(&atomic).compare_exchange_weak(1, 2, Ordering::SeqCst, Ordering::SeqCst);
    result == Err(1) && atomic.into_inner() == 1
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
    /// Further rows of the table, in the order in which they have happened.
    pub notes: Vec<Note>,
    /// The places in the code to which the notes refer, by numbers from 1.
    pub places: Vec<String>,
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

/// A row about the inside of a call.
pub(crate) struct Note {
    /// `None` for the main thread. The object's own threads follow those of the scenario.
    pub thread: Option<usize>,
    /// Time of the next invocation or response.
    pub time: usize,
    pub text: String,
}

pub(crate) type Probe = fn() -> bool;
pub(crate) type Body = Arc<dyn Fn() + Send + Sync>;
pub(crate) type Task = Box<dyn FnOnce() + Send>;

/// Size of a thread's stack. The defaults of loom and shuttle are too small for unoptimised code.
pub(crate) const STACK_BYTES: usize = 256 << 10;
