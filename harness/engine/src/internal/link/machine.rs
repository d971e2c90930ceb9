//! The simulated machine on which the code runs in a test of crash points.

use super::Link;
use super::record::Fatal;
use crate::internal::gaps::Accepted;
use proofmark_check::{AnyAction, AnyState};
use std::sync::Arc;

/// A source of simulated machines. Each method but the first concerns the machine of the calling thread.
pub trait Machine: Send + Sync {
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

/// The requests of a run that has passed.
#[derive(Clone, Debug)]
pub struct Path {
    /// The initial state.
    pub initial: AnyState,
    /// The actions.
    pub actions: Vec<AnyAction>,
    /// Whether it is one of the driver's pins.
    pub is_pinned: bool,
}

impl Link {
    /// Lets all runs take place on simulated machines, and keeps their paths in the outcome.
    ///
    /// The runs become short and the walks few, since each step will be repeated for hundreds of crashes.
    pub fn run_on(&mut self, machine: Arc<dyn Machine>) {
        self.code.machine = Some(machine);
        self.options.tour_slack = TOUR_SLACK;
        let kinds_of_walk = if self.roles.generator.is_some() { 2 } else { 1 };
        self.options.walk_steps.get_or_insert(kinds_of_walk * WALK_STEPS);
    }

    /// Returns whether the code's tasks run between the steps, unless an incarnation is hurried.
    pub fn yields(&self) -> bool {
        self.code.yields()
    }

    /// Returns whether a thread of the code may end with a panic that has this text.
    pub fn accepts_panic(&self, text: &str) -> bool {
        self.code.panics.accepts(text)
    }

    /// Returns the gaps that the test accepts. On a machine, [`run`](Self::run) leaves their judgement to the caller.
    pub fn accepted(&self) -> &Accepted {
        &self.config.accepted
    }
}

const TOUR_SLACK: usize = 12;
/// Two walks of each kind, of 16 and 32 steps.
const WALK_STEPS: u64 = 48;
