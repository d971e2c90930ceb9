//! The user's closures, with the types of the model and the code erased.

use super::filter::Filter;
use super::inbox::Policy;
use super::machine::Machine;
use crate::driver::Result;
use proofmark_check::{AnyAction, AnyState};
use std::any::Any;
use std::collections::BTreeSet;
use std::pin::{Pin, pin};
use std::sync::Arc;

/// The closures of a driver. All are async, so that one loop serves both kinds of code.
#[derive(Clone, Default)]
pub(crate) struct Code {
    pub(crate) create: Option<Arc<Create>>,
    pub(crate) perform: Option<Arc<Perform>>,
    pub(crate) agree: Vec<Arc<Agree>>,
    pub(crate) runtime: Option<Arc<BlockOn>>,
    /// The names of the closures that a later one has replaced.
    pub(crate) replaced: BTreeSet<&'static str>,
    pub(crate) panics: Policy,
    /// `None` for the real machine.
    pub(super) machine: Option<Arc<dyn Machine>>,
}

pub(super) type Pending<'a, T> = Pin<Box<dyn Future<Output = Result<T>> + 'a>>;

type Create = dyn for<'a> Fn(&'a AnyState) -> Pending<'a, Box<dyn Any>> + Send + Sync;
type Perform = dyn for<'a> Fn(&'a mut dyn Any, &'a AnyAction, Filter<'a>) -> Pending<'a, ()> + Send + Sync;
type Agree = dyn for<'a> Fn(&'a mut dyn Any, Filter<'a>) -> Pending<'a, ()> + Send + Sync;
type BlockOn = dyn Fn(Pin<&mut (dyn Future<Output = ()> + '_)>) + Send + Sync;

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

    /// Returns whether runs may differ in their pace. A crash needs runs that their actions alone repeat.
    pub(super) fn can_hurry(&self) -> bool {
        self.runtime.is_some() && self.machine.is_none()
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
