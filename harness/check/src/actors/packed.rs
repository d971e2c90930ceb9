//! An actor model with packed states, which the search explores in its place.
//!
//! It has the same states, and lists the same actions in the same order. The search names an action by its index, so it
//! can rebuild each counterexample with Stateright's own `ActorModel`.

use super::digest::{Digest, Scope};
use super::parts::{Direction, Parts, Step};
use super::properties::Condition;
use super::state::{Messages, NetworkKind, PackedState};
use super::view::View;
use super::{Action, Actors, CheckableActor, CheckableHistory};
use crate::collections::compact;
use crate::collections::intern::Memo;
use proofmark_vocabulary::{ActionFairness, Describe, Model, StatePredicate, Temporal, Value};
use stateright::actor::{ActorModelAction, ActorModelState, LossyNetwork};
use std::cell::{Cell, OnceCell};
use std::sync::{Arc, OnceLock};
use thread_local::ThreadLocal;

/// An actor model, with the parts of the states that one search has met.
pub(super) struct Packed<A: CheckableActor, C, H: CheckableHistory> {
    actors: Arc<Actors<A, C, H>>,
    parts: Parts<A, H>,
    kind: NetworkKind,
    /// The initial state in both forms.
    initial: OnceLock<(PackedState, ActorModelState<A, H>)>,
    /// The events by which each actor crashes and recovers.
    faults: Vec<[u32; 2]>,
    /// The truth of each property that reads one part, by the indices of the property and of the part.
    truths: Memo<u32, u32, bool>,
    threads: ThreadLocal<PerThread<A, H>>,
}

/// An action of a [`Packed`] model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum PackedAction {
    /// An actor handles the event with this number.
    Event(u32),
    /// The network loses the message with this number.
    Drop(u32),
}

struct PerThread<A: CheckableActor, H> {
    /// It is taken out while it is in use, so a panic cannot leave it half changed.
    view: Cell<Option<Box<View<A, H>>>>,
    /// Whether recent states were within the boundary. Most steps lead to a state that a near relative has led to.
    boundary: OnceCell<Vec<Cell<(Digest, bool)>>>,
}

