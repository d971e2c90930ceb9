//! Handles the exports of spreadsheets: `#` or a line break in a cell, a `sep=` line, and columns of passwords.

use super::fields::{self, DELIMITERS};
use super::table::{Header, MAX_COLUMNS};
use super::{ParseError, ServerList, address, infer, secrets, url};

/// The reason for the warning about a row that `#` cuts off.
pub(super) const CUT_OFF: &str =
    "`#` starts a comment, so the rest of this row is not read (if it is part of a cell, quote the cell)";

/// A row of a table in which the comment may be part of a cell.
pub(super) struct CutRow<'a> {
    pub(super) line: usize,
    pub(super) text: &'a str,
    delimiter: char,
}

/// Returns the text after Excel's first line `sep=;`, with a blank line in its place.
pub(super) fn without_separator_line(text: &str) -> Option<&str> {
    let (first, rest) = text.split_at(text.find('\n')?);
    let (key, value) = first.trim_matches(['"', ' ']).split_once('=')?;
    let is_separator = !value.is_empty() && value.chars().all(|c| DELIMITERS.contains(&c));
    (key.eq_ignore_ascii_case("sep") && is_separator).then_some(rest)
}

/// Replaces the line breaks in quoted cells by spaces. Blank lines follow such a row, so later rows keep their numbers.
pub(super) fn join_wrapped_cells(text: &str) -> String {
    let has_odd_quotes = |line: &str| line.matches('"').count() % 2 == 1;
    let lines: Vec<_> = text.lines().collect();
    let mut joined = String::new();
    let mut rest = &lines[..];
    while let Some((&first, later)) = rest.split_first() {
        let is_open = has_odd_quotes(first) && has_odd_quotes(fields::strip_comment(first));
        let closing = if is_open { later.iter().position(|line| has_odd_quotes(line)) } else { None };
        let closing = closing.filter(|&at| !are_rows_of_servers(first, later[at]));
        let wrapped = closing.map(|at| (rest[..at + 2].join(" "), at + 2)).filter(|(row, _)| is_quoted_row(row));
        let (row, length) = wrapped.as_ref().map_or((first, 1), |(row, length)| (row.as_str(), *length));
        joined.push_str(row);
        joined.push_str(&"\n".repeat(length));
        rest = &rest[length..];
    }
    joined
}

/// Returns whether two lines have as many cells, and addresses in the same column. Their quotes are then text, such as
/// ditto marks.
fn are_rows_of_servers(one: &str, other: &str) -> bool {
    DELIMITERS.into_iter().any(|delimiter| {
        let are_addresses = |(one, other)| [one, other].map(fields::unquote).into_iter().all(address::is_address);
        let width = one.split(delimiter).count();
        width > 1
            && width == other.split(delimiter).count()
            && one.split(delimiter).zip(other.split(delimiter)).any(are_addresses)
    })
}

/// Returns whether a line has several cells, and quotes only around whole ones.
fn is_quoted_row(line: &str) -> bool {
    DELIMITERS.into_iter().any(|delimiter| {
        let cells = || fields::split(line, move |c| c == delimiter).map(str::trim);
        let is_whole = |cell: &str| {
            let inner = cell.strip_prefix('"').and_then(|rest| rest.strip_suffix('"'));
            inner.map_or(!cell.contains('"'), |inner| !inner.replace("\"\"", "").contains('"'))
        };
        cells().nth(1).is_some() && cells().all(is_whole)
    })
}

/// Returns the rows that fit the header with their comment, if it has further cells or starts like `#1`.
pub(super) fn cut_rows(text: &str) -> Vec<CutRow<'_>> {
    if !text.contains('#') {
        return Vec::new();
    }
    // A first cell such as `#` or `#1` numbers the rows. Any other `#` there starts a comment line.
    let is_numbered = |line: &str| {
        line.strip_prefix('#').is_some_and(|rest| {
            let after = rest.trim_start_matches(|c: char| c.is_ascii_digit());
            after.starts_with(DELIMITERS) && (after.len() < rest.len() || !has_address(after))
        })
    };
    let is_row = |line| fields::words(fields::strip_comment(line)).next().is_some() || is_numbered(line);
    let lines: Vec<_> = (1..).zip(text.lines()).filter(|(_, line)| is_row(line)).collect();
    let Some((at, delimiter)) = infer::find_header(&lines[..lines.len().min(infer::SAMPLED_LINES)]) else {
        return Vec::new();
    };
    let count = |line| fields::cells(line, delimiter).count();
    let width = count(lines[at].1);
    let is_cut = |line| {
        let kept = fields::strip_comment(line);
        let comment = &line[kept.len()..];
        comment.starts_with('#') && count(line) <= width && (count(kept) < count(line) || is_number_sign(comment))
    };
    let cut = lines[at..].iter().filter(|(_, line)| is_cut(line));
    cut.map(|&(line, text)| CutRow { line, text, delimiter }).collect()
}

