//! The methods of a [`Driver`] that say which actions the test requests, and which the code decides.
//!
//! They only collect the statements. The link combines those that concern one action, so their order does not matter.

use super::Driver;
use crate::runs::link::roles::{Predicate, Role};
use proofmark_check::internal::{action_of, erase_action, state_of};
use proofmark_vocabulary::Checkable;
use std::sync::Arc;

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
        self.link.roles.assign(role, predicate);
        self
    }
}