impl<A: CheckableActor, C: Send + Sync + 'static, H: CheckableHistory> Packed<A, C, H> {
    pub(super) fn new(actors: &Arc<Actors<A, C, H>>, scope: Scope) -> Self {
        let (model, parts) = (&actors.model, Parts::new(actors.model.actors.len(), scope));
        let faults = |id| [ActorModelAction::Crash(id), ActorModelAction::Recover(id)].map(|fault| parts.event(fault));
        Self {
            actors: Arc::clone(actors),
            kind: NetworkKind::of(&model.init_network),
            initial: OnceLock::new(),
            faults: compact::to_vec((0..model.actors.len()).map(|actor| faults(actor.into()))),
            parts,
            truths: Memo::default(),
            threads: ThreadLocal::new(),
        }
    }

    /// Returns whether the search has met equal parts with different texts. Only the first of them was explored.
    pub(super) fn has_merged_parts(&self) -> bool {
        let Parts { locals, events, histories, .. } = &self.parts;
        locals.is_equality_partial() || events.is_equality_partial() || histories.is_equality_partial()
    }

    fn initial(&self) -> &(PackedState, ActorModelState<A, H>) {
        self.initial.get_or_init(|| {
            let whole = self.actors.init_states().pop().expect("an actor model has one initial state");
            (PackedState::of(&self.parts, &whole), whole)
        })
    }

    #[inline]
    fn per_thread(&self) -> &PerThread<A, H> {
        self.threads.get_or(|| PerThread { view: Cell::new(None), boundary: OnceCell::new() })
    }

    /// Reads a state in Stateright's form.
    #[inline]
    fn read<R>(&self, state: &PackedState, read: impl FnOnce(&ActorModelState<A, H>) -> R) -> R {
        let place = &self.per_thread().view;
        let mut view = place.take().unwrap_or_else(|| Box::new(View::new(self.initial().clone())));
        let result = read(view.unpack(&self.parts, state));
        place.set(Some(view));
        result
    }

    /// Returns an action in Stateright's form.
    fn unpack(&self, action: PackedAction) -> Action<A> {
        match action {
            PackedAction::Event(event) => self.parts.events.get(event).action.clone(),
            PackedAction::Drop(message) => ActorModelAction::Drop(self.parts.envelope(message).to_cloned_msg()),
        }
    }

    /// Returns whether the condition of the property with this index holds in a state.
    fn holds(&self, property: usize, state: &PackedState) -> bool {
        let (model, parts) = (&self.actors.model, &self.parts);
        let truth = |part: u32, compute: &dyn Fn() -> bool| *self.truths.get(&(property as u32), &part, compute);
        match &self.actors.properties[property].condition {
            Condition::Whole(holds) => self.read(state, |whole| holds(model, whole)),
            Condition::History(holds) => {
                truth(state.history, &|| holds(&model.cfg, parts.histories.get(state.history)))
            }
            Condition::Actors(quantifier, holds) => {
                quantifier.apply(state.locals().iter().enumerate().map(|(actor, &local)| {
                    truth(local, &|| holds(&model.cfg, actor.into(), &parts.locals.get(local).state))
                }))
            }
        }
    }

    /// Lists the messages that can be lost or delivered.
    #[inline]
    fn list_messages(&self, state: &PackedState, actions: &mut Vec<PackedAction>) {
        let (messages, parts) = (state.messages(), &self.parts);
        let is_behind = |at: usize| match self.kind {
            NetworkKind::Ordered => {
                parts.events.get(messages[at - 1]).channel == parts.events.get(messages[at]).channel
            }
            NetworkKind::Duplicating | NetworkKind::NonDuplicating => messages[at - 1] == messages[at],
        };
        let deliverable = || (0..messages.len()).filter(|&at| at == 0 || !is_behind(at)).map(|at| messages[at]);
        if self.actors.model.lossy_network == LossyNetwork::Yes {
            actions.extend(deliverable().map(PackedAction::Drop));
        }
        for message in deliverable() {
            if parts.has_receiver(message) {
                actions.push(PackedAction::Event(message));
            }
        }
    }

    /// Lists timeouts, crashes, recoveries and random selections.
    fn list_own_events(&self, state: &PackedState, actions: &mut Vec<PackedAction>) {
        let locals = || state.locals().iter().map(|&local| self.parts.locals.get(local));
        let (mut crashed, mut has_selections) = (0, false);
        for local in locals() {
            let [timeouts, selections] = self.parts.own_events(local);
            actions.extend(timeouts.iter().copied().map(PackedAction::Event));
            crashed += usize::from(local.crashed);
            has_selections |= !selections.is_empty();
        }
        let faults = |is_crashed: bool| {
            let actors = locals().zip(&self.faults).filter(move |(local, _)| local.crashed == is_crashed);
            actors.map(move |(_, faults)| PackedAction::Event(faults[usize::from(is_crashed)]))
        };
        if crashed < self.actors.model.max_crashes {
            actions.extend(faults(false));
        }
        if crashed > 0 {
            actions.extend(faults(true));
        }
        if has_selections {
            for local in locals() {
                let [_, selections] = self.parts.own_events(local);
                actions.extend(selections.iter().copied().map(PackedAction::Event));
            }
        }
    }

    /// Returns the state after an actor has handled the event with this number.
    #[inline(never)]
    fn after(&self, state: &PackedState, number: u32, step: &Step) -> PackedState {
        let (model, parts, kind) = (&self.actors.model, &self.parts, self.kind);
        let event = parts.events.get(number);
        let (mut next, mut history) = (state.clone(), state.history);
        next.set_local(event.channel.1.into(), step.local, step.change);
        let mut messages = Messages { state: &mut next, parts, kind };
        if matches!(event.action, ActorModelAction::Deliver { .. }) {
            history = parts.record(model, history, number, Direction::In);
            if kind != NetworkKind::Duplicating {
                messages.remove(number);
            } else if self.actors.remembers_delivery {
                messages.remember(number);
            }
        }
        for &message in &step.sent {
            history = parts.record(model, history, message, Direction::Out);
            messages.send(message);
        }
        if history != state.history {
            next.history = history;
            next.digest = next.digest - parts.histories.digest(state.history) + parts.histories.digest(history);
        }
        next
    }

    #[inline(never)]
    fn after_loss(&self, state: &PackedState, message: u32) -> PackedState {
        let mut next = state.clone();
        Messages { state: &mut next, parts: &self.parts, kind: self.kind }.remove(message);
        next
    }
}

