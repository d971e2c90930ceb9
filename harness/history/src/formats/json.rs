//! Deserializes JSON directly into events and [`Value`]s.

use super::scratch::Scratch;
use super::{Record, SyntaxError};
use crate::Value;
use serde_core::de::value::MapDeserializer;
use serde_core::de::{Deserialize, DeserializeSeed, Deserializer, Error, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde_json::Number;
use std::sync::LazyLock;
use std::{fmt, iter};

/// Returns whether the text starts with `{"name":`.
pub(super) fn is_object(text: &str) -> bool {
    let name = text.strip_prefix('{').and_then(|rest| rest.trim_start().strip_prefix('"'));
    name.and_then(|name| name.split_once('"')).is_some_and(|(_, rest)| rest.trim_start().starts_with(':'))
}

/// Returns the object at the start of the text, and its length in bytes.
pub(super) fn first(text: &str, scratch: &mut Scratch) -> Result<(Record, usize), SyntaxError> {
    let mut deserializer = serde_json::Deserializer::from_str(text);
    let record = deserializer.deserialize_map(RecordVisitor(scratch));
    scratch.refuse_excess()?;
    let length = deserializer.into_iter::<IgnoredAny>().byte_offset();
    record.map(|record| (record, length)).map_err(|error| {
        // An ignored number that is cut off, such as `1.`, is reported as invalid.
        let is_cut_off = error.is_eof() || (length == text.len() && !text.ends_with('}'));
        if is_cut_off { SyntaxError::CutOff } else { format!("invalid JSON: {error} of this event").into() }
    })
}

/// Returns the value of a text that is JSON.
pub(super) fn value(text: &str, scratch: &mut Scratch) -> Option<Value> {
    scratch.reset();
    let mut deserializer = serde_json::Deserializer::from_str(text);
    let value = ValueVisitor(scratch).deserialize(&mut deserializer).ok()?;
    deserializer.end().ok()?;
    Some(value)
}

struct RecordVisitor<'a>(&'a mut Scratch);

impl<'de> Visitor<'de> for RecordVisitor<'_> {
    type Value = Record;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Record, A::Error> {
        let mut record = Record::default();
        while let Some(field) = map.next_key_seed(FieldVisitor(&mut record))? {
            match field {
                Some(field) => *field = map.next_value_seed(ValueVisitor(self.0))?,
                None => IgnoredAny = map.next_value()?,
            }
        }
        Ok(record)
    }
}

/// Finds the field that a key names.
struct FieldVisitor<'a>(&'a mut Record);

impl<'de, 'a> DeserializeSeed<'de> for FieldVisitor<'a> {
    type Value = Option<&'a mut Value>;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Self::Value, D::Error> {
        deserializer.deserialize_str(self)
    }
}

impl<'a> Visitor<'_> for FieldVisitor<'a> {
    type Value = Option<&'a mut Value>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a name")
    }

    fn visit_str<E>(self, name: &str) -> Result<Self::Value, E> {
        Ok(self.0.field(name))
    }
}

struct ValueVisitor<'a>(&'a mut Scratch);

impl<'de> DeserializeSeed<'de> for ValueVisitor<'_> {
    type Value = Value;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Value, D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for ValueVisitor<'_> {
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
        Ok(i64::try_from(value).map_or_else(|_| self.0.number(&value.to_string()), Value::from))
    }

    /// An integer beyond 64 bits arrives here rounded, so different ones could become equal.
    fn visit_f64<E: Error>(self, value: f64) -> Result<Value, E> {
        if value.abs() >= TWO_TO_THE_63 {
            return Err(E::custom("a number this large would be rounded; write it as a string"));
        }
        Ok(self.0.number(&format!("{value:?}")))
    }

    fn visit_str<E>(self, text: &str) -> Result<Value, E> {
        Ok(self.0.text(text))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut seq: A) -> Result<Value, A::Error> {
        let list = self.0.open().map_err(A::Error::custom)?;
        while let Some(item) = seq.next_element_seed(ValueVisitor(self.0))? {
            self.0.push(list, item).map_err(A::Error::custom)?;
        }
        Ok(self.0.list(list))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<Value, A::Error> {
        let map = self.0.open().map_err(A::Error::custom)?;
        while let Some(key) = entries.next_key_seed(ValueVisitor(self.0))? {
            let value = entries.next_value_seed(ValueVisitor(self.0))?;
            if let Some(number) = number_in_entry(&key, &value) {
                self.0.map(map).map_err(A::Error::custom)?;
                return self.visit_f64(number);
            }
            self.0.push(map, key).map_err(A::Error::custom)?;
            self.0.push(map, value).map_err(A::Error::custom)?;
        }
        self.0.map(map).map_err(A::Error::custom)
    }
}

/// Returns the number that an entry of a map stands for. If any crate enables its feature `arbitrary_precision`,
/// `serde_json` passes on fractions as maps, in a private form that its own `Number` recognises.
fn number_in_entry(key: &Value, value: &Value) -> Option<f64> {
    static ARE_FRACTIONS_MAPS: LazyLock<bool> =
        LazyLock::new(|| "0.50".parse::<Number>().is_ok_and(|number| number.to_string() == "0.50"));
    if !*ARE_FRACTIONS_MAPS {
        return None;
    }

    let map = MapDeserializer::<_, serde_json::Error>::new(iter::once((key.as_text()?, value.as_text()?)));
    Some(Number::deserialize(map).ok()?.as_f64().unwrap_or(f64::INFINITY))
}

/// The least number above all `i64`.
const TWO_TO_THE_63: f64 = 9_223_372_036_854_775_808.0;
