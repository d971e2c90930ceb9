//! Checks a trace against any model.
//!
//! An event of the general format may name the action that it is. Then actions of that name happen only at events. All
//! other actions are hidden: they may happen at any time. So a trace can leave out as much as it likes, and is a
//! behaviour of the model if some behaviour has the recorded events in their order.

use super::search::{Attempt, Hidden, Observation, Step, Steps, Valued, variables};
use super::{Causality, Event, FileError, GeneralFormat, Input, Ordered, Source, Stream, TraceResult, tla};
use crate::action_name::kind_of;
use crate::trace::Difference;
use proofmark_check::AnyModel;
use proofmark_input::names::InputError;
use proofmark_vocabulary::{Describe, Value};
use std::borrow::Cow;
use std::collections::BTreeSet;
use std::time::Instant;

/// Decides whether a trace is a behaviour of a model. The search visits about `states` states for any 1,000 events.
///
/// # Errors
/// If a file is no such trace, or names an action or a variable that the model does not have.
pub fn follow(name: &str, model: &AnyModel, sources: &[Source<'_>], states: usize) -> Result<TraceResult, FileError> {
    follow_inputs(name, model, &Source::inputs(sources), states)
}

/// Decides like [`follow`], for inputs of any size.
///
/// # Errors
/// If an input is no such trace, or names an action or a variable that the model does not have.
pub fn follow_inputs(
    name: &str,
    model: &AnyModel,
    inputs: &[Input<'_>],
    states: usize,
) -> Result<TraceResult, FileError> {
    let started = Instant::now();
    let check = if tla::recognises(inputs)? { tla::follow } else { follow_general };
    let mut followed = check(name, model, inputs, states)?;
    followed.found.seconds = started.elapsed().as_secs_f64();
    Ok(followed)
}

fn follow_general(name: &str, model: &AnyModel, inputs: &[Input<'_>], states: usize) -> Result<TraceResult, FileError> {
    let (variables, kinds) = (variables(model), model.action_kinds());
    let (mut actions, mut recorded) = (BTreeSet::new(), BTreeSet::new());
    let format = GeneralFormat::new(kinds.iter().copied(), variables.iter().map(String::as_str));
    let stream = Stream::scan(format, inputs, |_, event| {
        check_names(name, &variables, kinds, &event).map_err(|error| error.to_string())?;
        actions.extend(event.action.as_deref().map(|action| kind_of(action).to_owned()));
        recorded.extend(event.state.keys().map(|path| variable(path).to_owned()));
        Ok(())
    })?;
    let hidden = Hidden::all_but(model, actions);
    let attempt = Attempt::run(model, &hidden, states, &|| steps(&stream))?;
    let nodes: Vec<_> = stream.nodes().cloned().collect();
    let mut followed = attempt.into_result(name, inputs, stream.count(), &nodes, &recorded);
    followed.skipped = stream.skipped();
    Ok(followed)
}

fn steps<'a>(stream: &'a Stream<'a, GeneralFormat>) -> Steps<'a> {
    let mut events = stream.events();
    Box::new(std::iter::from_fn(move || {
        Some(events.next()?.map(|Ordered { place, event, causality }| match causality {
            Causality::Unknown(why) => Step { place, event: Box::new(event), doubt: Some(why), is_last: true },
            _ => Step { place, event: Box::new(event), doubt: events.doubt(), is_last: false },
        }))
    }))
}

impl Observation for Event {
    fn event(&self) -> &Event {
        self
    }

    fn differences(&self, _: &Valued<'_>, after: &Valued<'_>) -> Result<Vec<Difference>, String> {
        let differs = |(path, recorded): (&String, &Value)| {
            let allowed = at(after.value(), path).unwrap_or_else(|| Cow::Owned("nothing".into()));
            // Log lines have only text.
            let is_same =
                *allowed == *recorded || matches!(recorded, Value::Text(text) if *text == allowed.to_string());
            (!is_same).then(|| Difference::of_field(path, recorded.clone(), allowed.into_owned()))
        };
        Ok(self.state.iter().filter_map(differs).collect())
    }
}

/// Refuses variables and actions that the model does not have.
fn check_names(name: &str, known: &[String], kinds: &[&str], event: &Event) -> Result<(), InputError> {
    if let Some(path) = event.state.keys().find(|path| !known.iter().any(|known| known == variable(path))) {
        let known = known.iter().map(String::as_str);
        return Err(InputError::unknown(&format!("variable of {name}"), variable(path), known));
    }
    if let Some(path) = event.state.keys().find(|path| !closes_its_brackets(path)) {
        return Err(InputError::new(format!("invalid variable `{path}`: write it like `clients[1].holds`")));
    }
    match event.action.as_deref().filter(|action| !kinds.is_empty() && !kinds.contains(action)) {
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

/// Returns the part of a value at a path such as `clients[1].holds`. Of a set, it is whether the set has that member.
pub(super) fn at<'a>(value: &'a Value, path: &str) -> Option<Cow<'a, Value>> {
    let mut part = Cow::Borrowed(value);
    for name in path.split(['.', '[']).map(|name| name.trim_end_matches(']')) {
        let index = name.parse::<i64>();
        let inner = |value: &Value| match value {
            Value::Record(fields) => fields.get(name).cloned(),
            Value::List(members) => members.get(usize::try_from(index.clone().ok()?).ok()?).cloned(),
            Value::Set(members) => {
                let member = index.clone().map_or_else(|_| Value::from(name), Value::Integer);
                Some(members.contains(&member).into())
            }
            _ => None,
        };
        part = match part {
            Cow::Borrowed(Value::Record(fields)) => Cow::Borrowed(fields.get(name)?),
            part => Cow::Owned(inner(&part)?),
        };
    }
    Some(part)
}
