//! Reads servers from URLs. Errors never quote a URL, since any part of a malformed one may be a password.

use super::address::{self, Address};
use super::entry::{self, Entry};
use super::fields::{self, DELIMITERS};

/// The parts of a URL that describe a server.
pub(super) struct Url<'a> {
    /// The host, and the port if there is one.
    pub(super) address: &'a str,
    /// The `weight` in the query, which PHP's clients for Redis and memcached use.
    pub(super) weight: Option<&'a str>,
}

pub(super) const LINK: Entry = Entry::Ignored("a link to a page (the URL of a server needs a port, or no path)");

/// Returns whether a text starts with a URL. `unix://` starts the name of a socket instead.
pub(super) fn is_url(text: &str) -> bool {
    let rest = text.trim_start_matches(is_scheme);
    text.starts_with(|c: char| c.is_ascii_alphabetic())
        && rest.starts_with("://")
        && !matches!(&text[..text.len() - rest.len()], "unix" | "UNIX")
}

/// Returns `None` for a link to a web page.
pub(super) fn parse(url: &str) -> Result<Option<Url<'_>>, String> {
    let (scheme, rest) = url.split_once("://").unwrap_or(("", url));
    let scheme = scheme.to_ascii_lowercase();
    if scheme.contains("sentinel") || scheme.ends_with("+srv") {
        return Err("the URL names a service that finds servers; list the servers themselves".to_owned());
    }
    let (authority, rest) = rest.split_at(rest.find(['/', '?', '#']).unwrap_or(rest.len()));
    let address = authority.rsplit('@').next().unwrap_or(authority);
    let parsed = Address::parse(address).ok().flatten().filter(|parsed| parsed.weight.is_none() && !rest.contains('@'));
    let Some(parsed) = parsed else {
        return Err(
            "the URL has no clear host and port; write scheme://host:port, or percent-encode its password".into()
        );
    };
    if matches!(&*scheme, "http" | "https") && parsed.lacks_port() && rest.starts_with('/') && rest.len() > 1 {
        return Ok(None);
    }
    let query = rest.split('#').next().and_then(|rest| rest.split_once('?')).map_or("", |(_, query)| query);
    let mut settings = query.split('&').filter_map(|setting| setting.split_once('='));
    Ok(Some(Url { address, weight: settings.find(|(key, _)| key.eq_ignore_ascii_case("weight")).map(|(_, n)| n) }))
}

/// Reads one or more URLs without passwords, each with the fields that may follow an address in a plain list.
pub(super) fn servers(line: &str) -> impl Iterator<Item = (&str, Result<Entry, String>)> {
    // The further hosts of `mongodb://a:1,b:1/db` have no scheme.
    let starts_server = |word: &&str| is_url(word) || word.split(['/', '?']).next().is_some_and(address::has_port);
    let mut words = fields::words(line).peekable();
    std::iter::from_fn(move || {
        let url = words.next()?;
        let fields: Vec<_> = std::iter::from_fn(|| words.next_if(|word| !starts_server(word))).collect();
        let entry = parse(url).and_then(|parsed| {
            let Some(Url { address, weight }) = parsed else { return Ok(LINK) };
            let weight = weight.map_or_default(|weight| format!("weight={weight}"));
            let fields = fields.iter().flat_map(|field| [" \"", field, "\""]).collect::<String>();
            // A field may be the rest of a password in the query.
            entry::plain(&format!("{address}{fields} {weight}"), true).map_err(|_| FIELDS.to_owned())
        });
        Some((url, entry))
    })
}

/// Replaces the user and password of each URL, so that separators and quotes in them do not split the line.
///
/// If the text before the `@` may be a host, as in `redis://a:1,user@b:1`, the result is a URL that [`parse`] refuses.
pub(super) fn without_passwords(line: &str) -> String {
    let mut parts = line.split("://");
    let mut result = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        result += "://";
        let word = part.split(char::is_whitespace).next().unwrap_or_default();
        let end = word.rfind('@').unwrap_or(0);
        if end > 0 {
            let before_separator = word[..end].split_once(|c| "/?#\"'".contains(c) || DELIMITERS.contains(&c));
            let host = before_separator.and_then(|(authority, _)| authority.rsplit('@').next());
            result += if host.is_some_and(|host| matches!(Address::parse(host), Ok(Some(_)))) { "*/*" } else { "***" };
        }
        result += &part[end..];
    }
    result
}

fn is_scheme(c: char) -> bool {
    c.is_ascii_alphanumeric() || matches!(c, '+' | '-' | '.')
}

const FIELDS: &str = "the URL has an invalid weight or an unexpected field; write scheme://host:port weight domain";
