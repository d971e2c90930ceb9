//! The trace format that any program can write.

use super::{FileError, Format, GeneralFormat, Input, Line};
use proofmark_vocabulary::Value;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Version of the format.
pub const VERSION: u32 = 3;

/// An event of a node: a line of JSON.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Event {
    /// Name or number of the node.
    pub node: Value,
    /// The action of the model that it is: its name or text, or an enum variant with its arguments as JSON.
    pub action: Option<String>,
    /// Variables of the model after the event.
    #[serde(default)]
    pub state: BTreeMap<String, Value>,
    /// The message that the node received.
    pub received: Option<Value>,
    /// The messages that it sent.
    #[serde(default)]
    pub sent: Vec<Value>,
}

/// The first line of a trace. It may be missing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Header {
    /// The version of the format.
    pub trace: u32,
    /// The model.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub model: Option<String>,
    /// The constants of the model that differ from its first bound.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub constants: BTreeMap<String, Value>,
}

impl Header {
    /// Returns the constants as `--set` takes them.
    pub fn set(&self) -> Vec<(String, String)> {
        self.constants.iter().map(|(name, value)| (name.clone(), value.to_string())).collect()
    }
}

/// Returns the header of a trace, if it has one of this version before its first event.
pub fn header(text: &str) -> Option<Header> {
    header_of(&Input::text("", text)).ok().flatten()
}

/// Returns the header of a trace, if it has one of this version before its first event.
///
/// # Errors
/// If the input cannot be read.
pub fn header_of(input: &Input<'_>) -> Result<Option<Header>, FileError> {
    let (format, mut lines) = (GeneralFormat::default(), input.lines()?);
    while let Some((number, line)) = lines.next_line()? {
        match format.read(line) {
            Ok(Line::Header) => return Ok(serde_json::from_str(line).ok()),
            // Without the model's names, another line of the log may look like a damaged event.
            Ok(Line::Other) | Err(_) if number < LAST_HEADER_LINE => {}
            _ => break,
        }
    }
    Ok(None)
}

/// The last line that can be the header. In another format no line is an event, and the search would read everything.
const LAST_HEADER_LINE: usize = 10_000;

/// The event as a reader of the trace knows it.
impl std::fmt::Display for Event {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "node {}", self.node)?;
        let values = self.state.iter().map(|(path, value)| format!("{path} = {value}"));
        let received = self.received.iter().map(|message| format!("receives {}", in_words(message)));
        let sent = self.sent.iter().map(|message| format!("sends {}", in_words(message)));
        let parts = self.action.iter().cloned().chain(received).chain(values).chain(sent);
        parts.enumerate().try_for_each(|(at, part)| write!(f, "{}{part}", if at == 0 { ": " } else { ", " }))
    }
}

/// Returns a message as people read it: its type, if it has one, and its other fields.
pub fn in_words(message: &Value) -> String {
    let Value::Record(fields) = message else { return message.to_string() };
    let others = fields.iter().filter(|(name, _)| *name != "type");
    let others: Vec<_> = others.map(|(name, value)| format!("{name} {value}")).collect();
    match fields.get("type") {
        Some(kind) => format!("{kind} ({})", others.join(", ")),
        None => format!("({})", others.join(", ")),
    }
}
