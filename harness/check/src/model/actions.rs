//! The actions of a state: the order in which the search takes them, and the successors that they lead to.

use super::any_action::AnyAction;
use super::any_state::AnyState;
use super::erased::AnyModel;
use crate::collections::compact;
use crate::display::state_text;
use foldhash::quality::FixedState;
use proofmark_vocabulary::{Describe, Model, Value};
use serde::{Deserialize, Serialize};
use std::fmt::Write as _;
use std::hash::BuildHasher;

/// Order of a state's actions, and of the initial states.
///
/// The search names an action by its place among those of its state, and asks the model for the list again when it
/// needs the action. A model that collects its actions in a `HashSet` lists them differently each time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Order {
    /// The model's own order. Code that repeats a step verifies that it leads to the same state.
    Listed,
    /// Sorted by the state that an action leads to, so that only the set of actions has to be the same each time.
    Sorted,
}

/// A model and the order of its actions. Together they give the index of an action its meaning.
#[derive(Clone, Copy)]
pub(crate) struct OrderedModel<'a> {
    pub(crate) any: &'a AnyModel,
    pub(crate) order: Order,
}

/// The model gave another answer when it was asked again.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Unsteady {
    /// Description of the difference between the model's answers.
    pub(crate) difference: String,
    /// Whether another order of its actions may explain it. Then the model can be searched with sorted actions.
    pub(crate) may_be_order: bool,
}

impl Unsteady {
    pub(crate) fn new(difference: impl Into<String>) -> Self {
        Self { difference: difference.into(), may_be_order: true }
    }

    /// Adds the state in which the answers differ, and the action if it is known.
    pub(crate) fn at<D: Describe>(self, model: &D, state: &D::State, action: Option<&D::Action>) -> Self {
        self.with_place(&model.value(state), action.map(|action| model.action_in_words(action)))
    }

    fn with_place(mut self, state: &Value, action: Option<String>) -> Self {
        if let Some(action) = action {
            self.add_line("action", &action);
        }
        self.add_line("state", &state.to_string());
        self
    }

    fn add_line(&mut self, label: &str, text: &str) {
        let shown: String = text.chars().take(MAX_SHOWN_CHARACTERS).collect();
        let omission = if shown.len() < text.len() { "..." } else { "" };
        let _ = write!(self.difference, "\n  {label}: {}{omission}", shown.replace(char::is_control, " "));
    }

    /// Ends the check as an internal error: nothing that was found of such a model is a verdict.
    pub(crate) fn give_up(&self) -> ! {
        panic!("the model gives different results for the same state, or its Hash and Eq disagree: {}", self.difference)
    }
}

impl Order {
    /// The initial states.
    pub(crate) fn initial(self, model: &AnyModel) -> Vec<AnyState> {
        let mut states = model.init_states();
        if self == Order::Sorted {
            compact::sort_by_key(&mut states, hash);
            for alike in states.chunk_by_mut(|one, other| hash(one) == hash(other)) {
                compact::sort_by_key(alike, state_text::digest);
            }
        }
        states
    }

    /// Returns a state as it is shown: the same text on every run, since a counterexample's ID is a hash of it.
    pub(crate) fn shown(self, state: Value) -> Value {
        match state {
            Value::Text(text) if self == Order::Sorted => Value::Text(state_text::sorted(&text)),
            state => state,
        }
    }

    /// Puts the actions of a state into `actions`; when sorted, without those that are not enabled.
    #[inline]
    pub(crate) fn list<D: Describe>(self, model: &D, state: &D::State, actions: &mut Vec<D::Action>) {
        model.actions(state, actions);
        if self == Order::Sorted {
            sort(model, state, actions);
        }
    }
}

impl OrderedModel<'_> {
    /// Returns the model that this one packs, or else this one.
    pub(crate) fn original(self) -> Self {
        Self { any: self.any.original(), ..self }
    }

    pub(crate) fn initial(self) -> Vec<AnyState> {
        self.order.initial(self.any)
    }

    pub(crate) fn actions(self, state: &AnyState) -> Vec<AnyAction> {
        let mut actions = Vec::new();
        self.order.list(self.any, state, &mut actions);
        actions
    }
}

/// Returns the enabled actions of a state in the model's order, each with the state that it leads to.
pub(crate) fn successors<D: Describe>(model: &D, state: &D::State) -> impl Iterator<Item = (D::Action, D::State)> {
    let mut actions = Vec::new();
    model.actions(state, &mut actions);
    actions.into_iter().filter_map(move |action| Some((action.clone(), model.next_state(state, action)?)))
}

/// Takes the action with this index again, which was enabled when the search took it.
pub(crate) fn repeat_step<D: Describe>(
    model: &D,
    state: &D::State,
    actions: &[D::Action],
    index: usize,
) -> Result<D::State, Unsteady> {
    let action = actions.get(index).ok_or_else(|| Unsteady::new("an action is missing").at(model, state, None))?;
    let next = model.next_state(state, action.clone());
    next.ok_or_else(|| Unsteady::new("an action is no longer enabled").at(model, state, Some(action)))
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

/// Maximum length of a state or an action in the message about a nondeterministic model.
const MAX_SHOWN_CHARACTERS: usize = 2000;
