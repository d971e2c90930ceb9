//! Reads a list from a variable, as in `.env` files, shell scripts and `.properties` files.

use super::collector::Collector;
use super::entry::{self, Entry};
use super::fields::{self, DELIMITERS};
use super::pool::{self, Pool};
use super::{ParseError, address, lines, url};

/// An assignment. Its value is split into lines, without comments or the passwords of URLs.
type Variable = Pool<Vec<String>>;

/// Returns whether a text assigns variables, and has no servers outside of their values.
pub(super) fn matches(text: &str) -> bool {
    if !text.lines().any(|line| assignment(line).is_some()) {
        return false;
    }
    let (variables, rest) = split(text);
    let mut out = Collector::default();
    let has_urls = rest.lines().any(|line| url::is_url(fields::unquote(line)));
    !variables.is_empty() && !has_urls && lines::read_addresses(&rest, &mut out).is_ok() && !out.has_members()
}

/// Reads the wanted variable, or else the one that is evidently a list of servers. Values are never reported.
pub(super) fn read(text: &str, wanted: Option<&str>, out: &mut Collector) -> Result<(), ParseError> {
    let (variables, rest) = split(text);
    lines::read_addresses(&rest, out)?;
    let is_alone = variables.len() == 1;
    let mut pools = Vec::new();
    for Pool { name, line, servers: value } in variables {
        let lower = name.to_ascii_lowercase();
        let is_named_so = ["servers", "nodes"].iter().any(|end| lower.ends_with(end));
        let items = items(&value);
        let has_address = items.iter().flat_map(|(_, item)| item.split_whitespace()).any(is_server);
        let is_list = has_address && (is_alone || is_named_so || value.len() > 1);
        if wanted.map_or(is_list, |wanted| wanted == name || has_address) {
            pools.push(Pool { name, line, servers: (line, items) });
        } else if wanted.is_none() && (has_address || is_named_so) {
            out.ignore(line, &name, "another variable (choose it with --pool if it has the servers)")?;
        }
    }

    let Some((first, items)) = pool::choose(pools, wanted)? else { return Ok(()) };
    // Next to `a:1`, a word is more likely an option than a host.
    let accept_words = !items.iter().any(|(_, item)| item.contains(':'));
    for (offset, item) in &items {
        let line = first + offset;
        if url::is_url(item)
            || item.contains(['/', '?']) && item.split(['/', '?']).next().is_some_and(address::has_port)
        {
            url::servers(item).try_for_each(|(url, entry)| out.add(line, url, entry))?;
        } else if item.split_whitespace().all(address::is_address) {
            item.split_whitespace().try_for_each(|word| out.add(line, word, entry::plain(word, false)))?;
        } else {
            let host = item.split_whitespace().next().unwrap_or_default();
            let entry = entry::plain(item, accept_words).and_then(|entry| match entry {
                Entry::Ignored(_) if !address::is_address(host) => Err(entry::not_an_address(host)),
                entry => Ok(entry),
            });
            out.add(line, item, entry)?;
        }
    }
    Ok(())
}

/// Returns the variables, and the text with their lines left blank.
fn split(text: &str) -> (Vec<Variable>, String) {
    let (mut variables, mut rest) = (Vec::new(), String::new());
    let mut lines = (1..).zip(text.lines()).peekable();
    while let Some((number, line)) = lines.next() {
        if let Some((name, value)) = assignment(line) {
            let clean = |line| fields::strip_comment(&url::without_passwords(line)).trim().to_owned();
            let mut last = clean(value);
            let mut closer = closer(&last);
            let mut value = Vec::new();
            // A comma alone is a value, as in the `sep=,` that Excel reads before a table.
            while closer.is_some() || last.ends_with(['\\', ',']) && last != "," {
                let Some((_, next)) = lines.next_if(|(_, next)| assignment(next).is_none()) else { break };
                value.push(std::mem::replace(&mut last, clean(next)));
                closer = closer.filter(|&closer| !last.ends_with(closer));
                rest.push('\n');
            }
            value.push(last);
            variables.push(Pool { name: name.to_owned(), line: number, servers: value });
        } else {
            rest += line;
        }
        rest.push('\n');
    }
    (variables, rest)
}

/// Returns the name and the value in `NAME=value` or `export NAME=value`.
fn assignment(line: &str) -> Option<(&str, &str)> {
    let line = line.trim_start();
    let (name, value) = line.strip_prefix("export ").unwrap_or(line).split_once('=')?;
    let name = name.trim();
    let is_name = name.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_')
        && name.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '_' | '.' | '-'));
    is_name.then_some((name, value))
}

/// Returns the quote or bracket that ends a value, if it is not in the value's first line.
fn closer(value: &str) -> Option<char> {
    let mut pairs = [('"', '"'), ('\'', '\''), ('[', ']'), ('(', ')')].into_iter();
    pairs.find(|&(open, close)| value.strip_prefix(open).is_some_and(|rest| !rest.contains(close))).map(|pair| pair.1)
}

/// Returns the items of a value without quotes and brackets, each with the number of lines before it.
fn items(value: &[String]) -> Vec<(usize, String)> {
    let text = value.join("\n").replace(['"', '\'', '\\'], " ");
    let inside = |open, close| text.strip_prefix(open)?.strip_suffix(close);
    let starts_with_ipv6 = fields::words(&text).next().is_some_and(address::is_address);
    let text = inside('[', ']').filter(|_| !starts_with_ipv6).or_else(|| inside('(', ')')).unwrap_or(&text);
    let items = text.lines().enumerate().flat_map(|(n, line)| line.split(DELIMITERS).map(move |item| (n, item.trim())));
    items.filter(|(_, item)| !item.is_empty()).map(|(offset, item)| (offset, item.to_owned())).collect()
}

/// Returns whether a word is a URL or an address. A path counts only if it is named like a socket.
fn is_server(word: &str) -> bool {
    let address = word.rsplit('@').next().filter(|address| address::has_port(address)).unwrap_or(word);
    url::is_url(word) || address::is_address(address) && (!address.starts_with('/') || address.contains(".sock"))
}
