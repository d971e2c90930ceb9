//! Reads the values and actions of events, as serde writes them.

use proofmark_vocabulary::Value;
use serde::de::value::MapDeserializer;
use serde::de::{Deserialize, Deserializer, Error, MapAccess, SeqAccess, Unexpected, Visitor};
use serde_json::{Number, Value as Json};
use std::collections::BTreeMap;
use std::{fmt, iter};

/// A value in a trace. Unlike a stored [`Value`], it may contain `null` and any `u64`. Both become texts where
/// necessary, as they do in the values of a model.
pub(super) struct Recorded(pub(super) Value);

impl<'de> Deserialize<'de> for Recorded {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        from.deserialize_any(RecordedVisitor).map(Self)
    }
}

struct RecordedVisitor;

impl<'de> Visitor<'de> for RecordedVisitor {
    type Value = Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("null, a boolean, a whole number, a string, an array or an object")
    }

    fn visit_unit<E>(self) -> Result<Value, E> {
        Ok(NULL.into())
    }

    fn visit_bool<E>(self, truth: bool) -> Result<Value, E> {
        Ok(truth.into())
    }

    fn visit_i64<E>(self, number: i64) -> Result<Value, E> {
        Ok(number.into())
    }

    fn visit_u64<E>(self, number: u64) -> Result<Value, E> {
        Ok(i64::try_from(number).map_or_else(|_| number.to_string().into(), Value::Integer))
    }

    fn visit_str<E>(self, text: &str) -> Result<Value, E> {
        Ok(text.into())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut array: A) -> Result<Value, A::Error> {
        let mut members = Vec::new();
        while let Some(Recorded(member)) = array.next_element()? {
            members.push(member);
        }
        Ok(Value::List(members))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut object: A) -> Result<Value, A::Error> {
        let mut fields = BTreeMap::new();
        while let Some((name, Recorded(value))) = object.next_entry::<String, _>()? {
            fields.insert(name, value);
        }

        if is_number(&fields) {
            return Err(A::Error::invalid_type(Unexpected::Other("a fraction or a number beyond 64 bits"), &self));
        }

        // ITF writes sets and variants as objects.
        Ok(match (fields.len(), fields.get("#set"), fields.get("tag"), fields.get("value")) {
            (1, Some(Value::List(members)), ..) => Value::set(members.iter().cloned()),
            (2, _, Some(Value::Text(tag)), Some(content)) => Value::Variant(tag.clone(), Box::new(content.clone())),
            _ => Value::Record(fields),
        })
    }
}

/// Returns whether an object stands for a number. If any crate enables its feature `arbitrary_precision`, `serde_json`
/// passes on fractions as objects, in a private form that its own `Number` recognises.
fn is_number(fields: &BTreeMap<String, Value>) -> bool {
    let (1, Some((name, Value::Text(text)))) = (fields.len(), fields.first_key_value()) else { return false };
    let object = MapDeserializer::<_, serde_json::Error>::new(iter::once((name.as_str(), text.as_str())));
    text.parse::<f64>().is_ok() && Number::deserialize(object).is_ok()
}

/// Converts JSON to a value.
pub(super) fn value_of(json: Json) -> Result<Value, serde_json::Error> {
    json.deserialize_any(RecordedVisitor)
}

/// Reads a text that contains JSON.
pub(super) fn parse(text: &str) -> Option<Value> {
    serde_json::from_str(text).ok().map(|Recorded(value)| value)
}

/// Returns the name of the enum variant that an object stands for.
pub(super) fn variant_name(value: &Value) -> Option<&str> {
    match value {
        Value::Variant(name, _) => Some(name),
        Value::Record(fields) => match tags(fields).next() {
            Some((_, name)) => Some(name),
            None if fields.len() == 1 => fields.keys().next().map(String::as_str),
            None => None,
        },
        _ => None,
    }
}

/// Returns the fields that may be the tag of `#[serde(tag = "…")]`, each with its text.
pub(super) fn tags(fields: &BTreeMap<String, Value>) -> impl Iterator<Item = (&'static str, &str)> {
    ["type", "tag", "kind"].into_iter().filter_map(|tag| match fields.get(tag)? {
        Value::Text(name) => Some((tag, name.as_str())),
        _ => None,
    })
}

/// The text that stands for `null`.
pub(super) const NULL: &str = "none";
