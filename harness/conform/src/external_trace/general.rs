//! Reads the lines of the general format: events as any program writes them, or as `tracing-subscriber` logs them.
//!
//! A skipped event can change the verdict either way. So a line that may be a damaged event is an error, and only a
//! line without any sign of an event is skipped. `docs/reference/traces.md` has examples.

use super::event::{Event, Header, VERSION};
use super::follow::variable;
use super::line::{Format, Line, json_object, parse_line, wrong_field};
use super::recorded::{Recorded, parse, value_of, variant_name};
use crate::action_name::variant_of;
use proofmark_check::internal::compact;
use proofmark_input::excerpt::Wrong;
use proofmark_input::names::is_misspelling;
use proofmark_vocabulary::Value;
use serde::Deserialize;
use serde_json::{Map, Value as Json};
use std::collections::BTreeMap;

/// The format that any program can write. The names of the model help to tell events from other lines.
#[derive(Clone, Debug, Default)]
pub struct GeneralFormat {
    /// The kinds of action. Empty if the model does not declare them.
    actions: Vec<String>,
    variables: Vec<String>,
}

/// A line that has a node, with its extra fields.
#[derive(Deserialize)]
struct Plain {
    node: Value,
    action: Option<Json>,
    state: Option<BTreeMap<String, Recorded>>,
    received: Option<Recorded>,
    sent: Option<Vec<Recorded>>,
    #[serde(flatten)]
    extra: Fields,
}

type Fields = Map<String, Json>;

impl Format for GeneralFormat {
    type Event = Event;
    type Node = Value;
    type Message = Value;

    const EXPECTED: &'static str = "an event is a line such as {\"node\":\"a\",\"action\":\"Start\"}, or a line of \
                                    tracing-subscriber's JSON with the target `proofmark`";

    fn read(&self, line: &str) -> Result<Line<Event>, Wrong> {
        // A shortcut, so that plain events are parsed only once. Lines of `tracing` usually start with `timestamp`.
        if !line.starts_with("{\"timestamp\"")
            && let Ok(plain) = serde_json::from_str::<Plain>(line)
            && !plain.extra.contains_key("target")
        {
            return self.plain(line, plain);
        }
        let Some(fields) = json_object(line, &FIELDS)? else { return Ok(Line::Other) };
        if is_of_tracing(&fields) {
            self.logged(line, fields)
        } else if fields.contains_key("node") {
            self.plain(line, parse_line(line)?)
        } else if is_header(&fields) {
            header(line)
        } else {
            self.without_node(line, &fields)
        }
    }

    fn node(event: &Event) -> &Value {
        &event.node
    }

    fn sent(event: &Event) -> &[Value] {
        &event.sent
    }

    fn received(event: &Event) -> Option<&Value> {
        event.received.as_ref()
    }
}

