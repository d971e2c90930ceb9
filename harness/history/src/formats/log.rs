//! Reads Jepsen's text logs, whose events have the form `PREFIX PROCESS :TYPE :F VALUE`. The prefix is optional.

use super::edn::Cursor;
use super::prefix_time::PrefixTimes;
use super::scratch::Scratch;
use super::source::Source;
use super::{BEGINNING, End, Events, NOT_TEXT, NUL, Record, SyntaxError, is_nemesis};
use crate::{Gap, Value};

impl Events<'_> {
    pub(super) fn read_log(&mut self, source: &mut Source<'_>) -> Result<(), End> {
        let mut line = String::new();
        let mut skipped = Skipped::default();
        let mut has_event = false;
        let mut times = PrefixTimes::default();
        while let Some(number) = next_nonblank_line(source, &mut line)? {
            self.line = number;
            self.limits.advance(1).map_err(End::Stopped)?;
            let Some(event) = find_event(&line) else {
                if !line.ends_with('\n') && !self.open.is_empty() {
                    return Err(End::CutOff);
                }
                skipped.push(number, &line);
                continue;
            };
            source.refuse_other_encoding(number)?;
            let mut record = match parse_record(event, &mut source.scratch) {
                Ok(record) => record,
                Err(problem) => return Err(End::of(problem, next_nonblank_line(source, &mut line)?.is_none())),
            };
            record.time = times.read(&line[..line.len() - event.len()]).into();
            if record.is("ok") && !line.ends_with(['\n', '\t', ' ', ']', ')', '}', '"']) {
                let note = format!("Line {number} has no line ending, so its value may be cut off.");
                self.builder.add_gap(Gap::CutOffLine, note);
            }
            self.push(record)?;
            has_event = true;
        }
        if let Some((first, text)) = skipped.first {
            if !has_event && !skipped.has_message {
                self.line = first;
                let unknown = || format!("{UNKNOWN_FORMAT}; it starts with {text}");
                return Err(if skipped.has_nul { NOT_TEXT.to_owned() } else { unknown() }.into());
            }
            self.builder.note(format!("Skipped lines without an event: {}, from line {first} on.", skipped.count));
            // Every real log has other messages, so they matter only if an event may be among them.
            let unanswered = self.open.values().map(|open| &self.builder.operations()[open.index]);
            let unanswered = unanswered.filter_map(|it| it.invocation().line()).filter(|&line| line < skipped.last);
            if let Some(line) = skipped.like_event {
                self.builder.add_gap(Gap::SkippedLines, format!("Line {line} was skipped, but looks like an event."));
            } else if let Some(line) = unanswered.min() {
                let note = format!("The invocation at line {line} has no completion, which may be a skipped line.");
                self.builder.add_gap(Gap::SkippedLines, note);
            }
        }
        if self.builder.operations().is_empty() {
            return Err(End::Empty("The log has no operations.".to_owned()));
        }
        Ok(())
    }
}

/// The lines without an event.
#[derive(Default)]
struct Skipped {
    count: u64,
    /// The number of the first, and its beginning.
    first: Option<(usize, String)>,
    /// The number of the last.
    last: usize,
    /// The number of the first that names an invocation in another way than Jepsen's analysis does.
    like_event: Option<usize>,
    /// Whether one has the level of a logger, which shows that the text is a log.
    has_message: bool,
    has_nul: bool,
}

impl Skipped {
    fn push(&mut self, number: usize, line: &str) {
        self.count += 1;
        self.last = number;
        if self.like_event.is_none() && line.contains(":invoke") && !line.contains(":type :invoke") {
            self.like_event = Some(number);
        }
        self.first.get_or_insert_with(|| (number, Value::from(line.trim()).brief()));
        if !self.has_message {
            self.has_message = line.split([' ', '\t', '[', ']']).take(PREFIX_WORDS).any(|word| LEVELS.contains(&word));
            self.has_nul |= line.contains('\0');
        }
    }
}

/// Returns whether a text starts with a prefix like `[main]` or `[12:00:01]`, and not with a list of maps.
pub(super) fn has_prefix_in_brackets(text: &str) -> bool {
    let inside = text.trim_start().strip_prefix('[').unwrap_or_default();
    let may_have_events = || text.len() >= BEGINNING || text.lines().any(|line| find_event(line).is_some());
    inside.trim_start().starts_with(char::is_alphanumeric) && may_have_events()
}

/// Copies the next line that is not blank, and returns its number.
fn next_nonblank_line(source: &mut Source<'_>, line: &mut String) -> Result<Option<usize>, End> {
    loop {
        let number = source.next_line(line)?;
        if number.is_none() || !line.trim().is_empty() {
            return Ok(number);
        }
    }
}

/// Returns the end of a line, from the word before the first type of an event.
fn find_event(line: &str) -> Option<&str> {
    let mut previous = None::<(usize, &str)>;
    let mut start = 0;
    for piece in line.split_inclusive(char::is_whitespace) {
        let word = piece.trim_end();
        if [":invoke", ":ok", ":fail", ":info"].iter().any(|name| name.eq_ignore_ascii_case(word)) {
            let (at, process) = previous?;
            // Jepsen's analysis quotes operations as maps, and other messages may have words such as `result :ok 3`.
            let has_function = line[start + word.len()..].trim_start().starts_with(':');
            let is_event = !process.ends_with(":type") && (has_function || process.parse::<i64>().is_ok());
            return is_event.then_some(&line[at..]);
        }
        if !word.is_empty() {
            previous = Some((start, word));
        }
        start += piece.len();
    }
    None
}

fn parse_record(event: &str, scratch: &mut Scratch) -> Result<Record, SyntaxError> {
    let mut cursor = Cursor::new(event, scratch);
    let [process, kind, function] = [cursor.value(0)?, cursor.value(0)?, cursor.value(0)?];
    let mut record = Record { process, kind, function, ..Record::default() };
    let rest = cursor.rest();
    if is_nemesis(&record.process) {
        // The nemesis logs free text.
        record.value = rest.trim().into();
        return Ok(record);
    }
    if rest.trim().is_empty() && rest.ends_with('\n') {
        return Err("the event has no value; write `nil` for none".into());
    }
    record.value = cursor.value(0)?;
    // Jepsen separates the value and an error by tabs, and its old versions print strings without quotes.
    let more = cursor.rest().split('\t').next().unwrap_or_default();
    if !more.trim().is_empty() && (record.is("invoke") || record.is("ok")) {
        if more.contains('\0') {
            return Err(NUL.into());
        }
        if !rest.starts_with('\t') {
            return Err("text follows the value; put a string with spaces into quotes".into());
        }
        record.value = rest[..rest.len() - cursor.rest().len() + more.len()].trim().into();
    }
    Ok(record)
}

const LEVELS: [&str; 6] = ["TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"];
/// Number of words at the start of a line among which a logger writes its level.
const PREFIX_WORDS: usize = 16;
const UNKNOWN_FORMAT: &str = "this is not EDN, JSON, a log of Jepsen, or CSV with the columns `call` and `return`";
