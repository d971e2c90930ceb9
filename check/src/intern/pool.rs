//! A set that numbers its values.

use crate::distinct::equal;
use crate::distinct::index::Index;
use crate::state_text::digest;
use foldhash::quality::FixedState;
use std::fmt::Debug;
use std::hash::{BuildHasher, Hash};
use std::sync::{Mutex, PoisonError};

/// One copy of each value, by number. Values are compared with `==`, whatever their `Hash` omits.
///
/// The numbers depend on the timing of threads. They must not decide an order, or leave the process.
pub struct Pool<T> {
    /// Each value, and whether an earlier one has the same hash.
    values: boxcar::Vec<(T, bool)>,
    shards: [Mutex<Shard>; SHARDS],
}

#[derive(Default)]
struct Shard {
    index: Index,
    /// The number of the value at each place of the index.
    numbers: Vec<u32>,
}

impl<T: PartialEq + Hash + Debug> Pool<T> {
    /// Returns the number of a value, after adding it if it is new.
    ///
    /// # Panics
    /// If the pool has 2^32 - 1 values already.
    pub fn intern(&self, value: T) -> u32 {
        self.find_or_add(value).0
    }

    /// Returns the same, and gives the value back if the pool had an equal one.
    pub(crate) fn find_or_add(&self, value: T) -> (u32, Option<T>) {
        let hash = FixedState::default().hash_one(&value);
        // A panic in the value's methods leaves the shard usable.
        let mut shard = self.shards[hash as usize % SHARDS].lock().unwrap_or_else(PoisonError::into_inner);
        let Shard { index, numbers } = &mut *shard;
        let text = |place: Option<usize>| digest(place.map_or(&value, |place| self.get(numbers[place])));
        let is_equal = |place: usize| equal(&value, self.get(numbers[place]));
        if let Some(place) = index.find_or_add(hash, numbers.len(), &is_equal, Some(&text)) {
            return (numbers[place], Some(value));
        }
        let shares_hash = index.first(hash) != Some(numbers.len());
        let number = self.values.push((value, shares_hash));
        assert!(number < u32::MAX as usize, "a pool has too many values");
        numbers.push(number as u32);
        (number as u32, None)
    }
}

impl<T> Pool<T> {
    /// Returns the value with this number.
    #[inline]
    pub fn get(&self, number: u32) -> &T {
        &self.values[number as usize].0
    }

    /// Returns whether a value has the hash of an unequal one that was added before it.
    pub(crate) fn shares_hash(&self, number: u32) -> bool {
        self.values[number as usize].1
    }
}

impl<T> Default for Pool<T> {
    fn default() -> Self {
        Self { values: boxcar::Vec::new(), shards: Default::default() }
    }
}

const SHARDS: usize = 16;
