//! Parses a trace. An error names the line and the field that are wrong.

use super::{Footer, Header, LineOf, Trace, TraceOf, VERSIONS, checksum};
use crate::mapping::{Field, Mapping};
use proofmark_check::counterexample_file::Saved;
use proofmark_core::NodeId;
use proofmark_input::Kind;
use proofmark_input::excerpt::{Wrong, describe, first_of, offset, place_of};
use proofmark_vocabulary::Value;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value as Json};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::ops::Range;

/// Returns the first line of a trace, before its system is known.
///
/// # Errors
/// If the first line is no header of this version.
pub fn header(text: &str) -> Result<Header, Wrong> {
    let first = first(text);
    let parsed = part::<Header>(text, first, "this is not a trace: its first line is not a header");
    let header = parsed.map_err(|wrong| foreign(text, first).unwrap_or(wrong))?;
    if !VERSIONS.contains(&header.trace) {
        return Err(Wrong::new(
            format!("unsupported version {} of the trace format", header.trace),
            "field `trace`: versions 1 and 2 are supported".to_owned(),
            offset(text, first),
        ));
    }
    Ok(header)
}

/// Returns the constants in the header of a system's trace, as `--set` takes them.
///
/// # Errors
/// If the first line is no header of the version that the system writes.
pub(crate) fn settings(text: &str, system: &str, version: u32) -> Result<Vec<(String, String)>, Wrong> {
    let header = header(text)?;
    if header.trace != version {
        return Err(in_header(text, "trace", &format!("{system} is traced in version {version} of the format")));
    }
    Ok(header.constants.into_iter().map(|(name, value)| (name, value.to_string())).collect())
}

/// Returns the error for an invalid field of a header.
pub fn in_header(text: &str, field: &str, why: &str) -> Wrong {
    Wrong::new("this trace does not fit the system", format!("field `{field}`: {why}"), offset(text, first(text)))
}

/// The lines of a trace. Editors and shells add blank ones.
fn lines(text: &str) -> impl DoubleEndedIterator<Item = &str> {
    text.lines().filter(|line| !line.trim().is_empty())
}

fn first(text: &str) -> &str {
    lines(text).next().unwrap_or_default()
}

/// Returns an error that names the format of a text without a header, if the format is recognised.
fn foreign(text: &str, first: &str) -> Option<Wrong> {
    let start = offset(text, first).start;
    let refuse = |what: &str, label: String| Some(Wrong::new(what, label, first_of(text, start)));
    match Kind::of(text) {
        Kind::Script => {
            return refuse("this is not a trace", "a trace is JSON lines; for a script, use `replay`".into());
        }
        Kind::Itf => return refuse("this is an ITF trace, not a recorded one", "use `replay`".into()),
        Kind::Counterexample if serde_json::from_str::<Saved>(text).is_ok() => {
            return refuse("this is a counterexample, not a trace", "use `replay`".into());
        }
        Kind::Counterexample | Kind::Trace => {}
    }
    let fields: Map<String, Json> = serde_json::from_str(first).ok()?;
    if fields.contains_key("trace") {
        return None;
    }
    let names: Vec<_> = fields.keys().map(|name| format!("`{name}`")).collect();
    let label = format!("its fields are {}; expected `trace`, `system` and `constants`", names.join(", "));
    let what = if is_of_etcd(first) {
        "this is a trace of etcd's raft library (built with the tag `with_tla`), in another format"
    } else {
        "this is a trace of another program: its first line is not a header"
    };
    refuse(what, label)
}

/// Whether a line is an event as etcd's raft library traces it: see `tla/README.md` in its repository.
fn is_of_etcd(line: &str) -> bool {
    serde_json::from_str::<Json>(line)
        .is_ok_and(|line| ["name", "nid"].iter().all(|key| line["event"][key].is_string()))
}

/// Returns the events of a trace whose header was read.
///
/// # Errors
/// If a line is damaged or lost, or names what the mapping does not have.
pub(crate) fn read<M: Mapping>(mapping: &M, text: &str) -> Result<TraceOf<M>, Wrong> {
    let fits = |line: &LineOf<M>| names_fields(mapping, line);
    let (lines, nodes) = read_lines(text, fits, |line| (line.node, line.seq))?;
    Ok(Trace { lines, nodes })
}

/// Returns the lines of a trace whose header was read, and how many events each node has recorded. `fits` says what is
/// wrong with a line; `place` returns its node, and how many events that had recorded before.
pub(crate) fn read_lines<L: DeserializeOwned>(
    text: &str,
    fits: impl Fn(&L) -> Result<(), String>,
    place: impl Fn(&L) -> (NodeId, u64),
) -> Result<(Vec<L>, BTreeMap<NodeId, u64>), Wrong> {
    let mut read = Vec::new();
    let nodes = check_lines(text, &mut |line| {
        let event: L = part(text, line, "invalid line in this trace")?;
        fits(&event)
            .map_err(|label| Wrong::new("this line of the trace does not fit the model", label, offset(text, line)))?;
        let place = place(&event);
        read.push(event);
        Ok(place)
    })?;
    Ok((read, nodes))
}

