//! States of plain models, which are known by their `Debug` text alone. A hash set or a hash map lists its members
//! there in another order each time.

mod actors;
mod digest;
mod named;
mod short;
mod tree;

pub(crate) use actors::value_changes;
pub use actors::{debug_text, differences, is_of_actors, network_changes};
pub(crate) use digest::digest;
pub use named::with_names;
pub use short::short_fields;

use proofmark_vocabulary::{Change, Value};
use std::collections::BTreeMap;
use std::str::Lines;
use tree::{Group, Part, Tree};

/// Whether two states are shown alike, whatever the order of the members of their sets and maps.
pub fn alike(one: &Value, other: &Value) -> bool {
    one == other || matches!((one, other), (Value::Text(one), Value::Text(other)) if sorted(one) == sorted(other))
}

/// Returns where two texts of `{:#?}` differ, each place with the path of its enclosing fields, such as `clients[1]`.
/// `None` if one of the texts cannot be read, as that of a hand-written `Debug` may not be.
pub fn changes(before: &str, after: &str) -> Option<Vec<Change>> {
    let mut found = Vec::new();
    differ(String::new(), Some(&Tree::read(before)?), Some(&Tree::read(after)?), &mut found);
    Some(found)
}

/// Returns the value that a text of `{:#?}` shows: structs as records, and so on. A text that cannot be read stays a
/// text.
///
/// The names of structs and of struct variants are lost. That must not change, since the IDs of stored counterexamples
/// depend on it; [`with_names`] keeps them.
pub fn structured(text: &str) -> Value {
    Tree::read(text).map_or_else(|| Value::Text(text.to_owned()), |tree| whole(&tree))
}

/// Returns a text of `{:#?}` on one line, with the members of sets and maps sorted.
pub(crate) fn on_one_line(text: &str) -> String {
    Tree::read(text).map_or_else(|| text.lines().map(str::trim).collect::<Vec<_>>().join(" "), |tree| tree.to_string())
}

/// Returns a state as the model shows it, on one line.
pub(crate) fn value_on_one_line(state: &Value) -> String {
    match state {
        Value::Text(text) => on_one_line(text),
        state => state.to_string(),
    }
}

fn whole(tree: &Tree<'_>) -> Value {
    let Tree::Group(Group { open, parts }) = tree else {
        return match tree.to_string() {
            text if text == "true" || text == "false" => (text == "true").into(),
            text => member(text),
        };
    };
    let values = || parts.iter().map(|part| whole(&part.value));
    let has_keys = !parts.is_empty() && parts.iter().all(|part| part.key.is_some());
    let name = open.trim_end_matches(['{', '(', '[']).trim_end();
    match open.chars().last() {
        Some('{') if has_keys => {
            let key = |part: &Part<'_>| part.key.as_ref().map_or_default(ToString::to_string);
            Value::Record(parts.iter().map(|part| (key(part), whole(&part.value))).collect())
        }
        Some('{') => Value::Set(values().collect()),
        Some('(') if !name.is_empty() => {
            let content =
                if let [only] = parts.as_slice() { whole(&only.value) } else { Value::List(values().collect()) };
            Value::Variant(name.to_owned(), Box::new(content))
        }
        _ => Value::List(values().collect()),
    }
}

fn differ(path: String, before: Option<&Tree<'_>>, after: Option<&Tree<'_>>, found: &mut Vec<Change>) {
    if before == after {
        return;
    }
    if let (Some(Tree::Group(old)), Some(Tree::Group(new))) = (before, after)
        && old.open == new.open
        && let Some(places) = places(&path, old, new)
    {
        for (path, before, after) in places {
            differ(path, before, after, found);
        }
    } else {
        found.push(Change { path, before: before.map(value), after: after.map(value) });
    }
}

/// A path, with the value there before and after.
type Place<'t, 'a> = (String, Option<&'t Tree<'a>>, Option<&'t Tree<'a>>);

