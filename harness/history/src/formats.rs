//! Reads histories in EDN, JSON, CSV and Jepsen's text logs.

mod csv;
mod edn;
mod json;
mod log;
mod order;
mod prefix_time;
mod scratch;
mod source;
#[cfg(test)]
mod tests;
mod time;
mod timed;

pub use order::Order;

use crate::recorded::Flag;
use crate::{Gap, HistoryBuilder, HistoryError, Limits, Outcome, Place, RecordedHistory, Value};
use edn::Cursor;
use foldhash::fast::FixedState;
use order::{Inversions, Stamp};
use scratch::Scratch;
use source::Source;
use std::collections::HashMap;
use std::io::Read;
use timed::Timed;

impl RecordedHistory {
    /// Reads a history in any supported format: events in EDN, JSON or a text log of Jepsen, or operations with the
    /// times of their calls and returns in CSV, JSON or EDN.
    ///
    /// # Errors
    /// If the text is malformed or cut off, a completion has no invocation, or the events' times contradict their
    /// order.
    pub fn parse(text: &str) -> Result<Self, HistoryError> {
        match Events::read(&mut text.as_bytes(), &Limits::default(), None) {
            (events, Ok(()) | Err(End::Empty(_))) => events.finish(),
            (events, Err(end)) => Err(events.error(end)),
        }
    }

    /// Reads a history like [`parse`](Self::parse) from a stream, of which it holds little more than an event. The
    /// stream is UTF-8, or UTF-16 with a byte-order mark. In a text log, lines without an event may have any bytes.
    ///
    /// If the stream is empty, its last line is cut off or a limit is reached, this returns the events so far and a
    /// sentence that says why. They can show a violation, but not validity. The limits are checked after each read,
    /// also one that fails with [`Interrupted`](std::io::ErrorKind::Interrupted).
    ///
    /// # Errors
    /// As `parse`, or if the reader fails. A cut-off list of operations with times is still refused: it may lack a
    /// write that was read.
    pub fn read(reader: impl Read, limits: &Limits) -> Result<(Self, Option<String>), HistoryError> {
        Self::read_in_order(reader, limits, None)
    }

    /// Reads a history like [`read`](Self::read), and orders its events by their lines or by their times. Without an
    /// order, the two must agree.
    ///
    /// # Errors
    /// As `read`, or if the file lacks what the order needs.
    pub fn read_in_order(
        mut reader: impl Read,
        limits: &Limits,
        order: Option<Order>,
    ) -> Result<(Self, Option<String>), HistoryError> {
        let (events, end) = Events::read(&mut reader, limits, order);
        let reason = match end {
            Ok(()) => return Ok((events.finish()?, None)),
            Err(End::Stopped(reason)) if events.timed.is_some() => return Ok((Self::default(), Some(reason))),
            Err(End::Stopped(reason) | End::Empty(reason)) => reason,
            Err(End::CutOff) if events.timed.is_none() => {
                "The history is cut off at its end, so only the events before that were checked.".to_owned()
            }
            Err(end) => return Err(events.error(end)),
        };
        Ok((events.finish()?, Some(reason)))
    }
}

/// Reads one value in EDN.
impl std::str::FromStr for Value {
    type Err = HistoryError;

    fn from_str(text: &str) -> Result<Self, HistoryError> {
        let value = edn::value(text, &mut Scratch::new());
        value.ok_or_else(|| HistoryError::new("expected one value in EDN, such as 0, \"text\" or [1 2]"))
    }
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
    is_final: Value,
    final_flag: Value,
    seek_flag: Value,
    /// `input` or `output`, which other tools record instead of `value`.
    misplaced_value: Value,
}

impl Record {
    /// Returns the field with a name in any letter case, unless it is set already.
    fn field(&mut self, name: &str) -> Option<&mut Value> {
        let field = match name {
            "process" => &mut self.process,
            "type" => &mut self.kind,
            "f" => &mut self.function,
            "value" => &mut self.value,
            "key" => &mut self.key,
            "time" => &mut self.time,
            "call" => &mut self.call,
            "return" => &mut self.returned,
            "final" => &mut self.is_final,
            "final?" => &mut self.final_flag,
            "seek-to-beginning?" => &mut self.seek_flag,
            "input" | "output" => &mut self.misplaced_value,
            _ if name.bytes().any(|byte| byte.is_ascii_uppercase()) => return self.field(&name.to_ascii_lowercase()),
            _ => return None,
        };
        Some(field).filter(|field| field.is_nil())
    }

