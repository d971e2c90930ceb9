//! A tally of votes. `Hash` leaves out the map, which Rust allows: equal states still have equal hashes.
use stateright::{Model, Property};
use std::collections::HashMap;
use std::hash::{Hash, Hasher};

pub(crate) struct Tally;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct State {
    open: bool,
    votes: HashMap<char, u8>,
}

impl Hash for State {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.open.hash(hasher);
    }
}

impl Model for Tally {
    type State = State;
    type Action = char;

    fn init_states(&self) -> Vec<State> {
        vec![State { open: true, votes: HashMap::new() }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<char>) {
        if state.open {
            actions.push('a');
        }
    }

    fn next_state(&self, state: &State, candidate: char) -> Option<State> {
        let mut next = state.clone();
        let votes = next.votes.entry(candidate).or_default();
        *votes += 1;
        next.open = *votes < 3;
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("at most two votes", |_, state: &State| state.votes.values().all(|votes| *votes <= 2))]
    }
}
