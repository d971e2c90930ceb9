//! Reads tables whose header row names the columns.

use super::address::{Address, has_port};
use super::entry::{self, Entry, Settings};
use super::fields::{self, DELIMITERS, is_number, is_one_of};
use std::net::Ipv6Addr;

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
    /// Holds the address if no other column does.
    Name,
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
        let mut columns: Vec<_> = titles.iter().map(|title| Column::named(title)).collect();
        let name = if columns.contains(&Some(Column::Address)) { None } else { Some(Column::Address) };
        for column in columns.iter_mut().filter(|column| **column == Some(Column::Name)) {
            *column = name;
        }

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

    pub(super) fn row(&self, line: &str) -> Result<Entry, String> {
        if fields::words(line).next().is_some_and(|first| is_one_of(first, &["total", "totals", "sum"])) {
            return Ok(Entry::Ignored("a row of totals"));
        }
        if self.columns.len() == 1 {
            return entry::plain(line, fields::words(line).nth(1).is_none());
        }
        let cell = |wanted| {
            let at = self.columns.iter().position(|&column| column == Some(wanted))?;
            split(line, self.delimiter).nth(at).filter(|cell| !cell.is_empty())
        };
        let Some(host) = cell(Column::Address) else { return Ok(Entry::NOT_A_SERVER) };
        // The port has its own column, so an IPv6 address needs no brackets.
        let is_ipv6 = self.columns.contains(&Some(Column::Port)) && host.parse::<Ipv6Addr>().is_ok();
        let host = if is_ipv6 { format!("[{host}]") } else { host.to_owned() };
        let Some(mut address) = Address::parse(&host)? else { return Ok(Entry::NOT_A_SERVER) };
        if address.is_word() && split(line, self.delimiter).nth(1).is_none() {
            return Ok(Entry::NOT_A_SERVER);
        }
        if split(line, self.delimiter).skip(self.columns.len()).any(|cell| !cell.is_empty()) {
            return Err(format!("the row has more fields than the {} of the header", self.columns.len()));
        }

        let mut settings = Settings::default();
        cell(Column::Port).map(|port| address.set_port(port)).transpose()?;
        address.weight.into_iter().chain(cell(Column::Weight)).try_for_each(|weight| settings.set_weight(weight))?;
        cell(Column::Domain).map(|domain| settings.set_domain(domain)).transpose()?;
        settings.finish(address.name())
    }
}

impl Column {
    fn named(title: &str) -> Option<Self> {
        let title = title.replace([' ', '-'], "_");
        let titles = [
            (Self::Address, &["address", "addr", "host", "hostname", "host:port", "ip", "ip_address", "server"][..]),
            (Self::Name, &["name", "node", "member"]),
            (Self::Port, &["port"]),
            (Self::Weight, entry::WEIGHT),
            (Self::Domain, entry::DOMAIN),
        ];
        titles.into_iter().find(|(_, names)| is_one_of(&title, names)).map(|(column, _)| column)
    }
}

fn split(line: &str, delimiter: Option<char>) -> Box<dyn Iterator<Item = &str> + '_> {
    match delimiter {
        Some(delimiter) => Box::new(fields::cells(line, delimiter)),
        None => Box::new(fields::words(line)),
    }
}

const MAX_COLUMNS: usize = 256;
