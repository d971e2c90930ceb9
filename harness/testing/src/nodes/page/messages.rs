//! Shortens the long messages of a run, so that its events fit a screen.
//!
//! A library's message often has wrappers, addresses and many unused fields. A field is left out only if it tells nothing
//! in any message of the run.

use proofmark_vocabulary::{Message, Value};
use std::collections::{BTreeMap, BTreeSet};

/// Returns a shorter text for that of each message, or nothing if all are short.
pub(super) fn shorten(messages: &BTreeMap<Message, Value>) -> BTreeMap<&str, String> {
    if messages.keys().all(|message| message.text.len() <= SHORT) {
        return BTreeMap::new();
    }

    let mut telling = BTreeSet::new();
    for (message, value) in messages {
        add_telling_fields(message, value, &mut telling);
    }
    messages.iter().map(|(message, value)| (message.text.as_str(), text(value, &telling))).collect()
}

fn add_telling_fields<'a>(message: &Message, value: &'a Value, telling: &mut BTreeSet<&'a str>) {
    match value {
        Value::Record(fields) => {
            for (name, field) in fields {
                if !is_empty(field) && !is_address(message, name, field) {
                    telling.insert(name);
                }
                add_telling_fields(message, field, telling);
            }
        }
        Value::Variant(_, content) => add_telling_fields(message, content, telling),
        Value::List(items) => items.iter().for_each(|item| add_telling_fields(message, item, telling)),
        Value::Set(items) => items.iter().for_each(|item| add_telling_fields(message, item, telling)),
        Value::Boolean(_) | Value::Integer(_) | Value::Text(_) => {}
    }
}

fn is_empty(value: &Value) -> bool {
    match value {
        Value::Integer(number) => *number == 0,
        Value::Text(text) => ["None", "", "b\"\"", "[]", "{}"].contains(&text.as_str()),
        Value::List(items) => items.is_empty(),
        Value::Set(items) => items.is_empty(),
        _ => false,
    }
}

/// Returns whether a field names an end of the message's link. A library may number its nodes from 1.
fn is_address(message: &Message, name: &str, value: &Value) -> bool {
    let node = match name {
        "from" => Some(message.from),
        "to" => message.to,
        _ => None,
    };
    let Value::Integer(number) = value else { return false };
    node.is_some_and(|node| usize::try_from(*number).is_ok_and(|number| number == node || number == node + 1))
}

fn text(value: &Value, telling: &BTreeSet<&str>) -> String {
    let list =
        |items: &mut dyn Iterator<Item = &Value>| items.map(|it| text(it, telling)).collect::<Vec<_>>().join(", ");
    match value {
        Value::Variant(name, content) => match &**content {
            // As in `Vote(VoteRequest { .. })`, the struct only repeats the name of its variant.
            Value::Variant(inner, fields) if inner.starts_with(name) && matches!(**fields, Value::Record(_)) => {
                text(&Value::Variant(name.clone(), fields.clone()), telling)
            }
            Value::Record(fields) => match payload(fields, telling) {
                Some(payload) if name.ends_with("Message") || name.ends_with("Envelope") => text(payload, telling),
                Some(payload) => format!("{name}({})", text(payload, telling)),
                None => format!("{name} {}", text(content, telling)),
            },
            _ => format!("{name}({})", text(content, telling)),
        },
        Value::Record(fields) => {
            let kept = fields.iter().filter(|(name, _)| telling.contains(name.as_str()));
            let parts: Vec<_> = kept.map(|(name, field)| format!("{name}: {}", text(field, telling))).collect();
            format!("{{{}}}", parts.join(", "))
        }
        Value::List(items) => format!("[{}]", list(&mut items.iter())),
        Value::Set(items) => format!("{{{}}}", list(&mut items.iter())),
        Value::Text(text) => text.clone(),
        Value::Boolean(_) | Value::Integer(_) => value.to_string(),
    }
}

/// Returns the content of a struct that is only an envelope.
fn payload<'a>(fields: &'a BTreeMap<String, Value>, telling: &BTreeSet<&str>) -> Option<&'a Value> {
    let mut kept = fields.iter().filter(|(name, _)| telling.contains(name.as_str()));
    let (name, value) = kept.next()?;
    let is_envelope = kept.next().is_none() && ["msg", "message", "body", "payload"].contains(&name.as_str());
    if is_envelope { Some(value) } else { None }
}

/// The length up to which a message needs no shortening.
const SHORT: usize = 80;
