//! Counterexamples in ITF, the trace format of [Apalache's ADR 015], which Quint and others read too.
//!
//! A state that is a record becomes one variable for each field; any other state becomes the variable `state`. The
//! constants are parameters of the initial state. `#meta` has what ITF has no field for: what is violated, where it was
//! found, and the actions.
//!
//! The files are written for the strictest readers:
//!
//! | what | how it is written | because |
//! | --- | --- | --- |
//! | an integer | `{"#bigint": "3"}` | the ADR allows no JSON numbers since its revision of 2023-09-14 (Apalache 0.43) |
//! | `#meta` | texts, and the index of a state | the crate `itf` reads nothing else there |
//! | a variant | `{"tag": …, "value": {…}}` with a record; any other value is the record's only field, `value` | `itf-py` makes a named tuple of a variant |
//! | a variant whose tag is no identifier | `{"#tup": ["1a", …]}` | likewise |
//! | a record with a field whose name is no identifier | `{"#map": [["from", …], …]}` | likewise |
//!
//! They are read back without loss, and so are those of the first version.
//!
//! [Apalache's ADR 015]: https://apalache-mc.org/docs/adr/015adr-trace.html

mod read;

pub(crate) use read::read;

use proofmark_check::counterexample_file::Saved;
use proofmark_vocabulary::Value;
use serde_json::{Map, Value as Json, json};
use std::collections::{BTreeMap, BTreeSet};

/// Returns a kept counterexample as an ITF trace.
pub fn trace(saved: &Saved) -> Json {
    let fields = shared_fields(saved);
    let vars: BTreeSet<&str> = match &fields {
        Some(fields) => fields.clone(),
        None => BTreeSet::from([WHOLE]),
    };
    // A name cannot be both; the constants are then told by `#meta` alone.
    let clash = saved.constants.keys().any(|name| vars.contains(name.as_str()) || reserved(name));
    let params: Vec<_> = if clash { Vec::new() } else { saved.constants.iter().collect() };
    let states = saved.steps.iter().enumerate().map(|(at, step)| {
        let mut state = Map::new();
        let mut meta = json!({ "index": at });
        for (name, text) in [("action", &step.action), ("kind", &step.kind)] {
            if let Some(text) = text {
                meta[name] = json!(text);
            }
        }
        state.insert("#meta".into(), meta);
        if at == 0 {
            state.extend(params.iter().map(|(name, value)| ((*name).clone(), expression(value))));
        }
        match (&step.state, &fields) {
            (Value::Record(record), Some(_)) => {
                state.extend(record.iter().map(|(name, value)| (name.clone(), expression(value))));
            }
            (whole, _) => {
                state.insert(WHOLE.into(), expression(whole));
            }
        }
        Json::Object(state)
    });
    let states: Vec<_> = states.collect();
    let mut trace = json!({
        "#meta": meta(saved),
        "params": params.iter().map(|(name, _)| name).collect::<Vec<_>>(),
        "vars": vars,
        "states": states,
    });
    if let Some(start) = saved.back_to {
        trace["loop"] = json!(start);
    }
    trace
}

/// Returns the fields of `#meta`, all as strings.
fn meta(saved: &Saved) -> BTreeMap<&'static str, String> {
    let constants = serde_json::to_string(&saved.constants).unwrap_or_default();
    let mut meta = BTreeMap::from([
        ("format", "ITF".to_owned()),
        ("format-description", "https://apalache-mc.org/docs/adr/015adr-trace.html".to_owned()),
        ("version", VERSION.to_owned()),
        ("model", saved.model.clone()),
        ("bound", saved.bound.clone()),
        ("constants", constants),
    ]);
    // A path that was saved from the explorer need not violate anything.
    if saved.property.is_empty() {
        meta.insert("description", format!("a behaviour of {}", saved.model));
    } else {
        meta.insert("description", format!("`{}` of {} fails", saved.property, saved.model));
        meta.insert("property", saved.property.clone());
        meta.insert("kind", saved.kind.clone());
    }
    meta.extend(saved.mutant.clone().map(|mutant| ("mutant", mutant)));
    meta.extend(saved.explanation.clone().map(|why| ("explanation", why)));
    if !saved.run.is_empty() {
        meta.insert("run", serde_json::to_string(&saved.run).unwrap_or_default());
    }
    meta.extend(saved.symmetry.then(|| ("symmetry", "true".to_owned())));
    meta
}

/// Returns the fields of the states, if all are records with the same fields and none has a reserved name.
fn shared_fields(saved: &Saved) -> Option<BTreeSet<&str>> {
    let mut shared: Option<BTreeSet<&str>> = None;
    for step in &saved.steps {
        let Value::Record(record) = &step.state else { return None };
        let fields: BTreeSet<_> = record.keys().map(String::as_str).collect();
        if fields.iter().any(|name| reserved(name)) || shared.as_ref().is_some_and(|shared| *shared != fields) {
            return None;
        }
        shared = Some(fields);
    }
    // The variable `state` alone is always a whole state, also where that is a record with this field.
    shared.filter(|fields| *fields != BTreeSet::from([WHOLE]))
}

fn expression(value: &Value) -> Json {
    match value {
        Value::Boolean(value) => json!(value),
        Value::Integer(value) => json!({ "#bigint": value.to_string() }),
        Value::Text(value) => json!(value),
        Value::List(members) => members.iter().map(expression).collect(),
        Value::Set(members) => json!({ "#set": members.iter().map(expression).collect::<Vec<_>>() }),
        Value::Record(fields) => record(fields),
        Value::Variant(tag, value) if !is_identifier(tag) => json!({ "#tup": [tag, expression(value)] }),
        Value::Variant(tag, value) => match &**value {
            Value::Record(fields) if is_plain(fields) && !fields.keys().eq(["value"]) => {
                json!({ "tag": tag, "value": record(fields) })
            }
            other => json!({ "tag": tag, "value": { "value": expression(other) } }),
        },
    }
}

/// Returns a record, or a map with string keys if readers would misread the record.
fn record(fields: &BTreeMap<String, Value>) -> Json {
    if is_plain(fields) {
        return Json::Object(fields.iter().map(|(name, value)| (name.clone(), expression(value))).collect());
    }
    let pairs: Vec<_> = fields.iter().map(|(name, value)| json!([name, expression(value)])).collect();
    json!({ "#map": pairs })
}

/// Whether fields can be written as a record: each has an identifier for a name, and they are not those of a variant.
fn is_plain(fields: &BTreeMap<String, Value>) -> bool {
    fields.keys().all(|name| is_identifier(name)) && !fields.keys().eq(["tag", "value"])
}

/// Whether a name can be that of a field in the languages whose readers make types of records. Python's named tuples
/// have no field that begins with `_` or is a keyword.
fn is_identifier(name: &str) -> bool {
    name.starts_with(|first: char| first.is_ascii_alphabetic())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
        && !KEYWORDS.contains(&name)
}

fn reserved(name: &str) -> bool {
    name.starts_with('#')
}

/// The variable that holds a state without fields.
const WHOLE: &str = "state";

/// Version of the content of `#meta` and of the encoding of values.
const VERSION: &str = "2";

/// Python's keywords.
const KEYWORDS: [&str; 35] = [
    "False", "None", "True", "and", "as", "assert", "async", "await", "break", "class", "continue", "def", "del",
    "elif", "else", "except", "finally", "for", "from", "global", "if", "import", "in", "is", "lambda", "nonlocal",
    "not", "or", "pass", "raise", "return", "try", "while", "with", "yield",
];

#[cfg(test)]
mod tests;
