//! Parses JSON into [`Value`]s.

use crate::Value;
use serde_json::Value as Json;

/// Returns whether the text starts with `{"name":`.
pub(super) fn is_object(text: &str) -> bool {
    let name = text.strip_prefix('{').and_then(|rest| rest.trim_start().strip_prefix('"'));
    name.and_then(|name| name.split_once('"')).is_some_and(|(_, rest)| rest.trim_start().starts_with(':'))
}

/// Returns the first value of the text, and its length in bytes.
pub(super) fn first(text: &str) -> Result<(Value, usize), String> {
    let mut values = serde_json::Deserializer::from_str(text).into_iter::<Json>();
    match values.next() {
        Some(Ok(value)) => Ok((convert(&value), values.byte_offset())),
        Some(Err(error)) if !error.is_eof() => Err(format!("invalid JSON: {error} of this event")),
        _ => Err("the history is cut off".to_owned()),
    }
}

fn convert(json: &Json) -> Value {
    match json {
        Json::Null => Value::NIL,
        Json::Bool(value) => (*value).into(),
        Json::Number(number) => number.as_i64().map_or_else(|| Value::number(&number.to_string()), Value::from),
        Json::String(text) => text.as_str().into(),
        Json::Array(items) => Value::list(items.iter().map(convert)),
        Json::Object(fields) => Value::map(fields.iter().map(|(name, value)| (name.as_str(), convert(value)))),
    }
}
