//! Deserializes JSON directly into events and [`Value`]s.

use super::{CUT_OFF, Record, TWO_TO_THE_63};
use crate::Value;
use serde_core::de::{Deserialize, Deserializer, Error, IgnoredAny, MapAccess, SeqAccess, Visitor};
use std::fmt;

/// Returns whether the text starts with `{"name":`.
pub(super) fn is_object(text: &str) -> bool {
    let name = text.strip_prefix('{').and_then(|rest| rest.trim_start().strip_prefix('"'));
    name.and_then(|name| name.split_once('"')).is_some_and(|(_, rest)| rest.trim_start().starts_with(':'))
}

/// Returns the object at the start of the text, and its length in bytes.
pub(super) fn first(text: &str) -> Result<(Record, usize), String> {
    let mut records = serde_json::Deserializer::from_str(text).into_iter();
    match records.next() {
        Some(Ok(record)) => Ok((record, records.byte_offset())),
        Some(Err(error)) if !error.is_eof() => Err(format!("invalid JSON: {error} of this event")),
        _ => Err(CUT_OFF.to_owned()),
    }
}

/// Returns the value of a text that is JSON.
pub(super) fn value(text: &str) -> Option<Value> {
    serde_json::from_str(text).ok().map(|Json(value)| value)
}

impl<'de> Deserialize<'de> for Record {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(Self::default())
    }
}

impl<'de> Visitor<'de> for Record {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut map: A) -> Result<Self, A::Error> {
        while let Some(Json(name)) = map.next_key()? {
            match name.as_text().and_then(|name| self.field(name)) {
                Some(field) => {
                    let Json(value) = map.next_value()?;
                    if !value.is_nil() {
                        *field = value;
                    }
                }
                None => IgnoredAny = map.next_value()?,
            }
        }
        Ok(self)
    }
}

struct Json(Value);

impl<'de> Deserialize<'de> for Json {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(ValueVisitor).map(Self)
    }
}

struct ValueVisitor;

impl<'de> Visitor<'de> for ValueVisitor {
    type Value = Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a value")
    }

    fn visit_unit<E>(self) -> Result<Value, E> {
        Ok(Value::NIL)
    }

    fn visit_bool<E>(self, value: bool) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_i64<E>(self, value: i64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_u64<E>(self, value: u64) -> Result<Value, E> {
        Ok(i64::try_from(value).map_or_else(|_| Value::number(&value.to_string()), Value::from))
    }

    /// An integer beyond 64 bits arrives here rounded, so different ones could become equal.
    fn visit_f64<E: Error>(self, value: f64) -> Result<Value, E> {
        if value.abs() >= TWO_TO_THE_63 {
            return Err(E::custom("a number this large would be rounded; write it as a string"));
        }
        Ok(Value::number(&format!("{value:?}")))
    }

    fn visit_str<E>(self, text: &str) -> Result<Value, E> {
        Ok(text.into())
    }

    /// Most elements of a history are in lists of integers, which are collected without a `Value` for each.
    fn visit_seq<A: SeqAccess<'de>>(self, mut seq: A) -> Result<Value, A::Error> {
        let mut ints = Vec::new();
        while let Some(Json(item)) = seq.next_element()? {
            if let Some(int) = item.as_int() {
                if ints.is_empty() {
                    ints.reserve(64);
                }
                ints.push(int);
                continue;
            }
            let mut items: Vec<Value> = ints.into_iter().map(Value::from).collect();
            items.push(item);
            while let Some(Json(item)) = seq.next_element()? {
                items.push(item);
            }
            return Ok(Value::take_list(&mut items, 0));
        }
        Ok(Value::ints(&ints))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Value, A::Error> {
        let mut entries = Vec::new();
        while let Some((Json(key), Json(value))) = map.next_entry()? {
            entries.push((key, value));
        }
        Ok(Value::map(entries))
    }
}
