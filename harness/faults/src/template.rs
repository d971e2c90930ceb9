//! Placeholders in commands, variables and files.

use proofmark_input::names::InputError;
use std::cell::Cell;
use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;

/// A text whose placeholders are all known.
#[derive(Clone, Debug)]
pub(crate) struct Template(Vec<Part>);

#[derive(Clone, Debug)]
enum Part {
    Text(String),
    /// A field of the node with this index, or else of the node that the text is about.
    Field(Option<usize>, Field),
    List(Arc<List>),
    Client,
    Shared,
    Here,
}

#[derive(Clone, Copy, Debug)]
enum Field {
    Name,
    Id,
    Index,
    Dir,
    Host,
    Port(usize),
    Address(usize),
}

/// A placeholder with an entry for each node.
#[derive(Debug)]
pub(crate) struct List {
    pub(crate) each: Template,
    pub(crate) separator: String,
    /// Whether the node that the text is about is left out.
    pub(crate) only_others: bool,
}

/// An argument of a command, or a list that gives one for each entry.
#[derive(Clone, Debug)]
pub(crate) enum Argument {
    One(Template),
    Each(Arc<List>),
}

/// The names that placeholders can use.
#[derive(Clone, Debug, Default)]
pub(crate) struct Names {
    pub(crate) variables: BTreeMap<String, String>,
    pub(crate) nodes: Vec<String>,
    pub(crate) ports: Vec<String>,
    pub(crate) lists: BTreeMap<String, Arc<List>>,
    pub(crate) has_client: bool,
    /// Number of bytes that the placeholders of the file stand for so far. Clones share it.
    pub(crate) expanded: Rc<Cell<usize>>,
}

/// The values of placeholders, as one process sees them.
#[derive(Clone, Copy)]
pub(crate) struct Scope<'a> {
    pub(crate) nodes: &'a [String],
    /// The index of the node that the text is about.
    pub(crate) node: usize,
    pub(crate) client: usize,
    /// The directory of the run.
    pub(crate) root: &'a Path,
    pub(crate) here: &'a Path,
    /// Returns the address at which the process reaches a port of a node.
    pub(crate) address: &'a dyn Fn(&str, usize) -> SocketAddr,
}

/// The reason why a text is refused.
#[derive(Debug)]
pub(crate) enum Refusal {
    Unknown(Unknown),
    /// With the placeholder of this name, those of the file exceed [`MAX_EXPANSION`].
    TooLarge(String),
}

/// A placeholder that does not exist.
#[derive(Debug)]
pub(crate) struct Unknown {
    /// The placeholder with its braces.
    pub(crate) written: String,
    pub(crate) error: InputError,
}

impl Template {
    /// Returns whether the text has a field of the node that it is about, outside of lists.
    pub(crate) fn has_own_node(&self) -> bool {
        self.0.iter().any(|part| matches!(part, Part::Field(None, _)))
    }

    /// Returns whether the text has a field of a node, if it is about the node `own`.
    pub(crate) fn has_node(&self, node: usize, own: usize) -> bool {
        self.0.iter().any(|part| match part {
            Part::Field(named, _) => named.unwrap_or(own) == node,
            Part::List(list) => list.has_node(node, own),
            _ => false,
        })
    }

    /// Returns whether the text names a directory that is new in each run.
    pub(crate) fn has_directory_of_run(&self) -> bool {
        self.0.iter().any(|part| matches!(part, Part::Field(_, Field::Dir) | Part::Shared))
    }
}

impl List {
    fn has_node(&self, node: usize, own: usize) -> bool {
        !self.only_others || node != own
    }
}

impl Argument {
    /// Like [`Template::has_node`].
    pub(crate) fn has_node(&self, node: usize, own: usize) -> bool {
        match self {
            Self::One(text) => text.has_node(node, own),
            Self::Each(list) => list.has_node(node, own),
        }
    }
}

