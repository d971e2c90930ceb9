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

mod compare;
mod coverage;
mod error;

pub use compare::{States, Step, Transition};
pub use coverage::Coverage;
pub use error::{Error, Result};

use crate::internal::isolation::Journal;
use crate::internal::link::code::{Create, Perform};
use crate::internal::link::roles::{Predicate, Role};
use crate::internal::link::{Link, child, test};
use proofmark_base::{Reminder, set_once};
use proofmark_check::internal::{action_of, erase_action, state_of};
use proofmark_vocabulary::Checkable;
use std::any::Any;
use std::marker::PhantomData;
use std::path::Path;
use std::pin::Pin;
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
    link: Link,
    reminder: Reminder,
    types: PhantomData<fn(M) -> C>,
}

/// # The code
impl<M: Checkable, C: 'static> Driver<M, C> {
    /// Sets how to create the code for an initial state of the model. Every run calls it, and drops the code at its end.
    #[track_caller]
    pub fn create(self, create: impl Fn(&M::State) -> Result<C> + Send + Sync + 'static) -> Self {
        self.create_async(async move |initial| create(initial))
    }

    /// Sets how the code performs an action. The [`Step`] checks what it returns.
    #[track_caller]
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
    #[track_caller]
    pub fn create_async(mut self, create: impl AsyncFn(&M::State) -> Result<C> + Send + Sync + 'static) -> Self {
        let create = Arc::new(create);
        let erased: Arc<Create> = Arc::new(move |initial| {
            let create = Arc::clone(&create);
            Box::pin(async move { Ok(Box::new(create(state_of::<M>(initial)).await?) as Box<dyn Any>) })
        });
        set_once(&mut self.link.code.create, "`create`", erased);
        self
    }

    /// Like [`perform`](Self::perform), with an async closure.
    #[track_caller]
    pub fn perform_async(
        mut self,
        perform: impl AsyncFn(&mut C, &M::Action, &mut Step<'_, M>) -> Result + Send + Sync + 'static,
    ) -> Self {
        let perform = Arc::new(perform);
        let erased: Arc<Perform> = Arc::new(move |code, action, filter| {
            let perform = Arc::clone(&perform);
            Box::pin(async move { perform(typed(code), action_of::<M>(action), &mut Step::new(filter)).await })
        });
        set_once(&mut self.link.code.perform, "`perform`", erased);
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

    /// Sets the async runtime. The closure gets a whole run as a future, and must block until that has finished.
    ///
    /// The runtime's other tasks run after `create` and after each action, before the comparisons. Half of the random
    /// walks let them fall behind instead. Futures that need no particular runtime work without this method.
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
    /// use std::time::Duration;
    /// use tokio::runtime::Builder;
    ///
    /// let runtime = || Builder::new_current_thread().enable_time().start_paused(true).build().unwrap();
    ///
    /// // The model `Counter` counts its steps modulo 4. The test stays a plain `#[test]`.
    /// drive!(Counter)
    ///     .runtime(move |run| runtime().block_on(run))
    ///     .create(|_| Ok(0))
    ///     .perform_async(async |count, _, _| {
    ///         tokio::time::sleep(Duration::from_secs(60)).await;
    ///         Ok(*count += 1)
    ///     })
    ///     .agree(|count, model| model.equals("count", *count % 4, |count| *count))
    /// #   .walk_steps(100)
    ///     .assert_ok();
    /// ```
    #[track_caller]
    pub fn runtime(
        mut self,
        block_on: impl Fn(Pin<&mut (dyn Future<Output = ()> + '_)>) + Send + Sync + 'static,
    ) -> Self {
        set_once(&mut self.link.code.runtime, "`runtime`", Arc::new(block_on));
        self
    }

    /// Accepts the panics whose message or place contains this text, if they do not unwind out of the driver's closures.
    /// An empty text accepts all of those.
    ///
    /// By default, a panic fails its run, even if it ends only a task or a thread, or if the code catches it.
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
    /// // The model `Counter` counts its steps modulo 4. The code counts the jobs that have failed.
    /// drive!(Counter)
    ///     .create(|_| Ok(0))
    ///     .perform(|failures, _, _| {
    ///         let job = std::thread::spawn(|| panic!("this job fails"));
    ///         Ok(*failures += u64::from(job.join().is_err()))
    ///     })
    ///     .agree(|failures, model| model.equals("failures", *failures % 4, |count| *count))
    ///     .accept_panic("this job fails")
    /// #   .walk_steps(0)
    ///     .assert_ok();
    /// ```
    pub fn accept_panic(mut self, text: &str) -> Self {
        self.link.code.panics.accepted.push(text.to_owned());
        self
    }

    /// Performs the runs in a child process, one at a time. Code that aborts, exits, overflows its stack or allocates
    /// without limit then fails only this test, with the shrunk steps.
    ///
    /// The child repeats the test from its start, so call [`assert_ok`](Self::assert_ok) on the test's own thread.
    /// Changes that the closures make to captured variables stay in the child.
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
    /// // The model `Counter` counts its steps modulo 4. The test fails with "Counter diverges", and shows three steps.
    /// # let test = || {
    /// drive!(Counter)
    ///     .create(|_| Ok(0))
    ///     .perform(|count, _, _| if *count == 2 { std::process::exit(0) } else { Ok(*count += 1) })
    ///     .agree(|count, model| model.equals("count", *count, |count| *count))
    ///     .child_process()
    ///     .assert_ok();
    /// # };
    /// # let report = std::panic::catch_unwind(test).unwrap_err().downcast::<String>().unwrap();
    /// # assert!(report.contains("Counter diverges"), "{report}");
    /// ```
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
    ///
    /// ```
    /// # use {proofmark_engine::drive, stateright::Model};
    /// /// A pool that may hand out any free slot. The state has a bit for each slot in use.
    /// struct Pool;
    ///
    /// #[derive(Clone, Copy, Debug, PartialEq)]
    /// enum Action { Allocate(u8), Free(u8) }
    ///
    /// impl Model for Pool {
    ///     type State = u8;
    ///     type Action = Action;
    ///
    ///     fn init_states(&self) -> Vec<u8> { vec![0] }
    ///
    ///     fn actions(&self, used: &u8, actions: &mut Vec<Action>) {
    ///         for slot in 0..3 {
    ///             actions.push(if used & (1 << slot) == 0 { Action::Allocate(slot) } else { Action::Free(slot) });
    ///         }
    ///     }
    ///
    ///     fn next_state(&self, used: &u8, action: Action) -> Option<u8> {
    ///         let (Action::Allocate(slot) | Action::Free(slot)) = action;
    ///         Some(used ^ (1 << slot))
    ///     }
    /// }
    ///
    /// // The code is a stack of free slots. Its result tells which action it has taken.
    /// drive!(Pool)
    ///     .create(|_| Ok(vec![0, 1, 2]))
    ///     .perform(|free, action, step| match *action {
    ///         Action::Allocate(_) => step.returns(free.pop().map(Action::Allocate), |model| Some(*model.action)),
    ///         Action::Free(slot) => Ok(free.push(slot)),
    ///     })
    ///     .may_choose(|requested, other| matches!((requested, other), (Action::Allocate(_), Action::Allocate(_))))
    /// #   .walk_steps(100)
    ///     .assert_ok();
    /// ```
    pub fn may_choose(mut self, allows: impl Fn(&M::Action, &M::Action) -> bool + Send + Sync + 'static) -> Self {
        let choices = &mut self.link.roles.choices;
        choices.push(Arc::new(move |requested, other| allows(action_of::<M>(requested), action_of::<M>(other))));
        self
    }

    /// Selects actions that the code takes by itself, such as a compaction. They are never requested. Any number of them
    /// may come before and after each requested action.
    ///
    /// ```
    /// # use {proofmark_engine::drive, stateright::Model};
    /// use std::io::{BufWriter, Write};
    ///
    /// /// A writer that may pass its buffered bytes on at any time.
    /// struct Buffered;
    ///
    /// #[derive(Clone, Debug, Default, PartialEq, Hash)]
    /// struct Bytes { written: usize, flushed: usize }
    ///
    /// #[derive(Clone, Debug, PartialEq)]
    /// enum Action { Write, Flush }
    ///
    /// impl Model for Buffered {
    ///     type State = Bytes;
    ///     type Action = Action;
    ///
    ///     fn init_states(&self) -> Vec<Bytes> { vec![Bytes::default()] }
    ///     fn actions(&self, _: &Bytes, actions: &mut Vec<Action>) { actions.extend([Action::Write, Action::Flush]) }
    ///     fn within_boundary(&self, bytes: &Bytes) -> bool { bytes.written <= 5 }
    ///
    ///     fn next_state(&self, bytes: &Bytes, action: Action) -> Option<Bytes> {
    ///         match action {
    ///             Action::Write => Some(Bytes { written: bytes.written + 1, ..*bytes }),
    ///             Action::Flush => Some(Bytes { flushed: bytes.written, ..*bytes }),
    ///         }
    ///     }
    /// }
    ///
    /// let driver = || {
    ///     drive!(Buffered)
    ///         .create(|_| Ok(BufWriter::with_capacity(2, Vec::new())))
    ///         .perform(|writer, action, _| match action {
    ///             Action::Write => Ok(writer.write_all(b"x")?),
    ///             Action::Flush => Ok(writer.flush()?),
    ///         })
    ///         .agree(|writer, model| model.equals("flushed", writer.get_ref().len(), |bytes| bytes.flushed))
    /// #       .walk_steps(100)
    /// };
    ///
    /// // The code flushes a full buffer by itself. The first test never asks it to flush, and the second does.
    /// let internal = driver().internal(|action| *action == Action::Flush).assert_ok();
    /// let requested = driver().internal_or_requested(|action| *action == Action::Flush).assert_ok();
    /// assert!(0 < internal.actions["Flush"] && internal.taken < requested.taken);
    /// ```
    pub fn internal(self, actions: impl Fn(&M::Action) -> bool + Send + Sync + 'static) -> Self {
        self.assign(Role::Internal, actions)
    }

    /// Selects [internal](Self::internal) actions that are requested as well, such as a sync. If the code may have taken
    /// one already, so that it is no longer enabled, the request may change nothing.
    ///
    /// The example of [`internal`](Self::internal) compares the two.
    pub fn internal_or_requested(self, actions: impl Fn(&M::Action) -> bool + Send + Sync + 'static) -> Self {
        self.assign(Role::InternalOrRequested, actions)
    }

    /// Selects [internal](Self::internal) actions that the code takes at the latest when a request needs them, such as
    /// the eviction before an insertion into a full cache. So an action is also requested if only these would enable it.
    ///
    /// ```
    /// # use {proofmark_engine::drive, stateright::Model};
    /// use std::collections::{BTreeSet, VecDeque};
    ///
    /// /// A cache of two keys, which may evict any of them.
    /// struct Cache;
    ///
    /// #[derive(Clone, Debug, PartialEq)]
    /// enum Action { Insert(u8), Evict(u8) }
    ///
    /// impl Model for Cache {
    ///     type State = BTreeSet<u8>;
    ///     type Action = Action;
    ///
    ///     fn init_states(&self) -> Vec<BTreeSet<u8>> { vec![BTreeSet::new()] }
    ///
    ///     fn actions(&self, keys: &BTreeSet<u8>, actions: &mut Vec<Action>) {
    ///         actions.extend(keys.iter().copied().map(Action::Evict));
    ///         if keys.len() < 2 {
    ///             actions.extend((0..3).filter(|key| !keys.contains(key)).map(Action::Insert));
    ///         }
    ///     }
    ///
    ///     fn next_state(&self, keys: &BTreeSet<u8>, action: Action) -> Option<BTreeSet<u8>> {
    ///         match action {
    ///             Action::Insert(key) => Some(keys | &BTreeSet::from([key])),
    ///             Action::Evict(key) => Some(keys - &BTreeSet::from([key])),
    ///         }
    ///     }
    /// }
    ///
    /// // With `internal`, the test would never insert into the full cache.
    /// let coverage = drive!(Cache)
    ///     .create(|_| Ok(VecDeque::new()))
    ///     .perform(|cache, action, _| {
    ///         let Action::Insert(key) = *action else { unreachable!("evictions are not requested") };
    ///         cache.retain(|&other| other != key);
    ///         cache.push_front(key);
    ///         Ok(cache.truncate(2))
    ///     })
    ///     .agree(|cache, model| model.equals("keys", cache.iter().copied().collect(), BTreeSet::clone))
    ///     .internal_on_demand(|action| matches!(action, Action::Evict(_)))
    /// #   .walk_steps(100)
    ///     .assert_ok();
    /// assert!(coverage.actions["Evict"] > 0);
    /// ```
    pub fn internal_on_demand(self, actions: impl Fn(&M::Action) -> bool + Send + Sync + 'static) -> Self {
        self.assign(Role::InternalOnDemand, actions)
    }

    /// Requires that the code refuses what the model forbids. The closure lists actions for a state, and those that are
    /// not enabled there are requested too. `perform` must then return an error that
    /// [`refuses_with`](Self::refuses_with) names, and the state must stay the same.
    ///
    /// Do not list an action where the model disables it only to stay small.
    ///
    /// ```
    /// # use {proofmark_engine::drive, stateright::Model};
    /// /// A channel with room for two messages. The state is their number.
    /// struct Channel;
    ///
    /// #[derive(Clone, Debug, PartialEq)]
    /// enum Action { Send, Receive }
    ///
    /// impl Model for Channel {
    ///     type State = u8;
    ///     type Action = Action;
    ///
    ///     fn init_states(&self) -> Vec<u8> { vec![0] }
    ///     fn actions(&self, _: &u8, actions: &mut Vec<Action>) { actions.extend([Action::Send, Action::Receive]) }
    ///
    ///     fn next_state(&self, &length: &u8, action: Action) -> Option<u8> {
    ///         match action {
    ///             Action::Send if length == 2 => None,
    ///             Action::Send => Some(length + 1),
    ///             Action::Receive => Some(length.saturating_sub(1)),
    ///         }
    ///     }
    /// }
    ///
    /// let coverage = drive!(Channel)
    ///     .create(|_| Ok(std::sync::mpsc::sync_channel(2)))
    ///     .perform(|(sender, receiver), action, step| match action {
    ///         Action::Send => Ok(sender.try_send(())?),
    ///         Action::Receive => step.returns(receiver.try_recv().is_ok(), |model| *model.before > 0),
    ///     })
    ///     .try_forbidden(|_state| [Action::Send])
    ///     .refuses_with("Full")
    /// #   .walk_steps(100)
    ///     .assert_ok();
    /// assert!(coverage.refused > 0);
    /// ```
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

    /// Counts an error for a forbidden action as a refusal if its `Debug` text contains this one. Any other error fails
    /// the test, since it may come from the test's own code. Call it once for each kind of refusal.
    ///
    /// # Panics
    /// If the text is blank, since every error would then count.
    #[track_caller]
    pub fn refuses_with(mut self, text: &str) -> Self {
        assert!(!text.trim().is_empty(), "`refuses_with` needs a part of the error's `Debug` text");
        self.link.code.refusals.expected.push(text.to_owned());
        self
    }

    /// Selects actions that are also requested where the model lists them, but has no next state. They must then succeed
    /// and change nothing. An `ActorModel` treats a message that its actor ignores in this way.
    ///
    /// ```
    /// # use {proofmark_engine::drive, stateright::Model};
    /// /// A replica that ignores all updates but newer ones. The state and the actions are versions.
    /// struct Replica;
    ///
    /// impl Model for Replica {
    ///     type State = u8;
    ///     type Action = u8;
    ///
    ///     fn init_states(&self) -> Vec<u8> { vec![0] }
    ///     fn actions(&self, _: &u8, updates: &mut Vec<u8>) { updates.extend([1, 2]) }
    ///     fn next_state(&self, &old: &u8, new: u8) -> Option<u8> { if new > old { Some(new) } else { None } }
    /// }
    ///
    /// // This code stores every update. It passes, since it never gets an old one.
    /// let driver = || {
    ///     drive!(Replica)
    ///         .create(|_| Ok(0))
    ///         .perform(|stored, &update, _| Ok(*stored = update))
    ///         .agree(|stored, model| model.equals("version", *stored, |version| *version))
    /// #       .walk_steps(100)
    /// };
    /// driver().assert_ok();
    ///
    /// // Now it gets update 1 after update 2, and the test fails with "Replica diverges".
    /// # let test = || {
    /// driver().try_ignored(|_| true).assert_ok();
    /// # };
    /// # let report = std::panic::catch_unwind(test).unwrap_err().downcast::<String>().unwrap();
    /// # assert!(report.contains("Replica diverges"), "{report}");
    /// ```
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
        self.link.options.timeout = Some(limit);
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
        let link = self.into_link();
        // The child gets here a second time, and then has a journal.
        if link.options.child_process && Journal::get().is_none() {
            return child::run(&link, &|| Self::new(link.clone()).assert_ok());
        }
        test::assert_ok(link)
    }

    pub(crate) fn into_link(self) -> Link {
        self.reminder.dismiss();
        self.link
    }
}

fn typed<C: 'static>(code: &mut dyn Any) -> &mut C {
    code.downcast_mut().expect("a driver gets the code that it has created")
}