    /// Refuses a value that would be lost, and a name or a time that is too long to be shown in messages.
    fn validate(&self) -> Result<(), String> {
        let shown = [&self.process, &self.function, &self.key, &self.time, &self.call, &self.returned];
        if shown.iter().any(|field| field.size() > LARGEST_NAME) {
            return Err(format!("the process, function, key or time exceeds the limit of {} MiB", LARGEST_NAME >> 20));
        }
        if self.value.is_nil() && !self.misplaced_value.is_nil() && !is_nemesis(&self.process) {
            return Err("`input` and `output` are not read; put the argument or the result into `value`".to_owned());
        }
        Ok(())
    }

    fn is_final(&self) -> bool {
        self.is_final.as_bool().unwrap_or_else(|| name(&self.is_final).eq_ignore_ascii_case("true"))
    }

    fn flag(&self) -> Option<Flag> {
        let fields = [(&self.final_flag, Flag::Final), (&self.seek_flag, Flag::SeekToBeginning)];
        fields.into_iter().find(|(field, _)| field.as_bool() == Some(true)).map(|(_, flag)| flag)
    }

    fn is(&self, kind: &str) -> bool {
        name(&self.kind).eq_ignore_ascii_case(kind)
    }

    fn outcome(&self) -> Option<Outcome> {
        [Outcome::Ok, Outcome::Fail, Outcome::Info].into_iter().find(|outcome| self.is(outcome.name()))
    }
}

/// The reason why a text was not read to its end.
enum End {
    /// The current event has this problem.
    Malformed(String),
    /// The stream cannot be read. This is the whole message.
    Unreadable(String),
    /// The text has only white space, a header or lines without operations, as this sentence says.
    Empty(String),
    /// The last line ends within an event or a list.
    CutOff,
    /// A limit was reached.
    Stopped(String),
}

/// The reason why a parser refuses an event.
enum SyntaxError {
    /// The text ends within the event. More of the stream may complete it.
    CutOff,
    Other(String),
}

impl<T: Into<String>> From<T> for SyntaxError {
    fn from(problem: T) -> Self {
        Self::Other(problem.into())
    }
}

impl End {
    /// Returns the end for a problem in an event.
    fn of(error: SyntaxError, is_in_last_line: bool) -> Self {
        match error {
            SyntaxError::CutOff if is_in_last_line => Self::CutOff,
            SyntaxError::CutOff => Self::Malformed("the event lacks its end, such as a closing bracket".to_owned()),
            SyntaxError::Other(problem) => Self::Malformed(problem),
        }
    }
}

impl From<String> for End {
    fn from(problem: String) -> Self {
        Self::Malformed(problem)
    }
}

enum Format {
    Csv(Box<csv::Header>),
    /// EDN or JSON.
    Maps,
    Log,
}

impl Format {
    /// Recognises the format by the first [`BEGINNING`] bytes of a text.
    fn of(text: &str) -> Self {
        match (csv::Header::find(text), Cursor::new(text, &mut Scratch::new()).peek()) {
            (Some(header), _) => Self::Csv(Box::new(header)),
            (None, Some(b'[')) if log::has_prefix_in_brackets(text) => Self::Log,
            (None, None | Some(b'[' | b'(' | b'{' | b'#')) => Self::Maps,
            (None, Some(_)) => Self::Log,
        }
    }
}

/// Pairs invocations with completions.
struct Events<'a> {
    builder: HistoryBuilder,
    /// The operation of each process that awaits its completion.
    open: HashMap<Value, OpenOperation, FixedState>,
    /// The times by which the history is ordered, unless it has the order of its lines.
    timed: Option<Timed>,
    order: Option<Order>,
    inversions: Inversions,
    /// The line on which the current event starts.
    line: usize,
    limits: &'a Limits,
}

#[derive(Clone, Copy)]
struct OpenOperation {
    index: usize,
    /// The event with the latest time up to the invocation. The completion must not precede it.
    latest: Option<Stamp>,
}