/// Reads an event, and returns its node and how many events that had recorded before.
type ReadEvent<'a> = dyn FnMut(&str) -> Result<(NodeId, u64), Wrong> + 'a;

/// Reads each event, and compares them with the footer. Returns how many events each node has recorded.
fn check_lines(text: &str, read: &mut ReadEvent<'_>) -> Result<BTreeMap<NodeId, u64>, Wrong> {
    let lines: Vec<_> = lines(text).collect();
    let [_, events @ .., last] = lines.as_slice() else { return Err(truncated(text)) };
    let Ok(Footer { end }) = serde_json::from_str::<Footer>(last) else {
        // A line that is an event, or was one before it was cut, is not a footer that is damaged.
        return Err(if last.starts_with("{\"end\"") { damaged_footer(text, last) } else { truncated(text) });
    };
    let read = events.iter().map(|line| read(line)).collect::<Result<Vec<_>, _>>()?;
    let wrong = |field: &str, label: String| {
        let label = format!("field `{field}`: {label}");
        Err(Wrong::new("lines of this trace are missing or changed", label, offset(text, last)))
    };
    if end.events != read.len() as u64 {
        return wrong("events", format!("{} were recorded, but the file has {}", end.events, read.len()));
    }
    let before = &lines[..lines.len() - 1];
    let found = checksum(before.iter().copied());
    // An editor may have added spaces at the ends of lines, which the program that wrote the trace has not hashed.
    if end.checksum != found && end.checksum != checksum(before.iter().map(|line| line.trim())) {
        return wrong("checksum", format!("the lines above have the checksum {found}"));
    }
    let is_unknown = |&(node, seq): &(NodeId, u64)| end.nodes.get(&node).is_none_or(|&recorded| seq >= recorded);
    if let Some((node, seq)) = read.into_iter().find(is_unknown) {
        return wrong("nodes", format!("node {node} has recorded no event {seq}"));
    }
    Ok(end.nodes)
}

/// Parses a line. An error names the invalid field.
fn part<'a, T: Deserialize<'a>>(text: &str, line: &'a str, what: &str) -> Result<T, Wrong> {
    let mut parser = serde_json::Deserializer::from_str(line);
    serde_path_to_error::deserialize(&mut parser).map_err(|error| invalid_field(text, line, what, &error))
}

fn invalid_field(text: &str, line: &str, what: &str, error: &serde_path_to_error::Error<serde_json::Error>) -> Wrong {
    let within = error.path().to_string();
    let field = if within == "." { String::new() } else { format!("field `{within}`: ") };
    let at = place_of(error.inner(), line);
    let start = offset(text, line).start;
    Wrong::new(what, format!("{field}{}", describe(error.inner())), start + at.start..start + at.end)
}

fn damaged_footer(text: &str, last: &str) -> Wrong {
    match part::<Footer>(text, last, "invalid last line in this trace") {
        Err(wrong) => wrong,
        Ok(_) => truncated(text),
    }
}

fn truncated(text: &str) -> Wrong {
    let last: Range<usize> = offset(text, lines(text).next_back().unwrap_or_default());
    Wrong::new("this trace is truncated", "its last line should have the field `end`", last)
}

/// Checks that a line has exactly the fields that its node determines.
fn names_fields<M: Mapping>(mapping: &M, line: &LineOf<M>) -> Result<(), String> {
    let fields = mapping.fields(line.node).iter().map(Field::name).collect();
    for of in &line.instances {
        has_fields(&of.fields, &fields, &of.instance, line.node)?;
    }
    if line.event.node() != line.node {
        return Err(format!("field `node`: this is an event of node {}", line.event.node()));
    }
    Ok(())
}

/// Says which field of an instance is unknown or missing, if any.
fn has_fields(
    found: &BTreeMap<String, Value>,
    expected: &BTreeSet<String>,
    instance: &dyn Display,
    node: NodeId,
) -> Result<(), String> {
    let list = || expected.iter().cloned().collect::<Vec<_>>().join(", ");
    if let Some(stray) = found.keys().find(|name| !expected.contains(*name)) {
        return Err(format!("unknown field `{stray}` of {instance}: node {node} has {}", list()));
    }
    if let Some(missing) = expected.iter().find(|name| !found.contains_key(*name)) {
        return Err(format!("missing field `{missing}` of {instance}: node {node} has {}", list()));
    }
    Ok(())
}
