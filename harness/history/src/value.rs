//! The values of recorded operations.

use std::fmt::{self, Display, Write};
use std::sync::Arc;

/// A value of EDN or JSON. It takes 24 bytes, and a clone shares the contents.
///
/// A history means the same in both notations, so keywords, symbols and strings are all *text*, and EDN's lists and
/// vectors are both *lists*. A list of integers takes 8 bytes for each element.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Value(Repr);

/// Each value has one representation, so the derived comparisons are right.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Repr {
    #[default]
    Nil,
    Bool(bool),
    Int(i64),
    /// A number that is no `i64`, as it was written.
    Number(Arc<str>),
    Text(Arc<str>),
    /// A list that has only integers, or is empty.
    Ints(Arc<[i64]>),
    List(Arc<[Value]>),
    /// Sorted, without duplicates.
    Set(Arc<[Value]>),
    /// Sorted by key.
    Map(Arc<[(Value, Value)]>),
}

impl Value {
    /// EDN's `nil` and JSON's `null`.
    pub const NIL: Self = Self(Repr::Nil);

    /// Returns a list.
    pub fn list<T: Into<Self>>(items: impl IntoIterator<Item = T>) -> Self {
        Self::take_list(&mut items.into_iter().map(Into::into).collect(), 0)
    }

    /// Returns a set.
    pub fn set<T: Into<Self>>(items: impl IntoIterator<Item = T>) -> Self {
        let mut items: Vec<Self> = items.into_iter().map(Into::into).collect();
        items.sort_unstable();
        items.dedup();
        Self(Repr::Set(items.into()))
    }

    /// Returns a map. Of entries with equal keys, the first counts.
    pub fn map<K: Into<Self>, V: Into<Self>>(entries: impl IntoIterator<Item = (K, V)>) -> Self {
        let mut entries: Vec<(Self, Self)> =
            entries.into_iter().map(|(key, value)| (key.into(), value.into())).collect();
        entries.sort_by(|(key, _), (other, _)| key.cmp(other));
        entries.dedup_by(|(key, _), (other, _)| key == other);
        Self(Repr::Map(entries.into()))
    }

    pub(crate) fn ints(ints: &[i64]) -> Self {
        Self(Repr::Ints(ints.into()))
    }

    /// Removes the items from `start` on, and returns them as a list.
    pub(crate) fn take_list(items: &mut Vec<Self>, start: usize) -> Self {
        if items[start..].iter().all(|item| item.as_int().is_some()) {
            Self(Repr::Ints(items.drain(start..).map(|item| item.as_int().unwrap_or_default()).collect()))
        } else {
            Self(Repr::List(items.drain(start..).collect()))
        }
    }

    /// Returns a number that is no `i64`. It equals only a number that is written in the same way.
    pub fn number(written: &str) -> Self {
        written.parse().map_or_else(|_| Self(Repr::Number(written.into())), |int| Self(Repr::Int(int)))
    }

    /// Returns whether this is `nil`.
    pub fn is_nil(&self) -> bool {
        matches!(self.0, Repr::Nil)
    }

    /// Returns the Boolean, if this is one.
    pub fn as_bool(&self) -> Option<bool> {
        if let Repr::Bool(value) = self.0 { Some(value) } else { None }
    }

    /// Returns the integer, if this is one.
    pub fn as_int(&self) -> Option<i64> {
        if let Repr::Int(value) = self.0 { Some(value) } else { None }
    }

    /// Returns the text of a string, a symbol, or a keyword without its colon.
    pub fn as_text(&self) -> Option<&str> {
        if let Repr::Text(text) = &self.0 { Some(text) } else { None }
    }

    /// Returns the elements of a list that has only integers or is empty.
    pub fn as_ints(&self) -> Option<&[i64]> {
        if let Repr::Ints(ints) = &self.0 { Some(ints) } else { None }
    }

    /// Returns the elements of a list that has something else than integers. [`Value::items`] takes any list.
    pub fn as_mixed_list(&self) -> Option<&[Self]> {
        if let Repr::List(items) = &self.0 { Some(items) } else { None }
    }

    /// Returns the elements of a list or a set.
    pub fn items(&self) -> Option<impl ExactSizeIterator<Item = Self> + DoubleEndedIterator + Clone> {
        let (ints, values): (&[i64], &[Self]) = match &self.0 {
            Repr::Ints(ints) => (ints, &[]),
            Repr::List(values) | Repr::Set(values) => (&[], values),
            _ => return None,
        };
        let item = move |index: usize| ints.get(index).map_or_else(|| values[index].clone(), |&int| int.into());
        Some((0..ints.len() + values.len()).map(item))
    }

