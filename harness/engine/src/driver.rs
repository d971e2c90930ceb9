//! Drives ordinary code with the actions of a model. Start with [`drive!`](crate::drive).

mod compare;
mod coverage;
mod error;

pub use compare::{States, Step, Transition};
pub use coverage::Coverage;
pub use error::{Error, Result};

use crate::internal::isolation::Journal;
use crate::internal::link::roles::{Predicate, Role};
use crate::internal::link::{Link, child, test};
use proofmark_check::internal::{action_of, erase_action, state_of};
use proofmark_child::internal::Reminder;
use proofmark_vocabulary::Checkable;
use std::any::Any;
use std::marker::PhantomData;
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

/// A test of code of the type `C` against the model `M`. [`drive!`](crate::drive) makes one.
///
/// It needs [`create`](Self::create) and [`perform`](Self::perform), and usually [`agree`](Self::agree). An error or a
/// panic in one of these fails the test. Each run has code of its own, which stays on one thread.
///
/// Several calls of `agree`, `accept_panic`, `pin_file` or a method that selects actions add up. A later `create`, `perform`
/// or `runtime` replaces the earlier one, and the result says so.
#[must_use = "call `assert_ok`"]
pub struct Driver<M, C> {
    link: Link,
    reminder: Reminder,
    types: PhantomData<fn(M) -> C>,
}

