//! Parses EDN one value at a time, and counts lines. Tags are dropped.
//!
//! No crate fits. `edn-rs` is deprecated. `clojure-reader` and `edn-format` return a tree of their own for a whole
//! form, and a history is often one vector: that tree would have a node for each of its millions of integers, beside
//! our compact copy, and nothing could be checked of a file that is cut off. They also do not read the JSON objects
//! that may stand in the same list.

use super::CUT_OFF;
use crate::Value;

/// A position in a text.
pub(super) struct Cursor<'a> {
    rest: &'a str,
    /// The text from the position at which `line` was last updated.
    uncounted: &'a str,
    line: usize,
    /// The items of all collections that are open.
    items: Vec<Value>,
}

impl<'a> Cursor<'a> {
    pub(super) fn new(text: &'a str) -> Self {
        Self { rest: text, uncounted: text, line: 1, items: Vec::new() }
    }

    pub(super) fn rest(&self) -> &'a str {
        self.rest
    }

    pub(super) fn skip(&mut self, bytes: usize) -> &'a str {
        let skipped;
        (skipped, self.rest) = self.rest.split_at(bytes);
        skipped
    }

    pub(super) fn line(&mut self) -> usize {
        self.line += self.uncounted[..self.uncounted.len() - self.rest.len()].matches('\n').count();
        self.uncounted = self.rest;
        self.line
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
    pub(super) fn discard(&mut self, depth: usize) -> Result<(), String> {
        while self.peek() == Some(b'#') && self.rest.starts_with("#_") {
            self.skip(2);
            self.value(depth + 1)?;
        }
        Ok(())
    }

    pub(super) fn value(&mut self, depth: usize) -> Result<Value, String> {
        if depth > DEEPEST {
            return Err(format!("a value is nested deeper than the limit of {DEEPEST} levels"));
        }
        self.discard(depth)?;
        match self.peek().ok_or(CUT_OFF)? {
            open @ (b'[' | b'(') => {
                let start = self.collection(if open == b'[' { b']' } else { b')' }, depth)?;
                Ok(Value::take_list(&mut self.items, start))
            }
            b'{' => {
                let start = self.collection(b'}', depth)?;
                let mut items = self.items.drain(start..);
                if items.len() % 2 == 1 {
                    return Err("a map has a key without a value".to_owned());
                }
                Ok(Value::map(std::iter::from_fn(|| items.next().zip(items.next()))))
            }
            b'#' if self.rest.starts_with("#{") => {
                self.skip(1);
                let start = self.collection(b'}', depth)?;
                Ok(Value::set(self.items.drain(start..)))
            }
            b'#' => match self.word() {
                word if word.starts_with("##") => Ok(Value::number(word)),
                _ => self.value(depth + 1),
            },
            b'"' => self.string(),
            close @ (b']' | b')' | b'}') => Err(format!("unexpected `{}`", char::from(close))),
            _ => Ok(atom(self.word())),
        }
    }

    /// Pushes the items of the collection that opens here, and returns the index of the first.
    fn collection(&mut self, close: u8, depth: usize) -> Result<usize, String> {
        self.skip(1);
        let start = self.items.len();
        loop {
            self.discard(depth)?;
            if self.eat(close) {
                return Ok(start);
            }
            let item = self.value(depth + 1)?;
            self.items.push(item);
        }
    }

    fn word(&mut self) -> &'a str {
        let ends =
            |byte| matches!(byte, b' ' | b'\t' | b'\n' | b',' | b';' | b'"' | b'(' | b')' | b'[' | b']' | b'{' | b'}');
        // A character literal, such as `\(`, may be a delimiter.
        let first = 1 + usize::from(self.rest.starts_with('\\'));
        self.skip(self.rest.bytes().skip(first).position(ends).map_or(self.rest.len(), |at| first + at))
    }

    fn string(&mut self) -> Result<Value, String> {
        let mut text = String::new();
        let mut characters = self.rest[1..].chars();
        loop {
            text.push(match characters.next().ok_or(CUT_OFF)? {
                '"' => break,
                '\\' => match characters.next().ok_or(CUT_OFF)? {
                    'n' => '\n',
                    't' => '\t',
                    'r' => '\r',
                    'b' => '\u{8}',
                    'f' => '\u{c}',
                    'u' => {
                        let code = u32::from_str_radix(&characters.by_ref().take(4).collect::<String>(), 16);
                        code.ok().and_then(char::from_u32).ok_or("`\\u` is not followed by the code of a character")?
                    }
                    other => other,
                },
                other => other,
            });
        }
        self.rest = characters.as_str();
        Ok(text.as_str().into())
    }
}

fn atom(word: &str) -> Value {
    match word.as_bytes() {
        [b'0'..=b'9', ..] | [b'-' | b'+', b'0'..=b'9', ..] => Value::number(word.trim_end_matches('N')),
        b"nil" => Value::NIL,
        b"true" => true.into(),
        b"false" => false.into(),
        _ => word.strip_prefix(':').unwrap_or(word).into(),
    }
}

/// Largest nesting depth. It protects the stack.
const DEEPEST: usize = 127;