impl<A: CheckableActor, C: Send + Sync + 'static, H: CheckableHistory> Model for Packed<A, C, H> {
    type State = PackedState;
    type Action = PackedAction;

    fn init_states(&self) -> Vec<PackedState> {
        vec![self.initial().0.clone()]
    }

    fn actions(&self, state: &PackedState, actions: &mut Vec<PackedAction>) {
        self.list_messages(state, actions);
        if self.parts.has_extras() || self.actors.model.max_crashes > 0 {
            self.list_own_events(state, actions);
        }
    }

    /// Most deliveries are ignored, so only the lookup is inlined.
    #[inline]
    fn next_state(&self, state: &PackedState, action: PackedAction) -> Option<PackedState> {
        match action {
            PackedAction::Event(event) => {
                let step = self.parts.step(&self.actors.model, state.locals(), event)?;
                Some(self.after(state, event, step))
            }
            PackedAction::Drop(message) => Some(self.after_loss(state, message)),
        }
    }

    #[inline]
    fn within_boundary(&self, state: &PackedState) -> bool {
        if !self.actors.has_boundary {
            return true;
        }
        let recent = self.per_thread().boundary.get_or_init(|| vec![Cell::default(); RECENT_STATES]);
        let slot = &recent[state.digest.0 as usize % RECENT_STATES];
        if slot.get().0 != state.digest {
            slot.set((state.digest, self.read(state, |whole| self.actors.within_boundary(whole))));
        }
        slot.get().1
    }
}

impl<A: CheckableActor, C: Send + Sync + 'static, H: CheckableHistory> Describe for Packed<A, C, H> {
    fn action_kinds(&self) -> &'static [&'static str] {
        &[]
    }

    fn action_kind(&self, _: &PackedAction) -> usize {
        0
    }

    fn action_in_words(&self, action: &PackedAction) -> String {
        self.actors.action_in_words(&self.unpack(*action))
    }

    fn value(&self, state: &PackedState) -> Value {
        self.read(state, |whole| self.actors.value(whole))
    }

    fn claims(&self) -> Vec<Temporal<Self>> {
        let holds = |at| -> StatePredicate<Self> { Box::new(move |packed, state| packed.holds(at, state)) };
        compact::to_vec(self.actors.properties.iter().enumerate().map(|(at, property)| property.claim(holds(at))))
    }

    fn fairness(&self, action: &PackedAction) -> ActionFairness {
        let PackedAction::Event(event) = *action else { return ActionFairness::NONE };
        let event = self.parts.events.get(event);
        *event.fairness.get_or_init(|| self.actors.fairness(&event.action))
    }

    fn excuses(
        &self,
        before: &PackedState,
        action: &PackedAction,
        after: Option<&PackedState>,
        excused: &mut Vec<PackedAction>,
    ) {
        let PackedAction::Event(event) = *action else { return };
        if self.actors.fairness.is_empty() {
            return;
        }
        if after.is_none_or(|after| after == before) {
            excused.push(*action);
        }
        let events = match self.parts.events.get(event).action {
            ActorModelAction::Crash(actor) => {
                &self.parts.own_events(self.parts.locals.get(before.locals()[usize::from(actor)]))[1][..]
            }
            _ => self.parts.step(&self.actors.model, before.locals(), event).map_or(&[][..], |step| &step.postponed),
        };
        excused.extend(events.iter().copied().map(PackedAction::Event));
    }

    fn trusts_boundary(&self, property: &str) -> bool {
        self.actors.trusts_boundary(property)
    }

    fn forbids_deadlock(&self) -> bool {
        self.actors.forbids_deadlock()
    }

    fn may_end(&self, state: &PackedState) -> bool {
        self.actors.may_end.is_some_and(|condition| self.read(state, condition))
    }

    fn canonical(&self, state: &PackedState) -> Option<PackedState> {
        let representative = self.actors.representative?;
        Some(PackedState::of(&self.parts, &self.read(state, representative)))
    }
}

/// The number of states for which a thread remembers whether they are within the boundary.
const RECENT_STATES: usize = 1 << 14;
