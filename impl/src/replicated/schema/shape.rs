//! The serialised form of a type, and the comparison of two such forms.

use serde::{Deserialize, Serialize};
use std::collections::{BTreeSet, VecDeque};

/// The graph of the types that a type contains. The type itself is the first, and the others follow breadth first.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Shape(pub(super) Vec<Type>);

/// A type, or the contents of a variant.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Type {
    pub(super) kind: Kind,
    /// The name of a struct or an enum, or else empty.
    pub(super) name: String,
    /// The names of the fields or variants, if they have any.
    pub(super) labels: Vec<String>,
    /// The positions in the shape of the fields, variants or elements. One that could not be traced has none.
    pub(super) parts: Vec<Option<usize>>,
}

/// A type of serde's data model. The order of the variants is part of the stored format.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Kind {
    Primitive(String),
    Option,
    Sequence,
    Map,
    /// A tuple, an array or a unit, with its length.
    Tuple(usize),
    /// A struct with one unnamed field, which is serialised as that field.
    Newtype,
    Struct,
    Enum {
        /// Whether it reads unknown variants as a known one, as with `#[serde(other)]`.
        has_fallback: bool,
    },
}

/// The sides that have further variants at the end of an enum. The other side fails to read those, and so never
/// misreads them.
#[derive(Clone, Copy, Default)]
pub(super) struct FurtherVariants {
    pub(super) here: bool,
    pub(super) there: bool,
}

impl Shape {
    /// Checks that all bytes that both shapes can read mean the same in both. Otherwise it describes a difference.
    pub(super) fn compare(&self, other: &Self) -> Result<FurtherVariants, String> {
        let mut further = FurtherVariants::default();
        let mut seen = BTreeSet::new();
        let mut queue = VecDeque::from([(Some(0), Some(0), String::new())]);
        while let Some((own, others, place)) = queue.pop_front() {
            let name = self.get(own).map_or("", |own| &own.name);
            let place = if name.is_empty() { place } else { name.to_owned() };
            let Some((here, there)) = self.unwrapped(own).zip(other.unwrapped(others)) else { continue };
            if !seen.insert((own, others)) {
                continue;
            }

            let subject = if place.is_empty() { "the type".to_owned() } else { format!("`{place}`") };
            if !here.fits(there) {
                return Err(format!("{subject} is {} here, but {} there", here.describe(), there.describe()));
            }
            // Unnamed fields of the same form can only be told apart by the names of their types.
            let (own_names, other_names) = (self.names_of_parts(here), other.names_of_parts(there));
            if here.labels.is_empty() && is_reordered(&own_names, &other_names) {
                let (here, there) = (own_names.join(", "), other_names.join(", "));
                return Err(format!("{subject} has the types ({here}) here, but ({there}) there"));
            }

            further.here |= here.labels.len() > there.labels.len();
            further.there |= here.labels.len() < there.labels.len();
            for (index, (own, others)) in here.parts.iter().zip(&there.parts).enumerate() {
                queue.push_back((*own, *others, here.place_of_part(&place, index)));
            }
        }
        Ok(further)
    }

    fn get(&self, position: Option<usize>) -> Option<&Type> {
        self.0.get(position?)
    }

    /// Returns a type without the newtypes around it.
    fn unwrapped(&self, position: Option<usize>) -> Option<&Type> {
        let nested = std::iter::successors(self.get(position), |outer| self.get(*outer.parts.first()?));
        nested.take(self.0.len()).find(|inner| inner.kind != Kind::Newtype)
    }

    fn names_of_parts(&self, outer: &Type) -> Vec<&str> {
        let name = |part: &Option<usize>| self.get(*part).map(|part| part.name.as_str());
        outer.parts.iter().map(|part| name(part).filter(|name| !name.is_empty()).unwrap_or("_")).collect()
    }
}

impl Type {
    /// Compares two types without their parts.
    fn fits(&self, other: &Self) -> bool {
        match self.kind {
            _ if self.kind != other.kind => false,
            Kind::Enum { has_fallback: false } => {
                self.labels.iter().zip(&other.labels).all(|(own, other)| own == other)
            }
            _ => self.labels == other.labels,
        }
    }

    fn describe(&self) -> String {
        let labels = self.labels.join(", ");
        match &self.kind {
            Kind::Primitive(name) => format!("`{name}`"),
            Kind::Option => "an option".to_owned(),
            Kind::Sequence => "a sequence".to_owned(),
            Kind::Map => "a map".to_owned(),
            Kind::Tuple(0) => "empty".to_owned(),
            Kind::Tuple(length) => format!("a tuple of {length}"),
            Kind::Newtype => "a newtype".to_owned(),
            Kind::Struct => format!("a struct with the fields ({labels})"),
            Kind::Enum { has_fallback: false } => format!("an enum with the variants ({labels})"),
            Kind::Enum { has_fallback: true } => format!("an enum with a fallback and the variants ({labels})"),
        }
    }

    fn place_of_part(&self, place: &str, index: usize) -> String {
        match (&self.kind, self.labels.get(index)) {
            (Kind::Enum { .. }, Some(variant)) => format!("{place}::{variant}"),
            (_, Some(field)) => format!("{place}.{field}"),
            (Kind::Tuple(_), None) => format!("{place}.{index}"),
            (Kind::Map, None) => format!("{place}[{}]", if index == 0 { "key" } else { "value" }),
            _ => format!("{place}[_]"),
        }
    }
}

fn is_reordered(first: &[&str], second: &[&str]) -> bool {
    let (mut first_sorted, mut second_sorted) = (first.to_vec(), second.to_vec());
    first_sorted.sort_unstable();
    second_sorted.sort_unstable();
    first != second && first_sorted == second_sorted
}
