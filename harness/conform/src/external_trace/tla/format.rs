//! Reads the lines of a TLA+ trace.

use super::matching::Matcher;
use super::update::Update;
use crate::external_trace::line::wrong_field;
use crate::external_trace::search::variables;
use crate::external_trace::{Event, FileError, Format, GeneralFormat, Input, Line, Wrong, is_misspelling, json_object};
use proofmark_check::AnyModel;
use proofmark_input::names::InputError;
use proofmark_vocabulary::{Describe, Value};
use serde::Deserialize;
use serde_json::{Map, Value as Json};
use std::collections::BTreeMap;

/// The only node of a trace. The format does not name the processes.
pub(super) const NODE: &str = "program";
/// The name of a step that changes nothing.
pub(super) const STUTTERING: &str = "Stuttering";
/// The name with which a program logs that it has failed.
const EXCEPTION: &str = "__exception";
/// The fields of a line that are not variables.
const FIELDS: [&str; 6] = ["event", "event_args", "clock", "logger", "sender", "desc"];
/// Number of lines of a file that decide its format.
const FIRST_LINES: usize = 10_000;

/// A step of the program.
pub(super) struct TlaLine {
    /// The name of the action, as an event of the general format.
    pub(super) event: Event,
    pub(super) arguments: Vec<Value>,
    /// The updates of each variable, by its name in the model.
    pub(super) updates: Vec<(String, Vec<Update>)>,
    pub(super) clock: Option<u64>,
}

/// The format, with the names of a model.
pub(super) struct TlaFormat {
    model: String,
    kinds: &'static [&'static str],
    variables: Vec<String>,
    matcher: Matcher,
}

