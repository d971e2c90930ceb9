//! The simulated machines on which the code runs in a test of crash points.
//!
//! A simulated thread must never wait for one of another machine, so nothing here takes a lock that runs share.

use super::conditions::Conditions;
use super::inbox::{Inbox, Process, Report};
use super::job::{Job, Monitor};
use super::machine::{Machine, ThreadWatch};
use super::record::{Call, Fatal};
use crate::runs::isolation::Journal;
use proofmark_check::{AnyAction, AnyState};
use std::sync::{Arc, Mutex};

/// A source of simulated machines. Each method but the first concerns the machine of the calling thread.
pub trait Simulator: Send + Sync {
    /// Performs a run of the tour on a new machine. If the code ends its process, this calls `on_death` and never
    /// returns.
    fn run(&self, run: &mut (dyn FnMut() + Send), on_death: &dyn Fn(Fatal));

    /// Notes the states that a crash may lead to in the current or the next stage, in case that it never ends.
    fn allow(&self, stage: usize, states: Option<Arc<[AnyState]>>);

    /// Notes that a stage of the run begins.
    fn begin(&self, stage: Stage);

    /// Notes whether only the code's own tasks run, at the start of [`Stage::Agree`].
    fn set_background(&self, is_in_background: bool);

    /// Sleeps for the next part of [`Stage::Pause`]. Returns false if that is over. Tasks run only between two calls.
    fn sleep(&self, has_tasks: bool) -> bool;

    /// Returns whether the code has got an injected error.
    fn has_failed(&self) -> bool;
}

/// A part of a run.
#[derive(Clone, PartialEq)]
pub enum Stage {
    /// `create` or `reopen`.
    Open,
    /// An action.
    Perform(AnyAction),
    /// The time after one of these has returned, in which the code is compared with the model.
    Agree,
    /// A long time without a request, in which the code's timers fire.
    Pause,
    /// The drop of the code.
    Drop,
}

/// A simulator as the machine of a driver.
pub(super) struct Simulated(pub(super) Arc<dyn Simulator>);

impl Machine for Simulated {
    fn run(&self, run: &mut (dyn FnMut() + Send), on_death: &dyn Fn(Fatal)) {
        self.0.run(run, on_death);
    }

    fn process(&self, _: Arc<Report>) -> Process {
        Process::Simulated
    }

    /// The test survives the end of a simulated process, so it starts no child.
    fn journal(&self) -> Option<&'static Journal> {
        None
    }

    fn schedules_threads(&self) -> bool {
        true
    }

    /// The simulator notes the panics of threads itself.
    fn watch_threads(&self, _: &Job, _: &Arc<Inbox>, _: &Mutex<Conditions>) -> ThreadWatch {
        ThreadWatch::default()
    }

    fn begin(&self, call: Call, monitor: &Monitor) {
        let stage = match call {
            Call::Create => Stage::Open,
            Call::Perform => Stage::Perform(monitor.record().requests.last().expect("a request comes first").clone()),
            Call::Background | Call::Agree => Stage::Agree,
            Call::Drop => Stage::Drop,
        };
        // The record is not locked, since the simulator may run the code's own threads, which can hang too.
        self.0.begin(stage);
    }

    fn set_background(&self, is_in_background: bool) {
        self.0.set_background(is_in_background);
    }

    fn has_failed(&self) -> bool {
        self.0.has_failed()
    }
}
