//! The part of an explorer that tells what has happened in an execution.
//!
//! None of its methods switches threads. Each default is the answer of an explorer that cannot tell.

use crate::schedule::Schedule;
use crate::timeline::Site;

pub(crate) trait Tracer: Sync {
    /// Returns a count that grows at each access before which the explorer can switch threads.
    fn accesses(&self) -> u64 {
        0
    }

    /// Returns how often this execution has read the explorer's clock.
    fn clock_reads(&self) -> u32 {
        0
    }

    /// Returns whether a yield in this execution has ruled out interleavings.
    fn has_yielded(&self) -> bool {
        false
    }

    /// Returns the name of the signal with which a thread has crashed, if the explorer has kept the process alive.
    fn crash(&self) -> Option<&'static str> {
        None
    }

    /// Returns the reason why a lost wakeup or a leak in the last exploration would prove nothing, if there is one.
    fn doubt(&self) -> Option<&'static str> {
        None
    }

    /// Returns the schedule of each execution of the last exploration.
    fn take_schedules(&self) -> Vec<Schedule> {
        Vec::new()
    }

    /// Starts to record the switches of the current execution, with the times that `now` returns.
    fn start_trace(&self, _now: Box<dyn Fn() -> usize + Send>) {}

    /// Adds the panic of the calling thread to the trace. The place that a panic names may be in std.
    fn trace_panic(&self) {}

    fn take_trace(&self) -> Trace {
        Trace::default()
    }
}

/// The explorer's account of one execution.
#[derive(Default)]
pub(crate) struct Trace {
    pub switches: Vec<Switch>,
    /// Further rows of the table, in the order in which they have happened.
    pub notes: Vec<Note>,
    /// The places in the code to which the notes refer, by numbers from 1.
    pub places: Vec<Site>,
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
        last.is_some_and(|switch| matches!(switch.method.as_str(), "try_lock" | "try_read" | "try_write"))
    }
}

/// A point in the user's code at which a thread stopped running.
pub(crate) struct Switch {
    pub thread: usize,
    /// Time of the next invocation or response.
    pub time: usize,
    /// The method of loom that it calls.
    pub method: String,
    pub place: Site,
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
