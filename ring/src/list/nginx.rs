//! Reads an `upstream` block of nginx, or a file of `server` directives that such a block includes.

mod syntax;

use super::address::{self, Address};
use super::collector::Collector;
use super::fields::{self, is_one_of};
use super::pool::{self, Pool};
use super::{ParseError, entry};
use syntax::{End, Statement, Statements};

/// Returns whether a text has a block of nginx, or consists of its directives.
pub(super) fn matches(text: &str) -> bool {
    has_block(text) || has_only_directives(text)
}

pub(super) fn read(text: &str, wanted: Option<&str>, out: &mut Collector) -> Result<(), ParseError> {
    let Contents { pools, outside } = contents(text)?;
    let chosen = pool::choose(pools, wanted)?;
    for statement in &outside {
        let reason = if statement.is("include") {
            // A file that is included elsewhere cannot add servers to an upstream.
            chosen.is_none().then_some(INCLUDE)
        } else if statement.is("server") || fields::words(statement.words[0]).next().is_some_and(address::is_address) {
            Some("not in an upstream block")
        } else {
            (statement.end == End::Missing).then_some("not a directive of nginx")
        };
        reason.map(|reason| out.ignore(statement.line, &statement.text(), reason)).transpose()?;
    }
    for statement in chosen.unwrap_or_default() {
        let (line, text) = (statement.line, statement.text());
        if statement.words.iter().any(|word| syntax::is_template(word)) && !statement.is_one_of(SETTINGS) {
            return Err(ParseError::new(line, "the upstream is a template; render it first"));
        } else if statement.is("server") && statement.end != End::Open {
            out.add(line, &text, server(&statement))?;
        } else if statement.is_one_of(&["include", "state"]) {
            out.ignore(line, &text, INCLUDE)?;
        } else if !statement.is_one_of(SETTINGS) {
            out.ignore(line, &text, "unknown directive in an upstream block")?;
        }
    }
    Ok(())
}

/// The statements of a file that may matter.
struct Contents<'a> {
    pools: Vec<Pool<Vec<Statement<'a>>>>,
    /// The statements outside of all blocks, and those in other blocks than upstreams that may be meant as servers.
    outside: Vec<Statement<'a>>,
}

fn contents(text: &str) -> Result<Contents<'_>, ParseError> {
    let (mut pools, mut outside) = (Vec::<Pool<Vec<_>>>::new(), Vec::new());
    // The line in which each open block starts, and the depth of the open upstream.
    let (mut blocks, mut upstream) = (Vec::new(), None);
    let mut has_blocks = false;
    let mut statements = Statements::new(text);
    for count in 1.. {
        let Some(statement) = statements.next(upstream.is_some())? else { break };
        let (line, end) = (statement.line, statement.end);
        pool::limit(count, line)?;
        if end == End::Open && statement.is("upstream") {
            if upstream.replace(blocks.len()).is_some() {
                return Err(ParseError::new(line, "an upstream starts inside another; close the first with }"));
            }
            pools.push(Pool { name: statement.words[1..].join(" "), line, servers: Vec::new() });
        } else if !statement.words.is_empty() {
            match pools.last_mut().filter(|_| upstream.is_some()) {
                Some(pool) => pool.servers.push(statement),
                None if end != End::Open && (blocks.is_empty() || may_have_servers(&statement)) => {
                    outside.push(statement);
                }
                None => {}
            }
        }
        if end == End::Open {
            blocks.push(line);
            has_blocks = true;
        } else if end == End::Close {
            blocks.pop().ok_or_else(|| ParseError::new(line, "this } closes no block; remove it, or add its {"))?;
            upstream = upstream.filter(|&depth| depth < blocks.len());
        }
    }
    if let Some(line) = blocks.pop() {
        return Err(ParseError::new(line, "the block that starts here is not closed; is the file complete?"));
    }
    if !has_blocks {
        pools.push(Pool { name: String::new(), line: 1, servers: std::mem::take(&mut outside) });
    }
    Ok(Contents { pools, outside })
}

fn may_have_servers(statement: &Statement) -> bool {
    statement.is_one_of(&["server", "include"]) || address::has_port(statement.words[0])
}

fn server(statement: &Statement) -> Result<entry::Entry, String> {
    let mut words = statement.words[1..].iter().map(|word| fields::unquote(word));
    let host = words.next().unwrap_or_default();
    entry::nginx(&Address::parse(host)?.ok_or_else(|| entry::not_an_address(host))?, words)
}

fn has_block(text: &str) -> bool {
    let code: String = fields::code_lines(text).flat_map(|line| [line, "\n"]).collect();
    code.split_inclusive('{').filter_map(|part| part.strip_suffix('{')).any(|part| {
        let head = part.rsplit([';', '}']).next().unwrap_or_default().trim_end();
        let last_line: Vec<_> = head.lines().last().unwrap_or_default().split_whitespace().take(3).collect();
        head.split_whitespace().rev().take(2).any(|word| word.eq_ignore_ascii_case("upstream"))
            || matches!(
                last_line[..],
                ["server" | "http" | "stream" | "events"] | ["upstream" | "location" | "map" | "geo", _, ..]
            )
    })
}

/// Returns whether a text is a file for `include`, rather than a plain list in which some lines start with `server`.
fn has_only_directives(text: &str) -> bool {
    let (mut unfinished, mut is_known) = (None, false);
    for line in fields::code_lines(text) {
        let first = line.split([' ', '\t', ';']).next().unwrap_or_default();
        let is_valid = match unfinished {
            None => !first.is_empty() && first.chars().all(|c| c.is_ascii_lowercase() || matches!(c, '_' | '0'..='9')),
            Some("server") => first.is_empty() || is_parameter(first),
            Some(_) => first != "server",
        };
        if !is_valid {
            return false;
        }
        is_known |= ["server ", "server\t", "server_name", "proxy_pass"].iter().any(|start| line.starts_with(start));
        unfinished = unfinished.or(Some(first)).filter(|_| !line.ends_with(';'));
    }
    is_known && unfinished.is_none()
}

/// Returns whether a word has the form of a parameter of `server`.
pub(super) fn is_parameter(word: &str) -> bool {
    word.contains('=') || is_one_of(word, &["backup", "down", "drain", "resolve"])
}

const INCLUDE: &str = "other files are not read, so any servers in them are missing";

/// Directives of an upstream that declare no servers.
const SETTINGS: &[&str] = &[
    "hash",
    "ip_hash",
    "keepalive",
    "keepalive_requests",
    "keepalive_time",
    "keepalive_timeout",
    "least_conn",
    "least_time",
    "ntlm",
    "queue",
    "random",
    "resolver",
    "resolver_timeout",
    "sticky",
    "zone",
];