impl GeneralFormat {
    /// Returns the format for a model with these kinds of action and these variables. Events get the model's spelling
    /// of an action that differs only in letter case.
    pub fn new<'a>(actions: impl IntoIterator<Item = &'a str>, variables: impl IntoIterator<Item = &'a str>) -> Self {
        Self {
            actions: actions.into_iter().map(str::to_owned).collect(),
            variables: variables.into_iter().map(str::to_owned).collect(),
        }
    }

    fn plain(&self, line: &str, plain: Plain) -> Result<Line<Event>, Wrong> {
        let Plain { node, action, state, received, sent, extra } = plain;
        let present = [action.is_some(), state.is_some(), received.is_some(), sent.is_some()];
        let mut absent = FIELDS[1..].iter().zip(present).filter(|(_, is_present)| !is_present);
        if let Some((name, known)) = absent.find_map(|(known, _)| misspelling(&extra, known)) {
            return Err(misspelt(line, name, known));
        }
        if let Some(name) = extra.keys().find(|name| state.is_none() && self.is_variable(name)) {
            return Err(wrong_field(line, name, format!("`{name}` is a variable of the model; put it into `state`")));
        }
        if !present.contains(&true) && !extra.is_empty() {
            return Ok(Line::Other);
        }

        Ok(Line::Event(Event {
            node,
            action: action.map(|action| self.action_text(line, action)).transpose()?,
            state: compact::collect(state.into_iter().flatten().map(|(path, Recorded(value))| (path, value))),
            received: received.map(|Recorded(message)| message),
            sent: sent.into_iter().flatten().map(|Recorded(message)| message).collect(),
        }))
    }

    /// Returns the field `action` as an [`Event`] has it.
    fn action_text(&self, line: &str, action: Json) -> Result<String, Wrong> {
        match action {
            Json::String(text) => Ok(self.spelled(text)),
            variant if action_name(&variant).is_some() => Ok(variant.to_string()),
            _ => {
                let label = "field `action`: expected a name, or an enum variant such as {\"Write\":[1,2]}";
                Err(wrong_field(line, "action", label.to_owned()))
            }
        }
    }

    /// Skips a line that has no node, unless its other fields are those of an event.
    fn without_node(&self, line: &str, fields: &Fields) -> Result<Line<Event>, Wrong> {
        let exact = |known: &str| fields.get(known).is_some_and(|value| fits(known, value));
        let signs = FIELDS.iter().filter(|known| exact(known) || misspelling(fields, known).is_some()).count();
        let names_action = fields.get("action").and_then(action_name).is_some_and(|action| self.is_action(&action));
        let state = fields.get("state").and_then(Json::as_object);
        let names_variable = state.is_some_and(|state| state.keys().any(|name| self.is_variable(name)));
        let has_messages = exact("sent") || fields.get("received").is_some_and(Json::is_object);
        let has_nothing_else = fields.keys().all(|name| FIELDS.contains(&name.as_str()));
        if signs < 2 && !names_action && !names_variable && !has_messages && !has_nothing_else {
            return Ok(Line::Other);
        }
        Err(match misspelling(fields, "node") {
            Some((name, known)) => misspelt(line, name, known),
            None => wrong_field(line, "node", "missing field `node`".to_owned()),
        })
    }

    /// Reads a line of `tracing-subscriber`. Its fields mean what they mean to `proofmark_recorder::Layer`.
    fn logged(&self, line: &str, mut outer: Fields) -> Result<Line<Event>, Wrong> {
        let has_target = match outer.get("target").and_then(Json::as_str) {
            Some(TARGET) => true,
            Some(target) if is_misspelling(target, TARGET) => {
                return Err(wrong_field(line, target, format!("unknown target; did you mean `{TARGET}`?")));
            }
            Some(target) => return self.of_other_target(line, target, &outer),
            None => false,
        };
        // `span` is the innermost span, and `spans` starts with the outermost.
        let spans = outer.get("spans").and_then(Json::as_array).into_iter().flatten().rev();
        let of_span = outer.get("span").into_iter().chain(spans).find_map(|span| span.get("node")).cloned();
        let mut fields = if let Some(Json::Object(nested)) = outer.remove("fields") {
            nested
        } else {
            outer.retain(|name, _| !METADATA.contains(&name.as_str()));
            outer
        };
        fields.remove("message");
        let Some(node) = fields.remove("node").or(of_span) else {
            if !has_target {
                return self.without_node(line, &fields);
            }
            return Err(wrong_field(line, TARGET, "neither this event nor its spans have the field `node`".to_owned()));
        };
        let is_sign = |name: &String| {
            self.is_variable(name) || FIELDS[1..].iter().any(|known| name == known || is_misspelling(name, known))
        };
        if !has_target && !fields.keys().any(is_sign) {
            return Ok(Line::Other);
        }
        let value = |name: &str, json: Json| {
            logged_value(json).map_err(|error| wrong_field(line, name, format!("field `{name}`: {error}")))
        };
        if node.is_null() {
            return Err(wrong_field(line, "node", "field `node`: expected a name or a number".to_owned()));
        }
        let (node, state) = (value("node", node)?, BTreeMap::new());
        let mut event = Event { node, action: None, state, received: None, sent: Vec::new() };
        for (name, json) in fields {
            match (name.as_str(), value(&name, json)?) {
                ("action", variant @ (Value::Record(_) | Value::Variant(..))) => {
                    event.action = Some(self.action_text(line, serde_json::json!(variant))?);
                }
                ("action", action) => event.action = Some(self.spelled(action.to_string())),
                ("received", message) => event.received = Some(message),
                ("sent", Value::List(messages)) => event.sent = messages,
                ("sent", message) => event.sent = vec![message],
                ("state", Value::Record(state)) if !self.is_variable("state") => event.state.extend(state),
                (name, value) => drop(event.state.insert(name.trim_start_matches("r#").to_owned(), value)),
            }
        }
        Ok(Line::Event(event))
    }

    /// Skips a line of another target, unless it has a node and an action that the model declares.
    fn of_other_target(&self, line: &str, target: &str, outer: &Fields) -> Result<Line<Event>, Wrong> {
        let fields = outer.get("fields").and_then(Json::as_object).unwrap_or(outer);
        let action = fields.get("action").and_then(action_name).filter(|_| !self.actions.is_empty());
        if fields.contains_key("node") && action.is_some_and(|action| self.is_action(&action)) {
            let label = format!("this line has an action of the model, but its target is not `{TARGET}`");
            return Err(wrong_field(line, target, label));
        }
        Ok(Line::Other)
    }

    fn is_variable(&self, path: &str) -> bool {
        self.variables.iter().any(|known| known == variable(path))
    }

    /// Returns whether the model may have this action.
    fn is_action(&self, action: &str) -> bool {
        let kind = variant_of(action);
        self.actions.is_empty() || self.actions.iter().any(|known| known.eq_ignore_ascii_case(kind))
    }

    fn spelled(&self, action: String) -> String {
        let known = self.actions.iter().find(|known| known.eq_ignore_ascii_case(&action));
        known.filter(|known| **known != action).cloned().unwrap_or(action)
    }
}

