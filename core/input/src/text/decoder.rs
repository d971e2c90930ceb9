//! Decodes a stream of bytes, one chunk at a time.

use encoding_rs::{DecoderResult, UTF_8};
use std::fmt;

/// Returns the text that the bytes encode.
///
/// # Errors
/// If they are malformed, or have a NUL character.
pub fn decode(bytes: &[u8]) -> Result<String, DecodeError> {
    let mut text = String::with_capacity(bytes.len());
    Decoder::default().push(bytes, true, &mut text).map(|()| text)
}

/// Returns a text as [`decode`] would, for one that a caller has read with `include_str!` or `read_to_string`.
pub fn normalize(text: &str) -> String {
    let mut normalized = String::with_capacity(text.len());
    Decoder::default().push_lossy(text.as_bytes(), true, &mut normalized, |_| unreachable!("a `str` is valid UTF-8"));
    normalized
}

/// The state of decoding a stream. A chunk may end anywhere, also within a character or a line ending.
pub struct Decoder {
    inner: encoding_rs::Decoder,
    /// Receives the output of `inner`, before its line endings are converted.
    buffer: String,
    /// Whether the text so far ends in CR, so that an LF belongs to the same line ending.
    after_cr: bool,
    line: usize,
}

impl Default for Decoder {
    fn default() -> Self {
        // This decoder changes to the encoding of a byte-order mark, and removes the mark.
        Self { inner: UTF_8.new_decoder(), buffer: "\0".repeat(BUFFER_BYTES), after_cr: false, line: 1 }
    }
}

impl Decoder {
    /// Returns the line of the next character, counted from 1.
    pub fn line(&self) -> usize {
        self.line
    }

    /// Appends the text of a chunk. No chunk may follow the last one.
    ///
    /// # Errors
    /// If the chunk is malformed, or has a NUL character. The caller must then discard `text`.
    pub fn push(&mut self, bytes: &[u8], is_last: bool, text: &mut String) -> Result<(), DecodeError> {
        let start = text.len();
        let first_line = self.line;
        let mut malformed = None;
        self.push_lossy(bytes, is_last, text, |error| _ = malformed.get_or_insert(error));

        let appended = &text.as_bytes()[start..];
        let nul = memchr::memchr(0, appended).map(|at| {
            let line = first_line + count_lines(&appended[..at]);
            let is_hole = line > 1 && appended[at..].starts_with(&[0; 8]);
            DecodeError { line, cause: if is_hole { Cause::Hole } else { Cause::Nul } }
        });
        // Within one line, NUL says more about the cause than a malformed byte does.
        nul.into_iter().chain(malformed).min_by_key(DecodeError::line).map_or(Ok(()), Err)
    }

    /// Appends the text of a chunk like [`push`](Self::push), for a format in which some lines may have any bytes. NUL
    /// stays. Each malformed sequence is reported, and becomes U+FFFD, so the caller must take no value from its line.
    pub fn push_lossy(&mut self, bytes: &[u8], is_last: bool, text: &mut String, mut report: impl FnMut(DecodeError)) {
        self.convert(bytes, false, text, &mut report);
        // With a separate call, an incomplete character at the end can be told from a malformed one.
        if is_last {
            self.convert(&[], true, text, &mut report);
        }
    }

    fn convert(&mut self, mut bytes: &[u8], is_end: bool, text: &mut String, report: &mut dyn FnMut(DecodeError)) {
        loop {
            let (result, read, written) = self.inner.decode_to_str_without_replacement(bytes, &mut self.buffer, is_end);
            bytes = &bytes[read..];
            self.append_buffer(written, text);
            match result {
                DecoderResult::InputEmpty => return,
                DecoderResult::OutputFull => {}
                DecoderResult::Malformed(..) => {
                    let encoding = self.inner.encoding().name();
                    let cause = if is_end { Cause::CutOff(encoding) } else { Cause::Malformed(encoding) };
                    report(DecodeError { line: self.line, cause });
                    text.push(char::REPLACEMENT_CHARACTER);
                    self.after_cr = false;
                }
            }
        }
    }

    /// Appends the first `length` bytes of the buffer, with LF for CR LF and CR.
    fn append_buffer(&mut self, length: usize, text: &mut String) {
        if length == 0 {
            return;
        }
        let decoded = &self.buffer[..length];
        let start = text.len();
        let rest = decoded.strip_prefix('\n').filter(|_| self.after_cr).unwrap_or(decoded);
        if memchr::memchr(b'\r', rest.as_bytes()).is_some() {
            text.push_str(&rest.replace("\r\n", "\n").replace('\r', "\n"));
        } else {
            text.push_str(rest);
        }
        self.after_cr = decoded.ends_with('\r');
        self.line += count_lines(&text.as_bytes()[start..]);
    }
}

fn count_lines(text: &[u8]) -> usize {
    memchr::memchr_iter(b'\n', text).count()
}

/// Error for bytes that are not text. It prints the line, the cause and what to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DecodeError {
    line: usize,
    cause: Cause,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Cause {
    /// The bytes are no character of the encoding with this name.
    Malformed(&'static str),
    /// The stream ends within a character of the encoding with this name.
    CutOff(&'static str),
    Nul,
    /// A run of NUL characters follows some text.
    Hole,
}

impl DecodeError {
    /// Returns the line, counted from 1.
    pub fn line(&self) -> usize {
        self.line
    }
}

impl fmt::Display for DecodeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: ", self.line)?;
        match self.cause {
            Cause::Malformed(encoding) => write!(f, "the text is not {encoding}; save it as UTF-8"),
            Cause::CutOff(encoding) => {
                write!(f, "the text is not {encoding}, or is cut off: it ends with a part of a character")
            }
            Cause::Nul => f.write_str(
                "a NUL character shows that the file is binary, UTF-32, or UTF-16 without a byte-order mark; save it \
                 as UTF-8",
            ),
            Cause::Hole => f.write_str("there is a run of NUL characters, as a crash can leave; remove them"),
        }
    }
}

impl std::error::Error for DecodeError {}

const BUFFER_BYTES: usize = 16 << 10;

#[cfg(test)]
mod tests;
