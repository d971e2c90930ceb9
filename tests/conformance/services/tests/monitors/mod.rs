//! Compares each monitor with its model, and tests what the models omit.
//!
//! A comparison searches the product of model and monitor at each bound of the model. In each state it tries every
//! observation, and the monitor must accept exactly those that the model allows. The header of each module lists the
//! exceptions. A search must reach the recorded number of the model's states.

mod commitment;
mod lock;
mod log;
mod traces;

use proofmark_base::monitors::Violation;
use proofmark_vocabulary::{Catalogued, Constants, Model};
use std::collections::HashSet;
use std::hash::Hash;

/// Returns the model at each of its bounds, with its number of states.
fn bounds<M: Catalogued>() -> impl Iterator<Item = (M, usize)> {
    M::bounds().into_iter().map(|bound| {
        let constants = Constants::choose(&M::constants(), &bound.constants, []).unwrap();
        (M::new(&constants, None).unwrap(), bound.counts.unwrap().distinct as usize)
    })
}

/// Calls `successors` for one reachable state of each key, and returns the keys.
fn search<S, K: Eq + Hash>(initial: S, key: impl Fn(&S) -> K, mut successors: impl FnMut(&S) -> Vec<S>) -> HashSet<K> {
    let mut seen = HashSet::from([key(&initial)]);
    let mut pending = vec![initial];
    while let Some(state) = pending.pop() {
        for next in successors(&state) {
            if seen.insert(key(&next)) {
                pending.push(next);
            }
        }
    }
    seen
}

/// Returns the actions within the model's bound, including those that a guard refuses.
fn actions<M: Model>(model: &M, state: &M::State) -> Vec<M::Action> {
    let mut actions = Vec::new();
    model.actions(state, &mut actions);
    actions
}

fn broken_rule(result: Result<(), Violation>) -> Option<&'static str> {
    result.err().map(|violation| violation.rule())
}
