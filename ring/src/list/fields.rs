//! Splits a line into fields. Separators and `#` have no meaning inside double quotes.

use super::secrets;
use std::str::FromStr;

/// Separators other than spaces, in the order in which a header is searched for them.
pub(super) const DELIMITERS: [char; 4] = ['\t', ';', '|', ','];

/// Removes a comment, which starts with `#` or `//` at the start of a word or after an nginx statement.
pub(super) fn strip_comment(line: &str) -> &str {
    let (mut quoted, mut at_boundary) = (false, true);
    for (at, c) in line.char_indices() {
        let rest = &line[at..];
        let is_cell = || SPREADSHEET_ERRORS.iter().any(|error| rest.starts_with(error));
        if at_boundary && (rest.starts_with("//") || c == '#' && !is_cell()) {
            return &line[..at];
        }
        quoted ^= c == '"';
        at_boundary = !quoted && (c.is_whitespace() || matches!(c, ';' | '{' | '}'));
    }
    line
}

/// Returns the lines that are neither blank nor comments, without comments and surrounding spaces.
pub(super) fn code_lines(text: &str) -> impl Iterator<Item = &str> {
    text.lines().map(|line| strip_comment(line).trim()).filter(|line| !line.is_empty())
}

/// Returns the fields that are not empty, whatever separates them.
pub(super) fn words(line: &str) -> impl Iterator<Item = &str> {
    split(line, |c| c.is_whitespace() || DELIMITERS.contains(&c)).map(unquote).filter(|word| !word.is_empty())
}

/// Returns the fields between delimiters, including empty ones.
pub(super) fn cells(line: &str, delimiter: char) -> impl Iterator<Item = &str> {
    split(line, move |c| c == delimiter).map(unquote)
}

pub(super) fn is_number(field: &str) -> bool {
    whole_number::<u128>(field).is_some()
}

/// Parses `2`, and `2.0` or `2,00` as spreadsheets write it. `2.000` is refused, since it may mean 2000.
pub(super) fn whole_number<T: FromStr>(field: &str) -> Option<T> {
    let digits = [".0", ".00", ",0", ",00"].iter().find_map(|zeros| field.strip_suffix(zeros)).unwrap_or(field);
    digits.parse().ok()
}

pub(super) fn is_one_of(field: &str, names: &[&str]) -> bool {
    names.iter().any(|name| name.eq_ignore_ascii_case(field))
}

/// Returns the start of a field, quoted and escaped for a message, and without credentials.
pub(super) fn quote(field: &str) -> String {
    let field = secrets::hide(field);
    let end = field.floor_char_boundary(80);
    format!("{:?}{}", &field[..end], if end < field.len() { "..." } else { "" })
}

pub(super) fn split(line: &str, is_separator: impl Fn(char) -> bool) -> impl Iterator<Item = &str> {
    let mut quoted = false;
    line.split(move |c| {
        quoted ^= c == '"';
        !quoted && is_separator(c)
    })
}

pub(super) fn unquote(field: &str) -> &str {
    field.trim_matches(|c: char| c.is_whitespace() || c == '"' || c == '\'')
}

/// Cells that look like comments. Treating them as such would silently drop the rest of the row.
const SPREADSHEET_ERRORS: [&str; 7] = ["#N/A", "#DIV/0!", "#NAME?", "#NULL!", "#NUM!", "#REF!", "#VALUE!"];
