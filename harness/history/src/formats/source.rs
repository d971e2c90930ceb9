//! Holds the part of a stream that is being parsed.

use super::edn::Cursor;
use super::scratch::Scratch;
use super::{CUT_OFF, End, NOT_TEXT};
use crate::Limits;
use std::collections::VecDeque;
use std::io::{ErrorKind, Read};

/// UTF-8 text that is read as it is needed. Its lines end in LF, whatever the stream has.
///
/// Until the format [requires](Self::require_utf_8) UTF-8, other bytes become U+FFFD, and their lines are remembered.
pub(super) struct Source<'a> {
    reader: &'a mut dyn Read,
    limits: &'a Limits,
    /// The buffer for reading. Its first `partial` bytes are the start of a character.
    bytes: Vec<u8>,
    partial: usize,
    /// Whether the text ends with a CR of the stream, so that an LF belongs to the same line ending.
    after_cr: bool,
    /// Number of NUL bytes with which the stream ends so far.
    nuls: usize,
    is_complete: bool,
    text: String,
    /// Offset of the first byte of `text` that is not yet consumed, and its line.
    start: usize,
    line: usize,
    /// The line in which `text` ends.
    last_line: usize,
    requires_utf_8: bool,
    /// The first byte that is not UTF-8 in each line, from the last one that was consumed on.
    invalid: VecDeque<InvalidByte>,
    pub(super) scratch: Scratch,
}

#[derive(Clone, Copy)]
struct InvalidByte {
    line: usize,
    /// `None` if the stream ends within a character.
    byte: Option<u8>,
}

impl<'a> Source<'a> {
    pub(super) fn new(reader: &'a mut dyn Read, limits: &'a Limits) -> Self {
        Self {
            reader,
            limits,
            bytes: vec![0; CHUNK],
            partial: 0,
            after_cr: false,
            nuls: 0,
            is_complete: false,
            text: String::new(),
            start: 0,
            line: 1,
            last_line: 1,
            requires_utf_8: false,
            invalid: VecDeque::new(),
            scratch: Scratch::with_poller(limits.poller()),
        }
    }

    /// Skips a byte-order mark, and returns at least `length` bytes without consuming them, or all if there are fewer.
    pub(super) fn beginning(&mut self, length: usize) -> Result<&str, End> {
        while self.text.len() < length && self.fill(0)? {}
        self.start = self.text.len() - self.text.trim_start_matches('\u{feff}').len();
        Ok(self.rest())
    }

    /// Refuses every byte that is not UTF-8, also among those that were read ahead.
    pub(super) fn require_utf_8(&mut self) -> Result<(), End> {
        self.requires_utf_8 = true;
        self.refuse_other_encoding(self.last_line)
    }

    /// Refuses a byte that is not UTF-8, from the last line that was consumed up to this one.
    pub(super) fn refuse_other_encoding(&self, last: usize) -> Result<(), End> {
        let Some(&InvalidByte { line, byte }) = self.invalid.front().filter(|it| it.line <= last) else {
            return Ok(());
        };
        Err(End::Unreadable(match byte {
            Some(byte) => format!("line {line}: the text is not UTF-8: it has the byte 0x{byte:02X}; save it as UTF-8"),
            None => format!("line {line}: the text is not UTF-8, or is cut off: it ends with a part of a character"),
        }))
    }

    /// Returns the line of the next byte.
    pub(super) fn line(&self) -> usize {
        self.line
    }

    /// Consumes a line, and copies it with its line ending. Returns its number, or `None` at the end of the text.
    pub(super) fn next_line(&mut self, line: &mut String) -> Result<Option<usize>, End> {
        let number = self.line;
        let mut searched = 0;
        let length = loop {
            let end = memchr::memchr(b'\n', &self.rest().as_bytes()[searched..]).map(|at| searched + at);
            searched = end.unwrap_or(self.rest().len());
            if searched > LONGEST_LINE {
                let limit = LONGEST_LINE >> 20;
                return Err(End::Unreadable(format!("line {number}: it is longer than the limit of {limit} MiB")));
            }
            if end.is_some() || !self.fill(0)? {
                break searched + usize::from(end.is_some());
            }
        };
        self.rest()[..length].clone_into(line);
        self.consume(length);
        while self.invalid.front().is_some_and(|invalid| invalid.line < number) {
            self.invalid.pop_front();
        }
        self.scratch.begin_event();
        Ok((length > 0).then_some(number))
    }

