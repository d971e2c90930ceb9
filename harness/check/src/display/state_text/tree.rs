//! A value, read from the text that `{:#?}` writes of it.
//!
//! Lines and their indentation give the structure, so a hand-written `Debug` may write anything within one line. Stored
//! counterexamples contain the result, and their IDs depend on it, so the reading of a text must not change.

use crate::display::debug_tokens::{Kind, SingleQuotes, tokens};
use std::cmp::Ordering;
use std::fmt;
use std::str::Split;

/// A value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Tree<'a> {
    /// Text on one line: a number, a string, a unit variant.
    Leaf(&'a str),
    /// A value with parts.
    Group(Group<'a>),
}

/// A value with parts. Those of a set or a map are in ascending order, whatever the order in the text.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Group<'a> {
    /// The text up to the opening bracket: `Client {`, `Some(`, `(`, `[`, or `{` of a set or a map.
    pub(super) open: &'a str,
    pub(super) parts: Vec<Part<'a>>,
}

/// A part of a value.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Part<'a> {
    /// The name of a field, or the key of a map's entry.
    pub(super) key: Option<Tree<'a>>,
    pub(super) value: Tree<'a>,
}

impl<'a> Group<'a> {
    /// Returns the names of the fields of a struct, in order.
    pub(super) fn names(&self) -> impl Iterator<Item = Option<&Tree<'a>>> {
        self.parts.iter().map(|part| part.key.as_ref())
    }
}

impl<'a> Tree<'a> {
    /// Reads a text; `None` if it is not the text of such a value, as that of a hand-written `Debug` may not be.
    pub(super) fn read(text: &'a str) -> Option<Self> {
        let mut lines = text.split('\n');
        let (tree, rest) = read(lines.next()?, "", 0, &mut lines)?;
        (rest.is_empty() && lines.next().is_none()).then_some(tree)
    }
}

/// Reads the value that begins with `text` on a line that is indented `depth` times. Returns it with the rest of its
/// last line. A value on one line goes as far as `end`.
fn read<'a>(text: &'a str, end: &str, depth: usize, lines: &mut Split<'a, char>) -> Option<(Tree<'a>, &'a str)> {
    let close = match text.chars().last() {
        Some('{') => "}",
        Some('[') => "]",
        Some('(') => ")",
        _ => {
            let leaf = text.strip_suffix(end)?;
            let tree = match leaf {
                "[]" | "{}" => Tree::Group(Group { open: &leaf[..1], parts: Vec::new() }),
                _ => Tree::Leaf(leaf),
            };
            return Some((tree, &text[leaf.len()..]));
        }
    };
    if depth == DEEPEST {
        return None;
    }
    let mut parts = Vec::new();
    loop {
        let (indentation, line) = lines.next()?.split_at_checked(depth * INDENTATION.len())?;
        if !indentation.bytes().all(|byte| byte == b' ') {
            return None;
        }
        if let Some(part) = line.strip_prefix(INDENTATION) {
            parts.push(read_part(text, part, depth + 1, lines)?);
            continue;
        }
        if text == "{" {
            parts.sort_unstable();
        }
        return Some((Tree::Group(Group { open: text, parts }), line.strip_prefix(close)?));
    }
}

/// Reads a part of the value that `open` begins.
fn read_part<'a>(open: &str, text: &'a str, depth: usize, lines: &mut Split<'a, char>) -> Option<Part<'a>> {
    // A value that does not show all its parts says so by this.
    if text == ".." {
        return Some(Part { key: None, value: Tree::Leaf(text) });
    }
    let is_unordered = open == "{";
    let key = if is_unordered {
        end_of_key(text)
    } else if open.ends_with('{') {
        Some(text.find(": ")?)
    } else {
        None
    };
    let (key, value) = match key {
        Some(end) => (Some(Tree::Leaf(&text[..end])), &text[end + 2..]),
        None => (None, text),
    };
    let (value, rest) = read(value, ",", depth, lines)?;
    // A key that takes several lines ends on the line on which its value begins.
    let (key, value, rest) = match rest.strip_prefix(": ") {
        Some(text) if is_unordered && key.is_none() => {
            let (entry, rest) = read(text, ",", depth, lines)?;
            (Some(value), entry, rest)
        }
        _ => (key, value, rest),
    };
    (rest == ",").then_some(Part { key, value })
}

/// Returns where the key of a map's entry ends if it is on one line: at the first `: ` outside strings and brackets.
fn end_of_key(text: &str) -> Option<usize> {
    for token in tokens(text, SingleQuotes::String) {
        match token.kind {
            Kind::Colon if token.depth == 0 && text[token.end()..].starts_with(' ') => return Some(token.start),
            Kind::UnclosedQuote => return None,
            _ => {}
        }
    }
    None
}

/// Numbers come before all else, in their own order.
impl Ord for Tree<'_> {
    fn cmp(&self, other: &Self) -> Ordering {
        let number = |text: &str| text.parse::<i128>().map_or((true, 0), |number| (false, number));
        match (self, other) {
            (Tree::Leaf(one), Tree::Leaf(other)) => (number(one), one).cmp(&(number(other), other)),
            (Tree::Leaf(_), Tree::Group(_)) => Ordering::Less,
            (Tree::Group(_), Tree::Leaf(_)) => Ordering::Greater,
            (Tree::Group(one), Tree::Group(other)) => one.cmp(other),
        }
    }
}

impl PartialOrd for Tree<'_> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

/// Writes the value on one line, as `{:?}` does.
impl fmt::Display for Tree<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Tree::Leaf(text) => f.write_str(text),
            Tree::Group(group) => group.fmt(f),
        }
    }
}

impl fmt::Display for Group<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Group { open, parts } = self;
        let (space, close) = match open.chars().last() {
            Some('{') if *open != "{" => (" ", "}"),
            Some('{') => ("", "}"),
            Some('[') => ("", "]"),
            _ => ("", ")"),
        };
        write!(f, "{open}{space}")?;
        for (at, Part { key, value }) in parts.iter().enumerate() {
            f.write_str(if at == 0 { "" } else { ", " })?;
            if let Some(key) = key {
                write!(f, "{key}: ")?;
            }
            write!(f, "{value}")?;
        }
        let comma = if *open == "(" && parts.len() == 1 { "," } else { "" };
        write!(f, "{comma}{space}{close}")
    }
}

const INDENTATION: &str = "    ";
/// Groups within groups that are read. The text may come from a damaged file.
const DEEPEST: usize = 100;
