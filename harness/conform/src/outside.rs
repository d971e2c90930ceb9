//! Checks programs from the outside: a program records its events, and the trace is followed through a model.
//!
//! The program need not implement our interfaces, and its trace may have a format of its own.

mod event;
mod order;
mod search;
mod shown;
mod shrink;
#[cfg(test)]
mod tests;

pub use event::{Event, Header, Placed, VERSION, header, in_words, ordered, read_events};
pub use order::in_causal_order;
pub use proofmark_input::excerpt::FileError;
pub use search::{follow, value};
pub use shrink::shrink;

use crate::beside::{Beside, BesideVerdict};
use crate::outcome::Conformance;
use proofmark_input::excerpt::{Wrong, describe, offset, place_of};
use serde::de::DeserializeOwned;

/// A file of a trace.
#[derive(Clone, Copy, Debug)]
pub struct Source<'a> {
    /// Name of the file.
    pub name: &'a str,
    /// Text of the file.
    pub text: &'a str,
}

/// The place of a line in a trace: the index of its file, and its number there, from 1.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Place {
    /// Index of the file.
    pub file: usize,
    /// Number of the line.
    pub line: usize,
}

/// The result for a trace.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Followed {
    /// The verdict, and the first event that is not explained.
    pub found: Conformance,
    /// Variables of the model that the trace does not have.
    pub missing: Vec<String>,
    /// The latest events beside the model, for the explorer.
    pub beside: Option<Beside>,
}

impl Followed {
    /// Returns the result for a trace that does not have these variables.
    pub const fn new(found: Conformance, missing: Vec<String>) -> Self {
        Self { found, missing, beside: None }
    }

    /// Returns the last events before the one that is not explained, in words. Empty if all are explained.
    pub fn before(&self) -> Vec<&str> {
        let Some(Beside { events, verdict, .. }) = &self.beside else { return Vec::new() };
        let (BesideVerdict::Diverges(at, _) | BesideVerdict::Undecided(Some(at), _)) = verdict else {
            return Vec::new();
        };
        events[at.saturating_sub(BEFORE)..*at].iter().map(|event| event.event.as_str()).collect()
    }
}

impl Place {
    /// Returns the place as text: the name of the file and the number of the line.
    pub fn of(&self, sources: &[Source<'_>]) -> String {
        format!("{}:{}", sources[self.file].name, self.line)
    }
}

/// Checks traces that have a format of their own.
pub trait Traces: Send + Sync {
    /// Returns whether this is the text of such a trace.
    fn recognises(&self, text: &str) -> bool;

    /// Decides whether a trace is a behaviour of the model. Its events may be spread over several files.
    ///
    /// # Errors
    /// If a file is no trace of a known format, or a line is damaged.
    fn judge(&self, sources: &[Source<'_>]) -> Result<Followed, FileError>;
}

impl Source<'_> {
    /// Reads the lines of a file of JSON lines, each with its number. Blank lines are skipped, and so are those for
    /// which `is_event` is false.
    ///
    /// # Errors
    /// If a line cannot be read, with the field that is wrong.
    pub fn read<T: DeserializeOwned>(&self, is_event: impl Fn(&str) -> bool) -> Result<Vec<(usize, T)>, FileError> {
        let mut events = Vec::new();
        for (at, line) in self.text.lines().enumerate().filter(|(_, line)| !line.trim().is_empty() && is_event(line)) {
            let mut parser = serde_json::Deserializer::from_str(line);
            let event = serde_path_to_error::deserialize(&mut parser).map_err(|error| {
                let field = match error.path().to_string() {
                    path if path == "." => String::new(),
                    path => format!("field `{path}`: "),
                };
                let (within, start) = (place_of(error.inner(), line), offset(self.text, line).start);
                let place = start + within.start..start + within.end;
                let label = format!("{field}{}", describe(error.inner()));
                Wrong::new("this line of the trace cannot be read", label, place).show(self.name, self.text)
            })?;
            events.push((at + 1, event));
        }
        Ok(events)
    }
}

/// Number of events that are told before one that is not explained.
const BEFORE: usize = 8;