/// # The code
impl<M: Checkable, C: 'static> Driver<M, C> {
    /// Sets how to create the code for an initial state of the model. Every run calls it, and drops the code at its end.
    pub fn create(self, create: impl Fn(&M::State) -> Result<C> + Send + Sync + 'static) -> Self {
        self.create_async(async move |initial| create(initial))
    }

    /// Sets how the code performs an action. The [`Step`] checks what it returns.
    pub fn perform(
        self,
        perform: impl Fn(&mut C, &M::Action, &mut Step<'_, M>) -> Result + Send + Sync + 'static,
    ) -> Self {
        self.perform_async(async move |code, action, step| perform(code, action, step))
    }

    /// Adds a comparison of the code with the model's state. It is called once after `create`, and once after each step.
    /// All comparisons must fit the same state.
    pub fn agree(self, agree: impl Fn(&mut C, &mut States<'_, M>) -> Result + Send + Sync + 'static) -> Self {
        self.agree_async(async move |code, states| agree(code, states))
    }

    /// Like [`create`](Self::create), with an async closure.
    pub fn create_async(mut self, create: impl AsyncFn(&M::State) -> Result<C> + Send + Sync + 'static) -> Self {
        if self.link.code.create.is_some() {
            self.link.code.replaced.insert("create");
        }
        let create = Arc::new(create);
        self.link.code.create = Some(Arc::new(move |initial| {
            let create = Arc::clone(&create);
            Box::pin(async move { Ok(Box::new(create(state_of::<M>(initial)).await?) as Box<dyn Any>) })
        }));
        self
    }

    /// Like [`perform`](Self::perform), with an async closure.
    pub fn perform_async(
        mut self,
        perform: impl AsyncFn(&mut C, &M::Action, &mut Step<'_, M>) -> Result + Send + Sync + 'static,
    ) -> Self {
        if self.link.code.perform.is_some() {
            self.link.code.replaced.insert("perform");
        }
        let perform = Arc::new(perform);
        self.link.code.perform = Some(Arc::new(move |code, action, filter| {
            let perform = Arc::clone(&perform);
            Box::pin(async move { perform(typed(code), action_of::<M>(action), &mut Step::new(filter)).await })
        }));
        self
    }

    /// Like [`agree`](Self::agree), with an async closure.
    pub fn agree_async(
        mut self,
        agree: impl AsyncFn(&mut C, &mut States<'_, M>) -> Result + Send + Sync + 'static,
    ) -> Self {
        let agree = Arc::new(agree);
        self.link.code.agree.push(Arc::new(move |code, filter| {
            let agree = Arc::clone(&agree);
            Box::pin(async move { agree(typed(code), &mut States::new(filter)).await })
        }));
        self
    }

    /// Sets the async runtime. The closure gets a whole run as a future, and must block until that has finished:
    ///
    /// ```text
    /// .runtime(|run| Builder::new_current_thread().enable_all().start_paused(true).build().unwrap().block_on(run))
    /// ```
    ///
    /// The runtime's other tasks run after `create` and after each action, before the comparisons. Half of the random
    /// walks let them fall behind instead. Futures that need no particular runtime work without this method.
    pub fn runtime(
        mut self,
        block_on: impl Fn(Pin<&mut (dyn Future<Output = ()> + '_)>) + Send + Sync + 'static,
    ) -> Self {
        if self.link.code.runtime.is_some() {
            self.link.code.replaced.insert("runtime");
        }
        self.link.code.runtime = Some(Arc::new(block_on));
        self
    }

    /// Accepts the panics whose message or place contains this text, if they do not unwind out of the driver's closures.
    /// An empty text accepts all of those.
    ///
    /// By default, the panic of a task or a thread fails its run, and one that a call catches gets a warning.
    pub fn accept_panic(mut self, text: &str) -> Self {
        self.link.code.panics.accepted.push(text.to_owned());
        self
    }

    /// Performs the runs in a child process, one at a time. Code that aborts, exits, overflows its stack or allocates
    /// without limit then fails only this test, with the shrunk steps.
    ///
    /// The child repeats the test from its start, so call [`assert_ok`](Self::assert_ok) on the test's own thread.
    /// Changes that the closures make to captured variables stay in the child.
    pub fn child_process(mut self) -> Self {
        self.link.options.child_process = true;
        self
    }
}

/// # The actions
impl<M: Checkable, C: 'static> Driver<M, C> {
    /// Selects actions that cannot be performed on the code. They are never requested, and the result counts them.
    pub fn exclude(self, actions: impl Fn(&M::Action) -> bool + Send + Sync + 'static) -> Self {
        self.assign(Role::Excluded, actions)
    }

    /// Lets the code take another enabled action than the requested one, such as `Reject` for `Accept`. The closure gets
    /// the requested action, and then the other one. The comparisons decide which one the code has taken.
    pub fn may_choose(mut self, allows: impl Fn(&M::Action, &M::Action) -> bool + Send + Sync + 'static) -> Self {
        let choices = &mut self.link.roles.choices;
        choices.push(Arc::new(move |requested, other| allows(action_of::<M>(requested), action_of::<M>(other))));
        self
    }

    /// Selects actions that the code takes by itself, such as a compaction. They are never requested. Any number of them
    /// may come before and after each requested action.
    pub fn internal(self, actions: impl Fn(&M::Action) -> bool + Send + Sync + 'static) -> Self {
        self.assign(Role::Internal, actions)
    }

    /// Selects [internal](Self::internal) actions that are requested as well, such as a sync. If the code may have taken
    /// one already, so that it is no longer enabled, the request may change nothing.
    pub fn internal_or_requested(self, actions: impl Fn(&M::Action) -> bool + Send + Sync + 'static) -> Self {
        self.assign(Role::InternalOrRequested, actions)
    }

    /// Selects [internal](Self::internal) actions that the code takes at the latest when a request needs them, such as
    /// the eviction before an insertion into a full cache. So an action is also requested if only these would enable it.
    pub fn internal_on_demand(self, actions: impl Fn(&M::Action) -> bool + Send + Sync + 'static) -> Self {
        self.assign(Role::InternalOnDemand, actions)
    }

    /// Requires that the code refuses what the model forbids. The closure lists actions for a state, and those that are
    /// not enabled there are requested too. `perform` must then return an error, and the state must stay the same.
    ///
    /// Do not list an action where the model disables it only to stay small.
    pub fn try_forbidden<I: IntoIterator<Item = M::Action>>(
        mut self,
        actions: impl Fn(&M::State) -> I + Send + Sync + 'static,
    ) -> Self {
        self.link
            .roles
            .forbidden
            .push(Arc::new(move |state| actions(state_of::<M>(state)).into_iter().map(erase_action::<M>).collect()));
        self
    }

    /// Counts an error for a forbidden action as a refusal only if its `Debug` text contains this one, or that of
    /// another call. By default every error counts, also one that the test's own code returns.
    pub fn refuses_with(mut self, text: &str) -> Self {
        self.link.code.refusals.expected.push(text.to_owned());
        self
    }

    /// Selects actions that are also requested where the model lists them, but has no next state. They must then succeed
    /// and change nothing. An `ActorModel` treats a message that its actor ignores in this way.
    pub fn try_ignored(self, actions: impl Fn(&M::Action) -> bool + Send + Sync + 'static) -> Self {
        self.assign(Role::TriedIfIgnored, actions)
    }

    fn assign(mut self, role: Role, actions: impl Fn(&M::Action) -> bool + Send + Sync + 'static) -> Self {
        let predicate: Predicate = Arc::new(move |action| actions(action_of::<M>(action)));
        self.link.roles.assigned.push((role, predicate));
        self
    }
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
    /// at most a million. A [`sample`](Self::sample) overrides this.
    ///
    /// If the driver also generates actions, those walks take three quarters of the steps. The default is then four
    /// times as high, up to the same maximum. With `drive_state_machine!`, all steps are generated, and the default is
    /// 60,000. A test of crash points has its own default, and generates the actions of every second walk.
    pub fn walk_steps(mut self, steps: u64) -> Self {
        self.link.options.walk_steps = Some(steps);
        self
    }

    /// Sets the size of the largest model that gets a tour. The default is a million transitions. A larger model gets
    /// only walks, and is *incomplete* unless you ask for a [`sample`](Self::sample).
    pub fn max_transitions(mut self, transitions: u32) -> Self {
        self.link.options.max_transitions = transitions.into();
        self
    }

    /// Takes about this many steps in all, and passes even if the tour or the check of the model is not complete.
    pub fn sample(mut self, steps: u64) -> Self {
        self.link.options.sample = Some(steps);
        self
    }

    /// Limits the time of the runs. The result is then *incomplete*, unless you ask for a [`sample`](Self::sample).
    /// Searching the model and shrinking a failure do not count. `PROOFMARK_TIME_LIMIT` overrides it.
    pub fn time_limit(mut self, limit: Duration) -> Self {
        self.link.options.timeout = Some(limit);
        self
    }

    /// The former name of [`time_limit`](Self::time_limit).
    pub fn timeout(self, timeout: Duration) -> Self {
        self.time_limit(timeout)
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

    /// The former name of [`pin_file`](Self::pin_file).
    pub fn pin(self, file: impl Into<PathBuf>) -> Self {
        self.pin_file(file.into())
    }

    /// Checks the model's properties, and tests the code: first in a tour of all transitions, then in random walks.
    ///
    /// If a pass is much weaker than it looks, it prints a warning that `cargo test` does not hide. A failure names a
    /// page that shows its steps, and a command that repeats only them with `PROOFMARK_PIN`.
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
    #[track_caller]
    pub fn assert_ok(self) -> Coverage {
        let link = self.into_link();
        // The child gets here a second time, and then has a journal.
        if link.options.child_process && Journal::get().is_none() {
            return child::run(&link, &|| Self::new(link.clone()).assert_ok());
        }
        test::assert_ok(link)
    }

    /// The former name of [`assert_ok`](Self::assert_ok).
    ///
    /// # Panics
    /// Unless the code conforms.
    #[track_caller]
    pub fn run(self) -> Coverage {
        self.assert_ok()
    }

    pub(crate) fn into_link(self) -> Link {
        self.reminder.dismiss();
        self.link
    }
}

fn typed<C: 'static>(code: &mut dyn Any) -> &mut C {
    code.downcast_mut().expect("a driver gets the code that it has created")
}
