//! Checks traces in the format of the TLA+ trace validation tools: Cirstea, Kuppe, Loillier and Merz, *Validating Traces
//! of Distributed Programs Against TLA+ Specifications* (2024).
//!
//! Each line is exactly one step, so no action is hidden. It may name the action, give its arguments, and list updates
//! of variables. A variable with updates must have the value that they give; any other may change freely.

mod format;
mod matching;
#[cfg(test)]
mod tests;
mod update;

pub(super) use format::recognises;

use super::search::{Attempt, Hidden, Observation, Step, Steps, Valued, initial_value};
use super::{Event, FileError, Input, Ordered, Place, Skipped, Stream, TraceResult};
use crate::action_name::kind_of;
use crate::mismatch::Difference;
use format::{STUTTERING, TlaFormat, TlaLine};
use matching::{Matcher, Numbering, numbered_name};
use proofmark_check::internal::compact;
use proofmark_check::state_text::structured;
use proofmark_check::{AnyAction, AnyModel};
use proofmark_vocabulary::{Describe, Value};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::rc::Rc;

/// Number of events of a file that can be sorted by their clocks, which is done in memory.
const MOST_UNSORTED: usize = 200_000;
/// Number of prefixes of numbered names that are remembered. Random identifiers would fill the memory.
const MOST_PREFIXES: usize = 1_000;

/// Decides whether a trace is a behaviour of a model.
pub(super) fn follow(
    name: &str,
    model: &AnyModel,
    inputs: &[Input<'_>],
    states: usize,
) -> Result<TraceResult, FileError> {
    let trace = Trace::scan(name, model, inputs)?;
    let initial = Rc::new(initial_value(model));
    let attempt = |numbering| {
        let matcher = Rc::new(Matcher { numbering, synonyms: model.synonyms() });
        Attempt::run(model, &Hidden::None, states, &|| trace.steps(&matcher, &initial))
    };
    let mut best = attempt(Numbering::default())?;
    for numbering in trace.other_numberings() {
        if !best.has_succeeded() {
            best = best.or(attempt(numbering)?);
        }
    }
    let events = trace.files.iter().map(|file| file.stream.count()).sum();
    let mut followed = best.into_result(name, inputs, events, &[format::NODE.into()], &trace.variables);
    let skipped = trace.files.iter().filter_map(|file| file.stream.skipped());
    followed.skipped = skipped.reduce(|all, more| Skipped { lines: all.lines + more.lines, ..all });
    Ok(followed)
}

/// A trace whose lines were validated.
#[derive(Default)]
struct Trace<'a> {
    files: Vec<File<'a>>,
    /// Whether the lines have clocks. If not, they keep the order of the files.
    has_clocks: Option<bool>,
    /// The variables that have updates.
    variables: BTreeSet<String>,
    /// The smallest number in names such as `rm-1`, for each prefix.
    least_names: BTreeMap<String, i64>,
    /// The smallest index in a path.
    least_index: Option<i64>,
}

struct File<'a> {
    index: usize,
    stream: Stream<'a, TlaFormat>,
    is_sorted: bool,
}

type Lines<'a> = Box<dyn Iterator<Item = Result<(Place, TlaLine), FileError>> + 'a>;

