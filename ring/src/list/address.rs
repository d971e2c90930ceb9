//! Recognises addresses and gives each one a single spelling.

use super::fields::{is_number, quote, whole_number};

use std::net::{IpAddr, Ipv6Addr};

/// The first field of a server's line.
pub(super) struct Address<'a> {
    /// The host or the socket, in its canonical form.
    host: String,
    port: Option<u16>,
    /// The weight in twemproxy's `host:port:weight` and `/socket:weight`.
    pub(super) weight: Option<&'a str>,
}

impl<'a> Address<'a> {
    /// Returns `None` for text that does not look like an address, and an error for a malformed address.
    pub(super) fn parse(field: &'a str) -> Result<Option<Self>, String> {
        if field.starts_with('/') {
            let (path, weight) = field.rsplit_once(':').map_or((field, None), |(path, weight)| (path, Some(weight)));
            return Ok(Some(Self { host: path.to_owned(), port: None, weight }));
        }
        if let Some(path) = field.strip_prefix("unix:").or(field.strip_prefix("UNIX:")) {
            if path.starts_with("//") && path.contains([':', '@', '?']) {
                return Err("the URL of a socket has credentials or a query; write only its path".to_owned());
            }
            return Ok(Some(Self { host: format!("unix:{path}"), port: None, weight: None }));
        }
        // The last groups may be a port and a weight, or part of the address.
        let mut prefixes = field.rmatch_indices(':').take(2).map(|(at, _)| &field[..at]).chain([field]);
        if prefixes.any(|prefix| prefix.parse::<Ipv6Addr>().is_ok()) {
            return Err(format!("{} is ambiguous; put an IPv6 address in brackets, as in [::1]:80", quote(field)));
        }
        let Some((host, rest)) = split_host(field) else { return Ok(None) };
        let mut address = Self { host, port: None, weight: None };
        if !rest.is_empty() {
            let numbers = rest.strip_prefix(':').filter(|rest| rest.starts_with(|c: char| c.is_ascii_digit()));
            let Some(numbers) = numbers else { return Ok(None) };
            let mut numbers = numbers.splitn(2, ':');
            numbers.next().map(|port| address.set_port(port)).transpose()?;
            address.weight = numbers.next();
        }
        Ok(Some(address))
    }

    pub(super) fn set_port(&mut self, field: &str) -> Result<(), String> {
        let port = whole_number(field).filter(|&port| port > 0);
        let port = port.ok_or_else(|| format!("the port {} is not a number from 1 to 65535", quote(field)))?;
        match self.port.replace(port) {
            Some(other) if other != port => Err(format!("there are two ports, {other} and {port}; keep one")),
            _ => Ok(()),
        }
    }

    /// Returns whether this is a host, not a socket, and has no port.
    pub(super) fn lacks_port(&self) -> bool {
        self.port.is_none() && !self.host.starts_with('/') && !self.host.starts_with("unix:")
    }

    /// Returns whether this could be an ordinary word, such as a title.
    pub(super) fn is_word(&self) -> bool {
        self.lacks_port() && !self.host.trim_end_matches('.').contains(['.', '['])
    }

    pub(super) fn name(&self) -> String {
        self.port.map_or_else(|| self.host.clone(), |port| format!("{}:{port}", self.host))
    }
}

/// Returns whether a field is `host:port` or `host:port:weight`.
pub(super) fn has_port(field: &str) -> bool {
    matches!(Address::parse(field), Ok(Some(Address { port: Some(_), .. })))
}

/// Returns whether a field is an address that cannot be an ordinary word.
pub(super) fn is_address(field: &str) -> bool {
    matches!(Address::parse(field), Ok(Some(address)) if !address.is_word())
}

/// Returns whether a field is an IP address or a host with a port, which no title and no other value resembles.
pub(super) fn is_exact(field: &str) -> bool {
    // A MAC address can look like `host:port:weight`.
    let has_port = |address: Address| address.port.is_some() && address.weight.is_none_or(is_number);
    field.trim_matches(['[', ']']).parse::<IpAddr>().is_ok()
        || Address::parse(field).ok().flatten().is_some_and(has_port)
}

/// Puts an IPv6 address in brackets, for formats in which it is followed by a fixed number of fields.
pub(super) fn bracket_ipv6(field: &str, fields_after: usize) -> String {
    let end = field.rmatch_indices(':').take(fields_after).last().map_or(field.len(), |(at, _)| at);
    let (host, rest) = field.split_at(end);
    if host.parse::<Ipv6Addr>().is_ok() { format!("[{host}]{rest}") } else { field.to_owned() }
}

/// Returns the canonical host at the start of a field, and the rest of the field.
fn split_host(field: &str) -> Option<(String, &str)> {
    if let Some(bracketed) = field.strip_prefix('[') {
        let (ip, rest) = bracketed.split_once(']')?;
        let (ip, zone) = ip.split_at(ip.find('%').unwrap_or(ip.len()));
        return Some((format!("[{}{zone}]", ip.parse::<Ipv6Addr>().ok()?), rest));
    }
    let (host, rest) = field.split_at(field.find(':').unwrap_or(field.len()));
    let is_label = |label: &str| {
        label.starts_with(|c: char| c.is_alphanumeric() || c == '_')
            && label.chars().all(|c| c.is_alphanumeric() || c == '-' || c == '_')
    };
    let labels = || host.strip_suffix('.').unwrap_or(host).split('.');
    // Dates, times and versions have no letters.
    let is_ipv4 = labels().count() == 4 && labels().all(|label| label.parse::<u8>().is_ok());
    let is_name = labels().all(is_label) && host.contains(char::is_alphabetic);
    (is_ipv4 || is_name).then(|| (host.to_lowercase(), rest))
}
