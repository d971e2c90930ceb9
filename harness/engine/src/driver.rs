//! Tests ordinary code with the actions of a model. [`drive!`](crate::drive) has a first example.
//!
//! The code needs no traits, not even `Clone` or `Send`. Three closures of a [`Driver`] connect it to the model, and
//! `?` works in them with every error that implements `Debug`:
//!
//! | Closure | Task | Checks with |
//! | --- | --- | --- |
//! | [`create`](Driver::create) | returns the code for one run | |
//! | [`perform`](Driver::perform) | makes the code perform an action | [`Step`], for the result |
//! | [`agree`](Driver::agree) | compares the code with the model after each step | [`States`], for the state |
//!
//! The test first checks the model's own properties. Then a *tour* requests every action in every state that the code
//! reaches. Random *walks* follow, to reach states of the code that the model does not distinguish. A failure is shrunk
//! to a few steps.
//!
//! # Actions that the code decides
//! By default, the test *requests* each action by calling `perform`, and the code must take exactly that action.
//!
//! | If the code | Use |
//! | --- | --- |
//! | cannot perform an action, such as a disk failure | [`exclude`](Driver::exclude) |
//! | picks one of several actions | [`may_choose`](Driver::may_choose) |
//! | takes it only by itself, such as a compaction | [`internal`](Driver::internal) |
//! | takes it by itself or when asked, such as a sync | [`internal_or_requested`](Driver::internal_or_requested) |
//! | takes it when a request needs it, such as an eviction | [`internal_on_demand`](Driver::internal_on_demand) |
//! | must refuse it where the model forbids it | [`try_forbidden`](Driver::try_forbidden) |
//! | must ignore it where the model does | [`try_ignored`](Driver::try_ignored) |
//!
//! The test keeps the set of model states that explain the run so far. Your comparisons narrow this set, and the test
//! fails when it is empty. An action is requested only if all remaining states enable it, so compare enough to tell
//! them apart.
//!
//! # Limits
//! - A wrong value is found only if you compare it. Equal payloads hide mix-ups.
//! - A tour covers the model's transitions, not the code's. Make the code's buffers and thresholds as small as the
//!   model.
//! - Calls never overlap, and no unsynced data is lost. The modules `threads` and `crash_points` test those.

mod closures;
mod compare;
mod roles;

pub use crate::runs::coverage::Coverage;
pub use crate::runs::error::{Error, Result};
pub use compare::{States, Step, Transition};

use crate::runs::link::{Generator, Link, test};
use proofmark_base::{Reminder, set_once};
use std::marker::PhantomData;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// A test of code of the type `C` against the model `M`. [`drive!`](crate::drive) makes one.
///
/// A driver needs [`create`](Self::create) and [`perform`](Self::perform), and usually [`agree`](Self::agree). An error
/// or a panic in one of these fails the test. Each run has code of its own, which stays on one thread.
///
/// Several calls of `agree`, `accept`, `accept_panic`, `pin_file` or a method that selects actions add up. A second
/// `create`, `perform` or `runtime` panics.
#[must_use = "call `assert_ok`"]
pub struct Driver<M, C> {
    pub(crate) link: Link,
    reminder: Reminder,
    types: PhantomData<fn(M) -> C>,
}

/// # The search
impl<M, C> Driver<M, C> {
    pub(crate) fn new(link: Link) -> Self {
        Self { link, reminder: Reminder::new("this driver"), types: PhantomData }
    }

    /// Sets the number of runs at a time. The default is one for each processor, and the result does not depend on it.
    /// Use 1 if runs would share a file, a port or a global variable.
    ///
    /// # Panics
    /// If it is 0.
    #[track_caller]
    pub fn threads(mut self, threads: usize) -> Self {
        assert!(threads > 0, "a search needs at least one thread");
        self.link.options.threads = threads;
        self
    }

    /// Sets the seed of the tour's order and of the random walks. The default is 0. `PROOFMARK_SEED` overrides it.
    pub fn seed(mut self, seed: u64) -> Self {
        self.link.options.seed = seed;
        self
    }

    /// Sets the number of steps of all random walks. By default they take as many as the tour, but at least 20,000 and
    /// at most a million. A [`sample`](Self::sample) sets the steps itself, so both together are a gap.
    ///
    /// If the driver also generates actions, those walks take three quarters of the steps. The default is then four
    /// times as high, up to the same maximum. With `drive_state_machine!`, all steps are generated, and the default is
    /// 60,000. A test of crash points has its own default, and generates the actions of every second walk.
    pub fn walk_steps(mut self, steps: u64) -> Self {
        self.link.options.walk_steps = Some(steps);
        self
    }

