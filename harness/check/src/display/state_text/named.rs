//! Converts a `Debug` text to a value that keeps the names of its structs and enum variants.

use super::member;
use super::tree::{Group, Part, Tree};
use proofmark_vocabulary::Value;

/// Returns the value that a text of `{:#?}` shows. A text that cannot be read stays a text.
///
/// | Rust | Value |
/// | --- | --- |
/// | `Data { number: 1 }`, a struct or a variant | the variant `Data` of a record |
/// | `Some(1)`, `Put(1, 2)` | the variant `Some` of 1, the variant `Put` of a list |
/// | `None`, `Leader`, `"text"`, `'c'` | a text, without quotes |
/// | `Id(1)`, the ID of an actor | 1 |
/// | a tuple, an array, a vector | a list |
/// | a set, an empty map | a set |
/// | another map | a record |
pub fn with_names(text: &str) -> Value {
    Tree::read(text).map_or_else(|| Value::Text(text.to_owned()), |tree| value(&tree))
}

fn value(tree: &Tree<'_>) -> Value {
    let Group { open, parts } = match tree {
        Tree::Leaf(text) => return scalar(text),
        Tree::Group(group) => group,
    };
    let values = || parts.iter().map(|part| value(&part.value));
    let content = match (open.chars().last(), parts.as_slice()) {
        (Some('{'), _) if parts.iter().any(|part| part.key.is_some()) => record(parts),
        (Some('{'), _) => Value::set(values()),
        (Some('('), [only]) if *open != "(" => value(&only.value),
        _ => Value::List(values().collect()),
    };
    match open[..open.len() - 1].trim_end() {
        "" => content,
        name => Value::Variant(name.to_owned(), Box::new(content)),
    }
}

/// Converts the fields of a struct or the entries of a map. JSON writes sets and variants as objects too, so the result
/// must not have their shape, or a stored counterexample would be read back as another value.
fn record(parts: &[Part<'_>]) -> Value {
    let name = |key: &Tree<'_>| match key {
        Tree::Leaf(text) if !text.starts_with("\"#") => scalar(text).to_string(),
        key => key.to_string(),
    };
    let record = Value::fields(parts.iter().filter_map(|part| Some((name(part.key.as_ref()?), value(&part.value)))));
    if let Value::Record(fields) = &record
        && let (2, Some(Value::Text(tag)), Some(content)) = (fields.len(), fields.get("tag"), fields.get("value"))
    {
        return Value::Variant(tag.clone(), Box::new(content.clone()));
    }
    record
}

fn scalar(text: &str) -> Value {
    let between = |open: &str, close: &str| text.strip_prefix(open)?.strip_suffix(close);
    if let Ok(truth) = text.parse() {
        Value::Boolean(truth)
    } else if let Some(id) = between("Id(", ")").and_then(|id| id.parse().ok()) {
        Value::Integer(id)
    } else if let Some(quoted) = between("\"", "\"").or_else(|| between("'", "'")) {
        quoted.into()
    } else {
        member(text.to_owned())
    }
}
