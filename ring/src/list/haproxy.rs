//! Reads a `backend` or `listen` section of `HAProxy`. See its Configuration Manual, sections 2, 4 and 5.

use super::address::{self, Address};
use super::collector::Collector;
use super::entry::{self, Entry, Settings};
use super::fields::{self, DELIMITERS, is_one_of, quote};
use super::pool::{self, Pool};
use super::{ParseError, nginx};
use std::collections::HashMap;
use std::mem;
use std::net::Ipv4Addr;
use std::rc::Rc;

/// The settings that a server inherits from `default-server` lines, and a section from a `defaults` section.
#[derive(Clone, Default)]
struct Defaults {
    weight: Option<u32>,
    backup: bool,
    disabled: bool,
    section_disabled: bool,
    /// The first parameter of a `default-server` that is not known, and its line.
    unknown: Option<(usize, Rc<str>)>,
    /// The reason why these settings are not known.
    error: Option<ParseError>,
}

/// A section that can have servers.
#[derive(Default)]
struct Section {
    defaults: Defaults,
    /// The line, text and meaning of each server, and of anything else that must be reported.
    entries: Vec<(usize, String, Result<Entry, String>)>,
    has_servers: bool,
}

/// Returns whether a text has a `server` line with a name before the address, which nginx does not have.
///
/// If the address has no port, the line may be the title or the header of a list whose lines start with addresses.
pub(super) fn matches(text: &str) -> bool {
    let is_list = fields::code_lines(text).any(|line| fields::words(line).next().is_some_and(starts_row));
    let mut has_section = false;
    fields::code_lines(text).filter(|line| !line.ends_with([';', '{'])).any(|line| {
        let words: Vec<_> = line.split_whitespace().take(3).map(fields::unquote).collect();
        match words[..] {
            [keyword, _, ..] if is_one_of(keyword, PROXIES) => has_section = true,
            [keyword, name, host]
                if keyword.eq_ignore_ascii_case("server")
                    && name.contains(char::is_alphanumeric)
                    && !name.contains(DELIMITERS)
                    // Quotes may join the keyword with the words after it.
                    && self::words(line).first().is_some_and(|first| first == keyword) =>
            {
                let is_nginx = host.contains(';') || nginx::is_parameter(host);
                let is_header = is_one_of(host, &["port", "weight"]) || is_one_of(host, entry::DOMAIN);
                return address::has_port(host) || has_section && !is_list && !is_nginx && !is_header;
            }
            ["server-template", ..] => return true,
            _ => {}
        }
        false
    })
}

/// Returns whether a word is an address. A host name without a port could be a keyword such as `tune.bufsize`.
fn starts_row(word: &str) -> bool {
    address::has_port(word) || word.parse::<Ipv4Addr>().is_ok()
}

pub(super) fn read(text: &str, wanted: Option<&str>, out: &mut Collector) -> Result<(), ParseError> {
    let Some(Section { defaults, entries, .. }) = pool::choose(sections(text), wanted)? else { return Ok(()) };
    if let Some(error) = defaults.error {
        return Err(error);
    }
    defaults.unknown.map(|(line, word)| out.ignore(line, &word, UNKNOWN)).transpose()?;
    entries.into_iter().try_for_each(|(line, text, entry)| match entry {
        Ok(Entry::Server(_)) if defaults.section_disabled => out.ignore(line, &text, "the backend is disabled"),
        entry => out.add(line, &text, entry),
    })
}

