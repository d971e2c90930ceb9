//! The parts of an actor model's states by number, and the results of its handlers.

use super::digest::{Digest, Digested, Scope};
use super::local::{Handled, Local};
use super::{Action, CheckableActor, CheckableHistory, order};
use crate::collections::compact;
use crate::collections::intern::Memo;
use proofmark_vocabulary::ActionFairness;
use stateright::actor::{ActorModel, ActorModelAction, Envelope, Id, Network};
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};

/// The local states, events and histories that a search has met.
pub(super) struct Parts<A: CheckableActor, H> {
    pub(super) locals: Digested<Local<A>>,
    pub(super) events: Digested<Event<A>>,
    pub(super) histories: Digested<H>,
    /// The step of a local state by an event, if it is one.
    steps: Memo<u32, u32, Option<Step>>,
    /// For each direction, a history after it has recorded a message.
    recorded: [Memo<u32, u32, u32>; 2],
    /// Whether some local state is more than an actor's state. Otherwise the search need not look into them.
    has_extras: AtomicBool,
    /// For each actor, the number of its events that have a place.
    events_per_actor: Vec<AtomicUsize>,
    /// Whether some message is addressed to an actor that does not exist.
    has_stray_messages: AtomicBool,
    /// The number of steps that were computed twice.
    repeated: AtomicUsize,
}

/// An action that an actor takes part in. A message in the network is represented by its delivery.
pub(super) struct Event<A: CheckableActor> {
    pub(super) action: Action<A>,
    /// The sender of a message and its receiver, or twice the actor.
    pub(super) channel: (Id, Id),
    /// Its place among the events of its actor.
    place: OnceLock<usize>,
    pub(super) fairness: OnceLock<ActionFairness>,
    /// For each direction, whether some history has recorded this message. Most messages never enter the history, and
    /// asking the model is then faster than looking up its answer.
    is_recorded: [AtomicBool; 2],
}

/// A step of one actor.
pub(super) struct Step {
    /// The local state afterwards.
    pub(super) local: u32,
    /// The digest of that state, less that of the one before.
    pub(super) change: Digest,
    /// The messages, in the order in which they were sent.
    pub(super) sent: Box<[u32]>,
    /// The timeouts that it postpones.
    pub(super) postponed: Box<[u32]>,
}

/// The direction of a message that a history may record.
#[derive(Clone, Copy)]
pub(super) enum Direction {
    In,
    Out,
}

impl<A: CheckableActor, H: CheckableHistory> Parts<A, H> {
    pub(super) fn new(actors: usize, scope: Scope) -> Self {
        Self {
            locals: Digested::new("local state", scope),
            events: Digested::new("event", scope),
            histories: Digested::new("history", scope),
            steps: Memo::default(),
            recorded: Default::default(),
            has_extras: AtomicBool::new(false),
            events_per_actor: (0..actors).map(|_| AtomicUsize::new(0)).collect(),
            has_stray_messages: AtomicBool::new(false),
            repeated: AtomicUsize::new(0),
        }
    }

    /// Returns the number of a local state.
    pub(super) fn local(&self, local: Local<A>) -> u32 {
        // The flags are set before any thread can get the number.
        if local.has_extras() {
            self.has_extras.store(true, Relaxed);
        }
        self.locals.intern(local)
    }

    /// Returns false if no local state so far has timers, random choices or storage, or has crashed.
    #[inline]
    pub(super) fn has_extras(&self) -> bool {
        self.has_extras.load(Relaxed)
    }

    /// Returns whether the receiver of a message exists.
    #[inline]
    pub(super) fn has_receiver(&self, message: u32) -> bool {
        !self.has_stray_messages.load(Relaxed)
            || usize::from(self.events.get(message).channel.1) < self.events_per_actor.len()
    }

    /// Returns the number of an event.
    pub(super) fn event(&self, action: Action<A>) -> u32 {
        let channel = match action {
            ActorModelAction::Deliver { src, dst, .. } | ActorModelAction::Drop(Envelope { src, dst, .. }) => {
                (src, dst)
            }
            ActorModelAction::Timeout(actor, _)
            | ActorModelAction::Crash(actor)
            | ActorModelAction::Recover(actor)
            | ActorModelAction::SelectRandom { actor, .. } => (actor, actor),
        };
        self.events.intern(Event {
            action,
            channel,
            place: OnceLock::new(),
            fairness: OnceLock::new(),
            is_recorded: Default::default(),
        })
    }

    fn event_numbers(&self, actions: Vec<Action<A>>) -> Box<[u32]> {
        actions.into_iter().map(|action| self.event(action)).collect()
    }

    /// Returns the number of a message.
    pub(super) fn message(&self, Envelope { src, dst, msg }: Envelope<A::Msg>) -> u32 {
        if usize::from(dst) >= self.events_per_actor.len() {
            self.has_stray_messages.store(true, Relaxed);
        }
        self.event(ActorModelAction::Deliver { src, dst, msg })
    }