impl Names {
    pub(crate) fn template(&self, text: &str) -> Result<Template, Refusal> {
        let part = |piece| match piece {
            Piece::Text(text) => Ok(Part::Text(text.to_owned())),
            Piece::Name(name) => {
                let part = self.part(name).ok_or_else(|| Refusal::Unknown(self.unknown(name)))?;
                self.add_expansion(name, self.size(&part))?;
                Ok(part)
            }
        };
        pieces(text).into_iter().map(part).collect::<Result<_, _>>().map(Template)
    }

    pub(crate) fn argument(&self, text: &str) -> Result<Argument, Refusal> {
        let spread = text.strip_prefix('{').and_then(|rest| rest.strip_suffix("...}"));
        if let Some(name) = spread
            && let Some(Part::List(list)) = self.part(name)
        {
            self.add_expansion(name, self.list_size(&list))?;
            return Ok(Argument::Each(list));
        }
        self.template(text).map(Argument::One)
    }

    /// Replaces the variables in a text that can have no other placeholders.
    pub(crate) fn plain(&self, text: &str) -> Result<String, Refusal> {
        let value = |piece| match piece {
            Piece::Text(text) => Ok(text),
            Piece::Name(name) => {
                let Some(value) = self.variables.get(name) else {
                    let error = InputError::unknown("variable", name, self.variables.keys().map(String::as_str));
                    return Err(Refusal::Unknown(Unknown { written: format!("{{{name}}}"), error }));
                };
                self.add_expansion(name, value.len())?;
                Ok(value.as_str())
            }
        };
        pieces(text).into_iter().map(value).collect()
    }

    /// Returns whether a placeholder has this name already.
    pub(crate) fn is_taken(&self, name: &str) -> bool {
        FIELDS.contains(&name) || OTHERS.contains(&name) || name == "client" || self.part(name).is_some()
    }

    /// Counts a use of a placeholder.
    fn add_expansion(&self, name: &str, bytes: usize) -> Result<(), Refusal> {
        self.expanded.set(self.expanded.get().saturating_add(bytes));
        if self.expanded.get() > MAX_EXPANSION { Err(Refusal::TooLarge(name.to_owned())) } else { Ok(()) }
    }

    /// Returns the number of bytes that a part counts as. Even an empty one takes time to expand.
    fn size(&self, part: &Part) -> usize {
        match part {
            Part::Text(text) => text.len().max(1),
            Part::List(list) => self.list_size(list),
            Part::Field(..) | Part::Client | Part::Shared | Part::Here => FIELD_SIZE,
        }
    }

    fn list_size(&self, list: &List) -> usize {
        let entry: usize = list.each.0.iter().map(|part| self.size(part)).sum();
        (entry + list.separator.len()).saturating_mul(self.nodes.len())
    }

    fn part(&self, name: &str) -> Option<Part> {
        let of_node = || {
            let (node, field) = name.split_once('.')?;
            Some(Part::Field(Some(self.nodes.iter().position(|known| known == node)?), self.field(field)?))
        };
        match name {
            "client" if self.has_client => Some(Part::Client),
            "shared" => Some(Part::Shared),
            "here" => Some(Part::Here),
            "addresses" => {
                let each = Template(vec![Part::Field(None, Field::Address(0))]);
                Some(Part::List(Arc::new(List { each, separator: ",".to_owned(), only_others: false })))
            }
            _ => (self.field(name).map(|field| Part::Field(None, field)))
                .or_else(|| self.variables.get(name).cloned().map(Part::Text))
                .or_else(|| self.lists.get(name).cloned().map(Part::List))
                .or_else(of_node),
        }
    }

    fn field(&self, name: &str) -> Option<Field> {
        let (name, port) = match name.split_once('.') {
            Some((name @ ("port" | "address"), port)) => (name, self.ports.iter().position(|known| known == port)?),
            _ => (name, 0),
        };
        Some(match name {
            "name" => Field::Name,
            "id" => Field::Id,
            "index" => Field::Index,
            "dir" => Field::Dir,
            "host" => Field::Host,
            "port" => Field::Port(port),
            "address" => Field::Address(port),
            _ => return None,
        })
    }