impl<'a> Events<'a> {
    fn new(limits: &'a Limits, order: Option<Order>) -> Self {
        Self {
            builder: HistoryBuilder::new(),
            open: HashMap::default(),
            timed: (order == Some(Order::Times)).then(Timed::default),
            order,
            inversions: Inversions::default(),
            line: 1,
            limits,
        }
    }

    fn read(reader: &mut dyn Read, limits: &'a Limits, order: Option<Order>) -> (Self, Result<(), End>) {
        let mut events = Self::new(limits, order);
        let mut source = Source::new(reader, limits);
        let format = source.beginning(BEGINNING).and_then(|text| {
            if text.len() < BEGINNING && text.trim().is_empty() {
                Err(End::Empty("The file is empty.".to_owned()))
            } else {
                Ok(Format::of(text))
            }
        });
        let end = format.and_then(|format| events.read_as(format, &mut source));
        if source.scratch.is_stopped {
            return (events, limits.advance(0).map_err(End::Stopped));
        }
        (events, end)
    }

    fn read_as(&mut self, format: Format, source: &mut Source<'_>) -> Result<(), End> {
        if !matches!(format, Format::Log) {
            source.require_valid()?;
        }
        match format {
            Format::Csv(header) => self.read_csv(*header, source),
            Format::Maps => self.read_maps(source),
            Format::Log => self.read_log(source),
        }
    }

    fn finish(mut self) -> Result<RecordedHistory, HistoryError> {
        match (self.timed, self.order) {
            (Some(_), Some(Order::Lines)) => Err(HistoryError::new(ONLY_TIMES)),
            (Some(timed), _) => Ok(timed.finish(self.builder)),
            (None, _) => {
                if let Some(note) = self.inversions.note() {
                    self.builder.add_gap(Gap::UncheckedOrder, note);
                }
                match self.inversions.contradiction() {
                    Some(problem) => Err(HistoryError::new(problem)),
                    None => Ok(self.builder.finish()),
                }
            }
        }
    }

    fn error(&self, end: End) -> HistoryError {
        HistoryError::new(match end {
            End::Malformed(problem) => format!("line {}: {problem}", self.line),
            End::CutOff => format!("line {}: the history is cut off", self.line),
            End::Unreadable(message) | End::Empty(message) | End::Stopped(message) => message,
        })
    }

    fn read_csv(&mut self, mut header: csv::Header, source: &mut Source<'_>) -> Result<(), End> {
        self.line = header.line;
        let ignored = header.ignored()?;
        if !ignored.is_empty() {
            self.builder.note(format!("These columns were ignored: {}.", ignored.join(", ")));
        }
        let timed = self.timed.insert(Timed::default());
        let mut line = String::new();
        while let Some(number) = source.next_line(&mut line)? {
            self.line = number;
            self.limits.advance(1).map_err(End::Stopped)?;
            if number > header.line
                && let Some(record) = header.record(line.trim_end_matches('\n'), &mut source.scratch)?
            {
                timed.push(record, number, &mut self.builder)?;
            }
        }
        if self.builder.operations().is_empty() {
            return Err(End::Empty("The file has a header, but no operations.".to_owned()));
        }
        Ok(())
    }

    fn read_maps(&mut self, source: &mut Source<'_>) -> Result<(), End> {
        let close = match self.peek_event(source)? {
            Some(open @ (b'[' | b'(')) => {
                source.parse(|cursor| Ok(cursor.eat(open)))?;
                Some(if open == b'[' { b']' } else { b')' })
            }
            _ => None,
        };
        let mut has_rows = None;
        while self.peek_event(source)? != close {
            self.limits.advance(1).map_err(End::Stopped)?;
            #[expect(clippy::redundant_closure_for_method_calls, reason = "the method fits only one lifetime")]
            let record = source.parse(|cursor| cursor.record())?;
            if *has_rows.get_or_insert(!record.call.is_nil() && !record.is("invoke")) {
                self.timed.get_or_insert_default().push(record, self.line, &mut self.builder)?;
            } else {
                self.push(record)?;
            }
        }
        if let Some(close) = close {
            source.parse(|cursor| Ok(cursor.eat(close)))?;
            if self.peek_event(source)?.is_some() {
                return Err("text follows the list of events".to_owned().into());
            }
        }
        Ok(())
    }

