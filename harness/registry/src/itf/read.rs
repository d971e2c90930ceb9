//! Reads counterexamples in ITF.
//!
//! Files of the first version, which commit f218c26 wrote, differ as follows. `#meta` has no `version` and does not
//! record symmetry reduction; its `constants` is a JSON object, and its `mutant` a string or null. Integers below 2^53
//! are JSON numbers. The value of a variant is not wrapped in a record.

use super::WHOLE;
use crate::replay::Spans;
use proofmark_check::Step;
use proofmark_check::counterexample_file::{Run, SCHEMA, Saved};
use proofmark_input::excerpt::{Wrong, describe, first_of, offset, place_of};
use proofmark_vocabulary::Value;
use serde::Deserialize;
use serde_json::Value as Json;
use serde_json::value::RawValue;
use std::collections::BTreeMap;

/// A trace, its parts as they stand in the text.
#[derive(Deserialize)]
struct Document<'a> {
    #[serde(borrow, rename = "#meta", default)]
    meta: Option<&'a RawValue>,
    #[serde(default)]
    vars: Vec<String>,
    #[serde(borrow)]
    states: Vec<BTreeMap<String, &'a RawValue>>,
    #[serde(borrow, rename = "loop", default)]
    back_to: Option<&'a RawValue>,
}

type Meta<'a> = BTreeMap<String, &'a RawValue>;

/// Returns the counterexample in a text, and where it names what may not exist.
///
/// # Errors
/// If it is no ITF, or was not written by this program and lacks what ITF has no field for.
pub(crate) fn read(text: &str) -> Result<(Saved, Spans), Wrong> {
    let document: Document<'_> = parse(text, text)?;
    let meta: Meta<'_> = document.meta.map(|meta| parse(text, meta.get())).transpose()?.unwrap_or_default();
    // The explorer saves harmless traces too, which have no property.
    let needed = if meta.contains_key("property") { &NEEDED[..] } else { &NEEDED[..2] };
    let missing: Vec<_> =
        needed.iter().filter(|name| !meta.contains_key(**name)).map(|name| format!("`{name}`")).collect();
    if !missing.is_empty() {
        return Err(foreign(text, document.meta, &missing));
    }
    let texts = |name: &str| meta.get(name).map(|part| parse::<Option<String>>(text, part.get())).transpose();
    let said = |name: &str| Ok(texts(name)?.flatten());
    let place = |name: &str| meta.get(name).map_or(0..0, |part| offset(text, part.get()));

    let is_first = !meta.contains_key("version");
    let steps = document.states.iter().enumerate();
    let steps = steps.map(|(at, state)| step(text, at, state, &document.vars, is_first)).collect::<Result<_, _>>()?;
    let saved = Saved {
        schema: SCHEMA,
        model: said("model")?.unwrap_or_default(),
        bound: said("bound")?.unwrap_or_default(),
        constants: constants(text, &meta)?,
        mutant: said("mutant")?,
        property: said("property")?.unwrap_or_default(),
        kind: said("kind")?.unwrap_or_default(),
        // Where it is not said, a state may stand for its orbit.
        symmetry: is_first || meta.contains_key("symmetry"),
        steps,
        back_to: document.back_to.map(|start| parse(text, start.get())).transpose()?.flatten(),
        explanation: said("explanation")?,
        run: Box::default(),
    };
    let run: Run = match said("run")? {
        Some(json) => {
            serde_json::from_str(&json).map_err(|error| Wrong::new(NOT_ITF, describe(&error), place("run")))?
        }
        None => Run::default(),
    };
    let spans = Spans {
        model: place("model"),
        bound: place("bound"),
        constants: place("constants"),
        mutant: place("mutant"),
        property: place("property"),
        steps: 0..0,
        back_to: document.back_to.map_or(0..0, |start| offset(text, start.get())),
    };
    Ok((saved.with_run(run), spans))
}

/// The constants, which are JSON within a text, or JSON in files of the first version.
fn constants(text: &str, meta: &Meta<'_>) -> Result<BTreeMap<String, Value>, Wrong> {
    let Some(part) = meta.get("constants") else { return Ok(BTreeMap::new()) };
    if part.get().starts_with('{') {
        return parse(text, part.get());
    }
    let within: String = parse(text, part.get())?;
    serde_json::from_str(&within).map_err(|error| Wrong::new(NOT_ITF, describe(&error), offset(text, part.get())))
}

