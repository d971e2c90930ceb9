//! Finds the columns of a table by their values, if no title is a known name for the addresses.

use super::ParseError;
use super::address::{self, Address};
use super::fields::{self, DELIMITERS, quote};
use super::table::{Header, MAX_COLUMNS};
use super::url;

/// A table whose columns were recognised by their values.
pub(super) struct Table<'a> {
    /// The number of the header's line.
    pub(super) line: usize,
    pub(super) header: Header,
    /// The titles of the columns that are not read.
    pub(super) unused: Vec<&'a str>,
}

/// A column, with the cells of its first rows that are not empty.
struct Sample<'a> {
    title: &'a str,
    cells: Vec<&'a str>,
}

/// The form of an address. Of several columns with addresses, the one with the earliest form is read.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Form {
    /// An IP address, or a host with a port.
    Exact,
    DottedName,
    Url,
}

/// Returns `None` if the text is no table with a header, and an error if its columns are not clear.
pub(super) fn table(text: &str) -> Result<Option<Table<'_>>, ParseError> {
    let lines = (1..).zip(text.lines().map(fields::strip_comment));
    let lines: Vec<_> = lines.filter(|(_, line)| fields::words(line).next().is_some()).take(SAMPLED_LINES).collect();
    let Some((at, delimiter)) = find_header(&lines) else { return Ok(None) };
    let (line, titles) = lines[at];
    let mut columns: Vec<_> = cells(titles, delimiter).map(|title| Sample { title, cells: Vec::new() }).collect();
    while columns.pop_if(|column| column.title.is_empty()).is_some() {}
    for (_, row) in &lines[at + 1..] {
        for (column, cell) in columns.iter_mut().zip(cells(row, delimiter)).filter(|(_, cell)| !cell.is_empty()) {
            column.cells.push(cell);
        }
    }
    let (header, unused) = layout(&columns, delimiter).map_err(|message| ParseError::new(line, message))?;
    Ok(Some(Table { line, header, unused }))
}

/// Returns the position of the header, and the delimiter. Of the lines before the first address, the header is the one
/// with the most known titles, then that with the most titles, and then the last.
pub(super) fn find_header(lines: &[(usize, &str)]) -> Option<(usize, char)> {
    let has_address = |line| fields::words(line).next().is_some_and(|word| Form::of(word) == Some(Form::Exact));
    let delimiter_of_row = |line| DELIMITERS.into_iter().find(|&it| cells(line, it).any(is_server));
    let first_row = lines.iter().position(|(_, line)| has_address(line) || delimiter_of_row(line).is_some());
    let end = first_row.unwrap_or(lines.len().checked_sub(1)?);
    let splits_row = |delimiter: &char| cells(lines[end].1, *delimiter).nth(1).is_some();
    let candidates = (0..end).flat_map(|at| DELIMITERS.into_iter().filter(splits_row).map(move |it| (at, it)));
    let scored = candidates.filter_map(|(at, delimiter)| {
        let titles = || cells(lines[at].1, delimiter).filter(|cell| cell.contains(char::is_alphabetic));
        let known = titles().filter(|title| Header::knows(title)).count();
        (titles().count() > 1).then(|| ((known, titles().count()), (at, delimiter)))
    });
    scored.max_by_key(|(score, _)| *score).map(|(_, header)| header)
}

fn layout<'a>(columns: &[Sample<'a>], delimiter: char) -> Result<(Header, Vec<&'a str>), String> {
    let Some(form) = columns.iter().filter_map(Sample::form).min() else {
        return Err("no column has a title such as `address`, or mostly values such as 10.0.0.1:11211; \
                    change the title of the column with the servers to `address`"
            .to_owned());
    };
    let addresses = only(columns, "address", |column| column.form() == Some(form))?;
    let addresses = addresses.expect("a column has this form");
    let has_ports = columns[addresses].cells.iter().any(|cell| address::has_port(cell) || url::is_url(cell));
    let ports = if has_ports || columns.iter().any(|column| column.title.eq_ignore_ascii_case("port")) {
        None
    } else {
        only(columns, "port", Sample::has_ports)?
    };
    let titles: Vec<_> = columns.iter().map(|column| column.title).collect();
    Header::with_columns(&titles, delimiter, addresses, ports)
}

/// Returns the position of the column that passes a test, and an error if several do.
fn only<'a>(columns: &[Sample<'a>], title: &str, test: impl Fn(&Sample<'a>) -> bool) -> Result<Option<usize>, String> {
    let mut found = (0..columns.len()).filter(|&at| test(&columns[at]));
    match (found.next(), found.next()) {
        (Some(first), Some(second)) => Err(format!(
            "the columns {} and {} may both have the {title} of a server; change the title of the right one to \
             `{title}`",
            quote(columns[first].title),
            quote(columns[second].title)
        )),
        (first, _) => Ok(first),
    }
}

impl Sample<'_> {
    /// Returns the form that at least half of the cells have.
    fn form(&self) -> Option<Form> {
        let with = |form| self.cells.iter().filter(move |cell| Form::of(cell) == Some(form));
        // Unlike the names of people, such as j.smith, those of a pool's hosts end alike.
        let mut endings = with(Form::DottedName).map(|name| last_label(name));
        let first = endings.next().unwrap_or_default();
        let are_hosts = endings.all(|ending| ending.eq_ignore_ascii_case(first));
        let mut forms = [Form::Exact, Form::DottedName, Form::Url].into_iter();
        forms.find(|&form| 2 * with(form).count() >= self.cells.len().max(1) && (form != Form::DottedName || are_hosts))
    }

    /// Other numbers may be weights or sizes, so ports need a word in their title, or the values of Redis or memcached.
    fn has_ports(&self) -> bool {
        let mut numbers = self.cells.iter().filter_map(|cell| fields::whole_number::<u32>(cell)).peekable();
        let is_named = self.title.split(|c: char| !c.is_alphabetic()).any(|word| word.eq_ignore_ascii_case("port"));
        numbers.peek().is_some() && (is_named || numbers.all(|port| matches!(port, 6379..=6399 | 11211..=11263)))
    }
}

impl Form {
    fn of(cell: &str) -> Option<Self> {
        if url::is_url(cell) {
            return matches!(url::parse(cell), Ok(Some(_))).then_some(Self::Url);
        }
        if address::is_exact(cell) {
            return Some(Self::Exact);
        }
        let is_name = matches!(Address::parse(cell), Ok(Some(host)) if host.lacks_port() && !host.is_word());
        (is_name && last_label(cell).chars().all(char::is_alphabetic)).then_some(Self::DottedName)
    }
}

fn is_server(cell: &str) -> bool {
    Form::of(cell).is_some()
}

fn last_label(name: &str) -> &str {
    name.trim_end_matches('.').rsplit('.').next().unwrap_or_default()
}

fn cells(line: &str, delimiter: char) -> impl Iterator<Item = &str> {
    fields::cells(line, delimiter).take(MAX_COLUMNS)
}

/// The number of lines whose values decide on the columns.
pub(super) const SAMPLED_LINES: usize = 1000;
