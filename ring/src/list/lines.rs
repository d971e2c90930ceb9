//! Reads lists in which each line stands for itself: addresses, URLs, and the rows of tables.

use super::address::{self, Address};
use super::collector::Collector;
use super::entry::{self, Entry};
use super::infer::{self, Table};
use super::table::{self, Header};
use super::{MAX_IGNORED, ParseError, fields, secrets, sheet, url};
use std::borrow::Cow;
use std::cmp::Ordering;
use std::collections::HashMap;

/// Reads a list. A `#` in a cell is text, unless the list has servers as written: their keys must not move.
pub(super) fn read(text: &str, out: &mut Collector) -> Result<(), ParseError> {
    let mut cut = sheet::cut_rows(text);
    let mut text = Cow::Borrowed(text);
    if !cut.is_empty() && !has_servers_as_written(&text) {
        let (quoted, unclear) = sheet::quote_cells(&text, cut);
        text = Cow::Owned(quoted);
        cut = unclear;
    }
    if let Err(mut error) = read_columns(&text, out) {
        if let Some(row) = cut.iter().find(|row| row.line == error.line).or(cut.first()) {
            error.message = format!("{}; in line {}, {}", error.message, row.line, sheet::CUT_OFF);
        }
        return Err(error);
    }
    for row in cut.iter().take(MAX_IGNORED) {
        out.warn(row.line, &url::without_passwords(row.text), sheet::CUT_OFF);
    }
    Ok(())
}

fn has_servers_as_written(text: &str) -> bool {
    let mut out = Collector::default();
    read_as_written(text, &mut out).is_ok() && out.has_members()
}

/// Reads a list by the titles or positions of its fields. If that finds no servers, or misreads a table whose titles
/// are not known, the values decide on the columns.
fn read_columns(text: &str, out: &mut Collector) -> Result<(), ParseError> {
    let result = read_as_written(text, out);
    let is_empty = result.is_ok() && !out.has_members();
    let table = match infer::table(text) {
        Ok(Some(table)) if is_empty || !has_known_header(text) => table,
        Err(error) if !out.has_members() && !has_known_header(text) && (is_empty || has_addresses(text)) => {
            return Err(error);
        }
        _ => return result,
    };
    let mut inferred = Collector::default();
    let inferred_result = read_table(text, &table, &mut inferred);
    let by_line: HashMap<_, _> = inferred.members_with_lines().collect();
    let agrees = out
        .members_with_lines()
        .all(|(line, one)| by_line.get(&line).is_none_or(|other| table.header.agree(one, other)));
    // A plain list keeps its reading, with its drained servers, and with the error of a later line.
    let is_plain_list = agrees && table.header.begins_with_addresses();
    let is_as_good = inferred_result.is_err() || agrees && out.members_with_lines().count() >= by_line.len();
    if out.has_members() && (is_plain_list || result.is_ok() && is_as_good) {
        return result;
    }
    *out = inferred;
    inferred_result
}

fn has_known_header(text: &str) -> bool {
    fields::code_lines(text).any(|line| !matches!(Header::parse(line), Ok(None)))
}

/// Returns whether a line has an exact address, or several fields that may be hosts.
fn has_addresses(text: &str) -> bool {
    let has_several = |line| fields::words(line).filter(|word| address::is_address(word)).nth(1).is_some();
    fields::code_lines(text).any(|line| fields::words(line).any(address::is_exact) || has_several(line))
}

fn read_table(text: &str, table: &Table<'_>, out: &mut Collector) -> Result<(), ParseError> {
    let is_blank = |line| fields::words(fields::strip_comment(line)).next().is_none();
    for (number, line) in (1..).zip(text.lines()).filter(|(_, line)| !is_blank(line)) {
        match number.cmp(&table.line) {
            Ordering::Less => out.add(number, line, Ok(Entry::NOT_A_SERVER))?,
            Ordering::Equal => table.unused.iter().try_for_each(|it| out.add(number, it, Ok(table::unused(it))))?,
            Ordering::Greater => read_row(&table.header, number, line, true, out)?,
        }
    }
    Ok(())
}

fn read_row(
    header: &Header,
    number: usize,
    line: &str,
    accept_urls: bool,
    out: &mut Collector,
) -> Result<(), ParseError> {
    let masked = url::without_passwords(line);
    // In a table, an `@` may belong to a later column than the URL before it.
    let entry = header.row(fields::strip_comment(if header.is_single_column() { &masked } else { line }), accept_urls);
    let entry = entry.map_err(|error| if masked == line { error } else { secrets::hide_quotes(&error) });
    out.add(number, fields::strip_comment(&masked), entry)
}

/// URLs are servers only if nothing else is, since they may be links in a list of addresses.
fn read_as_written(text: &str, out: &mut Collector) -> Result<(), ParseError> {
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
            read_row(header, number, whole, accept_urls, out)?;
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
