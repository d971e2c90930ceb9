//! The questions that the search asks about the events of a trace, whatever their format.

use crate::action_name::{same_words, variant_of};
use crate::external_trace::Event;
use crate::external_trace::matching::Modelled;
use crate::mismatch::Difference;
use proofmark_check::state_text::structured;
use proofmark_check::{AnyAction, AnyModel, AnyState};
use proofmark_vocabulary::{Describe, Model, Value};
use std::cell::{LazyCell, OnceCell};
use std::collections::BTreeSet;
use std::fmt::Display;

/// The facts that a trace has recorded about one step.
pub(crate) trait Observation: Display {
    /// Returns the step as an event of the general format.
    fn event(&self) -> &Event;

    /// Returns where a step of the model differs from the recorded one.
    ///
    /// # Errors
    /// If the two cannot be compared, with the reason.
    fn differences(&self, before: &Valued<'_>, after: &Valued<'_>) -> Result<Vec<Difference>, String>;

    /// Returns the name of the step's action, if it is recorded.
    fn action(&self) -> Option<&str> {
        self.event().action.as_deref()
    }

    /// Returns whether the step may leave the model's state as it is, without an action.
    fn may_stutter(&self) -> bool {
        self.action().is_none()
    }

    /// Returns whether the step may be an action of this name. If the model has kinds, the answer depends only on the
    /// kind.
    fn may_have_name_of(&self, model: &AnyModel, action: &AnyAction) -> bool {
        self.action().is_none_or(|name| match model.action_kinds().get(model.action_kind(action)) {
            Some(kind) => *kind == name,
            None => has_any_name(model, action, [name]),
        })
    }

    /// Removes the actions that the step cannot be by its arguments, and puts the most likely ones first.
    fn select(&self, _: &mut Vec<AnyAction>) {}

    /// Returns the steps from a state that this one may be. `None` is a stuttering step.
    fn candidates(&self, model: &AnyModel, state: &AnyState) -> Vec<Option<AnyAction>> {
        let mut actions = Vec::new();
        model.actions(state, &mut actions);
        actions.retain(|action| self.may_have_name_of(model, action));
        self.select(&mut actions);
        self.may_stutter().then_some(None).into_iter().chain(actions.into_iter().map(Some)).collect()
    }
}

/// A state with its variables, which are computed when they are first needed.
pub(crate) struct Valued<'a> {
    model: &'a AnyModel,
    state: AnyState,
    value: OnceCell<Value>,
    modelled: OnceCell<Modelled>,
}

impl<'a> Valued<'a> {
    pub(super) const fn new(model: &'a AnyModel, state: AnyState) -> Self {
        Self { model, state, value: OnceCell::new(), modelled: OnceCell::new() }
    }

    pub(super) const fn state(&self) -> &AnyState {
        &self.state
    }

    pub(super) fn into_state(self) -> AnyState {
        self.state
    }

    pub(crate) fn value(&self) -> &Value {
        self.value.get_or_init(|| value(self.model, &self.state))
    }

    pub(crate) fn modelled(&self) -> &Modelled {
        self.modelled.get_or_init(|| Modelled::of_state(self.model.value(&self.state)))
    }
}

/// Returns a state as a value. A plain model has only its `Debug` text.
pub fn value(model: &AnyModel, state: &AnyState) -> Value {
    match model.value(state) {
        Value::Text(text) => structured(&text),
        value => value,
    }
}

/// The actions that may happen without an event.
pub(crate) enum Hidden {
    /// Each step has an event.
    None,
    /// The kinds of action for which this list is true.
    Kinds(Vec<bool>),
    /// The actions of a plain model that have none of these names.
    AllBut(BTreeSet<String>),
}

impl Hidden {
    /// Returns the actions that a trace with these names never records.
    pub(crate) fn all_but(model: &AnyModel, recorded: BTreeSet<String>) -> Self {
        match model.action_kinds() {
            [] => Self::AllBut(recorded),
            kinds => Self::Kinds(kinds.iter().map(|kind| !recorded.contains(*kind)).collect()),
        }
    }

    pub(super) fn is_possible(&self) -> bool {
        match self {
            Self::None => false,
            Self::Kinds(kinds) => kinds.contains(&true),
            Self::AllBut(_) => true,
        }
    }

    pub(super) fn contains(&self, model: &AnyModel, action: &AnyAction) -> bool {
        match self {
            Self::None => false,
            Self::Kinds(kinds) => kinds.get(model.action_kind(action)).is_none_or(|is_hidden| *is_hidden),
            Self::AllBut(recorded) => !has_any_name(model, action, recorded.iter().map(String::as_str)),
        }
    }
}

/// Returns whether one of the names is the start of a plain model's text for an action, or the name of its variant.
fn has_any_name<'a>(model: &AnyModel, action: &AnyAction, names: impl IntoIterator<Item = &'a str>) -> bool {
    let text = model.action_in_words(action);
    let debug_text = LazyCell::new(|| format!("{action:?}"));
    let is_variant =
        |name: &str| variant_of(name) == name && same_words(name.trim_matches('"'), variant_of(&debug_text));
    names.into_iter().any(|name| begins_with_name(&text, name) || is_variant(name))
}

fn begins_with_name(text: &str, name: &str) -> bool {
    text.strip_prefix(name).is_some_and(|rest| !rest.starts_with(|next: char| next.is_alphanumeric() || next == '_'))
}
