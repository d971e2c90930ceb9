//! Reads server lists.
//!
//! | Format | Example |
//! | --- | --- |
//! | Address, weight, failure domain; also ketama | `10.0.0.1:11211 2 rack-1` |
//! | Named fields | `cache-1 weight=2 domain=rack-1` |
//! | Several addresses | `a:11211,b:11211` |
//! | Table with a header row | `host,port,weight,zone` |
//! | nginx | `server [2001:db8::1]:8080 weight=2;` |
//! | twemproxy | `- 10.0.0.1:6379:2 shard-1` |
//!
//! A missing server moves keys, so nothing is dropped silently. A line is blank, a comment or a header, or it yields
//! members, or it is reported in [`ServerList::ignored`], or it is an error.

mod address;
mod entry;
mod fields;
mod table;

use crate::{Member, Ring};
use entry::Entry;
use std::collections::HashMap;
use std::fmt;
use table::Header;

/// Largest length of a list, in bytes.
pub const MAX_LEN: usize = 16 << 20;
/// Largest number of entries in [`ServerList::ignored`]. A text with more is not a server list.
pub const MAX_IGNORED: usize = 1000;

/// The contents of a server list.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ServerList {
    /// The servers, in the order of the text. There may be none.
    pub members: Vec<Member>,
    /// The lines that were not used, in whole or in part. Show them to the user.
    pub ignored: Vec<Ignored>,
}

/// A line, or a part of one, that was not used.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Ignored {
    /// The line number, counted from 1.
    pub line: usize,
    /// The text that was not used. It may contain control characters.
    pub text: String,
    /// The reason, for users.
    pub reason: &'static str,
}

/// A line that is invalid or ambiguous, or exceeds a limit.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ParseError {
    /// The line number, counted from 1.
    pub line: usize,
    /// The cause and its remedy. Quoted input is escaped.
    pub message: String,
}

/// Parses a server list. Lines may end in LF, CR LF or CR.
///
/// Names and domains are converted to lower case, except for socket paths. IPv6 addresses get their canonical form.
///
/// ```
/// let list = proofmark_ring::list::parse("Our caches\nCache-1:11211 2  # the large one\ncache-2:11211")?;
/// assert_eq!((list.members[0].name(), list.members[0].weight()), ("cache-1:11211", 2));
/// assert_eq!((list.ignored[0].line, list.ignored[0].text.as_str()), (1, "Our caches"));
/// # Ok::<(), proofmark_ring::list::ParseError>(())
/// ```
///
/// # Errors
/// If a server has an invalid or ambiguous field or is listed twice, if there are several pools, or if a limit is
/// exceeded.
pub fn parse(text: &str) -> Result<ServerList, ParseError> {
    if text.len() > MAX_LEN {
        return Err(ParseError { line: 1, message: format!("the list is larger than {} MiB", MAX_LEN >> 20) });
    }
    let mut parser = Parser::default();
    for line in text.lines().flat_map(|line| line.split('\r')) {
        parser.line += 1;
        // Files that were concatenated can have a byte order mark on any line.
        let line = fields::strip_comment(line.trim_start_matches('\u{feff}'));
        parser.read(line).map_err(|message| ParseError { line: parser.line, message })?;
    }
    Ok(parser.list)
}

#[derive(Default)]
struct Parser {
    list: ServerList,
    line: usize,
    /// The line of each member, by name.
    lines: HashMap<String, usize>,
    header: Option<Header>,
    /// The line that starts an nginx `upstream` block or a twemproxy `servers:` list.
    pool: Option<usize>,
}

impl Parser {
    fn read(&mut self, line: &str) -> Result<(), String> {
        let Some(first) = fields::words(line).next() else { return Ok(()) };
        if let Some((header, unknown)) = Header::parse(line)? {
            self.header = Some(header);
            return unknown.iter().try_for_each(|title| self.record(title, Entry::Ignored("unknown column")));
        }
        if let Some(header) = &self.header {
            return self.record(line, header.row(line)?);
        }
        let starts_block = first.eq_ignore_ascii_case("upstream");
        if starts_block || first.eq_ignore_ascii_case("server") || first.starts_with('{') {
            return line.split_inclusive(['{', '}', ';']).try_for_each(|statement| self.read_nginx(statement));
        }
        if fields::words(line).nth(1).is_some() && fields::words(line).all(address::has_port) {
            return fields::words(line).try_for_each(|word| self.record(word, entry::plain(word, false)?));
        }
        if line.trim().eq_ignore_ascii_case("servers:") {
            self.start_pool()?;
        }
        self.record(line, entry::plain(line, false)?)
    }

    fn read_nginx(&mut self, statement: &str) -> Result<(), String> {
        let mut words = fields::words(statement);
        let Some(directive) = words.next() else { return Ok(()) };
        if directive.eq_ignore_ascii_case("server") {
            return self.record(statement, entry::nginx(words, self.pool.is_some())?);
        }
        if directive.eq_ignore_ascii_case("upstream") && (statement.ends_with('{') || words.count() == 1) {
            self.start_pool()?;
        }
        self.record(statement, Entry::NOT_A_SERVER)
    }

    fn start_pool(&mut self) -> Result<(), String> {
        match self.pool.replace(self.line) {
            Some(first) => Err(format!("a second pool starts here, after that in line {first}; keep only one")),
            None => Ok(()),
        }
    }

    fn record(&mut self, text: &str, entry: Entry) -> Result<(), String> {
        match entry {
            Entry::Server(member) => {
                if let Some(first) = self.lines.insert(member.name().to_owned(), self.line) {
                    return Err(format!("{:?} is already in line {first}; list it once, with a weight", member.name()));
                }
                if self.list.members.len() == Ring::MAX_MEMBERS {
                    return Err(format!("the list has more than {} servers", Ring::MAX_MEMBERS));
                }
                self.list.members.push(member);
            }
            Entry::Ignored(reason) => {
                if self.list.ignored.len() == MAX_IGNORED {
                    return Err(format!("more than {MAX_IGNORED} lines are not servers; is this a server list?"));
                }
                self.list.ignored.push(Ignored { line: self.line, text: text.trim().to_owned(), reason });
            }
        }
        Ok(())
    }
}

impl fmt::Display for ParseError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.line, self.message)
    }
}

impl std::error::Error for ParseError {}
