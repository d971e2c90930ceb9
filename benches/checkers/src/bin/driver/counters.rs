//! The model and the code under test. Both are trivial, so nearly all time is the tool's own.

use proofmark_testing::stateright::{Model, Property};
use std::sync::atomic::{AtomicU64, Ordering};

/// Number of times that this process has listed the actions of a state.
pub static EXPANSIONS: AtomicU64 = AtomicU64::new(0);

/// The value of each counter. This is the model's state, and the code's.
pub type Values = [u32; 8];

/// A model of counters that start at 0.
#[derive(Clone, Copy)]
pub struct Counters {
    /// The highest value of each counter.
    pub limits: &'static [u32],
    pub shape: Shape,
}

/// The actions of each counter, which decide the shape of the graph.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Shape {
    /// Increments and resets. The graph is strongly connected, but a tour must repeat increments.
    Cyclic,
    /// Only increments.
    Acyclic,
    /// Increments and decrements.
    Grid,
    /// An assignment of each value.
    Complete,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    Increment(usize),
    Decrement(usize),
    Reset(usize),
    Set(usize, u32),
}

impl Counters {
    /// Lists all actions, enabled or not.
    pub fn list(&self, actions: &mut Vec<Action>) {
        for (counter, &limit) in self.limits.iter().enumerate() {
            match self.shape {
                Shape::Cyclic => actions.extend([Action::Increment(counter), Action::Reset(counter)]),
                Shape::Acyclic => actions.push(Action::Increment(counter)),
                Shape::Grid => actions.extend([Action::Increment(counter), Action::Decrement(counter)]),
                Shape::Complete => actions.extend((0..=limit).map(|value| Action::Set(counter, value))),
            }
        }
    }

    pub fn is_enabled(&self, values: &Values, action: Action) -> bool {
        match action {
            Action::Increment(counter) => values[counter] < self.limits[counter],
            Action::Decrement(counter) | Action::Reset(counter) => values[counter] > 0,
            Action::Set(..) => true,
        }
    }

    pub fn is_within_limits(&self, values: &Values) -> bool {
        values.iter().zip(self.limits).all(|(value, limit)| value <= limit)
    }
}

impl Action {
    pub fn apply(self, mut values: Values) -> Values {
        match self {
            Self::Increment(counter) => values[counter] += 1,
            Self::Decrement(counter) => values[counter] -= 1,
            Self::Reset(counter) => values[counter] = 0,
            Self::Set(counter, value) => values[counter] = value,
        }
        values
    }
}

impl Model for Counters {
    type State = Values;
    type Action = Action;

    fn init_states(&self) -> Vec<Values> {
        vec![Values::default()]
    }

    fn actions(&self, _: &Values, actions: &mut Vec<Action>) {
        EXPANSIONS.fetch_add(1, Ordering::Relaxed);
        self.list(actions);
    }

    fn next_state(&self, values: &Values, action: Action) -> Option<Values> {
        if self.is_enabled(values, action) { Some(action.apply(*values)) } else { None }
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("within limits", Self::is_within_limits)]
    }
}