impl<'a> Trace<'a> {
    fn scan(name: &str, model: &AnyModel, inputs: &'a [Input<'a>]) -> Result<Self, FileError> {
        let mut trace = Self::default();
        for (index, input) in inputs.iter().enumerate() {
            // A process may have logged nothing.
            if is_blank(input)? {
                continue;
            }
            let (mut clock, mut is_sorted) = (None, true);
            let stream = Stream::scan(TlaFormat::new(name, model), std::slice::from_ref(input), |_, line| {
                is_sorted &= std::mem::replace(&mut clock, line.clock) <= line.clock;
                if *trace.has_clocks.get_or_insert(line.clock.is_some()) != line.clock.is_some() {
                    return Err("either all lines must have a `clock`, or none".to_owned());
                }
                trace.note(&line);
                Ok(())
            })?;
            trace.files.push(File { index, stream, is_sorted });
        }
        let is_too_large = |file: &&File<'_>| !file.is_sorted && file.stream.count() > MOST_UNSORTED;
        if let Some(file) = trace.files.iter().find(is_too_large) {
            return Err(FileError::new(format!(
                "{} has more than {MOST_UNSORTED} events that are not in the order of their clocks; sort them, or pass \
                 one file for each process",
                inputs[file.index].name()
            )));
        }
        Ok(trace)
    }

    fn note(&mut self, line: &TlaLine) {
        line.arguments.iter().for_each(|value| self.note_names(value));
        for (variable, updates) in &line.updates {
            self.variables.insert(variable.clone());
            for update in updates {
                update.path.iter().chain(&update.args).for_each(|value| self.note_names(value));
                let indexes =
                    update.keys().filter_map(|key| if let Value::Integer(at) = key { Some(*at) } else { None });
                self.least_index = indexes.chain(self.least_index).min();
            }
        }
    }

    fn note_names(&mut self, value: &Value) {
        match value {
            Value::Text(name) => self.note_name(name),
            Value::List(members) => members.iter().for_each(|member| self.note_names(member)),
            Value::Record(fields) => {
                for (key, field) in fields {
                    self.note_name(key);
                    self.note_names(field);
                }
            }
            _ => {}
        }
    }

    fn note_name(&mut self, name: &str) {
        let Some((prefix, number)) = numbered_name(name) else { return };
        if let Some(least) = self.least_names.get_mut(prefix) {
            *least = number.min(*least);
        } else if self.least_names.len() < MOST_PREFIXES {
            self.least_names.insert(prefix.to_owned(), number);
        }
    }

    /// Returns the numberings that begin with 1 where the trace never has a 0.
    fn other_numberings(&self) -> Vec<Numbering> {
        let one_based = self.least_names.iter().filter(|(_, least)| **least > 0).map(|(prefix, _)| prefix.clone());
        let mut names = vec![BTreeSet::new(), one_based.collect()];
        names.dedup();
        let indexes = 0..=self.least_index.unwrap_or(0).clamp(0, 1);
        let with_index = |first_index| {
            names.clone().into_iter().map(move |one_based_names| Numbering { one_based_names, first_index })
        };
        indexes.flat_map(with_index).skip(1).collect()
    }

    /// Returns the lines of all files in the order of their clocks.
    fn steps(&'a self, matcher: &Rc<Matcher>, initial: &Rc<Value>) -> Steps<'a> {
        let clock = |line: &Result<(Place, TlaLine), _>| line.as_ref().ok()?.1.clock;
        let lines = |file: &'a File<'a>| -> Lines<'a> {
            let placed = |Ordered { place, event, .. }| (Place { file: file.index, ..place }, event);
            let lines = file.stream.events().map(move |ordered| ordered.map(placed));
            if file.is_sorted {
                return Box::new(lines);
            }
            let mut lines: Vec<_> = lines.collect();
            lines.sort_by_key(clock);
            Box::new(lines.into_iter())
        };
        let mut files: Vec<_> = self.files.iter().map(|file| lines(file).peekable()).collect();
        let (matcher, initial) = (Rc::clone(matcher), Rc::clone(initial));
        Box::new(std::iter::from_fn(move || {
            let heads = files.iter_mut().enumerate().filter_map(|(at, lines)| Some((clock(lines.peek()?), at)));
            let (_, earliest) = heads.min()?;
            Some(files[earliest].next()?.map(|(place, line)| {
                let event = Box::new(TlaStep { line, matcher: Rc::clone(&matcher), initial: Rc::clone(&initial) });
                Step { place, event, doubt: None, is_last: false }
            }))
        }))
    }
}

fn is_blank(input: &Input<'_>) -> Result<bool, FileError> {
    let mut lines = input.lines()?;
    while let Some((_, line)) = lines.next_line()? {
        if !line.trim().is_empty() {
            return Ok(false);
        }
    }
    Ok(true)
}

/// A line with what is needed to compare it with a step of the model.
struct TlaStep {
    line: TlaLine,
    matcher: Rc<Matcher>,
    initial: Rc<Value>,
}