fn step(text: &str, at: usize, state: &Meta<'_>, vars: &[String], is_first: bool) -> Result<Step, Wrong> {
    #[derive(Default, Deserialize)]
    struct About {
        action: Option<String>,
        kind: Option<String>,
    }
    let about = state.get("#meta");
    let About { action, kind } = about.map(|part| parse(text, part.get())).transpose()?.unwrap_or_default();
    let whole = state.values().next().map_or(0..0, |part| offset(text, part.get()));
    if action.is_none() && at > 0 {
        let label = format!("the `#meta` of state {at} has no `action`");
        return Err(Wrong::new("missing action in this ITF trace", label, whole));
    }
    let variable = |name: &String| {
        let Some(part) = state.get(name) else {
            let label = format!("state {at} has no `{name}`");
            return Err(Wrong::new("missing variable in this ITF trace", label, whole.clone()));
        };
        let read = value(&parse(text, part.get())?, is_first);
        read.map_err(|why| Wrong::new(NOT_ITF, format!("`{name}` of state {at}: {why}"), offset(text, part.get())))
    };
    let state = match vars {
        [only] if only == WHOLE => variable(only)?,
        _ => Value::Record(vars.iter().map(|name| Ok((name.clone(), variable(name)?))).collect::<Result<_, _>>()?),
    };
    Ok(Step { action, kind, state })
}

/// The value that an expression stands for.
fn value(expression: &Json, is_first: bool) -> Result<Value, String> {
    let all = |members: &Json| {
        let members = members.as_array().ok_or("expected a list")?;
        members.iter().map(|member| value(member, is_first)).collect::<Result<Vec<_>, _>>()
    };
    let fields = match expression {
        Json::Bool(value) => return Ok(Value::Boolean(*value)),
        Json::String(text) => return Ok(Value::Text(text.clone())),
        Json::Number(number) => return number.as_i64().map(Value::Integer).ok_or(format!("{number} {NO_INTEGER}")),
        Json::Array(_) => return all(expression).map(Value::List),
        Json::Null => return Err("null is not an ITF expression".into()),
        Json::Object(fields) => fields,
    };
    let special = fields.iter().next().filter(|(name, _)| fields.len() == 1 && name.starts_with('#'));
    match special.map(|(name, of)| (name.as_str(), of)) {
        Some(("#bigint", of)) => {
            let digits = of.as_str().unwrap_or_default();
            digits.parse().map(Value::Integer).map_err(|_| format!("{of} {NO_INTEGER}"))
        }
        Some(("#set", of)) => Ok(Value::Set(all(of)?.into_iter().collect())),
        Some(("#tup", of)) => Ok(match all(of)?.as_slice() {
            [Value::Text(tag), of] => Value::Variant(tag.clone(), Box::new(of.clone())),
            members => Value::List(members.to_vec()),
        }),
        Some(("#map", of)) => {
            let pairs = all(of)?.into_iter().map(|pair| match pair {
                Value::List(pair) => match <[Value; 2]>::try_from(pair) {
                    Ok([Value::Text(name), of]) => Ok((name, of)),
                    _ => Err("the keys of a map must be strings"),
                },
                _ => Err("a map must be a list of pairs"),
            });
            Ok(Value::Record(pairs.collect::<Result<_, _>>()?))
        }
        Some((other, _)) => Err(format!("`{other}` is not supported")),
        None => match (fields.get("tag"), fields.get("value")) {
            (Some(Json::String(tag)), Some(of)) if fields.len() == 2 => {
                let only = of.as_object().filter(|of| !is_first && of.len() == 1).and_then(|of| of.get("value"));
                Ok(Value::Variant(tag.clone(), Box::new(value(only.unwrap_or(of), is_first)?)))
            }
            _ => {
                let fields = fields.iter().map(|(name, of)| Ok((name.clone(), value(of, is_first)?)));
                Ok(Value::Record(fields.collect::<Result<_, String>>()?))
            }
        },
    }
}

/// Parses a part of the text.
fn parse<'a, T: Deserialize<'a>>(text: &str, part: &'a str) -> Result<T, Wrong> {
    serde_json::from_str(part).map_err(|error| {
        let (start, at) = (offset(text, part).start, place_of(&error, part));
        Wrong::new(NOT_ITF, describe(&error), start + at.start..start + at.end)
    })
}

/// Returns the error for another program's trace, with the missing fields and advice.
fn foreign(text: &str, meta: Option<&RawValue>, missing: &[String]) -> Wrong {
    let place = meta.map_or(0..0, |meta| offset(text, meta.get()));
    let label = format!("`#meta` has no {}", missing.join(", "));
    let what = "this ITF trace does not name its model";
    Wrong::new(what, label, first_of(text, place.start)).with(
        [
            "`replay` reads only ITF traces that this program wrote: those of Apalache, Quint and other tools do",
            "not name the actions of its models. To replay this behaviour, write a script:",
            "  model: NAME",
            "  the first action",
            "If an action is not enabled, `replay` lists those that are.",
        ]
        .map(ToOwned::to_owned),
    )
}

/// The required fields of `#meta`. Only a trace with a property needs the last.
const NEEDED: [&str; 3] = ["model", "bound", "kind"];
const NOT_ITF: &str = "invalid ITF trace";
const NO_INTEGER: &str = "is not a 64-bit integer";
