//! Shows the states of plain models and of actor models briefly, in Rust's notation.

use super::tree::{Group, Tree};
use proofmark_vocabulary::Value;
use std::borrow::Cow;
use std::fmt::{self, Debug};

/// Returns whether a state has the fields that every actor model has.
pub fn is_of_actors(state: &Value) -> bool {
    matches!(state, Value::Record(fields) if fields.contains_key("actor0") && fields.contains_key("network"))
}

/// Returns the state of a plain model or of an actor model as `{:#?}` writes it; `None` for other states.
pub fn debug_text(state: &Value) -> Option<Cow<'_, str>> {
    match state {
        Value::Text(text) => Some(text.into()),
        state => is_of_actors(state).then(|| format!("State {:#?}", Rust(state)).into()),
    }
}

/// Returns the fields of such a state, each with its path and on one line. A long value is split into its parts.
/// `None` for other states, and for a text that is short already or cannot be read.
pub fn short_fields(state: &Value) -> Option<Vec<(String, String)>> {
    let text = debug_text(state).filter(|text| is_of_actors(state) || text.lines().count() > FEW_LINES)?;
    let mut fields = Vec::new();
    split(String::new(), &Tree::read(&text)?, &mut fields);
    Some(fields)
}

fn split(path: String, tree: &Tree<'_>, fields: &mut Vec<(String, String)>) {
    let line = tree.to_string();
    let is_long = line.chars().count() > WIDE;
    match tree {
        Tree::Group(Group { open, parts }) if is_long || (path.is_empty() && open.ends_with(" {")) => {
            // The name may be that of a variant, which the paths do not show.
            let name = open[..open.len() - 1].trim_end();
            let is_wrapper = open.ends_with('(') && parts.len() == 1;
            if !name.is_empty() && !path.is_empty() {
                match fields.last_mut().filter(|(outer, _)| *outer == path) {
                    Some((_, names)) => *names = format!("{names} {name}"),
                    None => fields.push((path.clone(), name.to_owned())),
                }
            }
            for (at, part) in parts.iter().enumerate() {
                let inner = match &part.key {
                    Some(key) if name.is_empty() => format!("{path}[{key}]"),
                    Some(key) if path.is_empty() => key.to_string(),
                    Some(key) => format!("{path}.{key}"),
                    None if is_wrapper => path.clone(),
                    None => format!("{path}[{at}]"),
                };
                split(inner, &part.value, fields);
            }
        }
        _ => fields.push((path, line)),
    }
}

/// A value in Rust's notation, with a message as `0 → 1: Ping`.
struct Rust<'a>(&'a Value);

impl Debug for Rust<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Value::Text(text) if text.is_empty() => f.write_str("\"\""),
            Value::Set(members) => f.debug_set().entries(members.iter().map(Rust)).finish(),
            Value::List(members) => f.debug_list().entries(members.iter().map(Rust)).finish(),
            Value::Record(fields) => {
                let entries =
                    fields.iter().map(|(name, value)| (fmt::from_fn(move |f| f.write_str(name)), Rust(value)));
                f.debug_map().entries(entries).finish()
            }
            Value::Variant(name, content) => match &**content {
                Value::Record(fields) if name == "Envelope" && fields.keys().eq(["dst", "msg", "src"]) => {
                    write!(f, "({} → {}: {:?})", fields["src"], fields["dst"], Rust(&fields["msg"]))
                }
                Value::Record(fields) if name != "Some" => {
                    let mut named = f.debug_struct(name);
                    fields.iter().fold(&mut named, |named, (name, value)| named.field(name, &Rust(value))).finish()
                }
                content => f.debug_tuple(name).field(&Rust(content)).finish(),
            },
            scalar => write!(f, "{scalar}"),
        }
    }
}

/// Lines of a plain model's state that are shown as they are.
const FEW_LINES: usize = 12;
/// Characters beyond which a value is split.
const WIDE: usize = 90;