impl TlaStep {
    /// Returns whether an action has the recorded arguments, which may be only the first of its own.
    fn has_arguments_of(&self, action: &AnyAction) -> bool {
        let (arguments, matcher) = (&self.line.arguments, &self.matcher);
        if arguments.is_empty() {
            return true;
        }
        let in_order = |parts: &[Value]| arguments.iter().zip(parts).all(|(one, part)| matcher.matches(one, part));
        let text = format!("{action:#?}");
        match structured(&text) {
            Value::Variant(_, content) => {
                in_order(std::slice::from_ref(&content)) || matches!(&*content, Value::List(parts) if in_order(parts))
            }
            // A record sorts its fields, but the text has them in their order.
            Value::Record(mut fields) => {
                let names = text.lines().filter_map(|line| Some(line.strip_prefix("    ")?.split_once(':')?.0));
                in_order(&names.filter_map(|name| fields.remove(name)).collect::<Vec<_>>())
            }
            _ => true,
        }
    }
}

impl Observation for TlaStep {
    fn event(&self) -> &Event {
        &self.line.event
    }

    fn may_stutter(&self) -> bool {
        self.action().is_none_or(|name| name == STUTTERING)
    }

    fn may_have_name_of(&self, model: &AnyModel, action: &AnyAction) -> bool {
        self.action().is_none_or(|name| match model.action_kinds().get(model.action_kind(action)) {
            Some(kind) => self.matcher.same_name(name, kind),
            None => self.matcher.same_name(name, kind_of(&format!("{action:?}"))),
        })
    }

    /// Without arguments, a step may be any of thousands of actions, and comparing a state is slow. The right action
    /// usually has the keys and values of the updates as its arguments.
    fn select(&self, actions: &mut Vec<AnyAction>) {
        actions.retain(|action| self.has_arguments_of(action));
        let updates = self.line.updates.iter().flat_map(|(_, updates)| updates);
        let recorded: BTreeSet<_> = compact::collect(updates.flat_map(|update| update.path.iter().chain(&update.args)));
        if !recorded.is_empty() {
            actions.sort_by_cached_key(|action| {
                let text = format!("{action:?}");
                let words = text.split(|next: char| !next.is_alphanumeric()).filter(|word| !word.is_empty());
                let parts: Vec<_> =
                    words.map(|word| word.parse().map_or_else(|_| word.into(), Value::Integer)).collect();
                recorded.iter().filter(|value| !parts.iter().any(|part| self.matcher.matches(value, part))).count()
            });
        }
    }

    fn differences(&self, before: &Valued<'_>, after: &Valued<'_>) -> Result<Vec<Difference>, String> {
        fn field<'a>(state: &'a Value, name: &str) -> Option<&'a Value> {
            if let Value::Record(fields) = state { fields.get(name) } else { None }
        }
        let mut differences = Vec::new();
        for (name, updates) in &self.line.updates {
            let (Some(old), Some(new)) = (field(before.value(), name), field(after.value(), name)) else {
                return Err(format!("this state of the model has no variable `{name}`"));
            };
            let mut recorded = old.clone();
            for update in updates {
                update.apply(&self.matcher, &mut recorded, field(&self.initial, name)).ok_or_else(|| {
                    format!("`{name}{update}` cannot be applied to {old}; check the model's constants and types")
                })?;
            }
            if !self.matcher.matches(&recorded, new) {
                differences.push(Difference::of_field(name, recorded, new.clone()));
            }
        }
        Ok(differences)
    }
}

/// Reads like `RMPrepare(rm-0), rm_state[rm-0] Update(prepared)`.
impl fmt::Display for TlaStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.action().unwrap_or("a step"))?;
        if !self.line.arguments.is_empty() {
            let arguments: Vec<_> = self.line.arguments.iter().map(ToString::to_string).collect();
            write!(f, "({})", arguments.join(", "))?;
        }
        let mut updates = self.line.updates.iter().flat_map(|(name, all)| all.iter().map(move |update| (name, update)));
        updates.try_for_each(|(name, update)| write!(f, ", {name}{update}"))
    }
}
