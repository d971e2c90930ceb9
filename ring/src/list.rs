//! Reads server lists.
//!
//! | Format | Example |
//! | --- | --- |
//! | Address, weight, failure domain; also ketama | `10.0.0.1:11211 2 rack-1` |
//! | Named fields | `cache-1 weight=2 domain=rack-1` |
//! | Several addresses | `a:11211,b:11211` |
//! | Table with a header row | `host,port,weight,zone` |
//! | URLs | `redis://10.0.0.1:6379/0` |
//! | Variables | `MEMCACHED_SERVERS=a:11211,b:11211` |
//! | nginx | `upstream app { server [2001:db8::1]:8080 weight=2; }` |
//! | `HAProxy` | `server cache-1 10.0.0.1:80 check weight 2` |
//! | twemproxy | `servers: ["10.0.0.1:6379:2 shard-1"]` |
//!
//! A missing server moves keys, so nothing is dropped silently. In a plain list, a line is blank, a comment or a
//! header, or it yields members, or it is reported in [`ServerList::ignored`], or it is an error. In a configuration
//! file, the same holds for everything that declares a server of the pool.

mod address;
mod collector;
mod entry;
mod fields;
mod haproxy;
mod infer;
mod lines;
mod nginx;
mod pool;
mod secrets;
mod sheet;
mod table;
mod twemproxy;
mod url;
mod variables;

use crate::Member;
use collector::Collector;
use std::fmt;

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
    /// The text that was not used, with credentials replaced by `***`. It may contain control characters.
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
/// If a server has an invalid or ambiguous field or is listed twice, if a configuration file is malformed or has
/// several pools (see [`parse_pool`]), or if a limit is exceeded.
pub fn parse(text: &str) -> Result<ServerList, ParseError> {
    read(text, None)
}

/// Parses one pool of a configuration file: an nginx `upstream`, a `backend` or `listen` section of `HAProxy`, a
/// twemproxy pool, or a variable. A list without named pools is read as by [`parse`].
///
/// ```
/// let text = "upstream web { server a:80; } upstream cache { server b:11211; }";
/// assert_eq!(proofmark_ring::list::parse_pool(text, "cache")?.members[0].name(), "b:11211");
/// # Ok::<(), proofmark_ring::list::ParseError>(())
/// ```
///
/// # Errors
/// If no pool or more than one has this name, and for the mistakes that [`parse`] refuses in this pool.
pub fn parse_pool(text: &str, name: &str) -> Result<ServerList, ParseError> {
    read(text, Some(name))
}

fn read(text: &str, pool: Option<&str>) -> Result<ServerList, ParseError> {
    if text.len() > MAX_LEN {
        return Err(ParseError::new(1, format!("the list is larger than {} MiB", MAX_LEN >> 20)));
    }
    let text = &normalize(text)?;
    let result = read_format(text, pool);
    match sheet::without_separator_line(text) {
        Some(rest) if !result.as_ref().is_ok_and(|list| !list.members.is_empty()) => read_format(rest, pool),
        _ => result,
    }
}

fn read_format(text: &str, pool: Option<&str>) -> Result<ServerList, ParseError> {
    let mut out = Collector::default();
    if haproxy::matches(text) {
        haproxy::read(text, pool, &mut out)?;
    } else if nginx::matches(text) {
        nginx::read(text, pool, &mut out)?;
    } else if twemproxy::matches(text) {
        twemproxy::read(text, pool, &mut out)?;
    } else if variables::matches(text) {
        variables::read(text, pool, &mut out)?;
    } else {
        let text = &sheet::join_wrapped_cells(text);
        let mut result = lines::read(text, &mut out).map(|()| out.finish());
        sheet::hide_secrets(text, &mut result);
        return result;
    }
    Ok(out.finish())
}

/// Returns the text without its byte-order mark, and with LF at the end of each line.
fn normalize(text: &str) -> Result<String, ParseError> {
    let mut text = proofmark_input::text::normalize(text);
    if !text.is_empty() && !text.ends_with('\n') {
        text.push('\n');
    }
    // This character is invisible, and would turn a server into a line that is ignored.
    match text.lines().position(|line| line.contains('\u{feff}')) {
        Some(index) => Err(ParseError::new(index + 1, "a byte-order mark follows the start of the file; remove it")),
        None => Ok(text),
    }
}

impl ParseError {
    fn new(line: usize, message: impl Into<String>) -> Self {
        Self { line, message: message.into() }
    }
}

impl fmt::Display for ParseError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.line, self.message)
    }
}

impl std::error::Error for ParseError {}
