//! The order in which the search takes a state's actions.

use crate::{AnyModel, AnyState, state_text};
use foldhash::quality::FixedState;
use proofmark_vocabulary::{Describe, Model, Value};
use serde::{Deserialize, Serialize};
use std::hash::BuildHasher;

/// Order of a state's actions, and of the initial states.
///
/// The search names an action by its place among those of its state, and asks the model for the list again when it
/// needs the action. A model that collects its actions in a `HashSet` lists them differently each time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Order {
    /// The model's own order. Code that repeats a step verifies that it leads to the same state.
    Listed,
    /// Sorted by the state that an action leads to, so that only the set of actions has to be the same each time.
    Sorted,
}

/// The model gave another answer when it was asked again.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Unsteady {
    /// Description of the difference between the model's answers.
    pub(super) difference: String,
    /// Whether another order of its actions may explain it. Then the model can be searched with sorted actions.
    pub(super) may_be_order: bool,
}

impl Unsteady {
    pub(super) fn new(difference: impl Into<String>) -> Self {
        Self { difference: difference.into(), may_be_order: true }
    }

    /// Ends the check as an internal error: nothing that was found of such a model is a verdict.
    pub(super) fn give_up(&self) -> ! {
        panic!("the model gives different results for the same state, or its Hash and Eq disagree: {}", self.difference)
    }
}

impl Order {
    /// The initial states.
    pub(super) fn initial(self, model: &AnyModel) -> Vec<AnyState> {
        let mut states = model.init_states();
        if self == Order::Sorted {
            states.sort_by_cached_key(hash);
            for alike in states.chunk_by_mut(|one, other| hash(one) == hash(other)) {
                alike.sort_by_cached_key(state_text::digest);
            }
        }
        states
    }

    /// Returns a state as it is shown: the same text on every run, since a counterexample's ID is a hash of it.
    pub(super) fn shown(self, state: Value) -> Value {
        match state {
            Value::Text(text) if self == Order::Sorted => Value::Text(state_text::sorted(&text)),
            state => state,
        }
    }

    /// Puts the actions of a state into `actions`; when sorted, without those that are not enabled.
    #[inline]
    pub(super) fn list<D: Describe>(self, model: &D, state: &D::State, actions: &mut Vec<D::Action>) {
        model.actions(state, actions);
        if self == Order::Sorted {
            sort(model, state, actions);
        }
    }
}

/// Takes the action with this index again, which was enabled when the search took it.
pub(super) fn repeat_step<M: Model<Action: Clone>>(
    model: &M,
    state: &M::State,
    (actions, index): (&[M::Action], usize),
) -> Result<M::State, Unsteady> {
    let action = actions.get(index).ok_or_else(|| Unsteady::new("an action is missing"))?;
    model.next_state(state, action.clone()).ok_or_else(|| Unsteady::new("an action is no longer enabled"))
}

#[cold]
fn sort<D: Describe>(model: &D, state: &D::State, actions: &mut Vec<D::Action>) {
    let reached = |index: usize| Some(hash(&model.next_state(state, actions[index].clone())?));
    let sorted = sorted(actions.len(), &reached, &|index| model.action_in_words(&actions[index]));
    *actions = sorted.into_iter().map(|index| actions[index].clone()).collect();
}

/// Returns the indices of the enabled actions, by the hash of the state that each reaches and then by its words.
fn sorted(count: usize, reached: &dyn Fn(usize) -> Option<u64>, words: &dyn Fn(usize) -> String) -> Vec<usize> {
    let mut enabled: Vec<_> = (0..count).filter_map(|index| Some((reached(index)?, index))).collect();
    enabled.sort_by(|one, other| one.0.cmp(&other.0).then_with(|| words(one.1).cmp(&words(other.1))));
    enabled.into_iter().map(|(_, index)| index).collect()
}

/// Hash of a state, the same on every run.
fn hash<S: std::hash::Hash>(state: &S) -> u64 {
    FixedState::with_seed(0).hash_one(state)
}
