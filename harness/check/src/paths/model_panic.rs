//! Text of a panic in the model: the steps to the state where it happened, the state, and the action or property.

use super::path::Path;
use super::state_budget::{StateBudget, display_states, unless_too_large};
use super::trace_log::TraceLog;
use crate::collections::distinct::equal;
use crate::model::{AnyAction, AnyModel, AnyState, Order, OrderedModel, Unsteady};
use crate::results::Step;
use crate::results::steps_text::UNSTYLED;
use crate::runtime::panics::{Caught, isolate};
use proofmark_vocabulary::{Describe, Model, Value};
use serde::{Deserialize, Serialize};
use std::fmt::{Debug, Write as _};
use std::iter;

/// Question that the search asks the model about a state. Actions and claims are named by their indices.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Question {
    /// Makes a state again that was found before.
    State,
    /// Judges the state.
    Claim(usize),
    /// Lists the actions of the state.
    Actions,
    /// Takes an action.
    Action(usize),
    /// Judges the step by an action.
    Step { action: usize, claim: usize },
    /// Judges whether a behaviour may end in the state.
    End { claim: usize },
    /// Describes a counterexample that ends in the state, or in the step by the action.
    Counterexample { claim: usize, action: Option<usize> },
}

impl Question {
    /// Returns whether it is also asked about states that a limit keeps from being expanded.
    pub(crate) fn is_of_waiting(self) -> bool {
        matches!(self, Question::State | Question::Claim(_))
    }

    /// Returns the claim that it is about.
    pub(crate) fn claim(self) -> Option<usize> {
        match self {
            Question::Claim(claim)
            | Question::Step { claim, .. }
            | Question::End { claim }
            | Question::Counterexample { claim, .. } => Some(claim),
            Question::State | Question::Actions | Question::Action(_) => None,
        }
    }
}

/// A panic of the model while it was asked about a state.
#[derive(Serialize, Deserialize)]
pub(crate) struct Panicked {
    /// Number of the state.
    pub(crate) number: u64,
    /// The state itself, where it is at hand.
    #[serde(skip)]
    pub(crate) state: Option<AnyState>,
    pub(crate) question: Question,
    pub(crate) panic: Caught,
}

/// A panic of the model and the text in front of its message.
#[derive(Debug)]
pub(crate) struct ModelPanic {
    context: String,
    panic: Caught,
    /// Whether the steps were not found again, because the model lists its actions in another order each time.
    pub(crate) is_unsteady: bool,
}

impl ModelPanic {
    /// Describes a panic that concerns no state.
    pub(crate) fn during(activity: &str, panic: Caught) -> Self {
        let mut text = Self { context: "the model panicked\n".to_owned(), panic, is_unsteady: false };
        text.add("while", activity);
        text
    }

    /// Describes a panic in the initial state of that index, before the state has a number.
    pub(crate) fn in_initial_state(model: OrderedModel<'_>, index: usize, panic: Caught) -> Self {
        let mut text = Self::during("examining an initial state", panic);
        if let Ok(Some(state)) = isolate(|| model.initial().into_iter().nth(index)) {
            text.add_lines("state", &UNSTYLED.state(&shown(model, &state)));
        }
        text
    }

    /// Describes a panic in a state that has a number; `property` is the one that was judged. Leaves out the steps if
    /// the model panics again on the way, and shows `Debug` texts if it panics over the words.
    pub(crate) fn in_state(
        model: OrderedModel<'_>,
        property: Option<&str>,
        log: &TraceLog,
        panicked: Panicked,
    ) -> Self {
        let made = isolate(|| match (Path::to(model, log, panicked.number)?, &panicked.state) {
            (path, Some(state)) if !equal(state, path.last()) => Err(Unsteady::new("a path leads to another state")),
            (path, _) => Ok(path),
        });
        let is_unsteady = matches!(made, Ok(Err(_)));
        let mut text = Self::on_path(model, property, made.ok().and_then(Result::ok).as_ref(), panicked);
        text.is_unsteady |= is_unsteady;
        text
    }

    /// Describes a panic in the last state of a path, if that is known.
    pub(crate) fn on_path(
        model: OrderedModel<'_>,
        property: Option<&str>,
        path: Option<&Path>,
        Panicked { state, question, panic, .. }: Panicked,
    ) -> Self {
        let mut text = Self { context: "the model panicked\n".to_owned(), panic, is_unsteady: false };
        if let Some(path) = path {
            text.add_steps(model, path);
        }
        let state = state.as_ref().or_else(|| path.map(Path::last));
        // A path without a step shows the state already.
        if let Some(state) = state
            && path.is_none_or(|path| path.length() > 1)
        {
            text.add_state(model, state);
        }
        let action = state.and_then(|state| text.find_action(model, state, question));
        if let Some(action) = &action {
            text.add("action", &words(model.any, action));
        }
        if let Some(property) = property {
            text.add("property", property);
        }
        match question {
            Question::State => text.add("while", "recomputing a state"),
            Question::Actions if action.is_none() => text.add("while", "listing the actions"),
            Question::Action(_) if action.is_none() => text.add("while", "taking an action"),
            Question::Counterexample { .. } => text.add("while", "describing the counterexample"),
            _ => {}
        }
        text
    }

