//! Turns bytes into text with lines that end in LF, one chunk at a time.

use flate2::read::MultiGzDecoder;
use std::io::{self, Cursor, ErrorKind, Read};

/// Decompresses and decodes a stream of bytes. Errors are reasons that can follow "cannot read FILE:".
pub(crate) struct Decoder<'a> {
    reader: Box<dyn Read + 'a>,
    is_gzip: bool,
    encoding: Encoding,
    /// Bytes that were read and not yet decoded: the start of the stream, or a part of a character.
    pending: Vec<u8>,
    /// Whether the last chunk ended in CR, so that an LF belongs to the same line ending.
    after_cr: bool,
    /// Number of the line that the next character belongs to.
    line: usize,
}

#[derive(Clone, Copy)]
enum Encoding {
    Utf8,
    Utf16(fn([u8; 2]) -> u16),
}

impl<'a> Decoder<'a> {
    /// Determines the compression and the encoding from the first bytes.
    pub(crate) fn new(reader: impl Read + 'a) -> Result<Self, String> {
        let mut decoder = Self {
            reader: Box::new(reader),
            is_gzip: false,
            encoding: Encoding::Utf8,
            pending: Vec::new(),
            after_cr: false,
            line: 1,
        };
        decoder.read(MAGIC)?;
        if decoder.pending.starts_with(&[0x1f, 0x8b]) {
            let compressed = Cursor::new(std::mem::take(&mut decoder.pending)).chain(decoder.reader);
            decoder = Self { reader: Box::new(MultiGzDecoder::new(compressed)), is_gzip: true, ..decoder };
            decoder.read(MAGIC)?;
        }
        let (encoding, mark) = match decoder.pending.as_slice() {
            [0xff, 0xfe, 0, 0] | [0, 0, 0xfe, 0xff] => return Err(format!("it is UTF-32 text; {SAVE}")),
            [0x28, 0xb5, 0x2f, 0xfd] => return Err("it is compressed with zstd; decompress it first".to_owned()),
            [0xfd, b'7', b'z', b'X'] => return Err("it is compressed with xz; decompress it first".to_owned()),
            [b'B', b'Z', b'h', b'1'..=b'9'] => {
                return Err("it is compressed with bzip2; decompress it first".to_owned());
            }
            [0xff, 0xfe, ..] => (Encoding::Utf16(u16::from_le_bytes), 2),
            [0xfe, 0xff, ..] => (Encoding::Utf16(u16::from_be_bytes), 2),
            [0xef, 0xbb, 0xbf, ..] => (Encoding::Utf8, 3),
            _ => (Encoding::Utf8, 0),
        };
        decoder.encoding = encoding;
        decoder.pending.drain(..mark);
        Ok(decoder)
    }

    /// Appends the next chunk to `text`. Returns whether more may follow.
    pub(crate) fn fill(&mut self, text: &mut String) -> Result<bool, String> {
        let is_last = self.read(CHUNK)? < CHUNK;
        let mut bytes = std::mem::take(&mut self.pending);
        let decoded = match self.encoding {
            Encoding::Utf8 => self.utf_8(&bytes, is_last, text)?,
            Encoding::Utf16(unit) => self.utf_16(&bytes, unit, is_last, text)?,
        };
        bytes.drain(..decoded);
        self.pending = bytes;
        Ok(!is_last)
    }

    /// Appends the next chunk like [`fill`](Self::fill), but converts only UTF-16. Other bytes stay as they are.
    pub(crate) fn fill_bytes(&mut self, bytes: &mut Vec<u8>) -> Result<bool, String> {
        if let Encoding::Utf16(_) = self.encoding {
            let mut text = String::new();
            let has_more = self.fill(&mut text)?;
            bytes.extend(text.as_bytes());
            return Ok(has_more);
        }
        let has_more = self.read(CHUNK)? == CHUNK;
        bytes.append(&mut self.pending);
        Ok(has_more)
    }

    /// Reads `length` bytes, or fewer at the end of the stream. Returns their number.
    fn read(&mut self, length: usize) -> Result<usize, String> {
        let read = self.reader.by_ref().take(length as u64).read_to_end(&mut self.pending);
        read.map_err(|error| self.describe(&error))
    }

