//! The parts of a test that a map and a log have in common.

use super::values::Sizes;
use crate::driver::{Driver, Result};
use crate::{Config, drive};
use proofmark_engine::internal::with_default_time_limit;
use proofmark_vocabulary::Checkable;
use std::time::Duration;

/// An operation without arguments.
pub(super) type Call<C, T = ()> = Box<dyn Fn(&mut C) -> Result<T> + Send + Sync>;

/// The creation of the code, and the user's settings.
pub(super) struct Store<M, C> {
    create: Box<dyn Fn() -> Result<C> + Send + Sync>,
    pub(super) value_sizes: Sizes,
    settings: Vec<Setting<M, C>>,
}

type Setting<M, C> = Box<dyn FnOnce(Driver<M, C>) -> Driver<M, C>>;

impl<M: Checkable, C: 'static> Store<M, C> {
    pub(super) fn new(create: impl Fn() -> Result<C> + Send + Sync + 'static) -> Self {
        Self { create: Box::new(create), value_sizes: Sizes::ANY, settings: Vec::new() }
    }

    pub(super) fn configure(&mut self, setting: impl FnOnce(Driver<M, C>) -> Driver<M, C> + 'static) {
        self.settings.push(Box::new(setting));
    }

    /// Returns the driver of a sample with this many steps. `link` adds the operations, and the user's settings follow.
    #[track_caller]
    pub(super) fn driver(
        self,
        name: &str,
        model: M,
        steps: u64,
        link: impl FnOnce(Driver<M, C>) -> Driver<M, C>,
    ) -> Driver<M, C> {
        let Self { create, settings, .. } = self;
        let driver = drive!(model, Config::new().name(name)).create(move |_| create()).sample(steps);
        let driver = with_default_time_limit(driver, TIME_LIMIT, OVERTIME);
        settings.into_iter().fold(link(driver), |driver, setting| setting(driver))
    }
}

/// Returns the closure of an action that the model has offered.
pub(super) fn given<T>(operation: Option<&T>) -> &T {
    operation.expect("the model offers only the operations that the code has")
}

/// Number of steps without crash points, and with them.
pub(super) const STEPS: u64 = 10_000;
#[cfg(feature = "crash-points")]
pub(super) const STEPS_WITH_CRASHES: u64 = 400;

const TIME_LIMIT: Duration = Duration::from_secs(45);
/// The further time that a slow test of crash points gets to try its minimum of faults.
const OVERTIME: Duration = Duration::from_mins(10);