    /// Describes a panic at the end of a path, while `action` was taken or `property` was judged. Without either, the
    /// actions were being listed.
    pub(crate) fn after(
        model: OrderedModel<'_>,
        path: &Path,
        action: Option<AnyAction>,
        property: Option<&str>,
        panic: Caught,
    ) -> Self {
        let mut text = Self { context: "the model panicked\n".to_owned(), panic, is_unsteady: false };
        text.add_steps(model, path);
        if path.length() > 1 {
            text.add_state(model, path.last());
        }
        let action = match (action, property) {
            (None, None) => text.find_action(model, path.last(), Question::Actions),
            (action, _) => action,
        };
        if let Some(action) = &action {
            text.add("action", &words(model.any, action));
        }
        match property {
            Some(property) => text.add("property", property),
            None if action.is_none() => text.add("while", "listing the actions"),
            None => {}
        }
        text
    }

    /// Adds the steps, unless the model does not take them again.
    fn add_steps(&mut self, model: OrderedModel<'_>, path: &Path) {
        let budget = StateBudget::new(path.length(), &shown(model, path.last()));
        let mut states = path.steps();
        let until_panic = iter::from_fn(|| isolate(|| states.next()).ok().flatten());
        let mut steps = Vec::with_capacity(path.length());
        for step in display_states(until_panic, Some(budget), |state| shown(model, state)) {
            let action = step.action.map(|action| words(model.any, action));
            steps.push(Step { action, kind: None, state: step.value });
        }
        if steps.len() == path.length() {
            self.add_lines("steps", &UNSTYLED.excerpt(&steps, None));
        }
    }

    /// Adds a state, unless it is too large to show.
    fn add_state(&mut self, model: OrderedModel<'_>, state: &AnyState) {
        self.add_lines("state", &UNSTYLED.state(&unless_too_large(shown(model, state))));
    }

    /// Returns the action that the question is about.
    fn find_action(&mut self, model: OrderedModel<'_>, state: &AnyState, question: Question) -> Option<AnyAction> {
        match question {
            Question::Action(index) => self.find_panicking(model, state, Some(index)),
            // To sort the actions is to take them.
            Question::Actions if model.order == Order::Sorted => self.find_panicking(model, state, None),
            Question::Step { action, .. } | Question::Counterexample { action: Some(action), .. } => {
                nth(model, state, action)
            }
            _ => None,
        }
    }

    /// Finds the action that panics when it is taken: that of the index, if the model lists its actions in the same
    /// order each time, else the first in the order of their words, whose own panic is kept then.
    fn find_panicking(&mut self, model: OrderedModel<'_>, state: &AnyState, index: Option<usize>) -> Option<AnyAction> {
        if let Some(index) = index {
            let is_steady = isolate(|| model.actions(state) == model.actions(state));
            if is_steady.is_ok_and(|is_steady| is_steady) {
                return nth(model, state, index);
            }
            self.is_unsteady = true;
        }
        let actions = isolate(|| OrderedModel { order: Order::Listed, ..model }.actions(state)).unwrap_or_default();
        let panicking = actions.into_iter().filter_map(|action| {
            let panic = isolate(|| model.any.next_state(state, action.clone())).err()?;
            Some((words(model.any, &action), panic, action))
        });
        let (_, panic, action) = panicking.min_by(|(one, ..), (other, ..)| one.cmp(other))?;
        self.panic = panic;
        Some(action)
    }

    fn add(&mut self, label: &str, text: &str) {
        let _ = writeln!(self.context, "  {label}: {text}");
    }

    fn add_lines(&mut self, label: &str, lines: &[String]) {
        let _ = writeln!(self.context, "  {label}:");
        for line in lines {
            let _ = writeln!(self.context, "    {line}");
        }
    }

    /// Panics with the whole text.
    pub(crate) fn pass_on(self) -> ! {
        self.panic.pass_on(&format!("{}  panic: ", self.context))
    }
}

/// The action of that index, if the model still lists one.
fn nth(model: OrderedModel<'_>, state: &AnyState, index: usize) -> Option<AnyAction> {
    isolate(|| model.actions(state)).ok()?.into_iter().nth(index)
}

/// The action in words, or its `Debug` text if the model panics over the words.
fn words(model: &AnyModel, action: &AnyAction) -> String {
    isolate(|| model.action_in_words(action)).unwrap_or_else(|_| debug(action))
}

/// The state as a counterexample shows it, or its `Debug` text if the model panics over its fields.
fn shown(model: OrderedModel<'_>, state: &AnyState) -> Value {
    isolate(|| model.order.shown(model.any.value(state))).unwrap_or_else(|_| Value::Text(debug(state)))
}

fn debug(value: &impl Debug) -> String {
    isolate(|| format!("{value:?}")).unwrap_or_else(|_| "(its `Debug` panics)".to_owned())
}