    fn unknown(&self, name: &str) -> Unknown {
        let mut known: Vec<_> = FIELDS.map(str::to_owned).into();
        known.extend(self.ports.iter().flat_map(|port| [format!("port.{port}"), format!("address.{port}")]));
        if let Some((node, _)) = name.split_once('.').filter(|(node, _)| self.nodes.iter().any(|known| known == node)) {
            known = known.iter().map(|field| format!("{node}.{field}")).collect();
        } else {
            known.extend(OTHERS.into_iter().chain(self.has_client.then_some("client")).map(str::to_owned));
            known.extend(self.variables.keys().chain(self.lists.keys()).cloned());
            known.extend(self.nodes.iter().map(|node| format!("{node}.address")));
        }
        let error = if name.ends_with("...") {
            InputError::new(format!("`{{{name}}}` must name a list, and must be a whole argument of a command"))
        } else {
            InputError::unknown("placeholder", name, known.iter().map(String::as_str))
        };
        Unknown { written: format!("{{{name}}}"), error }
    }
}

impl Scope<'_> {
    pub(crate) fn expand(&self, template: &Template) -> OsString {
        let mut text = OsString::new();
        for part in &template.0 {
            match part {
                Part::Text(part) => text.push(part),
                Part::Field(node, field) => text.push(Self { node: node.unwrap_or(self.node), ..*self }.field(*field)),
                Part::List(list) => text.push(self.entries(list).join(OsStr::new(&list.separator))),
                Part::Client => text.push(self.client.to_string()),
                Part::Shared => text.push(self.shared()),
                Part::Here => text.push(self.here),
            }
        }
        text
    }

    pub(crate) fn arguments(&self, command: &[Argument]) -> Vec<OsString> {
        let expand = |argument: &Argument| match argument {
            Argument::One(template) => vec![self.expand(template)],
            Argument::Each(list) => self.entries(list),
        };
        command.iter().flat_map(expand).collect()
    }

    pub(crate) fn dir(&self) -> PathBuf {
        self.root.join(&self.nodes[self.node])
    }

    pub(crate) fn shared(&self) -> PathBuf {
        // No node has a dot in its name.
        self.root.join("shared.d")
    }

    fn entries(&self, list: &List) -> Vec<OsString> {
        let nodes = (0..self.nodes.len()).filter(|&node| node != self.node || !list.only_others);
        nodes.map(|node| Self { node, ..*self }.expand(&list.each)).collect()
    }

    fn field(&self, field: Field) -> OsString {
        let name = &self.nodes[self.node];
        match field {
            Field::Name => name.into(),
            Field::Id => (self.node + 1).to_string().into(),
            Field::Index => self.node.to_string().into(),
            Field::Dir => self.dir().into(),
            Field::Host => (self.address)(name, 0).ip().to_string().into(),
            Field::Port(port) => (self.address)(name, port).port().to_string().into(),
            Field::Address(port) => (self.address)(name, port).to_string().into(),
        }
    }
}

#[derive(Clone, Copy)]
enum Piece<'a> {
    Text(&'a str),
    Name(&'a str),
}

/// Splits a text at each name in braces. A name in two pairs of braces is text with one pair.
fn pieces(mut text: &str) -> Vec<Piece<'_>> {
    let mut pieces = Vec::new();
    while let Some(start) = text.find('{') {
        pieces.push(Piece::Text(&text[..start]));
        let rest = &text[start + 1..];
        let escaped = rest.strip_prefix('{').and_then(name_and_rest).filter(|(_, after)| after.starts_with('}'));
        let piece;
        (piece, text) = match (name_and_rest(rest), escaped) {
            (Some((name, after)), _) => (Piece::Name(name), after),
            (_, Some((name, after))) => (Piece::Text(&rest[..name.len() + 2]), &after[1..]),
            _ => (Piece::Text("{"), rest),
        };
        pieces.push(piece);
    }
    pieces.push(Piece::Text(text));
    pieces
}

/// Splits a text that starts with a name and a closing brace.
fn name_and_rest(text: &str) -> Option<(&str, &str)> {
    let (name, rest) = text.split_at(text.find(|c: char| c != '.' && !is_of_name(c))?);
    name.starts_with(|c: char| c.is_ascii_alphabetic()).then_some((name, rest.strip_prefix('}')?))
}

