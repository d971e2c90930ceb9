//! Checks programs from the outside: a program records its events, and the trace is followed through a model.
//!
//! The program need not implement our interfaces, and its trace may have a format of its own.

mod event;
mod follow;
mod general;
mod line;
mod matching;
mod order;
mod recorded;
mod search;
mod shown;
mod shrink;
mod stream;
#[cfg(test)]
mod tests;
mod tla;

pub use event::{Event, Header, VERSION, header, header_of, in_words};
pub use follow::{TraceOptions, follow};
pub use general::GeneralFormat;
pub use line::{Format, Line, json_object, parse_line};
pub use proofmark_input::Input;
pub use proofmark_input::excerpt::{FileError, Wrong};
pub use proofmark_input::names::is_misspelling;
pub use search::value;
pub use shrink::shrink;
pub use stream::{Causality, Events, Ordered, Skipped, Stream};

use crate::alignment::{AlignedRun, AlignmentVerdict};
use crate::outcome::Conformance;
use proofmark_check::text::count;
use std::collections::BTreeMap;

/// A file of a trace.
#[derive(Clone, Copy, Debug)]
pub struct Source<'a> {
    /// Name of the file.
    pub name: &'a str,
    /// Text of the file.
    pub text: &'a str,
}

/// The place of a line in a trace: the index of its file, and its number there, from 1.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Place {
    /// Index of the file.
    pub file: usize,
    /// Number of the line.
    pub line: usize,
}

/// The result for a trace.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct TraceResult {
    /// The verdict, and the first event that is not explained.
    pub found: Conformance,
    /// Variables of the model that the trace does not have.
    pub missing: Vec<String>,
    /// The latest events beside the model, for the explorer.
    pub beside: Option<AlignedRun>,
    /// The lines that are not events, if there are any.
    pub skipped: Option<Skipped>,
    /// Number of steps of each action that the trace does not record, in the behaviour that explains its events. `None`
    /// if the format does not tell them from the recorded steps.
    pub assumed_steps: Option<BTreeMap<String, u64>>,
    /// Other assumptions of the check, each with the name that accepts it and a clause.
    pub assumptions: Vec<(&'static str, String)>,
    /// Whether a named guard of the model refuses the event that is not explained.
    pub is_refused_by_guard: bool,
    /// Whether the event that is not explained is the start of a node, in a format that tells.
    pub is_at_start: bool,
}

impl TraceResult {
    /// Returns the result for a trace that does not have these variables.
    pub const fn new(found: Conformance, missing: Vec<String>) -> Self {
        Self {
            found,
            missing,
            beside: None,
            skipped: None,
            assumed_steps: None,
            assumptions: Vec::new(),
            is_refused_by_guard: false,
            is_at_start: false,
        }
    }

    /// Returns the assumed steps and the other assumptions, each as a clause.
    pub fn assumed(&self) -> Vec<String> {
        let steps = self.assumed_steps.iter().flatten();
        let steps: Vec<_> = steps.map(|(action, times)| format!("{action} {}", count(*times))).collect();

        let mut clauses = Vec::new();
        if !steps.is_empty() {
            clauses.push(format!("assumed steps: {}", steps.join(", ")));
        }
        clauses.extend(self.assumptions.iter().map(|(_, clause)| format!("assumed: {clause}")));
        clauses
    }

    /// Returns the last events before the one that is not explained, in words. Empty if all are explained.
    pub fn before(&self) -> Vec<&str> {
        let Some(AlignedRun { events, verdict, .. }) = &self.beside else { return Vec::new() };
        let (AlignmentVerdict::Diverges(at, _) | AlignmentVerdict::Undecided(Some(at), _)) = verdict else {
            return Vec::new();
        };
        events[at.saturating_sub(BEFORE)..*at].iter().map(|event| event.event.as_str()).collect()
    }
}

impl Place {
    /// Returns the place as text: the name of the input and the number of the line.
    pub fn in_inputs(&self, inputs: &[Input<'_>]) -> String {
        format!("{}:{}", inputs[self.file].name(), self.line)
    }
}

/// Checks traces that have a format of their own.
pub trait Traces: Send + Sync {
    /// Returns whether this is the text of such a trace, when the user has not named its model.
    fn recognises(&self, text: &str) -> bool;

    /// Returns whether the inputs are such a trace, when the user has named this model.
    ///
    /// # Errors
    /// If an input cannot be read.
    fn recognises_inputs(&self, inputs: &[Input<'_>]) -> Result<bool, FileError>;

    /// Decides whether a trace is a behaviour of the model. Its events may be spread over several inputs. A [`Stream`]
    /// reads inputs of any size.
    ///
    /// # Errors
    /// If an input cannot be read or is no trace of a known format, or a line is damaged.
    fn judge(&self, inputs: &[Input<'_>]) -> Result<TraceResult, FileError>;
}

impl<'a> Source<'a> {
    /// Returns texts in memory as inputs.
    pub fn inputs(sources: &[Self]) -> Vec<Input<'a>> {
        sources.iter().map(|source| Input::text(source.name, source.text)).collect()
    }

    /// Reads inputs into memory, and calls `work` with their texts.
    ///
    /// # Errors
    /// If one cannot be read or has more than 64 MiB.
    pub fn with_texts<T>(inputs: &[Input<'_>], work: impl FnOnce(&[Source<'_>]) -> T) -> Result<T, FileError> {
        let texts: Vec<_> = inputs.iter().map(Input::read).collect::<Result<_, _>>()?;
        let sources = inputs.iter().zip(&texts).map(|(input, text)| Source { name: input.name(), text });
        Ok(work(&sources.collect::<Vec<_>>()))
    }
}

/// Number of events that are told before one that is not explained.
const BEFORE: usize = 8;
