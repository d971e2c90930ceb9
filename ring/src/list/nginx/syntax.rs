//! Splits a configuration of nginx into statements, by the rules of its `ngx_conf_read_token`.
//!
//! Beyond those rules, it skips blocks of Lua, keeps a template's `{{ tag }}` in one word, and allows `//` comments. A
//! forgotten semicolon does not hide a `server` or an `upstream` at the start of the next line.

use crate::list::ParseError;
use crate::list::fields::is_one_of;

/// A directive and its arguments, without their quotes.
pub(super) struct Statement<'a> {
    pub(super) line: usize,
    pub(super) words: Vec<&'a str>,
    pub(super) end: End,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum End {
    /// A semicolon, or a whole block of Lua.
    Complete,
    Open,
    Close,
    Missing,
}

pub(super) struct Statements<'a> {
    rest: &'a str,
    line: usize,
}

impl Statement<'_> {
    pub(super) fn is(&self, directive: &str) -> bool {
        self.is_one_of(&[directive])
    }

    pub(super) fn is_one_of(&self, directives: &[&str]) -> bool {
        self.words.first().is_some_and(|word| is_one_of(word, directives))
    }

    pub(super) fn text(&self) -> String {
        self.words.join(" ")
    }
}

impl<'a> Statements<'a> {
    pub(super) fn new(text: &'a str) -> Self {
        Self { rest: text, line: 1 }
    }

    pub(super) fn next(&mut self, in_upstream: bool) -> Result<Option<Statement<'a>>, ParseError> {
        let mut statement = Statement { line: self.line, words: Vec::new(), end: End::Missing };
        loop {
            let previous_line = self.line;
            let is_server = statement.is("server");
            self.skip_space(statement.words.is_empty() || in_upstream || is_server);
            if statement.words.is_empty() {
                statement.line = self.line;
            } else if self.line > previous_line && self.starts_statement(&statement, in_upstream) {
                return Ok(Some(statement));
            }
            statement.end = match self.rest.chars().next() {
                None => return Ok(Some(statement).filter(|statement| !statement.words.is_empty())),
                Some(';') => End::Complete,
                Some('}') => End::Close,
                Some('{') if statement.words.first().is_some_and(|word| word.ends_with("_by_lua_block")) => {
                    let len = lua_block_len(self.rest).ok_or_else(|| self.unclosed("block of Lua"))?;
                    self.take(len - 1);
                    End::Complete
                }
                Some('{') if tag_len(self.rest).is_none() => End::Open,
                Some(_) => {
                    statement.words.push(self.word()?);
                    continue;
                }
            };
            self.take(1);
            return Ok(Some(statement));
        }
    }

    /// Returns whether the line that starts here cannot continue the statement before it.
    fn starts_statement(&self, before: &Statement, in_upstream: bool) -> bool {
        let word = self.rest.split(char::is_whitespace).next().unwrap_or_default();
        let starts_server = is_one_of(word, &["server", "include"]) && !before.is("upstream");
        starts_server || word.eq_ignore_ascii_case("upstream") || in_upstream && is_template(word)
    }

    fn skip_space(&mut self, allow_slashes: bool) {
        loop {
            self.take(self.rest.len() - self.rest.trim_start().len());
            if !(self.rest.starts_with('#') || allow_slashes && self.rest.starts_with("//")) {
                return;
            }
            self.take(self.rest.find('\n').unwrap_or(self.rest.len()));
        }
    }

    fn word(&mut self) -> Result<&'a str, ParseError> {
        if self.rest.starts_with(['"', '\'']) {
            let len = string_len(self.rest).ok_or_else(|| self.unclosed("quote"))?;
            return Ok(&self.take(len)[1..len - 1]);
        }
        let mut len = 0;
        while let Some(c) = self.rest[len..].chars().next() {
            let rest = &self.rest[len..];
            len += match tag_len(rest) {
                Some(tag) => tag,
                None if c == '\\' => 1 + rest[1..].chars().next().map_or(0, char::len_utf8),
                None if rest.starts_with("${") => 2,
                None if c.is_whitespace() || c == ';' || c == '{' => break,
                None => c.len_utf8(),
            };
        }
        Ok(self.take(len))
    }

    fn take(&mut self, len: usize) -> &'a str {
        let (taken, rest) = self.rest.split_at(len);
        self.line += taken.matches('\n').count();
        self.rest = rest;
        taken
    }

    fn unclosed(&self, what: &str) -> ParseError {
        ParseError::new(self.line, format!("the {what} that starts here is not closed; is the file complete?"))
    }
}

/// Returns whether a word has a tag of a template.
pub(super) fn is_template(word: &str) -> bool {
    TAGS.iter().any(|(open, _)| word.contains(open))
}

/// Returns the length of the template's tag at the start of a text, if it ends in the same line.
fn tag_len(text: &str) -> Option<usize> {
    let (_, close) = TAGS.iter().find(|(open, _)| text.starts_with(open))?;
    let line = text[..text.floor_char_boundary(MAX_TAG_LEN)].lines().next()?;
    Some(line.find(close)? + close.len())
}

/// Returns the length of the quoted string at the start of a text.
fn string_len(text: &str) -> Option<usize> {
    let mut bytes = text.bytes().enumerate();
    let (_, quote) = bytes.next()?;
    loop {
        match bytes.next()? {
            (_, b'\\') => drop(bytes.next()),
            (at, byte) if byte == quote => return Some(at + 1),
            _ => {}
        }
    }
}

/// Returns the length of the block of Lua at the start of a text. Braces in its strings and comments do not count.
fn lua_block_len(text: &str) -> Option<usize> {
    let (mut len, mut depth) = (0, 0_usize);
    loop {
        len += text[len..].find(['{', '}', '"', '\'', '[', '-'])?;
        let rest = &text[len..];
        let long = rest.strip_prefix("--").unwrap_or(rest).strip_prefix('[');
        let level = long.and_then(|long| long.find(|c| c != '=').filter(|&level| long[level..].starts_with('[')));
        len += match (level, rest.as_bytes()[0]) {
            (Some(level), _) => rest.find(&format!("]{}]", "=".repeat(level)))? + level + 2,
            (None, b'"' | b'\'') => string_len(rest)?,
            (None, b'-') if rest.starts_with("--") => rest.find('\n')?,
            (None, b'}') if depth == 1 => return Some(len + 1),
            (None, byte) => {
                depth = depth + usize::from(byte == b'{') - usize::from(byte == b'}');
                1
            }
        };
    }
}

const MAX_TAG_LEN: usize = 500;
/// The delimiters of Jinja, Go and ERB templates.
const TAGS: [(&str, &str); 3] = [("{{", "}}"), ("{%", "%}"), ("<%", "%>")];