/// Returns whether the inputs are a TLA+ trace. A log in the general format may have other lines with a field `event`.
pub(crate) fn recognises(inputs: &[Input<'_>]) -> Result<bool, FileError> {
    let mut has_event = false;
    for input in inputs {
        let mut lines = input.lines()?;
        while let Some((_, line)) = lines.next_line()?.filter(|(number, _)| *number <= FIRST_LINES) {
            let fields: Map<String, Json> = serde_json::from_str(line).unwrap_or_default();
            if fields.values().any(is_updates) {
                return Ok(true);
            }
            if matches!(GeneralFormat::default().read(line), Ok(Line::Event(_))) {
                return Ok(false);
            }
            has_event |= fields.get("event").is_some_and(Json::is_string) && has_only_own_fields(&fields);
        }
    }
    Ok(has_event)
}

impl TlaFormat {
    pub(super) fn new(name: &str, model: &AnyModel) -> Self {
        let matcher = Matcher { synonyms: model.synonyms(), ..Matcher::default() };
        Self { model: name.to_owned(), kinds: model.action_kinds(), variables: variables(model), matcher }
    }

    fn variable(&self, name: &str) -> Option<&String> {
        let known = || self.variables.iter();
        known().find(|known| *known == name).or_else(|| known().find(|known| self.matcher.same_name(name, known)))
    }

    fn is_action(&self, name: &str) -> bool {
        self.kinds.is_empty() || name == STUTTERING || self.kinds.iter().any(|kind| self.matcher.same_name(name, kind))
    }

    /// Returns whether a line is meant as a step. Other lines of a log may have a field `event` too.
    fn is_step(&self, fields: &Map<String, Json>) -> bool {
        let event = fields.get("event").and_then(Json::as_str);
        let is_near = |name| self.kinds.iter().any(|kind| is_misspelling(name, kind));
        let has_own_field = ["event_args", "clock"].iter().any(|name| fields.contains_key(*name));
        // A plain model has no list of actions, so any name may be one.
        let is_of_a_logger =
            self.kinds.is_empty() && ["level", "msg", "message"].iter().any(|name| fields.contains_key(*name));
        has_only_own_fields(fields)
            || event.is_some_and(|name| has_own_field || name == EXCEPTION || is_near(name))
            || event.is_some_and(|name| self.is_action(name) && !is_of_a_logger)
            || fields.iter().any(|(name, json)| is_updates(json) || (json.is_array() && self.variable(name).is_some()))
    }

    fn updates(&self, name: &str, json: Json) -> Result<(String, Vec<Update>), String> {
        let known = self.variables.iter().map(String::as_str);
        let unknown = || InputError::unknown(&format!("variable of {}", self.model), name, known).to_string();
        let variable = self.variable(name).ok_or_else(unknown)?;
        let updates = Vec::<Update>::deserialize(json).map_err(|error| format!("field `{name}`: {error}"))?;
        match updates.iter().find(|update| !update.has_its_arguments()) {
            Some(update) => Err(format!("`{name}{update}` lacks an argument")),
            None => Ok((variable.clone(), updates)),
        }
    }

    /// Adds a field of a line to a step.
    fn add_field(&self, step: &mut TlaLine, name: &str, json: Json) -> Result<(), String> {
        match (name, json) {
            ("event", Json::String(action)) if action == EXCEPTION => {
                return Err("the program has logged an exception here, so its trace is not valid".to_owned());
            }
            ("event", Json::String(action)) if self.is_action(&action) => step.event.action = Some(action),
            ("event", Json::String(action)) => {
                let kinds = self.kinds.iter().copied();
                return Err(InputError::unknown(&format!("action of {}", self.model), &action, kinds).to_string());
            }
            ("event_args", Json::Array(arguments)) => step.arguments = arguments.into_iter().map(value_of).collect(),
            ("clock", Json::Number(clock)) if clock.is_u64() => step.clock = clock.as_u64(),
            ("event", _) => return Err("`event` must be the name of an action".to_owned()),
            ("event_args", _) => return Err("`event_args` must be a list".to_owned()),
            ("clock", _) => return Err("`clock` must be a whole number that is not negative".to_owned()),
            (_, json) if is_updates(&json) => step.updates.push(self.updates(name, json)?),
            _ if FIELDS.contains(&name) => {}
            (_, json) if self.variable(name).is_some() => step.updates.push(self.updates(name, json)?),
            _ => {}
        }
        Ok(())
    }
}

impl Format for TlaFormat {
    type Event = TlaLine;
    type Node = Value;
    type Message = Value;

    const EXPECTED: &'static str = "a step of a TLA+ trace is a line such as {\"event\":\"Commit\"}";

    fn read(&self, line: &str) -> Result<Line<TlaLine>, Wrong> {
        let Some(fields) = json_object(line, &["event", "op"])? else { return Ok(Line::Other) };
        if fields.get("trace").is_some_and(Json::is_u64) && fields.contains_key("model") {
            return Ok(Line::Header);
        }
        let is_foreign = |name: &str| !FIELDS.contains(&name) && self.variable(name).is_none();
        for known in FIELDS[..3].iter().filter(|known| !fields.contains_key(**known)) {
            let is_meant =
                |(name, json): &(&String, &Json)| is_foreign(name) && fits(known, json) && is_misspelling(name, known);
            if let Some((name, _)) = fields.iter().find(is_meant) {
                return Err(wrong_field(line, name, format!("unknown field `{name}`; did you mean `{known}`?")));
            }
        }
        if !self.is_step(&fields) {
            return Ok(Line::Other);
        }
        let event = Event { node: NODE.into(), action: None, state: BTreeMap::new(), received: None, sent: Vec::new() };
        let mut step = TlaLine { event, arguments: Vec::new(), updates: Vec::new(), clock: None };
        for (name, json) in fields {
            self.add_field(&mut step, &name, json).map_err(|why| wrong_field(line, &name, why))?;
        }
        Ok(Line::Event(step))
    }

    fn node(step: &TlaLine) -> &Value {
        &step.event.node
    }

    fn sent(_: &TlaLine) -> &[Value] {
        &[]
    }

    fn received(_: &TlaLine) -> Option<&Value> {
        None
    }
}

/// Returns whether a value has the type of a field.
fn fits(field: &str, json: &Json) -> bool {
    match field {
        "event" => json.is_string(),
        "event_args" => json.is_array(),
        _ => json.is_u64(),
    }
}

fn has_only_own_fields(fields: &Map<String, Json>) -> bool {
    fields.keys().all(|name| FIELDS.contains(&name.as_str()))
}

fn is_updates(json: &Json) -> bool {
    json.get(0).is_some_and(|update| {
        update.get("op").is_some() && update.get("args").is_some() && update.get("path").is_some()
    })
}

/// Returns JSON as a value. Unlike in ITF, no object has a special meaning.
pub(super) fn value_of(json: Json) -> Value {
    match json {
        Json::Null => "null".into(),
        Json::Bool(truth) => truth.into(),
        Json::Number(number) => number.as_i64().map_or_else(|| number.to_string().into(), Value::Integer),
        Json::String(text) => text.into(),
        Json::Array(members) => Value::list(members.into_iter().map(value_of)),
        Json::Object(fields) => Value::fields(fields.into_iter().map(|(name, field)| (name, value_of(field)))),
    }
}
