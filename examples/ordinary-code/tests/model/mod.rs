//! A model of an outbox and its receiver. It has no files or segments, and counts time in ticks.

use stateright::{Model, Property};
use std::collections::{BTreeMap, BTreeSet};

/// Length of the timeout. With two ticks, a delivery can also come too early.
pub const TIMEOUT_TICKS: u32 = 2;

/// The messages, in the order in which they are pushed.
const TEXTS: [&str; 3] = ["a", "b", "c"];

pub struct OutboxModel;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct State {
    pub next_id: u64,
    /// Messages that are not acknowledged, each with the number of ticks until it is due.
    pub pending: BTreeMap<u64, u32>,
    /// Messages that the receiver has seen. It may acknowledge them late, and more than once.
    pub received: BTreeSet<u64>,
}

impl State {
    /// Returns the ID and text of the oldest message that is due.
    pub fn due(&self) -> Option<(u64, &'static str)> {
        let (&id, _) = self.pending.iter().find(|&(_, &ticks)| ticks == 0)?;
        Some((id, TEXTS[id as usize]))
    }
}

#[derive(Clone, Debug, PartialEq)]
pub enum Action {
    Push(&'static str),
    Deliver,
    Acknowledge(u64),
    Tick,
    Restart,
}

impl Model for OutboxModel {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        if let Some(text) = TEXTS.get(state.next_id as usize) {
            actions.push(Action::Push(text));
        }
        actions.extend([Action::Deliver, Action::Tick, Action::Restart]);
        actions.extend(state.received.iter().copied().map(Action::Acknowledge));
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Push(_) => {
                next.pending.insert(state.next_id, 0);
                next.next_id += 1;
            }
            Action::Deliver => {
                if let Some((id, _)) = state.due() {
                    next.pending.insert(id, TIMEOUT_TICKS);
                    next.received.insert(id);
                }
            }
            Action::Acknowledge(id) => {
                next.pending.remove(&id);
            }
            Action::Tick => next.pending.values_mut().for_each(|ticks| *ticks = ticks.saturating_sub(1)),
            Action::Restart => next.pending.values_mut().for_each(|ticks| *ticks = 0),
        }
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("no message is lost", |_, state: &State| {
                (0..state.next_id).all(|id| state.pending.contains_key(&id) || state.received.contains(&id))
            }),
            Property::always("first deliveries are in order", |_, state: &State| {
                state.received.iter().all(|&id| id == 0 || state.received.contains(&(id - 1)))
            }),
            Property::sometimes("a message is due again", |_, state: &State| {
                state.due().is_some_and(|(id, _)| state.received.contains(&id))
            }),
            Property::sometimes("all messages are acknowledged", |_, state: &State| {
                state.received.len() == TEXTS.len() && state.pending.is_empty()
            }),
        ]
    }
}
