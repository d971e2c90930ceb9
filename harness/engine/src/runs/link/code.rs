//! The user's closures, with the types of the model and the code erased.

use super::filter::Filter;
use super::inbox::Policy;
use super::refusals::Refusals;
use crate::runs::error::Result;
use proofmark_base::lock;
use proofmark_check::{AnyAction, AnyState};
use std::any::Any;
use std::pin::{Pin, pin};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex, MutexGuard};

/// The closures of a driver. Each may be async, and one loop serves both kinds of code.
#[derive(Clone, Default)]
pub(crate) struct Code {
    pub(crate) create: Option<Arc<Create>>,
    pub(crate) perform: Option<Arc<Perform>>,
    pub(crate) agree: Vec<Arc<Agree>>,
    pub(crate) runtime: Option<Arc<BlockOn>>,
    pub(crate) panics: Policy,
    pub(crate) refusals: Refusals,
    pub(super) scheduling: Arc<Scheduling>,
}

/// The knowledge about when the code's tasks may run, which the pins, the search and the crashes share.
#[derive(Default)]
pub(super) struct Scheduling {
    /// Whether the test has actions for that, so that no run yields between its steps.
    pub(super) is_by_test: AtomicBool,
    /// Whether the runs only serve to find that out.
    pub(super) is_experiment: bool,
    waiting_actions: Mutex<Vec<AnyAction>>,
}

/// The answer of a closure that each step calls. Only an async one pays for a future.
pub(crate) enum Reply<'a> {
    Ready(Result),
    Later(Pending<'a, ()>),
}

pub(crate) type Pending<'a, T> = Pin<Box<dyn Future<Output = Result<T>> + 'a>>;

pub(crate) type Create = dyn for<'a> Fn(&'a AnyState) -> Pending<'a, Box<dyn Any>> + Send + Sync;
pub(crate) type Perform = dyn for<'a> Fn(&'a mut dyn Any, &'a AnyAction, Filter<'a>) -> Reply<'a> + Send + Sync;
type Agree = dyn for<'a> Fn(&'a mut dyn Any, Filter<'a>) -> Reply<'a> + Send + Sync;
type BlockOn = dyn Fn(Pin<&mut (dyn Future<Output = ()> + '_)>) + Send + Sync;

impl Scheduling {
    pub(super) fn of_experiment() -> Self {
        Self { is_experiment: true, ..Self::default() }
    }

    /// Notes in an experiment whether the call of an action waits, and so lets other tasks run.
    pub(super) fn observe<'a>(&'a self, action: &'a AnyAction, mut call: Pending<'a, ()>) -> Pending<'a, ()> {
        if !self.is_experiment {
            return call;
        }
        Box::pin(std::future::poll_fn(move |context| {
            let poll = call.as_mut().poll(context);
            if poll.is_pending() && !self.waiting_actions().contains(action) {
                self.waiting_actions().push(action.clone());
            }
            poll
        }))
    }

    pub(super) fn waiting_actions(&self) -> MutexGuard<'_, Vec<AnyAction>> {
        lock(&self.waiting_actions)
    }
}

impl Code {
    /// Refuses a driver that lacks a required closure.
    pub(super) fn validate(&self) -> Result<(), String> {
        if self.create.is_none() {
            return Err("the driver cannot create the code: add `.create(|initial| …)`".to_owned());
        }
        if self.perform.is_none() {
            return Err("the driver cannot perform an action: add `.perform(|code, action, step| …)`".to_owned());
        }
        Ok(())
    }

    pub(super) fn create<'a>(&self, initial: &'a AnyState) -> Pending<'a, Box<dyn Any>> {
        self.create.as_ref().expect("the driver was validated")(initial)
    }

    /// Returns whether a run that is not hurried yields to a runtime between its steps.
    pub(super) fn yields(&self) -> bool {
        self.runtime.is_some() && !self.scheduling.is_by_test.load(Relaxed)
    }

    /// Returns whether a panic says that the code needs tokio, for which the driver has no runtime.
    pub(super) fn lacks_runtime(&self, panic: &str) -> bool {
        self.runtime.is_none() && panic.contains("must be called from the context of a Tokio")
    }

    pub(super) fn block_on(&self, run: Pin<&mut (dyn Future<Output = ()> + '_)>) -> Result<(), String> {
        let Some(block_on) = &self.runtime else {
            pollster::block_on(run);
            return Ok(());
        };

        let mut has_finished = false;
        block_on(pin!(async {
            run.await;
            has_finished = true;
        }));
        if !has_finished {
            return Err("the closure of `runtime` must block until its future has finished".to_owned());
        }
        Ok(())
    }
}
