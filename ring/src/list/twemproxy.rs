//! Reads a pool of twemproxy: a YAML mapping with the key `servers`, at any depth.

use super::collector::Collector;
use super::entry::{self, Entry};
use super::pool::{self, Pool};
use super::{ParseError, address, fields, url};
use saphyr_parser::{Event, Parser, ScalarStyle, Span};
use std::collections::HashMap;

/// The nodes of a YAML text. They refer to each other by index, so an alias costs no more than its text.
#[derive(Default)]
struct Document {
    nodes: Vec<Node>,
    pools: Vec<Pool<usize>>,
}

struct Node {
    line: usize,
    value: Value,
}

enum Value {
    Scalar {
        text: String,
        is_one_line: bool,
    },
    Sequence(Vec<usize>),
    Mapping {
        /// Keys and values in turn.
        children: Vec<usize>,
        /// The value of the key `servers`, which may come from a mapping that is merged with `<<`.
        servers: Option<usize>,
    },
}

/// Returns whether a text has a list under the key `servers` or `sentinels`.
///
/// `Servers:` may also be the title of the only list in a text that is not YAML. That is read as a plain list, and
/// so is a text in which a title of several words, such as `Spare servers:`, stands beside it.
pub(super) fn matches(text: &str) -> bool {
    let pairs = fields::code_lines(text).zip(fields::code_lines(text).skip(1));
    let titles: Vec<_> = pairs.filter(|(line, next)| line.ends_with(':') && next.starts_with("- ")).take(2).collect();
    let is_one_list = matches!(titles[..], [(title, _)] if title.eq_ignore_ascii_case("servers:"));
    let outer_titles = || text.lines().filter(|line| line.starts_with(char::is_alphabetic)).filter_map(title);
    let is_prose = outer_titles().any(|title| title.eq_ignore_ascii_case("servers"))
        && outer_titles().any(|title| title.contains(' '));
    has_pool(text) && !is_prose && (!is_one_list || Document::parse(text).is_ok())
}

/// Returns the text before the colon that ends a line.
fn title(line: &str) -> Option<&str> {
    fields::strip_comment(line).trim_end().strip_suffix(':').map(str::trim_end)
}

pub(super) fn read(text: &str, wanted: Option<&str>, out: &mut Collector) -> Result<(), ParseError> {
    let mut document = Document::parse(text)?;
    let Some(pool) = pool::choose(std::mem::take(&mut document.pools), wanted)? else {
        return Err(ParseError::new(1, "no pool has the key servers; list the servers under it"));
    };
    let Value::Mapping { children, servers: Some(servers) } = &document.nodes[pool].value else { return Ok(()) };
    let Node { line, value } = &document.nodes[*servers];
    let Value::Sequence(items) = value else {
        return Err(ParseError::new(*line, "servers is not a list; write each as \"- host:port:weight\""));
    };
    for Node { line, value } in items.iter().map(|&item| &document.nodes[item]) {
        match value {
            Value::Scalar { text, is_one_line: true } => server(*line, text, out)?,
            _ => return Err(ParseError::new(*line, "this is not one server; write each as \"- host:port:weight\"")),
        }
    }

    for pair in children.as_chunks::<2>().0.iter().filter(|pair| pair[1] != *servers) {
        let items = match &document.nodes[pair[1]] {
            Node { value: Value::Sequence(items), .. } => items,
            // YAML joins the lines of a list without dashes into one scalar.
            Node { line, .. } if *line > document.nodes[pair[0]].line => &pair[1..],
            _ => continue,
        };
        let has_address = |&item: &usize| document.text(item).split(' ').next().is_some_and(address::has_port);
        if items.first().is_some_and(has_address) {
            out.ignore(document.nodes[pair[0]].line, document.text(pair[0]), "these addresses are not under servers")?;
        }
    }
    Ok(())
}

/// Reads `host:port:weight [name]` or `/socket:weight [name]`, or a server as in a plain list.
fn server(line: usize, text: &str, out: &mut Collector) -> Result<(), ParseError> {
    if url::is_url(text) {
        return url::servers(&url::without_passwords(text)).try_for_each(|(url, entry)| out.add(line, url, entry));
    }
    let text = fields::strip_comment(text).trim();
    let (host, rest) = text.split_at(text.find(char::is_whitespace).unwrap_or(text.len()));
    let host = address::bracket_ipv6(host, 2);
    let entry = entry::plain(&format!("{host}{rest}"), true).and_then(|entry| match entry {
        Entry::Ignored(_) if !text.is_empty() && !address::is_address(&host) => Err(entry::not_an_address(text)),
        entry => Ok(entry),
    });
    out.add(line, text, entry)
}

fn has_pool(text: &str) -> bool {
    let code: String = fields::code_lines(text).flat_map(|line| [line, "\n"]).collect();
    let code = code.to_ascii_lowercase();
    ["servers", "sentinels"].iter().flat_map(|key| code.match_indices(key)).any(|(at, key)| {
        let before = code[..at].trim_end_matches(['"', '\'', ' ']);
        let value = code[at + key.len()..].trim_start_matches(['"', '\'', ' ']).strip_prefix(':').map(str::trim_start);
        (before.is_empty() || before.ends_with(['\n', '{', ',', '-'])) && value.is_some_and(starts_list)
    })
}

/// Returns whether a text starts with a list, an alias, an anchor or a tag, and not with the underline of a title.
fn starts_list(value: &str) -> bool {
    let first_word = value[..value.floor_char_boundary(100)].split_whitespace().next().unwrap_or_default();
    let is_name = |rest: &str| rest.starts_with(|c: char| c.is_alphanumeric() || c == '_');
    value.strip_prefix('-').is_some_and(|rest| rest.starts_with(char::is_whitespace))
        || value.starts_with('[') && !address::is_address(first_word)
        || value.strip_prefix(['*', '&']).or(value.strip_prefix("!!")).is_some_and(is_name)
}

