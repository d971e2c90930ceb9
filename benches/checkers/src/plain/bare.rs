//! The least work that a search can do. It calls the model once for each step, on data that is still in the cache. It
//! has no counterexamples, no limits and no check for colliding hashes.

use foldhash::quality::FixedState;
use stateright::{Expectation, Model};
use std::collections::HashSet;
use std::hash::{BuildHasher, Hash};

/// Checks the invariants in all states, and returns the number of states.
pub fn search<M: Model<State: Hash>>(model: &M) -> u64 {
    let mut invariants = model.properties();
    invariants.retain(|property| property.expectation == Expectation::Always);
    let mut seen = HashSet::with_hasher(foldhash::fast::FixedState::default());
    let mut is_new =
        |state: &M::State| model.within_boundary(state) && seen.insert(FixedState::default().hash_one(state));
    let mut stack = model.init_states();
    stack.retain(&mut is_new);
    let mut actions = Vec::new();
    while let Some(state) = stack.pop() {
        assert!(invariants.iter().all(|invariant| (invariant.condition)(model, &state)), "an invariant is violated");
        model.actions(&state, &mut actions);
        stack.extend(actions.drain(..).filter_map(|action| model.next_state(&state, action)).filter(&mut is_new));
    }
    seen.len() as u64
}