    /// Returns the message with this number.
    #[inline]
    pub(super) fn envelope(&self, message: u32) -> Envelope<&A::Msg> {
        let ActorModelAction::Deliver { src, dst, ref msg } = self.events.get(message).action else {
            unreachable!("the network has only messages")
        };
        Envelope { src, dst, msg }
    }

    /// Returns the timeouts and the random selections of a local state, each in the order of the model's actions.
    #[inline]
    pub(super) fn own_events<'a>(&self, local: &'a Local<A>) -> &'a [Box<[u32]>; 2] {
        local.events.get_or_init(|| {
            [local.timeouts(), local.selections()].map(|mut actions| {
                compact::sort_by(&mut actions, order::<A>);
                self.event_numbers(actions)
            })
        })
    }

    /// Returns the step by an event of the one of these local states that it concerns, or `None` if that ignores it.
    ///
    /// Stateright leaves an ignored message in the network, so most events of a state are known to be ignored. A bit in
    /// the local state says so, which is far more likely to be in the cache than an entry of the memo.
    #[inline]
    pub(super) fn step<C>(&self, model: &ActorModel<A, C, H>, locals: &[u32], number: u32) -> Option<&Step> {
        let event = self.events.get(number);
        let actor = usize::from(event.channel.1);
        let local = locals[actor];
        let place = *event.place.get_or_init(|| self.events_per_actor[actor].fetch_add(1, Relaxed));
        let (word, bit) = (self.locals.get(local).ignored.get(place / 64), 1 << (place % 64));
        if word.is_some_and(|word| word.load(Relaxed) & bit != 0) {
            return None;
        }
        let step = self.steps.get(&local, &number, || self.first_step(model, local, number)).as_ref();
        if let Some(word) = word.filter(|_| step.is_none()) {
            word.fetch_or(bit, Relaxed);
        }
        step
    }

    /// Computes a step. The first ones are computed twice, since keeping the results would hide that a handler is not
    /// deterministic.
    fn first_step<C>(&self, model: &ActorModel<A, C, H>, local: u32, event: u32) -> Option<Step> {
        let step = self.compute(model, local, event);
        if self.repeated.fetch_add(1, Relaxed) < REPEATED_STEPS {
            // A handler may send in the order of a hash set, except within a channel of an ordered network.
            let is_ordered = matches!(model.init_network, Network::Ordered(_));
            let effect = |step: &Step| {
                let mut sent = step.sent.to_vec();
                compact::sort_by_key(&mut sent, |&message| {
                    (self.events.get(message).channel, (!is_ordered).then_some(message))
                });
                (step.local, sent)
            };
            assert!(
                step.as_ref().map(effect) == self.compute(model, local, event).as_ref().map(effect),
                "the actor gives different results for the same state and action, or its Hash and Eq disagree"
            );
        }
        step
    }

    fn compute<C>(&self, model: &ActorModel<A, C, H>, before: u32, event: u32) -> Option<Step> {
        let Event { action, channel: (_, id), .. } = self.events.get(event);
        let is_ordered = matches!(model.init_network, Network::Ordered(_));
        let Handled { next, sent, postponed } =
            self.locals.get(before).step(&model.actors[usize::from(*id)], action, is_ordered)?;
        let local = self.local(next);
        let sent = sent.into_iter().map(|(dst, msg)| self.message(Envelope { src: *id, dst, msg })).collect();
        let postponed = self.event_numbers(postponed);
        Some(Step { local, change: self.locals.digest(local) - self.locals.digest(before), sent, postponed })
    }

    /// Returns a history after the model has shown it a message.
    #[inline]
    pub(super) fn record<C>(&self, model: &ActorModel<A, C, H>, history: u32, message: u32, to: Direction) -> u32 {
        let record = match to {
            Direction::In => model.record_msg_in,
            Direction::Out => model.record_msg_out,
        };
        let is_recorded = &self.events.get(message).is_recorded[to as usize];
        let compute = || {
            let Some(after) = record(&model.cfg, self.histories.get(history), self.envelope(message)) else {
                return history;
            };
            is_recorded.store(true, Relaxed);
            self.histories.intern(after)
        };
        if is_recorded.load(Relaxed) { *self.recorded[to as usize].get(&history, &message, compute) } else { compute() }
    }
}

impl<A: CheckableActor> PartialEq for Event<A> {
    fn eq(&self, other: &Self) -> bool {
        self.action == other.action
    }
}

impl<A: CheckableActor> Hash for Event<A> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.action.hash(hasher);
    }
}

impl<A: CheckableActor> Debug for Event<A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.action.fmt(f)
    }
}

const REPEATED_STEPS: usize = 1024;
