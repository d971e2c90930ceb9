//! Checks a trace against any model.
//!
//! An event of the general format may name the action that it is. Then actions of that name happen only at events. All
//! other actions are hidden: they may happen at any time. So a trace can leave out as much as it likes, and is a
//! behaviour of the model if some behaviour has the recorded events in their order. The hidden steps of that behaviour
//! are *assumed*: the result counts them, and [`TraceOptions`] can forbid them.

use super::matching::Modelled;
use super::recorded::{parse, variant_name};
use super::search::{Attempt, Hidden, Observation, Step, Steps, Valued, variables, variables_of_first_states};
use super::{Causality, Event, FileError, GeneralFormat, Input, Ordered, Stream, TraceResult, tla};
use crate::action_name::{kind_of, same_words};
use crate::mismatch::Difference;
use proofmark_check::{AnyAction, AnyModel};
use proofmark_input::names::InputError;
use proofmark_vocabulary::{Describe, Value};
use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::fmt;
use std::time::Instant;

/// Options of the check of a trace.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct TraceOptions {
    /// Number of states that the search visits for any 1,000 events, approximately.
    pub max_states: usize,
    /// Whether actions that the trace never names may happen between its events. Turn this off for a trace that records
    /// every step.
    pub assume_steps: bool,
}

impl TraceOptions {
    /// Returns options that allow assumed steps.
    pub const fn new(max_states: usize) -> Self {
        Self { max_states, assume_steps: true }
    }
}

/// Decides whether a trace is a behaviour of a model.
///
/// # Errors
/// If an input is no such trace, or names an action or a variable that the model does not have.
pub fn follow(
    name: &str,
    model: &AnyModel,
    inputs: &[Input<'_>],
    options: &TraceOptions,
) -> Result<TraceResult, FileError> {
    let started = Instant::now();
    let mut followed = if tla::recognises(inputs)? {
        tla::follow(name, model, inputs, options.max_states)?
    } else {
        follow_general(name, model, inputs, options)?
    };
    followed.found.seconds = started.elapsed().as_secs_f64();
    Ok(followed)
}

fn follow_general(
    name: &str,
    model: &AnyModel,
    inputs: &[Input<'_>],
    options: &TraceOptions,
) -> Result<TraceResult, FileError> {
    let (variables, kinds) = (variables(model), model.action_kinds());
    let (mut actions, mut recorded) = (BTreeSet::new(), BTreeSet::new());
    let format = GeneralFormat::new(kinds.iter().copied(), variables.iter().map(String::as_str));
    let later_variables = LazyCell::new(|| variables_of_first_states(model));
    let stream = Stream::scan(format, inputs, |_, event| {
        let step = GeneralStep::new(event, kinds);
        check_names(name, &variables, kinds, &step)
            .or_else(|_| check_names(name, &later_variables, kinds, &step))
            .map_err(|error| error.to_string())?;
        actions.extend(step.action().map(|action| kind_of(action).to_owned()));
        recorded.extend(step.event.state.keys().map(|path| variable(path).to_owned()));
        Ok(())
    })?;
    let hidden = if options.assume_steps { Hidden::all_but(model, actions) } else { Hidden::None };
    let attempt = Attempt::run(model, &hidden, options.max_states, &|| steps(&stream, kinds))?;
    let nodes: Vec<_> = stream.nodes().cloned().collect();
    let mut followed = attempt.into_result(name, inputs, stream.count(), &nodes, &recorded);
    followed.skipped = stream.skipped();
    Ok(followed)
}

fn steps<'a>(stream: &'a Stream<'a, GeneralFormat>, kinds: &'a [&str]) -> Steps<'a> {
    let mut events = stream.events();
    Box::new(std::iter::from_fn(move || {
        Some(events.next()?.map(|Ordered { place, event, causality }| {
            let event = Box::new(GeneralStep::new(event, kinds));
            match causality {
                Causality::Unknown(why) => Step { place, event, doubt: Some(why), is_last: true },
                _ => Step { place, event, doubt: events.doubt(), is_last: false },
            }
        }))
    }))
}

/// An event whose action was read.
struct GeneralStep {
    event: Event,
    /// The name or text of the action. A kind of action has the model's spelling.
    name: Option<String>,
    /// The action with its arguments, if it is recorded as an enum variant.
    variant: Option<Value>,
}

impl GeneralStep {
    fn new(event: Event, kinds: &[&str]) -> Self {
        let text = event.action.as_deref();
        let variant = text.filter(|text| text.starts_with('{')).and_then(parse);
        let name = variant.as_ref().and_then(variant_name).or(text).map(|name| {
            let exact = kinds.iter().find(|kind| **kind == name);
            let kind = exact.or_else(|| kinds.iter().find(|kind| same_words(name.trim_matches('"'), kind)));
            kind.copied().unwrap_or(name).to_owned()
        });
        Self { event, name, variant }
    }
}

impl Observation for GeneralStep {
    fn event(&self) -> &Event {
        &self.event
    }

    fn action(&self) -> Option<&str> {
        self.name.as_deref()
    }

    fn select(&self, actions: &mut Vec<AnyAction>) {
        if let Some(variant) = &self.variant
            && let Some(name) = variant_name(variant)
        {
            actions.retain(|action| Modelled::of_debug_text(format!("{action:#?}")).has_arguments_of(variant, name));
        }
    }

    fn differences(&self, _: &Valued<'_>, after: &Valued<'_>) -> Result<Vec<Difference>, String> {
        let differs = |(path, recorded): (&String, &Value)| {
            let allowed = after.modelled().mismatch(path, recorded)?;
            Some(Difference::of_field(path, recorded.clone(), allowed))
        };
        Ok(self.event.state.iter().filter_map(differs).collect())
    }
}

impl fmt::Display for GeneralStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.event.fmt(f)
    }
}

/// Refuses variables and actions that the model does not have.
fn check_names(name: &str, known: &[String], kinds: &[&str], step: &GeneralStep) -> Result<(), InputError> {
    let event = &step.event;
    if let Some(path) = event.state.keys().find(|path| !known.iter().any(|known| known == variable(path))) {
        let known = known.iter().map(String::as_str);
        return Err(InputError::unknown(&format!("variable of {name}"), variable(path), known));
    }
    if let Some(path) = event.state.keys().find(|path| !closes_its_brackets(path)) {
        return Err(InputError::new(format!("invalid variable `{path}`: write it like `clients[1].holds`")));
    }
    match step.action().filter(|action| !kinds.is_empty() && !kinds.contains(action)) {
        Some(action) => Err(InputError::unknown(&format!("action of {name}"), action, kinds.iter().copied())),
        None => Ok(()),
    }
}

/// Returns the variable that a path begins with.
pub(super) fn variable(path: &str) -> &str {
    path.split(['.', '[']).next().unwrap_or(path)
}

fn closes_its_brackets(path: &str) -> bool {
    let closes = |part: &str| part.split_once(']').is_some_and(|(_, rest)| rest.is_empty() || rest.starts_with('.'));
    path.split('[').skip(1).all(closes)
}

#[cfg(test)]
mod tests;
