//! Reads histories in EDN, JSON, CSV and Jepsen's text logs.

mod csv;
mod edn;
mod json;
#[cfg(test)]
mod tests;
mod timed;

use crate::{HistoryBuilder, HistoryError, Limits, Outcome, Place, RecordedHistory, Value};
use edn::Cursor;
use foldhash::fast::FixedState;
use std::collections::HashMap;
use timed::Timed;

impl RecordedHistory {
    /// Reads a history in any supported format: events in EDN, JSON or a text log of Jepsen, or operations with the
    /// times of their calls and returns in CSV, JSON or EDN.
    ///
    /// # Errors
    /// If the text is malformed or cut off, or a completion has no invocation.
    pub fn parse(text: &str) -> Result<Self, HistoryError> {
        match Events::read(text, &Limits::default()) {
            (events, Ok(())) => Ok(events.finish()),
            (events, Err(End::Malformed(problem) | End::Stopped(problem))) => Err(events.error(&problem)),
            (events, Err(End::CutOff)) => Err(events.error(CUT_OFF)),
        }
    }

    /// Reads a history like [`parse`](Self::parse), but stops at a limit or at a last line that is cut off. It then
    /// returns the events so far, and a sentence that says why. They can show a violation, but not validity.
    ///
    /// # Errors
    /// As `parse`. A cut-off list of operations with times is still refused: it may lack a write that was read.
    pub fn parse_prefix(text: &str, limits: &Limits) -> Result<(Self, Option<String>), HistoryError> {
        let (events, end) = Events::read(text, limits);
        let reason = match end {
            Ok(()) => return Ok((events.finish(), None)),
            Err(End::Malformed(problem)) => return Err(events.error(&problem)),
            Err(End::CutOff) if !events.timed.is_empty() => return Err(events.error(CUT_OFF)),
            Err(End::CutOff) => {
                "The history is cut off at its end, so only the events before that were checked.".into()
            }
            Err(End::Stopped(reason)) => reason,
        };
        Ok((events.builder.finish(), Some(reason)))
    }
}

/// Reads one value in EDN.
impl std::str::FromStr for Value {
    type Err = HistoryError;

    fn from_str(text: &str) -> Result<Self, HistoryError> {
        let mut cursor = Cursor::new(text);
        let value = cursor.value(0).ok().filter(|_| cursor.peek().is_none());
        value.ok_or_else(|| HistoryError::new("expected one value in EDN, such as 0, \"text\" or [1 2]"))
    }
}

/// Returns the text without a byte-order mark, and with LF for CR LF and CR.
fn normalised(text: &str) -> std::borrow::Cow<'_, str> {
    let text = text.trim_start_matches('\u{feff}');
    if text.contains('\r') { text.replace("\r\n", "\n").replace('\r', "\n").into() } else { text.into() }
}

/// The fields of an event, or of an operation with times. Those that are absent are `nil`.
#[derive(Default)]
struct Record {
    process: Value,
    kind: Value,
    function: Value,
    value: Value,
    key: Value,
    time: Value,
    call: Value,
    returned: Value,
    /// `input` or `output`, which other tools record instead of `value`.
    misplaced_value: Value,
}

impl Record {
    fn of<'a>(fields: impl Iterator<Item = (&'a str, Value)>) -> Self {
        let mut record = Self::default();
        for (name, value) in fields.filter(|(_, value)| !value.is_nil()) {
            if let Some(field) = record.field(name) {
                *field = value;
            }
        }
        record
    }

    fn field(&mut self, name: &str) -> Option<&mut Value> {
        let fields: [(&[&str], _); 9] = [
            (&["process"], &mut self.process),
            (&["type"], &mut self.kind),
            (&["f"], &mut self.function),
            (&["value"], &mut self.value),
            (&["key"], &mut self.key),
            (&["time"], &mut self.time),
            (&["call"], &mut self.call),
            (&["return"], &mut self.returned),
            (&["input", "output"], &mut self.misplaced_value),
        ];
        let mut fields = fields.into_iter();
        fields.find(|(names, _)| names.iter().any(|known| known.eq_ignore_ascii_case(name))).map(|(_, field)| field)
    }

    fn refuse_misplaced_value(&self) -> Result<(), String> {
        if self.value.is_nil() && !self.misplaced_value.is_nil() && !is_nemesis(&self.process) {
            return Err("`input` and `output` are not read; put the argument or the result into `value`".to_owned());
        }
        Ok(())
    }

    fn is(&self, kind: &str) -> bool {
        self.kind.as_text().is_some_and(|text| text.eq_ignore_ascii_case(kind))
    }

    fn outcome(&self) -> Option<Outcome> {
        [Outcome::Ok, Outcome::Fail, Outcome::Info].into_iter().find(|outcome| self.is(outcome.name()))
    }
}

