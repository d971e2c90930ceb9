//! Parses EDN one value at a time. Tags are dropped.
//!
//! No crate fits. `edn-rs` is deprecated. `clojure-reader` and `edn-format` return a tree of their own for a whole
//! form, and a history is often one vector: that tree would have a node for each of its millions of integers, beside
//! our compact copy, and nothing could be checked of a file that is cut off. They also do not read the JSON objects
//! that may stand in the same list.

use super::scratch::{Collection, Scratch};
use super::{NUL, Record, SyntaxError, json};
use crate::Value;
use std::str::Chars;

/// Returns the value of a text that is EDN.
pub(super) fn value(text: &str, scratch: &mut Scratch) -> Option<Value> {
    let mut cursor = Cursor::new(text, scratch);
    let value = cursor.value(0).ok()?;
    if cursor.peek().is_none() { Some(value) } else { None }
}

/// A position in a text.
pub(super) struct Cursor<'a> {
    rest: &'a str,
    scratch: &'a mut Scratch,
}

impl<'a> Cursor<'a> {
    pub(super) fn new(text: &'a str, scratch: &'a mut Scratch) -> Self {
        scratch.reset();
        Self { rest: text, scratch }
    }

    pub(super) fn rest(&self) -> &'a str {
        self.rest
    }

    fn skip(&mut self, bytes: usize) -> &'a str {
        let skipped;
        (skipped, self.rest) = self.rest.split_at(bytes);
        skipped
    }

    /// Skips white space and comments, and returns the next byte.
    pub(super) fn peek(&mut self) -> Option<u8> {
        loop {
            match *self.rest.as_bytes().first()? {
                b' ' | b'\t' | b'\n' | b',' => self.skip(1),
                b';' => self.skip(self.rest.find('\n').unwrap_or(self.rest.len())),
                byte => return Some(byte),
            };
        }
    }

    pub(super) fn eat(&mut self, byte: u8) -> bool {
        self.peek() == Some(byte) && !self.skip(1).is_empty()
    }

    /// Skips white space, comments, and each `#_` with the value after it.
    pub(super) fn discard(&mut self, depth: usize) -> Result<(), SyntaxError> {
        while self.peek() == Some(b'#') && self.rest.starts_with("#_") {
            self.skip(2);
            self.value(depth + 1)?;
        }
        Ok(())
    }

    /// Reads a map of EDN or an object of JSON, and keeps the fields of an event.
    pub(super) fn record(&mut self) -> Result<Record, SyntaxError> {
        if json::is_object(self.rest) {
            let (record, length) = json::first(self.rest, self.scratch)?;
            self.skip(length);
            return Ok(record);
        }
        while self.peek() == Some(b'#') && !self.rest.starts_with("#{") {
            self.word();
            self.discard(0)?;
        }
        if !self.eat(b'{') {
            return Err(format!("expected a map, found `{}`", self.value(0)?.brief()).into());
        }
        let mut record = Record::default();
        while !self.eat_close(b'}', 0)? {
            let field = match self.peek() {
                Some(b':') => record.field(&self.word()[1..]),
                _ => self.value(1)?.as_text().and_then(|name| record.field(name)),
            };
            if self.eat_close(b'}', 0)? {
                return Err(ODD_MAP.into());
            }
            let value = self.value(1)?;
            if let Some(field) = field {
                *field = value;
            }
        }
        Ok(record)
    }

    pub(super) fn value(&mut self, depth: usize) -> Result<Value, SyntaxError> {
        if depth > DEEPEST {
            return Err(format!("a value is nested deeper than the limit of {DEEPEST} levels").into());
        }
        self.discard(depth)?;
        match self.peek().ok_or(SyntaxError::CutOff)? {
            open @ (b'[' | b'(') => {
                let (list, _) = self.collection(if open == b'[' { b']' } else { b')' }, depth)?;
                Ok(self.scratch.list(list))
            }
            b'{' => match self.collection(b'}', depth)? {
                (map, items) if items % 2 == 0 => Ok(self.scratch.map(map)?),
                _ => Err(ODD_MAP.into()),
            },
            b'#' if self.rest.starts_with("#{") => {
                self.skip(1);
                let (set, _) = self.collection(b'}', depth)?;
                Ok(self.scratch.set(set)?)
            }
            b'#' => match self.word() {
                word if word.starts_with("##") => Ok(Value::number(word)),
                word if word.starts_with("#'") => Ok(word.into()),
                _ => self.value(depth + 1),
            },
            b'"' => self.string(),
            close @ (b']' | b')' | b'}') => Err(format!("unexpected `{}`", char::from(close)).into()),
            0 => Err(NUL.into()),
            _ => Ok(self.atom()),
        }
    }

    /// Reads the items of the collection that opens here, and counts them.
    fn collection(&mut self, close: u8, depth: usize) -> Result<(Collection, usize), SyntaxError> {
        self.skip(1);
        let collection = self.scratch.open()?;
        let mut items = 0;
        while !self.eat_close(close, depth)? {
            let item = self.value(depth + 1)?;
            self.scratch.push(collection, item)?;
            items += 1;
        }
        Ok((collection, items))
    }

    /// Moves to the next item of a collection, or past its end. Returns whether it has ended.
    fn eat_close(&mut self, close: u8, depth: usize) -> Result<bool, SyntaxError> {
        self.discard(depth)?;
        Ok(self.eat(close))
    }

    fn atom(&mut self) -> Value {
        let word = self.word();
        match word.as_bytes() {
            [b'0'..=b'9', ..] | [b'-' | b'+', b'0'..=b'9', ..] => self.scratch.number(word),
            b"nil" => Value::NIL,
            b"true" => true.into(),
            b"false" => false.into(),
            _ => self.scratch.text(word.strip_prefix(':').unwrap_or(word)),
        }
    }

    fn word(&mut self) -> &'a str {
        let ends = |byte| {
            matches!(byte, b' ' | b'\t' | b'\n' | b',' | b';' | b'"' | b'(' | b')' | b'[' | b']' | b'{' | b'}' | 0)
        };
        // A character literal, such as `\(`, may be a delimiter.
        let first = 1 + usize::from(self.rest.starts_with('\\'));
        self.skip(self.rest.bytes().skip(first).position(ends).map_or(self.rest.len(), |at| first + at))
    }

    fn string(&mut self) -> Result<Value, SyntaxError> {
        let mut text = String::new();
        let mut characters = self.rest[1..].chars();
        loop {
            text.push(match characters.next().ok_or(SyntaxError::CutOff)? {
                '"' => break,
                '\\' => match characters.next().ok_or(SyntaxError::CutOff)? {
                    'n' => '\n',
                    't' => '\t',
                    'r' => '\r',
                    'b' => '\u{8}',
                    'f' => '\u{c}',
                    'u' => unicode_escape(&mut characters)?,
                    other => other,
                },
                other => other,
            });
        }
        self.rest = characters.as_str();
        Ok(self.scratch.text(&text))
    }
}

/// Reads the digits after `\u`, and those of the next escape if the character takes two units of UTF-16.
fn unicode_escape(characters: &mut Chars<'_>) -> Result<char, SyntaxError> {
    const INVALID: &str = "`\\u` is not followed by the code of a character";
    let mut unit = |prefix: &str| {
        let escape: String =
            (0..prefix.len() + 4).map(|_| characters.next().ok_or(SyntaxError::CutOff)).collect::<Result<_, _>>()?;
        escape
            .strip_prefix(prefix)
            .and_then(|digits| u16::from_str_radix(digits, 16).ok())
            .ok_or(SyntaxError::from(INVALID))
    };
    let first = unit("")?;
    let second = (0xd800..0xdc00).contains(&first).then(|| unit("\\u")).transpose()?;
    char::decode_utf16([first].into_iter().chain(second)).next().and_then(Result::ok).ok_or(INVALID.into())
}

const ODD_MAP: &str = "a map has a key without a value";

/// Largest nesting depth. It protects the stack.
const DEEPEST: usize = 127;
