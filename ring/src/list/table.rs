//! Reads tables whose header row names the columns.

use super::address::{self, Address, has_port};
use super::entry::{self, Entry, Settings};
use super::fields::{self, DELIMITERS, is_number, is_one_of};
use super::url;
use crate::Member;

/// The layout of a table.
pub(super) struct Header {
    /// The separator of cells, or `None` for any.
    delimiter: Option<char>,
    /// The meaning of each column, or `None` if it is not read.
    columns: Vec<Option<Column>>,
    /// Whether the addresses were recognised by their values. A word among them, such as `none`, is then no server.
    is_inferred: bool,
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
        let has_data = unknown.iter().any(|title| is_number(title) || has_port(title) || address::is_exact(title));
        // Without delimiters, an unknown word may belong to a title ("Server list") or to the next column.
        let is_title = delimiter.is_none() && !unknown.is_empty();
        if !columns.contains(&Some(Column::Address)) || has_data || is_title {
            return Ok(None);
        }
        refuse_repeated(&columns, &titles)?;
        Ok(Some((Self { delimiter, columns, is_inferred: false }, unknown)))
    }

    /// Returns the layout with the addresses and ports at these positions, and the titles of the unused columns.
    pub(super) fn with_columns<'a>(
        titles: &[&'a str],
        delimiter: char,
        addresses: usize,
        ports: Option<usize>,
    ) -> Result<(Self, Vec<&'a str>), String> {
        let by_title =
            |title: &&str| Column::named(title).map(|(column, _)| column).filter(|&it| it != Column::Address);
        let mut columns: Vec<_> = titles.iter().map(by_title).collect();
        columns[addresses] = Some(Column::Address);
        if let Some(ports) = ports {
            columns[ports] = Some(Column::Port);
        }
        refuse_repeated(&columns, titles)?;
        let unused = titles.iter().zip(&columns).filter(|(title, column)| column.is_none() && !title.is_empty());
        let unused = unused.map(|(&title, _)| title).collect();
        Ok((Self { delimiter: Some(delimiter), columns, is_inferred: true }, unused))
    }

    pub(super) fn knows(title: &str) -> bool {
        Column::named(title).is_some()
    }

    pub(super) fn begins_with_addresses(&self) -> bool {
        self.columns.first() == Some(&Some(Column::Address))
    }

    /// Returns whether two readings of a row have the same port, weight and domain, as far as those have columns.
    pub(super) fn agree(&self, one: &Member, other: &Member) -> bool {
        self.columns.iter().flatten().all(|column| match column {
            Column::Address => true,
            Column::Port => one.name() == other.name(),
            Column::Weight => one.weight() == other.weight(),
            Column::Domain => one.domain() == other.domain(),
        })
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
        } else if self.columns.contains(&Some(Column::Port)) || self.is_inferred {
            // A port has its own column, so an IPv6 address needs no brackets.
            address::bracket_ipv6(host, 0)
        } else {
            host.to_owned()
        };
        let Some(mut address) = Address::parse(&host)? else { return Ok(Entry::NOT_A_SERVER) };
        if address.is_word() && (self.is_inferred || split(line, self.delimiter).nth(1).is_none()) {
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
        None => "unknown column (known titles include address, port, weight and zone)",
    })
}

fn refuse_repeated(columns: &[Option<Column>], titles: &[&str]) -> Result<(), String> {
    match (0..columns.len()).find(|&i| columns[i].is_some() && columns[..i].contains(&columns[i])) {
        Some(i) => Err(format!("the column {} repeats an earlier one; remove one", fields::quote(titles[i]))),
        None => Ok(()),
    }
}

fn split(line: &str, delimiter: Option<char>) -> Box<dyn Iterator<Item = &str> + '_> {
    match delimiter {
        Some(delimiter) => Box::new(fields::cells(line, delimiter)),
        None => Box::new(fields::words(line)),
    }
}

pub(super) const MAX_COLUMNS: usize = 256;