/// Returns whether the fields have a layout of `tracing-subscriber`: nested in `fields`, or flattened.
fn is_of_tracing(fields: &Fields) -> bool {
    let has_node = fields.contains_key("node");
    let text = |name| fields.get(name).and_then(Json::as_str);
    let has_level = text("level").is_some_and(|level| ["TRACE", "DEBUG", "INFO", "WARN", "ERROR"].contains(&level));
    let is_nested = fields.get("fields").is_some_and(Json::is_object);
    let has_spans = fields.get("span").is_some_and(Json::is_object) || fields.get("spans").is_some_and(Json::is_array);
    // Other loggers have such levels too, and `target` is then an extra field. They have other names for these two.
    let has_level = has_level && !fields.contains_key("time") && !fields.contains_key("msg");
    text("target").is_some_and(|target| has_level || target == TARGET) || (!has_node && (is_nested || has_spans))
}

/// Returns the value of a field. `tracing` has no lists or records, so they are logged as JSON in a string. A string
/// that is logged with `?` has quotes.
fn logged_value(json: Json) -> Result<Value, serde_json::Error> {
    match json {
        Json::String(text) if text.starts_with(['[', '{', '"']) => Ok(parse(&text).unwrap_or(Value::Text(text))),
        json => value_of(json),
    }
}

/// Returns the text of an action, or the name of its enum variant.
fn action_name(action: &Json) -> Option<String> {
    match logged_value(action.clone()).ok()? {
        Value::Text(text) if action.is_string() => Some(text),
        variant => variant_name(&variant).or(action.as_str()).map(str::to_owned),
    }
}

/// Returns whether a line is meant as a header. Other lines may have a field `trace` too, with the ID of a request.
fn is_header(fields: &Fields) -> bool {
    let Some(version) = fields.get("trace") else { return false };
    version.as_u64().is_some_and(|version| version < 100)
        || ["model", "constants", "system"].iter().any(|name| fields.contains_key(*name))
}

fn header(line: &str) -> Result<Line<Event>, Wrong> {
    if parse_line::<Header>(line)?.trace == VERSION {
        return Ok(Line::Header);
    }
    let label = format!("field `trace`: this is version {VERSION}; use `conform --trace` for versions 1 and 2");
    Err(Wrong::new("unsupported version of the trace format", label, 0..line.len()))
}

/// Returns a field that may be meant as `known`, and `known`.
fn misspelling<'a>(fields: &'a Fields, known: &'a str) -> Option<(&'a str, &'a str)> {
    let (name, _) = fields.iter().find(|(name, value)| is_misspelling(name, known) && fits(known, value))?;
    Some((name, known))
}

/// Returns whether a value has the type of a field of events.
fn fits(known: &str, value: &Json) -> bool {
    match known {
        "node" => value.is_string() || value.is_i64(),
        "action" => action_name(value).is_some(),
        "state" => value.is_object(),
        "sent" => value.is_array() || value.is_object(),
        _ => true,
    }
}

fn misspelt(line: &str, name: &str, known: &str) -> Wrong {
    wrong_field(line, name, format!("unknown field `{name}`; did you mean `{known}`?"))
}

/// The fields of an event.
const FIELDS: [&str; 5] = ["node", "action", "state", "received", "sent"];

/// The target of events in a log of `tracing`.
const TARGET: &str = "proofmark";

/// The fields that `tracing-subscriber` writes next to those of a flattened event.
const METADATA: [&str; 9] =
    ["timestamp", "level", "target", "filename", "line_number", "span", "spans", "threadName", "threadId"];

#[cfg(test)]
mod tests;