    /// Consumes what a parser reads. If it reaches the end of the text so far, it is run again on more text.
    pub(super) fn parse<T>(&mut self, parser: impl Fn(&mut Cursor<'_>) -> Result<T, String>) -> Result<T, End> {
        loop {
            self.scratch.begin_event();
            let mut cursor = Cursor::new(&self.text[self.start..], &mut self.scratch);
            let parsed = parser(&mut cursor);
            // A parser looks up to two bytes ahead.
            let left = cursor.rest().len();
            if (left < 2 || parsed.as_ref().is_err_and(|problem| problem == CUT_OFF)) && self.double()? {
                continue;
            }
            if parsed.is_ok() {
                self.consume(self.rest().len() - left);
            }
            // An event that starts before the last line may just lack a bracket, and hide all events after it.
            return parsed.map_err(|problem| End::of(problem, !self.rest().trim_end().contains('\n')));
        }
    }

    fn rest(&self) -> &str {
        &self.text[self.start..]
    }

    fn consume(&mut self, length: usize) {
        self.line += memchr::memchr_iter(b'\n', &self.rest().as_bytes()[..length]).count();
        self.start += length;
    }

    /// Doubles the text that is not yet consumed, so that repeated parsing takes linear time. Returns `false` if the
    /// stream had ended before.
    fn double(&mut self) -> Result<bool, End> {
        let length = self.rest().len();
        if length > LARGEST_EVENT && !self.is_complete {
            let line = self.line;
            let limit = LARGEST_EVENT >> 20;
            return Err(End::Unreadable(format!("line {line}: an event does not end within the limit of {limit} MiB")));
        }
        self.fill(length.min(LARGEST_EVENT.saturating_sub(length)))
    }

    /// Appends more than `length` bytes, or all that are left. Returns `false` if the stream had ended before.
    fn fill(&mut self, length: usize) -> Result<bool, End> {
        if self.is_complete {
            return Ok(false);
        }
        self.text.drain(..std::mem::take(&mut self.start));
        let goal = self.text.len() + length;
        if length > CHUNK {
            // Growing by itself, the text could reserve twice the limit of an event.
            self.text.reserve_exact(length + CHUNK);
        }
        while self.text.len() <= goal && !self.is_complete {
            self.limits.advance(0).map_err(End::Stopped)?;
            match self.reader.read(&mut self.bytes[self.partial..]) {
                Ok(read) => self.decode(read)?,
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => return Err(End::Unreadable(error.to_string())),
            }
        }
        Ok(true)
    }

    /// Appends the complete characters that the buffer has after a read of this length.
    fn decode(&mut self, read: usize) -> Result<(), End> {
        self.is_complete = read == 0;
        let mut buffer = std::mem::take(&mut self.bytes);
        let length = self.partial + read;
        let decoded = self.append_bytes(&buffer[..length])?;
        self.partial = length - decoded;
        buffer.copy_within(decoded..length, 0);
        self.bytes = buffer;
        if self.requires_utf_8 { self.refuse_other_encoding(self.last_line) } else { Ok(()) }
    }

    /// Appends all bytes but the start of a character that the next read may complete. Returns their number.
    fn append_bytes(&mut self, bytes: &[u8]) -> Result<usize, End> {
        let mut rest = bytes;
        loop {
            let error = match str::from_utf8(rest) {
                Ok(text) => return self.append(text).map(|()| bytes.len()),
                Err(error) => error,
            };
            let (valid, invalid) = rest.split_at(error.valid_up_to());
            self.append(str::from_utf8(valid).unwrap_or_default())?;
            if error.error_len().is_none() && !self.is_complete {
                return Ok(bytes.len() - invalid.len());
            }
            if self.invalid.back().is_none_or(|last| last.line < self.last_line) {
                self.invalid
                    .push_back(InvalidByte { line: self.last_line, byte: error.error_len().map(|_| invalid[0]) });
            }
            self.append("\u{fffd}")?;
            rest = &invalid[error.error_len().unwrap_or(invalid.len())..];
        }
    }

    /// Appends text, with LF for CR LF and CR.
    fn append(&mut self, decoded: &str) -> Result<(), End> {
        if decoded.is_empty() {
            return Ok(());
        }
        let start = self.text.len();
        let text = decoded.strip_prefix('\n').filter(|_| self.after_cr).unwrap_or(decoded);
        if memchr::memchr(b'\r', text.as_bytes()).is_some() {
            self.text.push_str(&text.replace("\r\n", "\n").replace('\r', "\n"));
        } else {
            self.text.push_str(text);
        }
        self.after_cr = decoded.ends_with('\r');
        self.refuse_hole(start)?;
        self.last_line += memchr::memchr_iter(b'\n', &self.text.as_bytes()[start..]).count();
        Ok(())
    }

    /// Refuses a long run of NUL in the text from an offset on. It may stand in the place of lost events, so it must
    /// not pass as a string or as a line without an event.
    fn refuse_hole(&mut self, start: usize) -> Result<(), End> {
        let bytes = &self.text.as_bytes()[start..];
        let mut run_end = 0;
        for at in memchr::memchr_iter(0, bytes) {
            self.nuls = if at == run_end { self.nuls + 1 } else { 1 };
            run_end = at + 1;
            if self.nuls == SECTOR {
                let line = self.last_line + memchr::memchr_iter(b'\n', &bytes[..at]).count();
                let problem = if line == 1 { NOT_TEXT } else { HOLE };
                return Err(End::Unreadable(format!("line {line}: {problem}")));
            }
        }
        if run_end < bytes.len() {
            self.nuls = 0;
        }
        Ok(())
    }
}

/// Number of bytes that are read at a time.
const CHUNK: usize = 64 << 10;

/// Largest number of bytes of an event in EDN or JSON. A missing bracket must not fill the memory.
const LARGEST_EVENT: usize = 256 << 20;

/// Largest number of bytes of a line of CSV or a log, whose parsers hold several copies of it.
const LONGEST_LINE: usize = 64 << 20;

/// Number of bytes of the smallest block that a disk writes, or loses in a crash.
const SECTOR: usize = 512;
const HOLE: &str = "there is a long run of NUL characters, as a crash can leave in place of events; remove it";
