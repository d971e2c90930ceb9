//! Models for the tests of bounds, discoveries and deadlocks: a graph that a test lists, and a pair of actors.

use proofmark_testing::stateright::actor::{Actor, ActorModel, Id, Network, Out};
use proofmark_testing::stateright::{Expectation, Model, Property};
use proofmark_testing::vocabulary::{Describe, Temporal, Value};
use std::borrow::Cow;

/// A graph whose states are numbers. An action is the state that it leads to.
#[derive(Clone)]
pub(crate) struct Graph {
    pub(crate) initial: Vec<u32>,
    pub(crate) successors: fn(u32) -> Vec<u32>,
    pub(crate) boundary: u32,
    pub(crate) properties: Vec<Property<Self>>,
    pub(crate) temporal: fn() -> Vec<Temporal<Self>>,
}

impl Graph {
    /// Returns a graph that starts in 0, and has no properties.
    pub(crate) fn new(successors: fn(u32) -> Vec<u32>) -> Self {
        Self { initial: vec![0], successors, boundary: u32::MAX, properties: Vec::new(), temporal: Vec::new }
    }

    /// Returns a path without an end.
    pub(crate) fn line() -> Self {
        Self::new(|state| vec![state + 1])
    }

    /// Returns a binary tree that is too large to search. Its states are numbered in breadth-first order.
    pub(crate) fn tree() -> Self {
        Self::new(|state| if state < 1 << 30 { vec![2 * state + 1, 2 * state + 2] } else { Vec::new() })
    }

    pub(crate) fn always(self, name: &'static str, condition: fn(&Self, &u32) -> bool) -> Self {
        self.with(Property::always(name, condition))
    }

    pub(crate) fn sometimes(self, name: &'static str, condition: fn(&Self, &u32) -> bool) -> Self {
        self.with(Property::sometimes(name, condition))
    }

    pub(crate) fn eventually(self, name: &'static str, condition: fn(&Self, &u32) -> bool) -> Self {
        self.with(Property::eventually(name, condition))
    }

    fn with(mut self, property: Property<Self>) -> Self {
        self.properties.push(property);
        self
    }
}

impl Model for Graph {
    type State = u32;
    type Action = u32;

    fn init_states(&self) -> Vec<u32> {
        self.initial.clone()
    }

    fn actions(&self, &state: &u32, actions: &mut Vec<u32>) {
        actions.extend((self.successors)(state));
    }

    fn next_state(&self, _: &u32, target: u32) -> Option<u32> {
        Some(target)
    }

    fn within_boundary(&self, &state: &u32) -> bool {
        state <= self.boundary
    }

    fn properties(&self) -> Vec<Property<Self>> {
        self.properties.clone()
    }
}

impl Describe for Graph {
    fn action_kinds(&self) -> &'static [&'static str] {
        &[]
    }

    fn action_kind(&self, _: &u32) -> usize {
        0
    }

    // All actions have the same words, so a path cannot be recovered from its text.
    fn action_in_words(&self, _: &u32) -> String {
        "a step".to_owned()
    }

    fn value(&self, state: &u32) -> Value {
        Value::Text(state.to_string())
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        (self.temporal)()
    }
}

/// Returns a ball with the next number, until that would be 4. The state is the last number that has arrived.
pub(crate) struct Player;

impl Player {
    /// Returns two players, of which the first serves the number 1.
    pub(crate) fn rally() -> ActorModel<Self> {
        ActorModel::new((), ()).actors([Self, Self]).init_network(Network::new_unordered_nonduplicating([])).property(
            Expectation::Sometimes,
            "returned",
            |_, state| *state.actor_states[0] == 2,
        )
    }
}

impl Actor for Player {
    type Msg = u8;
    type State = u8;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> u8 {
        if id == Id::from(0) {
            out.send(Id::from(1), 1);
        }
        0
    }

    fn on_msg(&self, _: Id, last: &mut Cow<u8>, source: Id, number: u8, out: &mut Out<Self>) {
        *last.to_mut() = number;
        if number < 3 {
            out.send(source, number + 1);
        }
    }
}