/// Returns the sections that have servers. Lines before any section form one without a name.
fn sections(text: &str) -> Vec<Pool<Section>> {
    let mut pools = Vec::new();
    let (mut latest, mut named) = (Defaults::default(), HashMap::new());
    let (mut kind, mut pool) =
        ("backend".to_owned(), Pool { name: String::new(), line: 1, servers: Section::default() });
    // The `server` lines of `peers` and `ring` are other proxies and log servers. Those in a `frontend` are not
    // dropped, since they may follow a misspelled `backend`.
    let is_pool = |kind: &str, section: &Section| section.has_servers && !matches!(kind, "peers" | "ring");
    let mut conditions = 0_usize;
    for (line, text) in (1..).zip(text.lines()) {
        let words = words(text);
        let Some((keyword, arguments)) = words.split_first() else { continue };
        let keyword = keyword.to_ascii_lowercase();
        let starts_section = is_one_of(&keyword, PROXIES) || OTHER_SECTIONS.split(' ').any(|other| other == keyword);
        if starts_section {
            if kind == "defaults" {
                latest = pool.servers.defaults.clone();
                named.insert(pool.name.clone(), latest.clone());
            }
            let defaults = match arguments {
                [.., from, name] if from == "from" => named.get(name).cloned().unwrap_or_else(|| {
                    let message = format!("there is no defaults section {} above; add it to this file", quote(name));
                    Defaults { error: Some(ParseError::new(line, message)), ..Defaults::default() }
                }),
                _ if keyword == "defaults" => Defaults::default(),
                _ => latest.clone(),
            };
            let name = arguments.first().cloned().unwrap_or_default();
            let ended =
                mem::replace(&mut pool, Pool { name, line, servers: Section { defaults, ..Section::default() } });
            pools.extend(is_pool(&kind, &ended.servers).then_some(ended));
            kind.clone_from(&keyword);
        }
        match &*keyword {
            ".if" => conditions += 1,
            ".endif" => conditions = conditions.saturating_sub(1),
            _ => {
                let matters = starts_section || pool.servers.read(line, &keyword, &words);
                if matters && conditions > 0 {
                    pool.servers.defaults.fail(line, "the servers depend on an .if; keep only the branch that applies");
                }
            }
        }
    }
    pools.extend(is_pool(&kind, &pool.servers).then_some(pool));
    pools
}

impl Section {
    /// Reads a line, and returns whether it affects the servers.
    fn read(&mut self, line: usize, keyword: &str, words: &[String]) -> bool {
        let mut unknown = None;
        match keyword {
            "server" => {
                let mut settings = self.defaults.clone();
                let entry = settings.read(words.get(3..).unwrap_or_default()).and_then(|found| {
                    unknown = found;
                    settings.server(words.get(2).ok_or("the server has no address; write server name host:port")?)
                });
                self.entries.push((line, words[..words.len().min(3)].join(" "), entry));
                self.has_servers = true;
            }
            "server-template" => {
                self.defaults.fail(line, "server-template takes its servers from DNS; list them with server lines");
                self.has_servers = true;
            }
            "default-server" => match self.defaults.read(&words[1..]) {
                Ok(found) => {
                    self.defaults.unknown = self.defaults.unknown.take().or(found.map(|word| (line, word.into())));
                }
                Err(message) => self.defaults.fail(line, &message),
            },
            "disabled" | "enabled" => self.defaults.section_disabled = keyword == "disabled",
            _ if ["{{", "{%", "<%"].iter().any(|tag| keyword.starts_with(tag)) => {
                self.entries.push((line, words.join(" "), Ok(Entry::Ignored("a template's code, which is not run"))));
            }
            _ if may_be_server(keyword, words) => {
                self.entries.push((line, words.join(" "), Ok(Entry::Ignored("not a server line"))));
            }
            _ => return false,
        }
        self.entries.extend(unknown.map(|word| (line, word.to_owned(), Ok(Entry::Ignored(UNKNOWN)))));
        true
    }
}

impl Defaults {
    /// Applies the parameters of a server, and returns the first one that is not known.
    fn read<'a>(&mut self, parameters: &'a [String]) -> Result<Option<&'a str>, String> {
        let mut unknown = None;
        let mut words = parameters.iter();
        while let Some(word) = words.next() {
            match &*word.to_ascii_lowercase() {
                "weight" => {
                    let field = words.next().map_or("", String::as_str);
                    let weight = field.parse().ok().filter(|&weight| weight <= 256);
                    self.weight =
                        Some(weight.ok_or_else(|| format!("the weight {} is not from 0 to 256", quote(field)))?);
                }
                flag @ ("backup" | "no-backup") => self.backup = flag == "backup",
                flag @ ("disabled" | "enabled") => self.disabled = flag == "disabled",
                "from" | "name" => {
                    return Err("named server settings are not read; repeat them in each line".to_owned());
                }
                keyword if WITH_VALUE.split(' ').any(|known| known == keyword) => drop(words.next()),
                keyword if keyword.starts_with("set-proxy-v2-tlv-fmt") => drop(words.next()),
                flag if FLAG_PREFIXES.split(' ').any(|prefix| flag.starts_with(prefix)) => {}
                _ => unknown = unknown.or(Some(word.as_str())),
            }
        }
        Ok(unknown)
    }

    fn server(&self, field: &str) -> Result<Entry, String> {
        if self.disabled || self.backup {
            return Ok(Entry::Ignored(if self.disabled { entry::OUT_OF_SERVICE } else { entry::BACKUP }));
        }
        let host = match field.split_once('@') {
            Some(("unix", path)) => format!("unix:{path}"),
            Some((family, host)) if FAMILIES.contains(&family.trim_end_matches(['4', '6'])) => host.to_owned(),
            _ => field.to_owned(),
        };
        // The port follows the last colon, and may be empty.
        let host = address::bracket_ipv6(&host, 1);
        let address = Address::parse(host.strip_suffix(':').unwrap_or(&host))?;
        // These addresses stand for the one to which the client connected.
        let is_any = host.split(':').next() == Some("0.0.0.0") || host.starts_with("[::]");
        let address = address.filter(|address| address.weight.is_none() && !is_any && !field.contains('$'));
        let mut settings = Settings::default();
        settings.set_weight(&self.weight.unwrap_or(1).to_string())?;
        settings.finish(address.ok_or_else(|| entry::not_an_address(field))?.name())
    }

    fn fail(&mut self, line: usize, message: &str) {
        self.error.get_or_insert_with(|| ParseError::new(line, message));
    }
}