/// Returns whether a text can name a node, a port, a list, a variable or a fault.
pub(crate) fn is_name(text: &str) -> bool {
    text.starts_with(|c: char| c.is_ascii_alphabetic()) && text.chars().all(is_of_name) && text.len() <= LONGEST_NAME
}

fn is_of_name(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '-' || c == '_'
}

pub(crate) const LONGEST_NAME: usize = 32;
/// Largest number of bytes that all placeholders of a file may stand for. A short file must not fill the memory.
pub(crate) const MAX_EXPANSION: usize = 16 << 20;
/// Number of bytes that are assumed for a value that only a run knows, such as a path.
const FIELD_SIZE: usize = 128;
const FIELDS: [&str; 7] = ["name", "id", "index", "dir", "host", "port", "address"];
const OTHERS: [&str; 3] = ["addresses", "shared", "here"];

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the arguments that `b` gets for a text. It reaches port 1 of node `a` at 10.0.0.97:8001.
    fn arguments(text: &str) -> Result<Vec<String>, String> {
        let owned = |names: &[&str]| names.iter().map(ToString::to_string).collect::<Vec<_>>();
        let mut names = Names { nodes: owned(&["a", "b", "c"]), ports: owned(&["client", "peer"]), ..Names::default() };
        names.variables.insert("mode".to_owned(), "$(id) {id}; 'x'".to_owned());
        let each = names.template("{id}={port.peer}").unwrap();
        names.lists.insert("others".to_owned(), Arc::new(List { each, separator: "\n".to_owned(), only_others: true }));
        let address = &|node: &str, port| SocketAddr::from(([10, 0, 0, node.as_bytes()[0]], 8000 + port as u16));
        let (root, here) = (Path::new("/run"), Path::new("/a b"));
        let scope = Scope { nodes: &names.nodes, node: 1, client: 0, root, here, address };
        let argument = names.argument(text).map_err(|refusal| match refusal {
            Refusal::Unknown(unknown) => unknown.error.to_string(),
            Refusal::TooLarge(name) => name,
        })?;
        Ok(scope.arguments(&[argument]).into_iter().map(|text| text.into_string().unwrap()).collect())
    }

    #[test]
    fn each_placeholder_has_its_value() {
        for (text, value) in [
            ("{name} {id} {index} {host} {port} {port.peer}", "b 2 1 10.0.0.98 8000 8001"),
            ("{a.address.peer} {c.id} {here}", "10.0.0.97:8001 3 /a b"),
            ("{addresses}", "10.0.0.97:8000,10.0.0.98:8000,10.0.0.99:8000"),
            ("{others}", "1=8001\n3=8001"),
            ("{mode}", "$(id) {id}; 'x'"),
        ] {
            assert_eq!(arguments(text).unwrap(), [value]);
        }
        assert_eq!(arguments("{others...}").unwrap(), ["1=8001", "3=8001"]);
    }

    #[test]
    fn other_braces_are_text() {
        for text in ["", "{", "}", "{}", "{{", "{ id }", "{1}", "{id", "é{é}", r#"{"a":{"b":1}}"#] {
            assert_eq!(arguments(text).unwrap(), [text]);
        }
        assert_eq!(arguments(r#"{"a":{"b":{id}}}"#).unwrap(), [r#"{"a":{"b":2}}"#]);
        assert_eq!(arguments("${{HOME}} {{id}} {{id}").unwrap(), ["${HOME} {id} {2"]);
    }

    #[test]
    fn an_unknown_placeholder_is_refused_with_the_nearest() {
        for (text, cause) in [
            ("{port.pear}", "did you mean `port.peer`?"),
            ("{a.hots}", "did you mean `a.host`?"),
            ("{client}", "no placeholder is named `client`"),
            ("-x{others...}", "must be a whole argument"),
        ] {
            let error = arguments(text).unwrap_err();
            assert!(error.contains(cause), "{error}");
        }
    }
}
