//! Four equal lamps: 16 states, or 5 up to symmetry.
use stateright::{Model, Property, Representative};

pub(super) struct Lamps;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct State([bool; 4]);

impl Representative for State {
    fn representative(&self) -> Self {
        let mut sorted = self.0;
        sorted.sort_unstable();
        Self(sorted)
    }
}

impl Model for Lamps {
    type State = State;
    type Action = usize;

    fn init_states(&self) -> Vec<State> {
        vec![State([false; 4])]
    }

    fn actions(&self, _: &State, actions: &mut Vec<usize>) {
        actions.extend(0..4);
    }

    fn next_state(&self, state: &State, lamp: usize) -> Option<State> {
        let mut next = state.clone();
        next.0[lamp] ^= true;
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::sometimes("all are on", |_, state: &State| state.0 == [true; 4])]
    }
}