/// Returns whether a line has an address, and is not a directive that has one for another purpose.
fn may_be_server(keyword: &str, words: &[String]) -> bool {
    let prefixes =
        ["bind", "log", "source", "stats", "http-", "tcp-", "option", "acl", "use", "default_", "description"];
    address::is_address(keyword)
        || words.iter().flat_map(|word| word.split_whitespace()).any(address::has_port)
            && !prefixes.iter().any(|prefix| keyword.starts_with(prefix))
}

/// Splits a line into words. Quotes and backslashes protect spaces and `#`, which otherwise starts a comment anywhere.
fn words(line: &str) -> Vec<String> {
    let (mut words, mut word, mut quote) = (Vec::new(), None::<String>, None);
    let mut chars = line.chars();
    while let Some(c) = chars.next() {
        match (c, quote) {
            ('#', None) => break,
            (_, None) if c.is_whitespace() => words.extend(word.take()),
            ('"' | '\'', None) => {
                quote = Some(c);
                word.get_or_insert_default();
            }
            _ if quote == Some(c) => quote = None,
            ('\\', None | Some('"')) => word.get_or_insert_default().extend(chars.next()),
            _ => word.get_or_insert_default().push(c),
        }
    }
    // A quote that is not closed stays in its word, which is then not taken for a valid one.
    words.extend(word.map(|word| quote.into_iter().chain(word.chars()).collect()));
    words
}

const UNKNOWN: &str = "unknown parameter";

const PROXIES: &[&str] = &["backend", "listen"];
const OTHER_SECTIONS: &str = "acme cache crt-store defaults fcgi-app frontend global healthcheck http-errors \
    log-forward log-profile mailers namespace_list peers program resolvers ring traces userlist";
/// Prefixes of IP addresses, which may be followed by 4 or 6.
const FAMILIES: &[&str] = &["ip", "ipv", "mptcp", "quic", "tcp", "udp"];

/// Parameters that take a value and do not affect placement. The value may look like a flag, as in `cookie backup`.
const WITH_VALUE: &str = "addr agent-addr agent-inter agent-port agent-send alpn ca-file cc check-alpn \
    check-pool-conn-name check-proto check-sni ciphers ciphersuites client-sigalgs cookie crl-file crt curves \
    downinter error-limit fall fastinter guid hash-key healthcheck id idle-ping init-addr init-state inter interface \
    ktls log-bufsize log-proto max-reuse maxconn maxqueue minconn namespace npn observe on-error on-marked-down \
    on-marked-up pool-conn-name pool-low-conn pool-max-conn pool-purge-delay port proto proxy-v2-options quic-cc-algo \
    redir resolve-net resolve-opts resolve-prefer resolvers rise shard sigalgs slowstart sni socks4 source \
    ssl-max-ver ssl-min-ver tcp-md5sig tcp-ut track usesrc verify verifyhost ws";
/// The beginnings of the flags that do not affect placement.
const FLAG_PREFIXES: &str =
    "agent-check allow-0rtt check force- no- non-stick renegotiate send-proxy sni-auto ssl stick strict- tfo tls-";
