//! The machine on which the code runs, and the real one.
//!
//! A run treats all machines alike. The other one is the simulated machine of a test of crash points.

use super::conditions::{Conditions, LONG_WAIT, SHORT_WAIT};
use super::inbox::{Inbox, Process, Report};
use super::job::{Job, Mode, Monitor};
use super::late_threads::LateThreads;
use super::plan::Plan;
use super::record::{Call, Fatal};
use super::thread_tags::Claim;
use crate::runs::isolation::Journal;
use proofmark_base::lock;
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// The surroundings of a link's runs. The methods that a run calls concern the run of the calling thread.
pub(super) trait Machine: Send + Sync {
    /// Performs a run. If the code ends a process that is not the test's, this calls `on_death` and never returns.
    fn run(&self, run: &mut (dyn FnMut() + Send), on_death: &dyn Fn(Fatal));

    /// Returns the process of a run. `last_words` reports the run if its code is about to end the test.
    fn process(&self, last_words: Arc<Report>) -> Process;

    /// Returns the journal of the child process in which the code runs, if there is one.
    fn journal(&self) -> Option<&'static Journal>;

    /// Returns whether the machine gives each run a new thread, and decides when the code's own threads run.
    fn schedules_threads(&self) -> bool;

    /// Starts to watch the code's threads, so that their panics reach the inbox of a run.
    fn watch_threads(&self, job: &Job, inbox: &Arc<Inbox>, conditions: &Mutex<Conditions>) -> ThreadWatch;

    /// Notes that a stage of a run begins with this call. The monitor's record is not locked, and has the request.
    fn begin(&self, call: Call, monitor: &Monitor);

    /// Notes whether only the code's own tasks run.
    fn set_background(&self, is_in_background: bool);

    /// Returns whether the code has got an injected error.
    fn has_failed(&self) -> bool;
}

/// The watch of a run over the code's threads. The default watches none.
#[derive(Default)]
pub(super) struct ThreadWatch {
    /// The claim to their panics. It ends after the drop of the code, before that of the runtime.
    pub(super) claim: Option<Claim>,
    /// The time that they get to panic, both before and after the drop of the code.
    pub(super) wait: Duration,
    /// If that time is not zero, the threads that may need longer on a busy machine.
    pub(super) late: Option<LateThreads>,
}

/// The test's own process, which has no faults.
pub(super) struct Real;

impl Machine for Real {
    fn run(&self, run: &mut (dyn FnMut() + Send), _: &dyn Fn(Fatal)) {
        run();
    }

    fn process(&self, last_words: Arc<Report>) -> Process {
        Process::Real(last_words)
    }

    fn journal(&self) -> Option<&'static Journal> {
        Journal::get()
    }

    fn schedules_threads(&self) -> bool {
        false
    }

    fn watch_threads(&self, job: &Job, inbox: &Arc<Inbox>, conditions: &Mutex<Conditions>) -> ThreadWatch {
        let conditions = lock(conditions);
        let wait = match job.plan {
            // A saved failure may be that of a thread.
            Plan::Script(_) | Plan::Regenerate(_) => SHORT_WAIT,
            // This repetition decides whether a thread's panic is called flaky.
            _ if job.mode == Mode::Detailed && !conditions.wait_for_threads.is_zero() => LONG_WAIT,
            _ => conditions.wait_for_threads,
        };
        let late = (!wait.is_zero()).then(LateThreads::from_now);
        ThreadWatch { claim: Some(Claim::new(inbox, conditions.adopted.clone())), wait, late }
    }

    fn begin(&self, _: Call, _: &Monitor) {}

    fn set_background(&self, _: bool) {}

    fn has_failed(&self) -> bool {
        false
    }
}