    /// Returns the elements of a list that has exactly `N`.
    pub fn as_tuple<const N: usize>(&self) -> Option<[Self; N]> {
        let mut items = self.items().filter(|items| items.len() == N && !matches!(self.0, Repr::Set(_)))?;
        Some(std::array::from_fn(|_| items.next().unwrap_or_default()))
    }

    /// Returns the entries of a map, sorted by key.
    pub fn entries(&self) -> Option<&[(Self, Self)]> {
        if let Repr::Map(entries) = &self.0 { Some(entries) } else { None }
    }

    /// Returns the value that a map has for a key that is text.
    pub fn get(&self, key: &str) -> Option<&Self> {
        self.entries()?.iter().find(|(name, _)| name.as_text() == Some(key)).map(|(_, value)| value)
    }

    /// Returns the value as text of about 80 characters at most, for messages.
    pub fn brief(&self) -> String {
        let mut brief = Brief { text: String::new(), room: BRIEF };
        if write!(brief, "{self}").is_err() {
            brief.text.push('…');
        }
        brief.text
    }

    /// Returns a lower bound on the number of bytes that it takes in a file.
    pub(crate) fn size(&self) -> usize {
        match &self.0 {
            Repr::Nil | Repr::Bool(_) | Repr::Int(_) => 1,
            Repr::Number(text) | Repr::Text(text) => text.len().max(1),
            Repr::Ints(ints) => 1 + ints.len(),
            Repr::List(items) | Repr::Set(items) => 1 + items.iter().map(Self::size).sum::<usize>(),
            Repr::Map(entries) => 1 + entries.iter().map(|(key, value)| key.size() + value.size()).sum::<usize>(),
        }
    }
}

impl From<()> for Value {
    fn from((): ()) -> Self {
        Self::NIL
    }
}

impl From<bool> for Value {
    fn from(value: bool) -> Self {
        Self(Repr::Bool(value))
    }
}

impl From<i64> for Value {
    fn from(value: i64) -> Self {
        Self(Repr::Int(value))
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Self {
        Self(Repr::Text(text.into()))
    }
}

impl From<String> for Value {
    fn from(text: String) -> Self {
        Self(Repr::Text(text.into()))
    }
}

impl<T: Into<Self>> From<Vec<T>> for Value {
    fn from(items: Vec<T>) -> Self {
        Self::list(items)
    }
}

impl<T: Into<Self>> From<Option<T>> for Value {
    fn from(value: Option<T>) -> Self {
        value.map_or(Self::NIL, Into::into)
    }
}

/// Writes EDN, in which a text that is one word is a symbol.
impl Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0 {
            Repr::Nil => f.write_str("nil"),
            Repr::Bool(value) => write!(f, "{value}"),
            Repr::Int(value) => write!(f, "{value}"),
            Repr::Number(written) => f.write_str(written),
            Repr::Text(text) if is_word(text) => f.write_str(text),
            Repr::Text(text) => write!(f, "{text:?}"),
            Repr::Ints(ints) => write_all(f, ["[", " ", "]"], ints.iter()),
            Repr::List(items) => write_all(f, ["[", " ", "]"], items.iter()),
            Repr::Set(items) => write_all(f, ["#{", " ", "}"], items.iter()),
            Repr::Map(entries) => {
                let entries = entries.iter().map(|(key, value)| fmt::from_fn(move |f| write!(f, "{key} {value}")));
                write_all(f, ["{", ", ", "}"], entries)
            }
        }
    }
}

impl fmt::Debug for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Display::fmt(self, f)
    }
}

/// A text that refuses the characters for which it has no room, so that a huge value is never written in full.
struct Brief {
    text: String,
    room: usize,
}

impl Write for Brief {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        for character in text.chars() {
            self.room = self.room.checked_sub(1).ok_or(fmt::Error)?;
            self.text.push(character);
        }
        Ok(())
    }
}

fn is_word(text: &str) -> bool {
    text.starts_with(|first: char| first.is_ascii_alphabetic())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_')
        && !matches!(text, "nil" | "true" | "false")
}

fn write_all(
    f: &mut fmt::Formatter<'_>,
    [open, separator, close]: [&str; 3],
    items: impl Iterator<Item = impl Display>,
) -> fmt::Result {
    f.write_str(open)?;
    for (index, item) in items.enumerate() {
        write!(f, "{}{item}", if index == 0 { "" } else { separator })?;
    }
    f.write_str(close)
}

/// Number of characters after which a value in a message is cut.
const BRIEF: usize = 80;
