//! Reads one server from a line or from an nginx statement.

use super::address::{self, Address};
use super::fields::{self, is_number, is_one_of, quote};
use crate::Member;

/// The meaning of a line or a statement.
pub(super) enum Entry {
    Server(Member),
    Ignored(&'static str),
}

impl Entry {
    pub(super) const NOT_A_SERVER: Self = Self::Ignored("not a server address");
}

/// Returns the message for a field that is no address, in a place where there must be one.
pub(super) fn not_an_address(field: &str) -> String {
    let remedy = if field.contains(['$', '{', '<']) { "fill in the variables first" } else { "write host:port" };
    format!("{} is not a server address; {remedy}", quote(field))
}

/// The settings of a server that were read so far.
#[derive(Default)]
pub(super) struct Settings {
    weight: Option<u32>,
    domain: Option<String>,
    /// The reason why the server takes no keys.
    inactive: Option<&'static str>,
}

/// Reads `address [weight [domain]]`, `host port weight [domain]` or `address:weight [name]`, each with named fields.
///
/// A single word counts as an address only if `accept_word` is set or there is a named field.
pub(super) fn plain(line: &str, accept_word: bool) -> Result<Entry, String> {
    // An item of a YAML list may be quoted as a whole.
    let line = line.trim_start().strip_prefix("- ").map_or(line, fields::unquote);
    let mut words = fields::words(line);
    let ignore = |otherwise| if fields::words(line).skip(1).any(address::is_exact) { NOT_FIRST } else { otherwise };
    let Some(mut address) = words.next().map_or(Ok(None), Address::parse)? else {
        return Ok(ignore(Entry::NOT_A_SERVER));
    };
    if address.is_word() && !accept_word && !fields::words(line).any(is_setting) {
        return Ok(ignore(Entry::Ignored("not a server address (a name without a port or a dot needs weight=1)")));
    }

    let mut settings = Settings::default();
    let mut positional = Vec::new();
    for word in words {
        // A port, a weight and a domain may follow. One more field is enough for the error.
        if !settings.read_named(word)? && positional.len() < 4 {
            positional.push(word);
        }
    }
    let mut positional = positional.into_iter().peekable();
    let name = if let Some(weight) = address.weight {
        settings.set_weight(weight)?;
        // twemproxy hashes the name that follows, so that the address can change.
        positional.next().map_or_else(|| address.name(), str::to_lowercase)
    } else {
        if let Some(number) = positional.next_if(|word| address.lacks_port() && is_number(word)) {
            if !positional.peek().is_some_and(|word| is_number(word)) && settings.weight.is_none() {
                return Err(format!("{} may be a port or a weight; write host:port or weight=N", quote(number)));
            }
            address.set_port(number)?;
        }
        if let Some(other) = positional.next_if(|word| address::is_address(word)) {
            return Err(format!("{} follows another address; give each a port, or a line of its own", quote(other)));
        }
        positional.next().map(|weight| settings.set_weight(weight)).transpose()?;
        // A number here may be the rest of a weight such as 1,000.
        positional.next_if(|word| !is_number(word)).map(|domain| settings.set_domain(domain)).transpose()?;
        address.name()
    };
    match positional.next() {
        Some(extra) => Err(format!("unexpected field {}; write host:port weight domain", quote(extra))),
        None => settings.finish(name),
    }
}

/// Reads the address and the parameters that follow nginx's `server`.
pub(super) fn nginx<'a>(address: &Address, words: impl Iterator<Item = &'a str>) -> Result<Entry, String> {
    let mut settings = Settings::default();
    address.weight.map(|weight| settings.set_weight(weight)).transpose()?;
    for word in words {
        if !settings.read_named(word)? {
            return Err(format!("unknown parameter {}; write server host:port weight=N;", quote(word)));
        }
    }
    settings.finish(address.name())
}

impl Settings {
    pub(super) fn set_weight(&mut self, field: &str) -> Result<(), String> {
        let Some(weight) = fields::whole_number(field) else {
            return Err(format!("the weight {} is not a whole number from 0 to {}", quote(field), u32::MAX));
        };
        self.weight.replace(weight).map_or(Ok(()), |_| Err("there are two weights; keep one".to_owned()))
    }

    pub(super) fn set_domain(&mut self, field: &str) -> Result<(), String> {
        if !(1..=Member::MAX_NAME_LEN).contains(&field.len()) {
            return Err(format!("the domain has {} bytes; use 1 to {}", field.len(), Member::MAX_NAME_LEN));
        }
        let domain = field.to_lowercase();
        self.domain.replace(domain).map_or(Ok(()), |_| Err("there are two failure domains; keep one".to_owned()))
    }

    pub(super) fn finish(self, name: String) -> Result<Entry, String> {
        if name.len() > Member::MAX_NAME_LEN {
            return Err(format!("the name has {} bytes; use at most {}", name.len(), Member::MAX_NAME_LEN));
        }
        Ok(match (self.inactive, self.weight.unwrap_or(1), self.domain) {
            (Some(reason), ..) => Entry::Ignored(reason),
            (None, 0, _) => Entry::Ignored("the weight is 0"),
            (None, weight, None) => Entry::Server(Member::new(name).with_weight(weight)),
            (None, weight, Some(domain)) => Entry::Server(Member::new(name).with_weight(weight).with_domain(domain)),
        })
    }

    /// Reads `key=value` or a flag. Returns `false` for any other word.
    fn read_named(&mut self, word: &str) -> Result<bool, String> {
        match word.split_once('=').map(|(key, value)| (key, value.trim_start_matches('"'))) {
            Some((key, value)) if is_one_of(key, WEIGHT) => self.set_weight(value)?,
            Some((key, value)) if is_one_of(key, DOMAIN) => self.set_domain(value)?,
            Some((key, _)) if is_one_of(key, UNRELATED) => {}
            Some((key, _)) => return Err(format!("unknown setting {}; use weight= or domain=", quote(key))),
            None if is_one_of(word, &["down", "drain"]) => self.inactive = Some(OUT_OF_SERVICE),
            None if is_one_of(word, &["backup"]) => self.inactive = Some(BACKUP),
            None => return Ok(is_one_of(word, &["resolve"])),
        }
        Ok(true)
    }
}

fn is_setting(word: &str) -> bool {
    word.split_once('=').is_some_and(|(key, _)| is_one_of(key, WEIGHT) || is_one_of(key, DOMAIN))
}

const NOT_FIRST: Entry =
    Entry::Ignored("the address is not the first field (put it first, or use a header row such as name,address)");

/// Reasons why a server takes no keys.
pub(super) const OUT_OF_SERVICE: &str = "the server is out of service";
pub(super) const BACKUP: &str = "the server is a backup";

/// Names of settings and columns.
pub(super) const WEIGHT: &[&str] = &["weight"];
pub(super) const DOMAIN: &[&str] = &["domain", "failure_domain", "zone", "az", "rack"];
/// Parameters of nginx that do not affect placement.
const UNRELATED: &[&str] = &["max_conns", "max_fails", "fail_timeout", "slow_start", "route", "service", "sid"];