/// The reason why a text was not read to its end.
enum End {
    Malformed(String),
    /// The last line ends within an event or a list.
    CutOff,
    /// A limit was reached.
    Stopped(String),
}

impl End {
    /// Returns the end for a problem in the event with which `rest` starts.
    fn at(rest: &str, problem: String) -> Self {
        // An event that starts earlier may just lack a bracket, and hide all events after it.
        if problem == CUT_OFF && !rest.trim_end().contains('\n') { Self::CutOff } else { Self::Malformed(problem) }
    }
}

impl From<String> for End {
    fn from(problem: String) -> Self {
        Self::Malformed(problem)
    }
}

/// Pairs invocations with completions.
struct Events<'a> {
    builder: HistoryBuilder,
    /// The operation of each process that awaits its completion.
    open: HashMap<Value, usize, FixedState>,
    /// The operations with times, which are ordered at the end.
    timed: Vec<Timed>,
    /// The line on which the current event starts.
    line: usize,
    limits: &'a Limits,
}

impl<'a> Events<'a> {
    fn read(text: &str, limits: &'a Limits) -> (Self, Result<(), End>) {
        let text = normalised(text);
        let mut events =
            Self { builder: HistoryBuilder::new(), open: HashMap::default(), timed: Vec::new(), line: 1, limits };
        let mut cursor = Cursor::new(&text);
        let end = match (csv::Header::find(&text), cursor.peek()) {
            (Some(header), _) => events.read_csv(header, &text),
            (None, Some(b'[')) if is_log_with_bracket(&text) => events.read_log(&text),
            (None, None | Some(b'[' | b'(' | b'{' | b'#')) => events.read_maps(&mut cursor),
            (None, Some(_)) => events.read_log(&text),
        };
        (events, end)
    }

    fn finish(mut self) -> RecordedHistory {
        timed::append(&self.timed, &mut self.builder);
        self.builder.finish()
    }

    fn error(&self, problem: &str) -> HistoryError {
        HistoryError::new(format!("line {}: {problem}", self.line))
    }

    fn read_csv(&mut self, mut header: csv::Header, text: &str) -> Result<(), End> {
        self.line = header.line;
        let ignored = header.ignored()?;
        if !ignored.is_empty() {
            self.builder.note(format!("These columns were ignored: {}.", ignored.join(", ")));
        }
        for (line, number) in text.lines().zip(1..).skip(header.line) {
            self.line = number;
            self.limits.advance(1).map_err(End::Stopped)?;
            if let Some(record) = header.record(line)? {
                self.timed.push(Timed::new(record, number)?);
            }
        }
        Ok(())
    }

    fn read_maps(&mut self, cursor: &mut Cursor<'_>) -> Result<(), End> {
        cursor.discard(0)?;
        let close = if cursor.eat(b'[') { Some(b']') } else { cursor.eat(b'(').then_some(b')') };
        while self.next(cursor)? != close {
            self.limits.advance(1).map_err(End::Stopped)?;
            let rest = cursor.rest();
            let record = Self::record(cursor).map_err(|problem| End::at(rest, problem))?;
            let is_first = self.builder.operations().is_empty();
            if !self.timed.is_empty() || (is_first && !record.call.is_nil() && !record.is("invoke")) {
                self.timed.push(Timed::new(record, self.line)?);
            } else {
                self.push(record)?;
            }
        }
        if close.is_some_and(|close| cursor.eat(close)) && self.next(cursor)?.is_some() {
            return Err("text follows the list of events".to_owned().into());
        }
        Ok(())
    }

    /// Moves to the next event, and returns its first byte.
    fn next(&mut self, cursor: &mut Cursor<'_>) -> Result<Option<u8>, String> {
        let discarded = cursor.discard(0);
        self.line = cursor.line();
        discarded.map(|()| cursor.peek())
    }

    fn record(cursor: &mut Cursor<'_>) -> Result<Record, String> {
        if json::is_object(cursor.rest()) {
            let (record, length) = json::first(cursor.rest())?;
            cursor.skip(length);
            return Ok(record);
        }
        let event = cursor.value(0)?;
        let entries = event.entries().ok_or_else(|| format!("expected a map, found `{}`", event.brief()))?;
        Ok(Record::of(entries.iter().filter_map(|(name, value)| Some((name.as_text()?, value.clone())))))
    }