/// Returns the places in which two values of one type may differ. `None` if their difference is shown as a whole: that
/// of sets, and a short one of tuples, enum variants and lists of different length.
fn places<'t, 'a>(path: &str, old: &'t Group<'a>, new: &'t Group<'a>) -> Option<Vec<Place<'t, 'a>>> {
    let of_parts = |path: &dyn Fn(usize) -> String| {
        let part = |group: &'t Group<'a>, at: usize| group.parts.get(at).map(|part| &part.value);
        let parts = 0..old.parts.len().max(new.parts.len());
        Some(parts.map(|at| (path(at), part(old, at), part(new, at))).collect())
    };
    let field = |name: String| if path.is_empty() { name } else { format!("{path}.{name}") };
    let is_as_long = old.parts.len() == new.parts.len();
    let is_short = || format!("{old} -> {new}").chars().count() <= SHORT;
    let begins_alike = || old.parts.iter().zip(&new.parts).all(|(old, new)| old == new);
    match old.open {
        "{" => entries(path, old, new),
        "[" if is_as_long || (begins_alike() && !is_short()) => of_parts(&|at| format!("{path}[{at}]")),
        open if open.ends_with('{') && old.names().eq(new.names()) => {
            of_parts(&|at| field(old.names().nth(at).flatten().map_or_default(ToString::to_string)))
        }
        open if open.ends_with('(') && is_as_long && !is_short() => {
            of_parts(&|at| if old.parts.len() == 1 { path.to_owned() } else { field(at.to_string()) })
        }
        _ => None,
    }
}

/// Returns the entries of two maps by their keys; `None` for sets.
fn entries<'t, 'a>(path: &str, old: &'t Group<'a>, new: &'t Group<'a>) -> Option<Vec<Place<'t, 'a>>> {
    let mut entries: BTreeMap<&Tree<'_>, [Option<&Tree<'_>>; 2]> = BTreeMap::new();
    for (at, map) in [old, new].into_iter().enumerate() {
        for part in &map.parts {
            let values = entries.entry(part.key.as_ref()?).or_default();
            // Keys that are shown alike are no places.
            if values[at].replace(&part.value).is_some() {
                return None;
            }
        }
    }
    Some(entries.into_iter().map(|(key, [old, new])| (format!("{path}[{key}]"), old, new)).collect())
}

/// Converts a tree for display. Sets stay sets, so that added and removed members can be shown; everything else becomes
/// text.
fn value(tree: &Tree<'_>) -> Value {
    if let Tree::Group(Group { open: "{", parts }) = tree
        && parts.iter().all(|part| part.key.is_none())
    {
        let set = Value::set(parts.iter().map(|part| member(part.value.to_string())));
        if matches!(&set, Value::Set(members) if members.len() == parts.len()) {
            return set;
        }
    }
    Value::Text(tree.to_string())
}

/// Returns a member of a set. Numbers are kept as such for the sake of their order.
fn member(text: String) -> Value {
    match text.parse::<i64>() {
        Ok(number) if number.to_string() == text => Value::Integer(number),
        _ => Value::Text(text),
    }
}

/// The text of a value as `{:#?}` writes it, with the members of sets and maps sorted.
pub fn sorted(text: &str) -> String {
    let mut lines = text.lines();
    let mut items = Vec::new();
    while let Some(line) = lines.next() {
        items.push(item(line, &mut lines));
    }
    items.join("\n")
}

/// The value that begins in this line, down to the line in which it ends.
fn item(first: &str, lines: &mut Lines<'_>) -> String {
    let mut text = first.to_owned();
    let mut line = first;
    // The key of a map may be written over several lines too: its last line opens the value.
    while line.ends_with(['{', '[', '(']) {
        let mut members = Vec::new();
        let end = loop {
            match lines.next() {
                Some(line) if line.trim_start().starts_with(['}', ']', ')']) => break line,
                Some(line) => members.push(item(line, lines)),
                None => break "",
            }
        };
        if is_unordered(line) {
            members.sort_unstable();
        }
        members.push(end.to_owned());
        text = format!("{text}\n{}", members.join("\n"));
        line = end;
    }
    text
}

/// Whether a line opens a set or a map: their brace has no name before it, as that of a struct has.
fn is_unordered(line: &str) -> bool {
    line.strip_suffix('{').is_some_and(|before| before.trim().is_empty() || before.ends_with(": "))
}

/// Characters that a change may have to be shown as a whole, where its parts could be shown instead.
const SHORT: usize = 72;

#[cfg(test)]
mod tests;