    /// Sets the size of the largest model that gets a tour. The default is a million transitions. A larger model gets
    /// only walks, and is *incomplete* unless you ask for a [`sample`](Self::sample). So is a model whose tour needs
    /// over 100 times as many steps.
    pub fn max_transitions(mut self, transitions: u32) -> Self {
        self.link.options.max_transitions = transitions.into();
        self
    }

    /// Takes about this many steps in all, and passes even if the tour is not complete. The safety properties of a
    /// large model are then checked only in its first states. Any other property that stays undecided is a gap.
    ///
    /// `.sample(u64::MAX).time_limit(duration)` tests for a fixed time.
    ///
    /// ```
    /// # use {proofmark_engine::drive, stateright::Model};
    /// # struct Counter;
    /// # impl Model for Counter {
    /// #     type State = u64;
    /// #     type Action = ();
    /// #     fn init_states(&self) -> Vec<u64> { vec![0] }
    /// #     fn actions(&self, _: &u64, actions: &mut Vec<()>) { actions.push(()) }
    /// #     fn next_state(&self, count: &u64, _: ()) -> Option<u64> { Some((count + 1) % 4) }
    /// # }
    /// // The model `Counter` counts its steps modulo 4. Its tour needs four steps.
    /// let coverage = drive!(Counter)
    ///     .create(|_| Ok(0))
    ///     .perform(|count, _, _| Ok(*count += 1))
    ///     .agree(|count, model| model.equals("count", *count % 4, |count| *count))
    ///     .sample(2)
    ///     .assert_ok();
    /// assert!(!coverage.is_complete);
    /// ```
    pub fn sample(mut self, steps: u64) -> Self {
        self.link.options.sample = Some(steps);
        self
    }

    /// Limits the time of the runs. The result is then *incomplete*, unless you ask for a [`sample`](Self::sample).
    /// Searching the model and shrinking a failure do not count. `PROOFMARK_TIME_LIMIT` overrides it.
    pub fn time_limit(mut self, limit: Duration) -> Self {
        self.link.options.limit_time(limit);
        self
    }

    /// Sets the real time after which a call of the code counts as a hang. The default is 20 seconds. A thread that
    /// hangs cannot be stopped, so it stays until the process ends.
    pub fn step_timeout(mut self, timeout: Duration) -> Self {
        self.link.options.step_timeout = timeout;
        self
    }

    /// Repeats a saved failure before the search, as a regression test. If it still fails, no other run follows. Cargo
    /// runs tests in the directory of their package, so a relative path starts there.
    pub fn pin_file(mut self, file: impl AsRef<Path>) -> Self {
        self.link.options.pins.push(file.as_ref().to_owned());
        self
    }

    /// Accepts these gaps, such as `unseen-internal:Compact` for an internal action that no run has shown. A test with
    /// a gap fails, and prints the call that accepts it.
    pub fn accept<'a>(mut self, gaps: impl IntoIterator<Item = &'a str>) -> Self {
        self.link.config.accepted.extend(gaps);
        self
    }

    /// Checks the model's properties, and tests the code: first in a tour of all transitions, then in random walks.
    ///
    /// A failure names a page that shows its steps, and a command that repeats only them with `PROOFMARK_PIN`.
    ///
    /// # Panics
    /// Unless the code conforms. The message starts with the model's name and one of these:
    ///
    /// | Text | Meaning |
    /// | --- | --- |
    /// | `diverges` | The code differs from the model, fails, panics or hangs. The steps are shown and saved. |
    /// | `violates` | The model violates one of its own properties. |
    /// | `is incomplete` | The tour or the check of the model was cut short. |
    /// | `is vacuous` | A kind of action never ran, the code refused everything, or the comparisons accept everything. |
    ///
    /// A gap that the test does not [accept](Self::accept) also causes one of the last two.
    #[track_caller]
    pub fn assert_ok(self) -> Coverage {
        test::assert_ok(self.into_link())
    }

    fn into_link(self) -> Link {
        self.reminder.dismiss();
        self.link
    }
}

impl Link {
    /// Erases the types of a driver.
    pub fn of<M, C>(driver: Driver<M, C>) -> Self {
        driver.into_link()
    }

    /// Gives a driver a source of actions for walks beyond its model's bounds.
    ///
    /// # Panics
    /// If it has one already.
    #[track_caller]
    pub fn generate<M, C>(driver: Driver<M, C>, generator: Arc<dyn Generator>) -> Driver<M, C> {
        let mut link = driver.into_link();
        set_once(&mut link.roles.generator, "`generate`", generator);
        Driver::new(link)
    }

    /// Tells a driver that its model lists no actions, as for `drive_state_machine!`.
    pub fn without_listed_actions<M, C>(driver: Driver<M, C>) -> Driver<M, C> {
        let mut link = driver.into_link();
        link.roles.lacks_listed_actions = true;
        Driver::new(link)
    }
}