/// Puts the cells with `#` in quotes. Returns the new text, and the rows that are still cut off.
pub(super) fn quote_cells<'a>(text: &str, rows: Vec<CutRow<'a>>) -> (String, Vec<CutRow<'a>>) {
    let mut rows = rows.into_iter().peekable();
    let mut quoted = String::new();
    let mut unclear = Vec::new();
    for (number, line) in (1..).zip(text.lines()) {
        match rows.next_if(|row| row.line == number) {
            Some(row) if row.is_clear() => quoted.push_str(&row.quoted()),
            row => {
                quoted.push_str(line);
                unclear.extend(row);
            }
        }
        quoted.push('\n');
    }
    (quoted, unclear)
}

impl CutRow<'_> {
    /// Returns `false` if the `#` may as well start a comment, as in `a # old, slow`, or disable the whole row.
    fn is_clear(&self) -> bool {
        let kept = fields::strip_comment(self.text);
        let after = &self.text[kept.len() + 1..];
        let is_cell = after.starts_with(self.delimiter) || !kept.is_empty() && !after.starts_with(char::is_whitespace);
        let quoted = self.quoted();
        let count = |line| fields::cells(line, self.delimiter).count();
        is_cell && count(fields::strip_comment(&quoted)) == count(self.text)
    }

    fn quoted(&self) -> String {
        let cells = fields::split(self.text, |c| c == self.delimiter).map(|cell| {
            let is_cut = fields::strip_comment(cell) != cell && !cell.contains("# ") && !cell.contains('"');
            if is_cut { format!("\"{cell}\"") } else { cell.to_owned() }
        });
        cells.collect::<Vec<_>>().join(&self.delimiter.to_string())
    }
}

/// Hides the cells of columns whose titles name a secret, in the ignored lines or in the error.
pub(super) fn hide_secrets(text: &str, result: &mut Result<ServerList, ParseError>) {
    let headers: Vec<_> = (1..).zip(text.lines()).filter_map(SecretColumns::of).take(MAX_HEADERS).collect();
    if headers.is_empty() {
        return;
    }
    let lines: Vec<_> = text.lines().collect();
    let above = |line| headers.iter().filter(move |header| header.line < line);
    match result {
        Ok(list) => {
            for ignored in &mut list.ignored {
                let row = lines[ignored.line - 1];
                let masked = above(ignored.line).fold(row.to_owned(), |row, header| header.mask(&row));
                if masked != row && !matches!(Header::parse(row), Ok(Some(_))) {
                    let masked = url::without_passwords(&masked);
                    let shown = if ignored.reason == CUT_OFF { &masked } else { fields::strip_comment(&masked) };
                    ignored.text = secrets::hide(shown.trim());
                }
            }
        }
        Err(error) => {
            let row = lines.get(error.line - 1).copied().unwrap_or_default();
            let masked = above(error.line).fold(row.to_owned(), |row, header| header.mask(&row));
            let mut quotes = error.message.split('"').skip(1).step_by(2);
            if masked != row && quotes.any(|quote| !masked.to_lowercase().contains(&quote.to_lowercase())) {
                error.message = secrets::hide_quotes(&error.message);
            }
        }
    }
}

/// A header in which a title names a secret.
struct SecretColumns {
    line: usize,
    delimiter: char,
    /// Whether each column is secret.
    columns: Vec<bool>,
}

impl SecretColumns {
    fn of((line, text): (usize, &str)) -> Option<Self> {
        let delimiter = DELIMITERS.into_iter().find(|&delimiter| text.trim().contains(delimiter))?;
        let columns: Vec<_> = fields::cells(text, delimiter).take(MAX_COLUMNS).map(secrets::is_title).collect();
        let is_comment = fields::strip_comment(text).trim().is_empty() && text.trim_start().starts_with("# ");
        (columns.contains(&true) && !is_comment && !has_address(text)).then_some(Self { line, delimiter, columns })
    }

    fn mask(&self, row: &str) -> String {
        let cells: Vec<_> = fields::split(row, |c| c == self.delimiter).collect();
        // A delimiter in a password moves the rest of it into the following cells.
        let is_shifted = cells.len() > self.columns.len();
        let first = self.columns.iter().position(|&is_secret| is_secret).unwrap_or_default();
        let is_secret = |at: usize| if is_shifted { at >= first } else { self.columns[at] };
        let masked = cells.iter().enumerate().map(|(at, &it)| if is_secret(at) && !it.is_empty() { "***" } else { it });
        masked.collect::<Vec<_>>().join(&self.delimiter.to_string())
    }
}

fn has_address(line: &str) -> bool {
    fields::words(line).any(address::is_exact)
}

fn is_number_sign(comment: &str) -> bool {
    comment.strip_prefix('#').is_some_and(|rest| rest.starts_with(|c: char| c.is_ascii_digit()))
}

/// Bounds the time that masking a row takes.
const MAX_HEADERS: usize = 8;
