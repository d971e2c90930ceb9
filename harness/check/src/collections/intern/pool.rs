//! A set that numbers its values.

use super::AppendOnlyVec;
use crate::collections::distinct::equal;
use crate::collections::distinct::index::{Index, MOST_ALIKE};
use crate::display::state_text::digest;
use foldhash::quality::FixedState;
use proofmark_base::lock;
use std::fmt::Debug;
use std::hash::{BuildHasher, Hash};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// One copy of each value, by number. Values are compared with `==`, whatever their `Hash` omits.
///
/// The numbers depend on the timing of threads. They must not decide an order, or leave the process.
pub struct Pool<T> {
    values: AppendOnlyVec<Entry<T>>,
    shards: [Mutex<Shard>; SHARDS],
    is_overwhelmed: AtomicBool,
}

/// The hash of a value, and its number if an earlier value has the same hash. No two values of a pool have the same.
pub(crate) type Identity = (u64, Option<u32>);

struct Entry<T> {
    value: T,
    hash: u64,
    /// Whether an earlier value has the same hash.
    shares_hash: bool,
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
        let mut shard = lock(&self.shards[hash as usize % SHARDS]);
        let Shard { index, numbers } = &mut *shard;
        let text = |place: Option<usize>| digest(place.map_or(&value, |place| self.get(numbers[place])));
        let is_equal = |place: usize| equal(&value, self.get(numbers[place]));
        let known = index.find_or_add(hash, numbers.len(), &is_equal, Some(&text));
        if index.longest_scan() > MOST_ALIKE || index.may_have_duplicates() {
            self.is_overwhelmed.store(true, Relaxed);
        }
        if let Some(place) = known {
            return (numbers[place], Some(value));
        }
        let shares_hash = index.first(hash) != Some(numbers.len());
        let number = self.values.push(Entry { value, hash, shares_hash });
        assert!(number < u32::MAX as usize, "a pool has too many values");
        numbers.push(number as u32);
        (number as u32, None)
    }
}

impl<T> Pool<T> {
    /// Returns the value with this number.
    #[inline]
    pub fn get(&self, number: u32) -> &T {
        &self.values[number as usize].value
    }

    pub(crate) fn identity(&self, number: u32) -> Identity {
        let entry = &self.values[number as usize];
        (entry.hash, entry.shares_hash.then_some(number))
    }

    /// Returns whether very many values have one hash and their `Debug` texts fail to tell them apart. Adding one is
    /// then slow, or may give it a second number.
    pub(crate) fn is_overwhelmed(&self) -> bool {
        self.is_overwhelmed.load(Relaxed)
    }
}

impl<T> Default for Pool<T> {
    fn default() -> Self {
        Self { values: AppendOnlyVec::new(), shards: Default::default(), is_overwhelmed: false.into() }
    }
}

const SHARDS: usize = 16;
