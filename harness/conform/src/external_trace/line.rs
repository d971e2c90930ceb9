//! Formats of lines, and what tells an event from a damaged event and from another line of a log.

use proofmark_input::excerpt::{Wrong, describe, place_of};
use serde::Deserialize;
use serde_json::{Map, Value as Json};
use std::hash::Hash;

/// A format of traces with one event per line.
pub trait Format {
    /// An event.
    type Event;
    /// The name of a node.
    type Node: Ord + Clone;
    /// A message. Its sender and its receiver record equal ones.
    type Message: Hash;

    /// A description of an event, for the error that a trace has none.
    const EXPECTED: &'static str;

    /// Reads a line. The result must depend on the line alone, since lines are read more than once and out of order.
    ///
    /// # Errors
    /// If the line is, or may be, a damaged event. The place of the error is within the line.
    fn read(&self, line: &str) -> Result<Line<Self::Event>, Wrong>;

    /// Returns the node that recorded an event.
    fn node(event: &Self::Event) -> &Self::Node;

    /// Returns the messages that an event sends.
    fn sent(event: &Self::Event) -> &[Self::Message];

    /// Returns the message that an event receives.
    fn received(event: &Self::Event) -> Option<&Self::Message>;
}

/// A line of a trace.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Line<E> {
    /// An event.
    Event(E),
    /// A header, which describes the trace.
    Header,
    /// Another line of the log. It is skipped and counted.
    Other,
}

/// Parses a line of JSON.
///
/// # Errors
/// If it is no `T`, with the field that is wrong.
pub fn parse_line<'a, T: Deserialize<'a>>(line: &'a str) -> Result<T, Wrong> {
    serde_json::from_str(line).map_err(|error| {
        // Tracking the path is slow, so only a line that fails is parsed again with it.
        let tracked = serde_path_to_error::deserialize::<_, T>(&mut serde_json::Deserializer::from_str(line));
        let path = tracked.err().map(|error| error.path().to_string()).filter(|path| path != "." && path != "?");
        let field = path.map_or_else(String::new, |path| format!("field `{path}`: "));
        Wrong::new(UNREADABLE, format!("{field}{}", describe(&error)), place_of(&error, line))
    })
}

/// Returns the fields of a line that is a JSON object, and `None` for other text. `keys` are the fields by which events
/// are recognised.
///
/// # Errors
/// If the line is a part of a JSON object, or has one of `keys` amid other text.
pub fn json_object(line: &str, keys: &[&str]) -> Result<Option<Map<String, Json>>, Wrong> {
    let text = line.trim();
    let key = || {
        let quoted = |key: &&str| {
            let key = format!("\"{key}\"");
            let mut places = line.match_indices(&key).map(|(at, _)| at..at + key.len());
            places.find(|place| line[place.end..].trim_start().starts_with(':'))
        };
        keys.iter().find_map(quoted)
    };
    if let Some(rest) = text.strip_prefix('{').map(str::trim_start)
        && (rest.is_empty() || rest.starts_with('"') || key().is_some())
    {
        return parse_line(line).map(Some);
    }
    if let Some(place) = key() {
        let label = "this is a field of an event, but the line does not start with `{`";
        return Err(Wrong::new(UNREADABLE, label, place).with(["write each event on a line of its own".to_owned()]));
    }
    if text.ends_with('}') && text.contains('"') && text.matches('}').count() > text.matches('{').count() {
        let end = line.trim_end().len();
        return Err(Wrong::new(UNREADABLE, "the start of this JSON object is missing", end - 1..end));
    }
    Ok(None)
}

/// Returns an error that points at a field of a line.
pub(super) fn wrong_field(line: &str, name: &str, label: String) -> Wrong {
    let quoted = format!("\"{name}\"");
    Wrong::new(UNREADABLE, label, line.find(&quoted).map_or(0..line.len(), |at| at..at + quoted.len()))
}

const UNREADABLE: &str = "this line of the trace cannot be read";
