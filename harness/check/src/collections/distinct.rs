//! Equality of states, and a set that keeps the order of insertion.

pub(crate) mod firsts;
pub(crate) mod index;

use crate::display::state_text::digest;
use foldhash::fast::FixedState;
use index::Index;
use std::fmt::Debug;
use std::hash::{BuildHasher, Hash};

/// Returns whether two states are equal. States that are not equal to themselves, such as those with a NaN, are
/// compared by their hashes.
pub fn same<S: PartialEq + Hash>(one: &S, other: &S) -> bool {
    #[expect(clippy::eq_op, reason = "a NaN is not equal to itself")]
    let is_itself = |state: &S| state == state;
    let hash = |state| FixedState::default().hash_one(state);
    one == other || (!is_itself(one) && !is_itself(other) && hash(one) == hash(other))
}

/// Returns the same as [`same`], and compares states that are not equal to themselves by their text too.
pub(crate) fn equal<S: PartialEq + Hash + Debug>(one: &S, other: &S) -> bool {
    one == other || (same(one, other) && digest(one) == digest(other))
}

/// A set that numbers its values in the order of insertion. It finds them by hash and compares them with `==`, since a
/// model's states need not be `Eq`.
#[derive(Clone)]
pub struct Distinct<T> {
    values: Vec<T>,
    index: Index,
    is_equal: fn(&T, &T) -> bool,
    /// Returns a digest of a value's text, if it has one.
    digest: Option<fn(&T) -> u64>,
}

impl<T: Hash + PartialEq> Distinct<T> {
    /// Returns the set of these values. Unlike a collected set, it stays fast if many values have one hash, since it
    /// then looks them up by their `Debug` text.
    pub fn of(values: impl IntoIterator<Item = T>) -> Self
    where
        T: Debug,
    {
        Self::with(values, equal, Some(|value| digest(value)))
    }

    fn with(values: impl IntoIterator<Item = T>, is_equal: fn(&T, &T) -> bool, digest: Option<fn(&T) -> u64>) -> Self {
        let mut distinct = Self { values: Vec::new(), index: Index::default(), is_equal, digest };
        for value in values {
            distinct.insert(value);
        }
        distinct
    }

    /// Returns the index of a value, after adding it if it is new.
    pub fn insert(&mut self, value: T) -> u32 {
        let values = &self.values;
        let next = self.values.len();
        let at = |place: Option<usize>| place.map_or(&value, |place| &values[place]);
        let digests = self.digest.map(|digest| move |place| digest(at(place)));
        let is_equal = |place| (self.is_equal)(&value, &values[place]);
        let hash = FixedState::default().hash_one(&value);
        let known = self.index.find_or_add(hash, next, &is_equal, digests.as_ref().map(|digests| digests as _));
        if known.is_none() {
            self.values.push(value);
        }
        known.unwrap_or(next) as u32
    }

    /// Returns all values.
    pub fn all(&self) -> &[T] {
        &self.values
    }

    /// Returns all values as a vector.
    pub fn into_vec(self) -> Vec<T> {
        self.values
    }
}

impl<T: Hash + PartialEq> FromIterator<T> for Distinct<T> {
    fn from_iter<I: IntoIterator<Item = T>>(values: I) -> Self {
        Self::with(values, same, None)
    }
}