impl Document {
    fn parse(text: &str) -> Result<Self, ParseError> {
        // YAML forbids tabs in indentation and does not know no-break spaces, which text from a web page may have.
        let lines = text.lines().map(|line| line.split_at(line.len() - line.trim_start().len()));
        let indent = |spaces: &str| " ".repeat(spaces.chars().map(|c| if c == '\t' { 8 } else { 1 }).sum());
        let text: String =
            lines.flat_map(|(spaces, rest)| [indent(spaces), rest.replace('\u{a0}', " "), "\n".into()]).collect();
        let mut document = Self::default();
        document.read(&text, 0)?;
        Ok(document)
    }

    /// Reads a text that starts after `offset` lines of the file.
    fn read(&mut self, text: &str, offset: usize) -> Result<(), ParseError> {
        // The anchor, line and children of each collection that is open.
        let mut open: Vec<(usize, usize, Vec<usize>)> = Vec::new();
        let mut anchors = HashMap::new();
        for event in Parser::new_from_str(text) {
            let (event, Span { start, end }) = event.map_err(|error| {
                let line = error.marker().line().min(text.lines().count());
                let cause = error.info().escape_debug().to_string().replace("\\'", "'");
                ParseError::new(offset + line, format!("invalid YAML: {cause}; correct it, or render the template"))
            })?;
            let line = offset + start.line();
            pool::limit(self.nodes.len() + open.len(), line)?;
            let (anchor, node) = match event {
                Event::SequenceStart(anchor, _) | Event::MappingStart(anchor, _) => {
                    open.push((anchor, line, Vec::new()));
                    continue;
                }
                Event::SequenceEnd | Event::MappingEnd => {
                    let Some((anchor, line, children)) = open.pop() else { continue };
                    let is_merged = open
                        .last()
                        .and_then(|(.., siblings)| siblings.last())
                        .is_some_and(|&key| self.text(key) == "<<");
                    let value = match event {
                        Event::MappingEnd => self.mapping(children)?,
                        _ if is_merged => Value::Sequence(children),
                        _ => self.sequence(children),
                    };
                    (anchor, self.push(line, value))
                }
                Event::Scalar(text, style, anchor, _) => {
                    // A Kubernetes ConfigMap has the configuration as a block of text.
                    if style == ScalarStyle::Literal && offset == 0 && has_pool(&text) {
                        self.read(&text, line)?;
                    }
                    let is_one_line = start.line() == end.line() || style != ScalarStyle::Plain && !text.contains('\n');
                    (anchor, self.push(line, Value::Scalar { text: text.into_owned(), is_one_line }))
                }
                Event::Alias(anchor) => {
                    let cyclic = || ParseError::new(line, "the alias is inside its own anchor; remove it");
                    (0, *anchors.get(&anchor).ok_or_else(cyclic)?)
                }
                _ => continue,
            };
            anchors.insert(anchor, node);
            match open.last_mut() {
                Some((.., children)) => children.push(node),
                None => self.add_pool(String::new(), self.nodes[node].line, node),
            }
        }
        Ok(())
    }

    /// Returns a sequence. Pools in it are named by their key `name`.
    fn sequence(&mut self, items: Vec<usize>) -> Value {
        for &item in &items {
            if let Value::Mapping { children, servers: Some(_) } = &self.nodes[item].value {
                let name =
                    children.as_chunks::<2>().0.iter().take(MAX_PER_ALIAS).find(|pair| self.text(pair[0]) == "name");
                let name = name.map_or("", |pair| self.text(pair[1]));
                self.add_pool(short(name), self.nodes[item].line, item);
            }
        }
        Value::Sequence(items)
    }

    fn mapping(&mut self, children: Vec<usize>) -> Result<Value, ParseError> {
        let (mut own, mut merged) = (None, None);
        for pair in children.as_chunks::<2>().0 {
            let (key, line, value) = (self.text(pair[0]), self.nodes[pair[0]].line, pair[1]);
            if key == "<<" {
                let sources =
                    if let Value::Sequence(sources) = &self.nodes[value].value { sources } else { &pair[1..] };
                merged = merged.or(sources.iter().take(MAX_PER_ALIAS).find_map(|&source| self.servers(source)));
            } else if key.eq_ignore_ascii_case("servers") && self.servers(value).is_none() {
                if own.replace(value).is_some() {
                    return Err(ParseError::new(line, "the pool has the key servers twice; keep one list"));
                }
            } else {
                self.add_pool(short(key), line, value);
            }
        }
        Ok(Value::Mapping { children, servers: own.or(merged) })
    }

    /// Adds a node to the pools if it has servers.
    fn add_pool(&mut self, name: String, line: usize, node: usize) {
        self.pools.extend(self.servers(node).map(|_| Pool { name, line, servers: node }));
    }

    fn push(&mut self, line: usize, value: Value) -> usize {
        self.nodes.push(Node { line, value });
        self.nodes.len() - 1
    }

    fn servers(&self, node: usize) -> Option<usize> {
        if let Value::Mapping { servers, .. } = self.nodes[node].value { servers } else { None }
    }

    /// Returns the text of a scalar, which is empty for any other node.
    fn text(&self, node: usize) -> &str {
        if let Value::Scalar { text, .. } = &self.nodes[node].value { text } else { "" }
    }
}

/// Copies the start of a name. Aliases could otherwise make many copies of a long one.
fn short(name: &str) -> String {
    name[..name.floor_char_boundary(MAX_PER_ALIAS)].to_owned()
}

/// Largest number of keys, merged mappings or bytes of a name that are looked at for one alias.
const MAX_PER_ALIAS: usize = 256;
