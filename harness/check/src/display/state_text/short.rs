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
    Some(if is_of_actors(state) { without_repetition(&fields) } else { fields })
}

/// Shows an actor that takes several lines by its differences from an earlier one with the same fields, if they are
/// few.
fn without_repetition(fields: &[(String, String)]) -> Vec<(String, String)> {
    let name = |path: &str| path.split(['.', '[']).next().unwrap_or_default().to_owned();
    let mut in_full: Vec<(String, &[(String, String)])> = Vec::new();
    let mut shown = Vec::new();
    for rows in fields.chunk_by(|(one, _), (other, _)| name(one) == name(other)) {
        let actor = name(&rows[0].0);
        let similar = in_full.iter().filter(|_| actor.starts_with("actor")).find_map(|(earlier, old)| {
            let paths = rows.iter().map(|(path, _)| &path[actor.len()..]);
            let has_same_fields = paths.eq(old.iter().map(|(path, _)| &path[earlier.len()..]));
            let other: Vec<_> = rows.iter().zip(*old).filter(|(new, old)| new.1 != old.1).map(|(new, _)| new).collect();
            (has_same_fields && 2 * (other.len() + 1) < rows.len()).then_some((earlier, other))
        });
        if let Some((earlier, other)) = similar {
            shown.push((actor, format!("like {earlier}{}", if other.is_empty() { "" } else { ", except for" })));
            shown.extend(other.into_iter().cloned());
        } else {
            shown.extend_from_slice(rows);
            in_full.push((actor, rows));
        }
    }
    shown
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_actor_is_shown_by_its_differences_from_an_earlier_one() {
        let actor =
            |id: i64| Value::fields((0..6).map(|at| (format!("a_long_field_{at}"), (id * i64::from(at == 5)).into())));
        let actors =
            [("actor0", actor(0)), ("actor1", actor(1)), ("actor2", actor(0)), ("network", Value::List(vec![]))];
        let rows: Vec<_> =
            short_fields(&Value::record(actors)).unwrap().iter().map(|(path, text)| format!("{path} {text}")).collect();
        assert_eq!(
            rows[6..],
            ["actor1 like actor0, except for", "actor1[a_long_field_5] 1", "actor2 like actor0", "network []"]
        );
    }
}
