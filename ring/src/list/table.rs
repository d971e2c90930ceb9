//! Reads tables whose header row names the columns.

use super::address::{self, Address, has_port};
use super::entry::{self, Entry, Settings};
use super::fields::{self, DELIMITERS, is_number, is_one_of};
use super::url;

/// The layout of a table.
pub(super) struct Header {
    /// The separator of cells, or `None` for any.
    delimiter: Option<char>,
    /// The meaning of each column, or `None` if it is not read.
    columns: Vec<Option<Column>>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Column {
    Address,
    Port,
    Weight,
    Domain,
}

impl Header {
    /// Returns the layout and the titles of the columns that are not read, or `None` if the line is no header.
    pub(super) fn parse(line: &str) -> Result<Option<(Self, Vec<&str>)>, String> {
        let delimiter = DELIMITERS.into_iter().find(|&delimiter| line.trim().contains(delimiter));
        let mut titles: Vec<_> = split(line, delimiter).take(MAX_COLUMNS).collect();
        while titles.pop_if(|title| title.is_empty()).is_some() {}
        let ranked: Vec<_> = titles.iter().map(|title| Column::named(title)).collect();
        let is_best = |&(column, rank): &(Column, u8)| ranked.iter().flatten().all(|&(c, r)| c != column || r >= rank);
        let columns: Vec<_> = ranked.iter().map(|named| named.filter(is_best).map(|(column, _)| column)).collect();

        // Leading columns without a title are a margin or hold row numbers.
        let named = titles.iter().zip(&columns).skip_while(|(title, _)| title.is_empty());
        let unknown: Vec<_> = named.filter(|(_, column)| column.is_none()).map(|(&title, _)| title).collect();
        let has_data = unknown.iter().any(|title| is_number(title) || has_port(title));
        // Without delimiters, an unknown word may belong to a title ("Server list") or to the next column.
        let is_title = delimiter.is_none() && !unknown.is_empty();
        if !columns.contains(&Some(Column::Address)) || has_data || is_title {
            return Ok(None);
        }
        match (0..columns.len()).find(|&i| columns[i].is_some() && columns[..i].contains(&columns[i])) {
            Some(i) => Err(format!("the column {} repeats an earlier one; remove one", fields::quote(titles[i]))),
            None => Ok(Some((Self { delimiter, columns }, unknown))),
        }
    }

    /// Returns whether there is only a column of addresses, so that rows are read like the lines of a plain list.
    pub(super) fn is_single_column(&self) -> bool {
        self.columns.len() == 1
    }

    pub(super) fn row(&self, line: &str, accept_urls: bool) -> Result<Entry, String> {
        if fields::words(line).next().is_some_and(|first| is_one_of(first, &["total", "totals", "sum"])) {
            return Ok(Entry::Ignored("a row of totals"));
        }
        if self.is_single_column() {
            return entry::plain(line, fields::words(line).nth(1).is_none());
        }
        let cell = |wanted| {
            let at = self.columns.iter().position(|&column| column == Some(wanted))?;
            split(line, self.delimiter).nth(at).filter(|cell| !cell.is_empty())
        };
        let Some(host) = cell(Column::Address) else { return Ok(Entry::NOT_A_SERVER) };
        let mut settings = Settings::default();
        let host = if accept_urls && url::is_url(host) {
            let Some(url) = url::parse(host)? else { return Ok(url::LINK) };
            url.weight.map(|weight| settings.set_weight(weight)).transpose()?;
            url.address.to_owned()
        } else if self.columns.contains(&Some(Column::Port)) {
            // The port has its own column, so an IPv6 address needs no brackets.
            address::bracket_ipv6(host, 0)
        } else {
            host.to_owned()
        };
        let Some(mut address) = Address::parse(&host)? else { return Ok(Entry::NOT_A_SERVER) };
        if address.is_word() && split(line, self.delimiter).nth(1).is_none() {
            return Ok(Entry::NOT_A_SERVER);
        }
        if split(line, self.delimiter).skip(self.columns.len()).any(|cell| !cell.is_empty()) {
            return Err(format!("the row has more fields than the {} of the header", self.columns.len()));
        }

        cell(Column::Port).map(|port| address.set_port(port)).transpose()?;
        address.weight.into_iter().chain(cell(Column::Weight)).try_for_each(|weight| settings.set_weight(weight))?;
        cell(Column::Domain).map(|domain| settings.set_domain(domain)).transpose()?;
        settings.finish(address.name())
    }
}

impl Column {
    /// Returns the meaning of a title, and its rank. Of several columns with one meaning, the lowest rank is read.
    fn named(title: &str) -> Option<(Self, u8)> {
        let title = title.replace([' ', '-'], "_");
        let titles = [
            (Self::Address, 0, &["address", "addr", "host:port", "ip", "ip_address"][..]),
            (Self::Address, 1, &["host", "hostname"]),
            (Self::Address, 2, &["server"]),
            (Self::Address, 3, &["name", "node", "member"]),
            (Self::Port, 0, &["port"]),
            (Self::Weight, 0, entry::WEIGHT),
            (Self::Domain, 0, entry::DOMAIN),
        ];
        titles.into_iter().find(|(.., names)| is_one_of(&title, names)).map(|(column, rank, _)| (column, rank))
    }
}

/// Returns the reason why the column with this title is not read.
pub(super) fn unused(title: &str) -> Entry {
    Entry::Ignored(match Column::named(title) {
        Some((Column::Address, _)) => "another column has the address",
        Some(_) => "another column has the failure domain",
        None => "unknown column",
    })
}

fn split(line: &str, delimiter: Option<char>) -> Box<dyn Iterator<Item = &str> + '_> {
    match delimiter {
        Some(delimiter) => Box::new(fields::cells(line, delimiter)),
        None => Box::new(fields::words(line)),
    }
}

const MAX_COLUMNS: usize = 256;