    /// Moves to the next event, and returns its first byte.
    fn peek_event(&mut self, source: &mut Source<'_>) -> Result<Option<u8>, End> {
        loop {
            let (byte, is_discarded) = source.parse(|cursor| Ok((cursor.peek(), cursor.rest().starts_with("#_"))))?;
            self.line = source.line();
            if !is_discarded {
                return Ok(byte);
            }
            source.parse(|cursor| cursor.discard(0))?;
        }
    }

    fn push(&mut self, record: Record) -> Result<(), String> {
        record.validate()?;
        let is_invocation = record.is("invoke");
        let outcome = record.outcome();
        let is_final = record.is_final();
        let flag = record.flag();
        let Record { process, kind, function, value, key, time, .. } = record;
        let function = name(&function);
        let at = Place::new(Some(self.line), time.as_int());
        if is_nemesis(&process) {
            if let Some(timed) = &mut self.timed {
                // No checker reads faults, so one that cannot be ordered is dropped.
                if time.is_nil() {
                    return Ok(());
                }
                timed.push_event(&time, None)?;
            }
            self.builder.fault(function, value, at);
            return Ok(());
        }
        if is_invocation {
            if self.open.contains_key(&process) {
                if process.is_nil() {
                    return Err("operations that overlap need the field `process`".to_owned());
                }
                return Err(format!("process {process} invokes an operation before its previous one has completed"));
            }
            self.push_time(&time, None)?;
            let operation = self.builder.invoke(process.clone(), function, value, at);
            self.builder.set_key(operation, key);
            self.builder.set_flag(operation, flag);
            if is_final {
                self.builder.mark_final(operation);
            }
            self.open.insert(process, OpenOperation { index: operation, latest: self.inversions.latest() });
            return Ok(());
        }
        if kind.is_nil() {
            return Err("an event needs the field `type`, and an operation with times the field `call`".to_owned());
        }
        let outcome =
            outcome.ok_or_else(|| format!("`type` must be invoke, ok, fail or info, not {}", kind.brief()))?;
        let Some(open) = self.open.remove(&process) else {
            return Err(format!("process {process} completes an operation without invoking it"));
        };
        let invoked = &self.builder.operations()[open.index];
        if !(function.is_empty() || function.eq_ignore_ascii_case(invoked.function())) {
            return Err(format!("process {process} completes `{function}`, but has invoked `{invoked}`"));
        }
        if !key.is_nil() && key != *invoked.key() {
            return Err(format!("process {process} completes the key {}, but has invoked `{invoked}`", key.brief()));
        }
        self.push_time(&time, Some(open))?;
        self.builder.complete(open.index, outcome, value, at);
        if flag.is_some() {
            self.builder.set_flag(open.index, flag);
        }
        if is_final {
            self.builder.mark_final(open.index);
        }
        Ok(())
    }

    /// Records the time of a client's event. `completed` is the operation that it completes, if any.
    fn push_time(&mut self, time: &Value, completed: Option<OpenOperation>) -> Result<(), String> {
        if let Some(timed) = &mut self.timed {
            return timed.push_event(time, completed.map(|open| self.builder.operations()[open.index].invoked()));
        }
        if self.order.is_none() {
            self.inversions.push(time, self.line, completed.and_then(|open| open.latest));
        }
        Ok(())
    }
}

fn is_nemesis(process: &Value) -> bool {
    name(process).eq_ignore_ascii_case("nemesis")
}

/// Returns the text of a value, if it has one, without the colon that a keyword may have kept in JSON or CSV.
fn name(value: &Value) -> &str {
    value.as_text().map_or("", |text| text.strip_prefix(':').unwrap_or(text))
}

/// Number of bytes that show the format. They suffice for the longest title and header of CSV.
const BEGINNING: usize = 128 << 10;
/// Largest size of a field other than the value.
const LARGEST_NAME: usize = 1 << 20;
const NOT_TEXT: &str = "a NUL character shows that the file is binary, UTF-32, or UTF-16 without a byte-order mark; \
    save it as UTF-8";
const NUL: &str = "there is a NUL character outside quotes, as a crash can leave, or the file is UTF-32, or UTF-16 \
    without a byte-order mark; remove the character, or save the file as UTF-8";
const ONLY_TIMES: &str = "operations with `call` and `return` have no order of lines; leave out `--order-by line`";
