//! All that a state of an actor model has of one actor, and the steps of one actor.
//!
//! The rules are those of Stateright's `ActorModel::next_state`. Tests compare the two on random models.

use super::{Action, CheckableActor};
use crate::collections::compact;
use stateright::actor::{
    ActorModelAction, ActorModelState, Command, Id, Out, RandomChoices, Timers, is_no_op, is_no_op_with_timer,
};
use std::borrow::Cow;
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, OnceLock};

/// The local state of one actor.
pub(super) struct Local<A: CheckableActor> {
    id: Id,
    pub(super) state: Arc<A::State>,
    timers: Timers<A::Timer>,
    choices: RandomChoices<A::Random>,
    pub(super) crashed: bool,
    storage: Option<A::Storage>,
    /// The numbers of [`Self::timeouts`] and [`Self::selections`], once they are known.
    pub(super) events: OnceLock<[Box<[u32]>; 2]>,
    /// A bit for each of the actor's first events, which is set once this state is known to ignore the event.
    pub(super) ignored: [AtomicU64; 4],
}

/// The result of one actor's step.
pub(super) struct Handled<A: CheckableActor> {
    pub(super) next: Local<A>,
    /// The messages, each with its receiver.
    pub(super) sent: Vec<(Id, A::Msg)>,
    /// The timeouts of the timers that were running, and that the handler has set again.
    pub(super) postponed: Vec<Action<A>>,
}

impl<A: CheckableActor> Local<A> {
    /// Returns the part of a system's state that belongs to one actor.
    pub(super) fn of<H>(system: &ActorModelState<A, H>, actor: usize) -> Self {
        Self {
            id: actor.into(),
            state: Arc::clone(&system.actor_states[actor]),
            timers: system.timers_set[actor].clone(),
            choices: system.random_choices[actor].clone(),
            crashed: system.crashed[actor],
            storage: system.actor_storages[actor].clone(),
            events: OnceLock::new(),
            ignored: Default::default(),
        }
    }

    /// Returns whether this is more than the state of an actor that is up.
    pub(super) fn has_extras(&self) -> bool {
        self.crashed || self.timers.iter().next().is_some() || !self.choices.map.is_empty() || self.storage.is_some()
    }

    /// Replaces this actor's part of a system's state, except for its entry in `actor_states`.
    pub(super) fn copy_extras_to<H>(&self, system: &mut ActorModelState<A, H>) {
        let actor = usize::from(self.id);
        system.crashed[actor] = self.crashed;
        update(&mut system.timers_set[actor], &self.timers);
        update(&mut system.random_choices[actor], &self.choices);
        update(&mut system.actor_storages[actor], &self.storage);
    }

    /// Returns an action for each timer that is set.
    pub(super) fn timeouts(&self) -> Vec<Action<A>> {
        compact::to_vec(self.timers.iter().map(|timer| ActorModelAction::Timeout(self.id, timer.clone())))
    }

    /// Returns an action for each random value that can be selected.
    pub(super) fn selections(&self) -> Vec<Action<A>> {
        let mut actions = Vec::new();
        for (key, values) in &self.choices.map {
            for value in values {
                actions.push(ActorModelAction::SelectRandom {
                    actor: self.id,
                    key: key.clone(),
                    random: value.clone(),
                });
            }
        }
        actions
    }

    /// Returns the result of an action, or `None` if the action is no step. An ordered network delivers a message even
    /// if the actor ignores it.
    pub(super) fn step(&self, actor: &A, action: &Action<A>, is_ordered: bool) -> Option<Handled<A>> {
        let (mut state, mut out) = (Cow::Borrowed(&*self.state), Out::new());
        let mut next;
        match action {
            ActorModelAction::Deliver { .. } if self.crashed => return None,
            ActorModelAction::Deliver { src, msg, .. } => {
                actor.on_msg(self.id, &mut state, *src, msg.clone(), &mut out);
                if is_no_op(&state, &out) && !is_ordered {
                    return None;
                }
                next = self.copy();
            }
            ActorModelAction::Timeout(_, timer) => {
                actor.on_timeout(self.id, &mut state, timer, &mut out);
                if is_no_op_with_timer(&state, &out, timer) {
                    return None;
                }
                next = self.copy();
                next.timers.cancel(timer);
            }
            ActorModelAction::SelectRandom { key, random, .. } => {
                actor.on_random(self.id, &mut state, random, &mut out);
                next = self.copy();
                next.choices.remove(key);
            }
            ActorModelAction::Crash(_) => {
                next = Self { timers: Timers::new(), choices: RandomChoices::default(), crashed: true, ..self.copy() };
            }
            ActorModelAction::Recover(_) => {
                state = Cow::Owned(actor.on_start(self.id, &self.storage, &mut out));
                next = Self { crashed: false, ..self.copy() };
            }
            ActorModelAction::Drop(_) => unreachable!("no actor takes part in the loss of a message"),
        }
        if let Cow::Owned(state) = state {
            next.state = Arc::new(state);
        }
        let is_set_again =
            |timer: &&A::Timer| out.iter().any(|command| matches!(command, Command::SetTimer(set, _) if set == *timer));
        let postponed = next.timers.iter().filter(is_set_again);
        let postponed = compact::to_vec(postponed.map(|timer| ActorModelAction::Timeout(self.id, timer.clone())));
        let sent = next.obey(out);
        Some(Handled { next, sent, postponed })
    }

    /// Carries out the commands of a handler, and returns the messages among them.
    fn obey(&mut self, commands: Out<A>) -> Vec<(Id, A::Msg)> {
        let mut sent = Vec::new();
        for command in commands {
            match command {
                Command::Send(to, message) => sent.push((to, message)),
                Command::SetTimer(timer, _) => drop(self.timers.set(timer)),
                Command::CancelTimer(timer) => drop(self.timers.cancel(&timer)),
                Command::ChooseRandom(key, values) if values.is_empty() => drop(self.choices.remove(&key)),
                Command::ChooseRandom(key, values) => self.choices.insert(key, values),
                Command::Save(storage) => self.storage = Some(storage),
            }
        }
        sent
    }

    fn copy(&self) -> Self {
        Self {
            state: Arc::clone(&self.state),
            timers: self.timers.clone(),
            choices: self.choices.clone(),
            storage: self.storage.clone(),
            events: OnceLock::new(),
            ignored: Default::default(),
            ..*self
        }
    }

    fn fields(&self) -> impl Debug + Hash + PartialEq {
        (self.id, &*self.state, &self.timers, self.crashed, &self.choices, &self.storage)
    }
}

impl<A: CheckableActor> PartialEq for Local<A> {
    fn eq(&self, other: &Self) -> bool {
        self.fields() == other.fields()
    }
}

impl<A: CheckableActor> Hash for Local<A> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.fields().hash(hasher);
    }
}

impl<A: CheckableActor> Debug for Local<A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.fields().fmt(f)
    }
}

/// Copies a value unless it is there already, which is the usual case and needs no allocation.
fn update<T: Clone + PartialEq>(target: &mut T, source: &T) {
    if target != source {
        target.clone_from(source);
    }
}
