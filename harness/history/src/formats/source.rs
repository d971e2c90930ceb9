//! Holds the part of a stream that is being parsed.

use super::edn::Cursor;
use super::scratch::Scratch;
use super::{End, NOT_TEXT, SyntaxError};
use crate::Limits;
use proofmark_input::text::{DecodeError, Decoder};
use std::collections::VecDeque;
use std::io::{ErrorKind, Read};

/// Text that is read as it is needed. Its lines end in LF, whatever the stream has.
///
/// Until the format [requires](Self::require_valid) valid text, malformed bytes become U+FFFD, and their lines are
/// remembered.
pub(super) struct Source<'a> {
    reader: &'a mut dyn Read,
    limits: &'a Limits,
    /// The buffer for reading.
    bytes: Vec<u8>,
    decoder: Decoder,
    /// Number of NUL bytes with which the stream ends so far.
    nuls: usize,
    is_complete: bool,
    text: String,
    /// Offset of the first byte of `text` that is not yet consumed, and its line.
    start: usize,
    line: usize,
    requires_valid: bool,
    /// The first malformed sequence in each line, from the last one that was consumed on.
    invalid: VecDeque<DecodeError>,
    pub(super) scratch: Scratch,
}

impl<'a> Source<'a> {
    pub(super) fn new(reader: &'a mut dyn Read, limits: &'a Limits) -> Self {
        Self {
            reader,
            limits,
            bytes: vec![0; CHUNK],
            decoder: Decoder::default(),
            nuls: 0,
            is_complete: false,
            text: String::new(),
            start: 0,
            line: 1,
            requires_valid: false,
            invalid: VecDeque::new(),
            scratch: Scratch::with_poller(limits.poller()),
        }
    }

    /// Returns at least `length` bytes without consuming them, or all if there are fewer.
    pub(super) fn beginning(&mut self, length: usize) -> Result<&str, End> {
        while self.text.len() < length && self.fill(0)? {}
        Ok(self.rest())
    }

    /// Refuses all malformed bytes, also among those that were read ahead.
    pub(super) fn require_valid(&mut self) -> Result<(), End> {
        self.requires_valid = true;
        self.refuse_other_encoding(self.decoder.line())
    }

    /// Refuses malformed bytes, from the last line that was consumed up to this one.
    pub(super) fn refuse_other_encoding(&self, last: usize) -> Result<(), End> {
        let first = self.invalid.front().filter(|error| error.line() <= last);
        first.map_or(Ok(()), |error| Err(End::Unreadable(error.to_string())))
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
        while self.invalid.front().is_some_and(|invalid| invalid.line() < number) {
            self.invalid.pop_front();
        }
        self.scratch.begin_event();
        Ok((length > 0).then_some(number))
    }

    /// Consumes what a parser reads. If it reaches the end of the text so far, it is run again on more text.
    pub(super) fn parse<T>(&mut self, parser: impl Fn(&mut Cursor<'_>) -> Result<T, SyntaxError>) -> Result<T, End> {
        loop {
            self.scratch.begin_event();
            let mut cursor = Cursor::new(&self.text[self.start..], &mut self.scratch);
            let parsed = parser(&mut cursor);
            // A parser looks up to two bytes ahead.
            let left = cursor.rest().len();
            if (left < 2 || matches!(parsed, Err(SyntaxError::CutOff))) && self.double()? {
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
            match self.reader.read(&mut self.bytes) {
                Ok(read) => self.decode(read)?,
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => return Err(End::Unreadable(error.to_string())),
            }
        }
        Ok(true)
    }

    /// Appends the text of the bytes that a read of this length has put into the buffer.
    fn decode(&mut self, read: usize) -> Result<(), End> {
        self.is_complete = read == 0;
        let start = self.text.len();
        let first_line = self.decoder.line();
        self.decoder.push_lossy(&self.bytes[..read], self.is_complete, &mut self.text, |error| {
            if self.invalid.back().is_none_or(|last| last.line() < error.line()) {
                self.invalid.push_back(error);
            }
        });

        self.refuse_hole(start, first_line)?;
        if self.requires_valid { self.refuse_other_encoding(self.decoder.line()) } else { Ok(()) }
    }

    /// Refuses a long run of NUL in the text from an offset on, which is in `first_line`. It may stand in the place of
    /// lost events, so it must not pass as a string or as a line without an event.
    fn refuse_hole(&mut self, start: usize, first_line: usize) -> Result<(), End> {
        let bytes = &self.text.as_bytes()[start..];
        let mut run_end = 0;
        for at in memchr::memchr_iter(0, bytes) {
            self.nuls = if at == run_end { self.nuls + 1 } else { 1 };
            run_end = at + 1;
            if self.nuls == SECTOR {
                let line = first_line + memchr::memchr_iter(b'\n', &bytes[..at]).count();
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
