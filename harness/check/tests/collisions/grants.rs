//! A token is handed to one of two clients. Only client 0 should ever get it.
use stateright::util::HashableHashSet;
use stateright::{Model, Property};

pub(crate) struct Grants;

impl Model for Grants {
    /// The tokens of each client.
    type State = Vec<HashableHashSet<u8>>;
    /// The client that gets the token.
    type Action = usize;

    fn init_states(&self) -> Vec<Self::State> {
        vec![vec![HashableHashSet::new(); 2]]
    }

    fn actions(&self, held: &Self::State, actions: &mut Vec<usize>) {
        if held.iter().all(|tokens| tokens.is_empty()) {
            actions.extend([0, 1]);
        }
    }

    fn next_state(&self, held: &Self::State, client: usize) -> Option<Self::State> {
        let mut next = held.clone();
        next[client].insert(7);
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("client 1 has no token", |_, held: &Self::State| held[1].is_empty())]
    }
}