    fn describe(&self, error: &io::Error) -> String {
        match error.kind() {
            ErrorKind::UnexpectedEof if self.is_gzip => "the gzip data is cut off before its end".to_owned(),
            ErrorKind::InvalidInput | ErrorKind::InvalidData if self.is_gzip => {
                format!("the gzip data is damaged: {error}")
            }
            _ => error.to_string(),
        }
    }

    /// Appends the complete characters of `bytes` to `text`, and returns the number of their bytes.
    fn utf_8(&mut self, bytes: &[u8], is_last: bool, text: &mut String) -> Result<usize, String> {
        // Latin letters in UTF-16 have a zero byte each, and no text has one in UTF-8.
        if let Some(at) = memchr::memchr(0, bytes) {
            self.append(&String::from_utf8_lossy(&bytes[..at]), text);
            let line = self.line;
            if line > 1 && bytes[at..].starts_with(&[0; 8]) {
                return Err(format!("line {line} has a run of NUL characters, as a crash can leave; remove them"));
            }
            return Err(format!(
                "line {line} has a NUL character: it is binary, or UTF-16 without a byte-order mark; {SAVE}"
            ));
        }
        let error = match str::from_utf8(bytes) {
            Ok(all) => {
                self.append(all, text);
                return Ok(bytes.len());
            }
            Err(error) => error,
        };
        let valid = error.valid_up_to();
        self.append(&String::from_utf8_lossy(&bytes[..valid]), text);
        let (line, byte) = (self.line, bytes[valid]);
        match error.error_len() {
            None if !is_last => Ok(valid),
            None => Err(format!("it is cut off, or is not UTF-8 text: line {line} ends with a part of a character")),
            Some(_) => Err(format!("it is not UTF-8 text: line {line} has the byte 0x{byte:02X}; {SAVE}")),
        }
    }

    /// Appends the complete characters of `bytes` to `text`, and returns the number of their bytes.
    fn utf_16(
        &mut self,
        bytes: &[u8],
        unit: fn([u8; 2]) -> u16,
        is_last: bool,
        text: &mut String,
    ) -> Result<usize, String> {
        let (mut pairs, rest) = bytes.as_chunks();
        if let [before @ .., last] = pairs
            && !is_last
            && HIGH_SURROGATES.contains(&unit(*last))
        {
            pairs = before;
        }
        let mut decoded = String::with_capacity(bytes.len());
        let valid = char::decode_utf16(pairs.iter().map(|pair| unit(*pair)))
            .try_for_each(|character| character.map(|character| decoded.push(character)));
        self.append(&decoded, text);
        if valid.is_err() {
            return Err(format!("it is invalid UTF-16 text at line {}; {SAVE}", self.line));
        }
        if is_last && !rest.is_empty() {
            return Err("it is UTF-16 text whose last character is incomplete".to_owned());
        }
        Ok(2 * pairs.len())
    }

    /// Appends decoded text, with LF for CR LF and CR.
    fn append(&mut self, decoded: &str, text: &mut String) {
        let start = text.len();
        let rest = decoded.strip_prefix('\n').filter(|_| self.after_cr).unwrap_or(decoded);
        if memchr::memchr(b'\r', rest.as_bytes()).is_some() {
            text.push_str(&with_line_feeds(rest));
        } else {
            text.push_str(rest);
        }
        self.after_cr = decoded.ends_with('\r');
        self.line += memchr::memchr_iter(b'\n', &text.as_bytes()[start..]).count();
    }
}

/// Returns the text with LF for CR LF and CR.
pub(crate) fn with_line_feeds(text: &str) -> String {
    text.replace("\r\n", "\n").replace('\r', "\n")
}

/// Number of bytes that are decoded at a time.
pub(crate) const CHUNK: usize = 64 << 10;

/// Number of bytes that identify a compression or an encoding.
const MAGIC: usize = 4;

/// The units of UTF-16 that are the first half of a character.
const HIGH_SURROGATES: std::ops::Range<u16> = 0xd800..0xdc00;

/// Advice for a file in another encoding.
const SAVE: &str = "save it as UTF-8";
