//! Holds the part of a stream that is being parsed.

use super::edn::Cursor;
use super::scratch::Scratch;
use super::{CUT_OFF, End};
use crate::Limits;
use std::io::{ErrorKind, Read};

/// UTF-8 text that is read as it is needed. Its lines end in LF, whatever the stream has.
pub(super) struct Source<'a> {
    reader: &'a mut dyn Read,
    limits: &'a Limits,
    /// The buffer for reading. Its first `partial` bytes are the start of a character.
    bytes: Vec<u8>,
    partial: usize,
    /// Whether the text ends with a CR of the stream, so that an LF belongs to the same line ending.
    after_cr: bool,
    is_complete: bool,
    text: String,
    /// Offset of the first byte of `text` that is not yet consumed, and its line.
    start: usize,
    line: usize,
    pub(super) scratch: Scratch,
}

impl<'a> Source<'a> {
    pub(super) fn new(reader: &'a mut dyn Read, limits: &'a Limits) -> Self {
        Self {
            reader,
            limits,
            bytes: vec![0; CHUNK],
            partial: 0,
            after_cr: false,
            is_complete: false,
            text: String::new(),
            start: 0,
            line: 1,
            scratch: Scratch::new(),
        }
    }

    /// Skips a byte-order mark, and returns at least `length` bytes without consuming them, or all if there are fewer.
    pub(super) fn beginning(&mut self, length: usize) -> Result<&str, End> {
        while self.text.len() < length && self.fill()? {}
        self.start = self.text.len() - self.text.trim_start_matches('\u{feff}').len();
        Ok(self.rest())
    }

    /// Returns the line of the next byte.
    pub(super) fn line(&self) -> usize {
        self.line
    }

    /// Consumes a line, and copies it with its line ending. Returns its number, or `None` at the end of the text.
    pub(super) fn next_line(&mut self, line: &mut String) -> Result<Option<usize>, End> {
        let length = loop {
            match memchr::memchr(b'\n', self.rest().as_bytes()) {
                Some(at) => break at + 1,
                None if self.fill()? => {}
                None => break self.rest().len(),
            }
        };
        self.rest()[..length].clone_into(line);
        let number = self.line;
        self.consume(length);
        Ok((length > 0).then_some(number))
    }

    /// Consumes what a parser reads. If it reaches the end of the text so far, it is run again on more text.
    pub(super) fn parse<T>(&mut self, parser: impl Fn(&mut Cursor<'_>) -> Result<T, String>) -> Result<T, End> {
        loop {
            let mut cursor = Cursor::new(&self.text[self.start..], &mut self.scratch);
            let parsed = parser(&mut cursor);
            // A parser looks up to two bytes ahead.
            let left = cursor.rest().len();
            if (left < 2 || parsed.as_ref().is_err_and(|problem| problem == CUT_OFF)) && self.fill()? {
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
    fn fill(&mut self) -> Result<bool, End> {
        if self.is_complete {
            return Ok(false);
        }
        self.text.drain(..std::mem::take(&mut self.start));
        if self.text.len() > LARGEST_EVENT {
            let line = self.line;
            let limit = LARGEST_EVENT >> 20;
            return Err(End::Unreadable(format!("line {line}: an event does not end within the limit of {limit} MiB")));
        }
        let goal = (2 * self.text.len()).min(LARGEST_EVENT);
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
        let bytes = &self.bytes[..self.partial + read];
        let (decoded, is_valid) = match str::from_utf8(bytes) {
            Ok(all) => (all, true),
            Err(error) => {
                let valid = str::from_utf8(&bytes[..error.valid_up_to()]).unwrap_or_default();
                (valid, error.error_len().is_none() && read > 0)
            }
        };
        let text = decoded.strip_prefix('\n').filter(|_| self.after_cr).unwrap_or(decoded);
        if memchr::memchr(b'\r', text.as_bytes()).is_some() {
            self.text.push_str(&text.replace("\r\n", "\n").replace('\r', "\n"));
        } else {
            self.text.push_str(text);
        }
        self.after_cr = decoded.ends_with('\r');
        let partial = decoded.len()..bytes.len();
        self.partial = partial.len();
        self.bytes.copy_within(partial, 0);
        if !is_valid {
            self.consume(self.rest().len());
            return Err(End::Unreadable(format!("line {}: the text is not UTF-8", self.line)));
        }
        Ok(())
    }
}

/// Number of bytes that are read at a time.
const CHUNK: usize = 64 << 10;

/// Largest number of bytes of an event, or of a line of CSV or a log. A missing bracket must not fill the memory.
const LARGEST_EVENT: usize = 256 << 20;