    /// Reads lines of the form `PREFIX PROCESS :TYPE :F VALUE`. The prefix is optional.
    fn read_log(&mut self, text: &str) -> Result<(), End> {
        let mut skipped = Vec::new();
        let mut lines = text.lines().zip(1..).filter(|(line, _)| !line.trim().is_empty()).peekable();
        while let Some((line, number)) = lines.next() {
            self.line = number;
            self.limits.advance(1).map_err(End::Stopped)?;
            match logged_event(line).map(Self::logged) {
                Some(Err(problem)) if lines.peek().is_none() => return Err(End::at(line, problem)),
                Some(record) => self.push(record?)?,
                None if lines.peek().is_none() && !text.ends_with('\n') && !self.open.is_empty() => {
                    return Err(End::CutOff);
                }
                None => skipped.push(number),
            }
        }
        if let Some(&first) = skipped.first() {
            if self.builder.operations().is_empty() {
                self.line = first;
                return Err(UNKNOWN_FORMAT.to_owned().into());
            }
            self.builder.note(format!("Skipped lines without an event: {}, from line {first} on.", skipped.len()));
        }
        Ok(())
    }

    fn logged(event: &str) -> Result<Record, String> {
        let mut cursor = Cursor::new(event);
        let [process, kind, function] = [cursor.value(0)?, cursor.value(0)?, cursor.value(0)?];
        // The nemesis logs free text.
        let value = if is_nemesis(&process) { cursor.rest().trim().into() } else { cursor.value(0)? };
        Ok(Record { process, kind, function, value, ..Record::default() })
    }

    fn push(&mut self, record: Record) -> Result<(), String> {
        record.refuse_misplaced_value()?;
        let (is_invocation, outcome) = (record.is("invoke"), record.outcome());
        let Record { process, kind, function, value, key, time, .. } = record;
        let (function, at) = (function.as_text().unwrap_or_default(), Place::new(Some(self.line), time.as_int()));
        if is_nemesis(&process) {
            self.builder.fault(function, value, at);
            return Ok(());
        }
        if is_invocation {
            if self.open.contains_key(&process) {
                return Err(format!("process {process} invokes an operation before its previous one has completed"));
            }
            let operation = self.builder.invoke(process.clone(), function, value, at);
            self.builder.set_key(operation, key);
            self.open.insert(process, operation);
            return Ok(());
        }
        let outcome =
            outcome.ok_or_else(|| format!("`type` must be invoke, ok, fail or info, not {}", kind.brief()))?;
        let operation = self.open.remove(&process);
        let operation =
            operation.ok_or_else(|| format!("process {process} completes an operation without invoking it"))?;
        let invoked = &self.builder.operations()[operation];
        if !(function.is_empty() || function.eq_ignore_ascii_case(invoked.function())) {
            return Err(format!("process {process} completes `{function}`, but has invoked `{invoked}`"));
        }
        if !key.is_nil() && key != *invoked.key() {
            return Err(format!("process {process} completes the key {}, but has invoked `{invoked}`", key.brief()));
        }
        self.builder.complete(operation, outcome, value, at);
        Ok(())
    }
}

/// Returns the end of a line of a log, from the word before the first type of an event.
fn logged_event(line: &str) -> Option<&str> {
    let (mut previous, mut start) = (None::<(usize, &str)>, 0);
    for piece in line.split_inclusive(char::is_whitespace) {
        let word = piece.trim_end();
        if [":invoke", ":ok", ":fail", ":info"].iter().any(|name| name.eq_ignore_ascii_case(word)) {
            // Jepsen's analysis quotes operations as maps.
            return previous.filter(|(_, process)| !process.ends_with(":type")).map(|(at, _)| &line[at..]);
        }
        if !word.is_empty() {
            previous = Some((start, word));
        }
        start += piece.len();
    }
    None
}

/// Returns whether a text is a log whose first prefix is like `[main]` or `[12:00:01]`, and no list of maps.
fn is_log_with_bracket(text: &str) -> bool {
    let inside = text.trim_start().strip_prefix('[').unwrap_or_default();
    inside.trim_start().starts_with(char::is_alphanumeric) && text.lines().any(|line| logged_event(line).is_some())
}

fn is_nemesis(process: &Value) -> bool {
    process.as_text().is_some_and(|name| name.eq_ignore_ascii_case("nemesis"))
}

/// The least number above all `i64`.
const TWO_TO_THE_63: f64 = 9_223_372_036_854_775_808.0;
const CUT_OFF: &str = "the history is cut off";
const UNKNOWN_FORMAT: &str = "this is not EDN, JSON, a log of Jepsen, or CSV with the columns `call` and `return`";
