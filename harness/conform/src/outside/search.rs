//! Follows a trace through any model, by a search for the steps between its events.
//!
//! An event may name the action that it is. Then actions of that name happen only at events. All other actions may
//! happen at any time, unrecorded. So a trace can leave out as much as it likes: it is a behaviour of the model if some
//! behaviour has the recorded events in their order.
//!
//! The first pass keeps the states that the fewest unrecorded steps lead to. If they do not explain the whole trace, the
//! second pass keeps all.

use super::event::Event;
use super::shown::{MOST_SHOWN, beside};
use super::{Causality, Events, FileError, Followed, GeneralFormat, Input, Ordered, Place, Source, Stream};
use crate::links::Link;
use crate::outcome::{ConformVerdict, Conformance, FoundDivergence};
use crate::trace::{Allowed, Difference};
use proofmark_check::distinct::Distinct;
use proofmark_check::state_text::structured;
use proofmark_check::{AnyAction, AnyModel, AnyState};
use proofmark_input::names::InputError;
use proofmark_vocabulary::{Describe, Model, Value};
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Instant;

/// Decides whether a trace is a behaviour of a model, within so many states.
///
/// # Errors
/// If a file is no such trace, or names an action or a variable that the model does not have.
pub fn follow(name: &str, model: &AnyModel, sources: &[Source<'_>], states: usize) -> Result<Followed, FileError> {
    follow_inputs(name, model, &Source::inputs(sources), states)
}

/// Decides like [`follow`], for inputs of any size.
///
/// # Errors
/// If an input is no such trace, or names an action or a variable that the model does not have.
pub fn follow_inputs(name: &str, model: &AnyModel, inputs: &[Input<'_>], states: usize) -> Result<Followed, FileError> {
    let started = Instant::now();
    let initial = model.init_states();
    let (variables, kinds) = (variables(model, &initial), model.action_kinds());
    let (mut recorded, mut known) = (BTreeSet::new(), BTreeSet::new());
    let format = GeneralFormat::new(kinds.iter().copied(), variables.iter().map(String::as_str));
    let stream = Stream::scan(format, inputs, |_, event| {
        check_names(name, &variables, kinds, &event).map_err(|error| error.to_string())?;
        recorded.extend(event.action.as_deref().map(|action| kind_of(action).to_owned()));
        known.extend(event.state.keys().map(|path| variable(path).to_owned()));
        Ok(())
    })?;
    let mut search = Search::new(model, &recorded, states);
    let mut end = search.pass(stream.events(), &initial, false)?;
    if end.is_some() {
        search = Search::new(model, &recorded, states);
        end = search.pass(stream.events(), &initial, true)?;
    }
    let mut found = Conformance::begun(name, Link::L2, 1, stream.count() as u64);
    if let Some(End { at, place, event, nearest, limit }) = &end {
        search.is_cut |= limit.is_some();
        found.verdict = if search.is_cut { ConformVerdict::Incomplete } else { ConformVerdict::Diverged };
        let why = match limit {
            Some(limit) => limit.clone(),
            None if search.is_cut => format!("no explanation among {states} states; there may be one among more"),
            None => nearest.why(),
        };
        found.divergence = Some(FoundDivergence {
            at: place.in_inputs(inputs),
            property: "every event is explained".to_owned(),
            evidence: event.action.clone().unwrap_or_else(|| "state".to_owned()),
            event: Some(event.to_string()),
            explanation: Some(why),
            events: *at,
            ..FoundDivergence::default()
        });
    }
    found.witnessed = std::mem::take(&mut search.witnessed);
    found.seconds = started.elapsed().as_secs_f64();
    let missing = variables.iter().filter(|variable| !known.contains(*variable));
    let mut followed = Followed::new(found, missing.cloned().collect());
    followed.beside = Some(beside(&search, stream.nodes(), &initial, end));
    followed.skipped = stream.skipped();
    Ok(followed)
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

/// Returns the names of the variables of a model.
pub(super) fn variables(model: &AnyModel, initial: &[AnyState]) -> Vec<String> {
    match initial.first().map(|state| value(model, state)) {
        Some(Value::Record(fields)) => fields.into_keys().collect(),
        _ => Vec::new(),
    }
}

/// Returns a state as a value. A plain model has only its `Debug` text.
pub fn value(model: &AnyModel, state: &AnyState) -> Value {
    match model.value(state) {
        Value::Text(text) => structured(&text),
        value => value,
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

/// Returns where a state differs from what an event has recorded.
fn differences(event: &Event, model: &AnyModel, state: &AnyState) -> Vec<Difference> {
    if event.state.is_empty() {
        return Vec::new();
    }
    let value = value(model, state);
    let differs = |(path, recorded): (&String, &Value)| {
        let allowed = at(&value, path).map_or_else(|| Value::from("nothing"), Cow::into_owned);
        // Log lines have only text.
        let is_same = allowed == *recorded || matches!(recorded, Value::Text(text) if *text == allowed.to_string());
        (!is_same).then(|| Difference::of_field(path, recorded.clone(), allowed))
    };
    event.state.iter().filter_map(differs).collect()
}

pub(super) struct Search<'a> {
    pub(super) model: &'a AnyModel,
    /// The names of the actions that happen only at events.
    recorded: &'a BTreeSet<String>,
    /// Number of states that may still be visited.
    left: usize,
    pub(super) is_cut: bool,
    witnessed: BTreeMap<&'static str, u64>,
    /// The states that are possible after each of the latest events.
    pub(super) latest: VecDeque<Vec<Possible>>,
    /// The latest events.
    pub(super) events: VecDeque<Event>,
}

/// The first event that is not explained.
pub(super) struct End {
    /// Number of events before it.
    at: usize,
    place: Place,
    pub(super) event: Event,
    pub(super) nearest: Nearest,
    /// The limit of ordering that leaves it undecided.
    pub(super) limit: Option<String>,
}

/// A state that is possible after an event.
pub(super) struct Possible {
    pub(super) state: AnyState,
    /// Its place among the states before the event, and the actions that lead from there.
    pub(super) before: usize,
    pub(super) actions: Vec<AnyAction>,
}

/// The explanations of an event that were found so far.
struct Explanations<'a> {
    event: &'a Event,
    /// The states after it, each with how it is reached: from which state, and by which action.
    after: Distinct<AnyState>,
    ways: Vec<(usize, Option<AnyAction>)>,
    nearest: Nearest,
}

/// The states and steps that come nearest to explaining an event.
#[derive(Default)]
pub(super) struct Nearest {
    /// The state that differs least.
    pub(super) allowed: Option<Allowed>,
    /// Actions of its name that are not possible, with the reasons.
    refused: Vec<String>,
}

impl<'a> Search<'a> {
    fn new(model: &'a AnyModel, recorded: &'a BTreeSet<String>, left: usize) -> Self {
        let (latest, events) = (VecDeque::new(), VecDeque::new());
        Self { model, recorded, left, is_cut: false, witnessed: BTreeMap::new(), latest, events }
    }

    /// Explains the events up to the first that has no explanation, and returns that one.
    fn pass(
        &mut self,
        mut events: Events<'_, GeneralFormat>,
        initial: &[AnyState],
        keeps_all: bool,
    ) -> Result<Option<End>, FileError> {
        for at in 0.. {
            let Some(Ordered { place, event, causality }) = events.next().transpose()? else { break };
            if let Causality::Unknown(limit) = causality {
                return Ok(Some(End { at, place, event, nearest: Nearest::default(), limit: Some(limit) }));
            }
            let before: Vec<AnyState> = match self.latest.back() {
                Some(possible) => possible.iter().map(|possible| possible.state.clone()).collect(),
                None => initial.to_vec(),
            };
            match self.explain(&before, &event, keeps_all) {
                Ok(possible) => self.latest.push_back(possible),
                Err(nearest) => return Ok(Some(End { at, place, event, nearest, limit: events.doubt() })),
            }
            self.events.push_back(event);
            if self.latest.len() > MOST_SHOWN {
                self.latest.pop_front();
                self.events.pop_front();
            }
        }
        Ok(None)
    }

    /// Returns the states that are possible after an event.
    fn explain(&mut self, before: &[AnyState], event: &Event, keeps_all: bool) -> Result<Vec<Possible>, Nearest> {
        let mut found = Explanations { event, after: Distinct::of([]), ways: Vec::new(), nearest: Nearest::default() };
        // The states before it, and those to which steps without an event lead, each with the step.
        let mut reached = Distinct::of(before.iter().cloned());
        let mut steps: Vec<Option<(usize, AnyAction)>> = vec![None; reached.all().len()];
        let (mut next, mut end_of_level) = (0, steps.len());
        while next < reached.all().len() {
            if next >= end_of_level {
                if !keeps_all && !found.ways.is_empty() {
                    break;
                }
                end_of_level = reached.all().len();
            }
            if self.left == 0 {
                self.is_cut = true;
                break;
            }
            self.left -= 1;
            self.steps_from(next, &mut found, &mut reached, &mut steps);
            next += 1;
        }
        if found.ways.is_empty() {
            found.nearest.allowed = found.nearest.allowed.or_else(|| unchanged(self.model, before.first()?, event));
            return Err(found.nearest);
        }
        let ways = found.ways.into_iter().zip(found.after.into_vec());
        let possible: Vec<_> = ways.map(|((from, last), state)| possible(state, from, last, &steps)).collect();
        if let Some(action) = possible.first().and_then(|possible| possible.actions.last()) {
            let kind = self.model.action_kinds().get(self.model.action_kind(action));
            *self.witnessed.entry(kind.copied().unwrap_or("steps")).or_default() += 1;
        }
        Ok(possible)
    }

    /// Looks at the steps from a state: those that the event can be, and those that have no event.
    fn steps_from(
        &self,
        from: usize,
        found: &mut Explanations<'_>,
        reached: &mut Distinct<AnyState>,
        steps: &mut Vec<Option<(usize, AnyAction)>>,
    ) {
        let (model, of_event) = (self.model, found.event.action.as_deref());
        let state = reached.all()[from].clone();
        if of_event.is_none() {
            found.offer(model, from, None, state.clone());
        }
        let mut actions = Vec::new();
        model.actions(&state, &mut actions);
        for action in actions {
            let name = self.name(&action);
            let is_event = of_event.is_none_or(|of_event| is_called(&name, of_event));
            let is_hidden = !self.recorded.iter().any(|recorded| is_called(&name, recorded));
            if !is_event && !is_hidden {
                continue;
            }
            let Some(next) = model.next_state(&state, action.clone()) else {
                if of_event.is_some() && is_event {
                    found.nearest.refuse(model, &state, &action);
                }
                continue;
            };
            if is_event {
                found.offer(model, from, Some(&action), next.clone());
            }
            if is_hidden && reached.insert(next) as usize == steps.len() {
                steps.push(Some((from, action)));
            }
        }
    }

    /// Returns the name of an action: its kind or, for a plain model, its text.
    fn name(&self, action: &AnyAction) -> String {
        let kind = self.model.action_kinds().get(self.model.action_kind(action));
        kind.map_or_else(|| self.model.action_in_words(action), ToString::to_string)
    }
}

/// Returns a state with the way to it: from which state before the event, and by which actions.
fn possible(state: AnyState, from: usize, last: Option<AnyAction>, steps: &[Option<(usize, AnyAction)>]) -> Possible {
    let (mut before, mut actions): (_, Vec<_>) = (from, last.into_iter().collect());
    while let Some((earlier, action)) = &steps[before] {
        actions.insert(0, action.clone());
        before = *earlier;
    }
    Possible { state, before, actions }
}

/// Returns where the event differs from a state in which nothing happens.
fn unchanged(model: &AnyModel, state: &AnyState, event: &Event) -> Option<Allowed> {
    let differences = differences(event, model, state);
    (!differences.is_empty()).then(|| Allowed { actions: Vec::new(), value: value(model, state), differences })
}

impl Explanations<'_> {
    /// Adds the state that a step leads to, if it is as recorded.
    fn offer(&mut self, model: &AnyModel, from: usize, action: Option<&AnyAction>, state: AnyState) {
        let differences = differences(self.event, model, &state);
        if differences.is_empty() {
            if self.after.insert(state) as usize == self.ways.len() {
                self.ways.push((from, action.cloned()));
            }
            return;
        }
        let nearest = &mut self.nearest.allowed;
        if nearest.as_ref().is_none_or(|nearest| differences.len() < nearest.differences.len()) {
            let actions = action.map(|action| model.action_in_words(action)).into_iter().collect();
            *nearest = Some(Allowed { actions, value: value(model, &state), differences });
        }
    }
}

impl Nearest {
    /// Notes why a step is not possible.
    fn refuse(&mut self, model: &AnyModel, state: &AnyState, action: &AnyAction) {
        let Some(guard) = model.refusal(state, action).filter(|_| self.refused.len() < MOST_REFUSED) else { return };
        let says = model.guard_says(guard).unwrap_or_default();
        let why = format!("not possible: {}: {says} ({guard})", model.action_in_words(action));
        if !self.refused.contains(&why) {
            self.refused.push(why);
        }
    }

    pub(super) fn why(&self) -> String {
        let allowed = self.allowed.iter().map(|allowed| {
            let differences: Vec<_> = allowed.differences.iter().map(ToString::to_string).collect();
            let after = allowed.actions.first().map_or("if nothing happens", String::as_str);
            format!("{after}: {}", differences.join("; "))
        });
        let all: Vec<_> = allowed.chain(self.refused.iter().cloned()).collect();
        if all.is_empty() { "the model has no such step here".to_owned() } else { all.join("; ") }
    }
}

/// Number of impossible steps that are shown.
const MOST_REFUSED: usize = 3;

/// Returns the kind of an action that a trace names: without its values, if it has the form `Complete(0, 2)`.
fn kind_of(action: &str) -> &str {
    let end = action.find(|next: char| !next.is_alphanumeric() && next != '_').unwrap_or(action.len());
    if action[end..].starts_with(['(', '{']) || action[end..].starts_with(" {") { &action[..end] } else { action }
}

/// Returns whether an action has that name. The text of a plain model's action begins with its name.
fn is_called(action: &str, name: &str) -> bool {
    let rest = action.strip_prefix(name);
    rest.is_some_and(|rest| !rest.starts_with(|next: char| next.is_alphanumeric() || next == '_'))
}
