//! Reads lists in which each line stands for itself: addresses, URLs, and the rows of tables.

use super::ParseError;
use super::address::{self, Address};
use super::collector::Collector;
use super::entry::{self, Entry};
use super::table::{self, Header};
use super::{fields, secrets, url};

/// Reads a list. URLs are servers only if nothing else is, since they may be links in a list of addresses.
pub(super) fn read(text: &str, out: &mut Collector) -> Result<(), ParseError> {
    let result = read_lines(text, false, out);
    if out.has_members() || !text.contains("://") {
        return result;
    }
    *out = Collector::default();
    read_lines(text, true, out)
}

/// Reads a list without taking URLs for servers.
pub(super) fn read_addresses(text: &str, out: &mut Collector) -> Result<(), ParseError> {
    read_lines(text, false, out)
}

fn read_lines(text: &str, accept_urls: bool, out: &mut Collector) -> Result<(), ParseError> {
    let is_one_line = fields::code_lines(text).nth(1).is_none();
    let mut header: Option<Header> = None;
    for (number, whole) in (1..).zip(text.lines()) {
        // In a table, an `@` may belong to a later column than the URL before it.
        let is_row = header.as_ref().is_some_and(|header| !header.is_single_column());
        let masked = url::without_passwords(whole);
        let line = fields::strip_comment(if is_row { whole } else { &masked });
        let Some(first) = fields::words(line).next() else { continue };
        let item = line.trim_start().strip_prefix("- ").unwrap_or(line);
        if !is_row && url::is_url(fields::unquote(item)) {
            if accept_urls {
                url::servers(item).try_for_each(|(url, entry)| out.add(number, url, entry))?;
            } else {
                out.ignore(number, line, "a URL in a list of addresses (write host:port if it is a server)")?;
            }
        } else if let Some((found, unused)) = Header::parse(line).map_err(|error| ParseError::new(number, error))? {
            header = Some(found);
            unused.iter().try_for_each(|title| out.add(number, title, Ok(table::unused(title))))?;
        } else if let Some(header) = &header {
            let entry = header.row(line, accept_urls);
            let entry = entry.map_err(|error| if masked == whole { error } else { secrets::hide_quotes(&error) });
            out.add(number, fields::strip_comment(&masked), entry)?;
        } else if first.eq_ignore_ascii_case("server") {
            let mut statements = line.split_inclusive(';').filter(|text| fields::words(text).next().is_some());
            statements.try_for_each(|statement| out.add(number, statement, server_statement(statement)))?;
        } else if has_several_addresses(line, is_one_line) {
            fields::words(line).try_for_each(|word| out.add(number, word, entry::plain(word, false)))?;
        } else {
            out.add(number, line, entry::plain(line, false))?;
        }
    }
    Ok(())
}

/// Reads nginx's `server` in a text that is not otherwise a configuration of nginx.
fn server_statement(statement: &str) -> Result<Entry, String> {
    let mut words = fields::words(statement);
    let is_server = words.next().is_some_and(|directive| directive.eq_ignore_ascii_case("server"));
    match words.next().filter(|_| is_server).map_or(Ok(None), Address::parse)? {
        Some(address) if !address.is_word() => entry::nginx(&address, words),
        _ => Ok(Entry::NOT_A_SERVER),
    }
}

/// Returns whether each field of a line is a server.
///
/// Fields without ports may instead describe one server, by its name and its IP address or, in a table, by two IP
/// addresses. So they must be all of one kind, and the only line.
fn has_several_addresses(line: &str, is_one_line: bool) -> bool {
    let all = |test: &dyn Fn(&str) -> bool| fields::words(line).all(test);
    let is_host = |word: &str| matches!(Address::parse(word), Ok(Some(host)) if host.lacks_port() && !host.is_word());
    let is_name = |word: &str| !word.starts_with('[') && word.contains(char::is_alphabetic);
    fields::words(line).nth(1).is_some()
        && (all(&address::has_port) || is_one_line && all(&is_host) && (all(&is_name) || all(&|word| !is_name(word))))
}
