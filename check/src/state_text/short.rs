//! Shows the states of plain models and of actor models briefly, in Rust's notation.

use super::actors::{self, is_of_actors};
use super::tree::{Group, Tree};
use proofmark_vocabulary::Value;

/// Returns the fields of a state of a plain model or an actor model, each with its path and on one line. A long value
/// is split into its parts. `None` for other states, and for a text that is short already or cannot be read.
pub fn short_fields(state: &Value) -> Option<Vec<(String, String)>> {
    let text = match state {
        Value::Text(text) if text.lines().count() > FEW_LINES => text.clone(),
        Value::Record(fields) if is_of_actors(state) => actors::text(fields.iter()),
        _ => return None,
    };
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

/// Lines of a plain model's state that are shown as they are.
const FEW_LINES: usize = 12;
/// Characters beyond which a value is split.
const WIDE: usize = 90;
