//! The visited set: which fingerprints were seen, one partition of it at a time.

mod shared;

use super::huge_pages::Slots;
use crate::identity::Print;
pub(crate) use shared::SharedPartition;
use zerocopy::{FromBytes, IntoBytes};

/// Number of partitions. The topmost bits of a fingerprint select its partition, so no two partitions hold the same
/// state. A partition is small enough to stay in the cache while it absorbs a batch.
pub(crate) const PARTITIONS: usize = 16;
const PARTITION_BITS: u32 = PARTITIONS.trailing_zeros();

/// The partition that owns a fingerprint.
#[inline]
pub(crate) fn owner(print: Print) -> usize {
    owner_of_short(print.short())
}

/// The partition that owns the fingerprints with these topmost bits.
#[inline]
pub(crate) fn owner_of_short(short: u32) -> usize {
    (short >> (32 - PARTITION_BITS)) as usize
}

/// The step that reached a candidate: the index of the parent in the piece, and that of the action. Origins are ordered
/// as candidates are generated.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Origin {
    pub(crate) parent: u32,
    pub(crate) action: u32,
}

/// A batch of candidates for one partition, in the order in which they were generated.
#[derive(Default)]
pub(crate) struct Batch {
    candidates: Vec<(u64, Origin)>,
    /// The upper halves of the fingerprints; empty in a search by 64 bits.
    high: Vec<u64>,
}

impl Batch {
    #[inline]
    pub(crate) fn push(&mut self, print: Print, wide: bool, origin: Origin) {
        self.candidates.push((print.low, origin));
        if wide {
            self.high.push(print.high);
        }
    }

    pub(crate) fn clear(&mut self) {
        self.candidates.clear();
        self.high.clear();
    }

    pub(crate) fn len(&self) -> usize {
        self.candidates.len()
    }

    /// The short fingerprint of the candidate in that place.
    #[inline]
    pub(crate) fn short_print(&self, at: u32) -> u32 {
        Print { low: self.candidates[at as usize].0, high: 0 }.short()
    }

    /// The fingerprint and the origin of the candidate in that place.
    #[inline]
    pub(crate) fn get(&self, at: usize) -> (Print, Origin) {
        let (low, origin) = self.candidates[at];
        (Print { low, high: self.high.get(at).copied().unwrap_or(0) }, origin)
    }
}

/// A partition's response to a batch.
#[derive(Default)]
pub(crate) struct Answer {
    /// The candidates that no one had seen before, each with its place in the batch, in the batch's order.
    pub(crate) fresh: Vec<(Origin, u32)>,
    /// Index of each candidate's state in this partition, by order of arrival. Filled only if the state graph is
    /// kept.
    pub(crate) places: Vec<u32>,
}

/// One partition of the visited set: open addressing with linear probing, eight bytes a slot.
///
/// A fingerprint's home grows with the fingerprint, so that a growing table is filled from the old one in
/// sequence. It doubles: a page that the kernel has to clear costs more than one that stays empty.
///
/// Threads fill adjacent partitions at the same time, so each has its own cache lines.
#[repr(align(128))]
pub(crate) struct Partition {
    /// Zero is an empty slot.
    low: Slots,
    high: Option<Vec<u64>>,
    /// Index of the state in each slot, or its ID in a depth-first search, if the state graph is kept.
    places: Option<Vec<u32>>,
    len: usize,
}

impl Partition {
    pub(crate) fn new(wide: bool, with_places: bool) -> Self {
        Self { low: Slots::zeroed(0), high: wide.then(Vec::new), places: with_places.then(Vec::new), len: 0 }
    }

    /// Adds a batch and answers which of it were new. The same fingerprint twice in a batch is new once.
    pub(crate) fn absorb(&mut self, batch: &Batch, answer: &mut Answer) {
        answer.fresh.clear();
        answer.places.clear();
        self.reserve(batch.len());
        let keep_places = self.places.is_some();
        let mut start = 0;
        for candidates in batch.candidates.chunks(OVERLAP) {
            // Loading all the homes first lets their cache misses overlap.
            let mut homes = [(0, 0); OVERLAP];
            let words = self.low.words();
            for (home, &(low, _)) in homes.iter_mut().zip(candidates) {
                let slot = home_among(words.len(), low);
                *home = (slot, words[slot]);
            }
            for (at, (&(low, origin), &(slot, seen))) in candidates.iter().zip(&homes).enumerate() {
                let at = start + at;
                if seen == low && self.high.is_none() && !keep_places {
                    continue;
                }
                let high = batch.high.get(at).copied().unwrap_or(0);
                let (slot, is_new) = self.insert(slot, Print { low, high });
                if is_new {
                    answer.fresh.push((origin, at as u32));
                }
                if let Some(places) = &self.places {
                    answer.places.push(places[slot]);
                }
            }
            start += candidates.len();
        }
    }

    /// Returns the word in the slot where probing for a fingerprint starts. Loading several first lets their cache
    /// misses overlap.
    #[inline]
    pub(crate) fn home_word(&self, print: Print) -> u64 {
        let words = self.low.words();
        words[home_among(words.len(), print.low)]
    }

    /// Returns whether the fingerprint was absorbed. `seen` is its [`Self::home_word`].
    #[inline]
    pub(crate) fn contains(&self, print: Print, mut seen: u64) -> bool {
        let words = self.low.words();
        let mut slot = home_among(words.len(), print.low);
        while seen != 0 {
            if seen == print.low && self.high.as_ref().is_none_or(|high| high[slot] == print.high) {
                return true;
            }
            slot = (slot + 1) & (words.len() - 1);
            seen = words[slot];
        }
        false
    }

    /// Returns the same without an earlier load. The partition may have no slots yet.
    pub(crate) fn has(&self, print: Print) -> bool {
        self.len > 0 && self.contains(print, self.home_word(print))
    }

    /// Bytes by which the partition would grow to take `more` fingerprints.
    pub(crate) fn growth(&self, more: usize) -> u64 {
        let slots = self.capacity_for(self.len + more);
        if slots > self.low.words().len() { (slots * self.bytes_per_slot()) as u64 } else { 0 }
    }

    /// Returns the number of fingerprints.
    pub(crate) fn len(&self) -> usize {
        self.len
    }

    /// Bytes that the table occupies.
    pub(crate) fn bytes(&self) -> u64 {
        (self.low.words().len() * self.bytes_per_slot()) as u64
    }

    /// Forgets all fingerprints, and keeps the table's size.
    pub(crate) fn clear(&mut self) {
        self.low.words_mut().fill(0);
        self.len = 0;
    }

    /// Passes all fingerprints to `take`, in ascending order, until it fails.
    ///
    /// Homes grow with fingerprints, so only the slots between two empty ones need sorting.
    pub(crate) fn sorted<E>(&self, mut take: impl FnMut(Print) -> Result<(), E>) -> Result<(), E> {
        let words = self.low.words();
        let mut pass_on = |cluster: &mut Vec<Print>| {
            cluster.sort_unstable();
            cluster.drain(..).try_for_each(&mut take)
        };
        let mut cluster = Vec::new();
        let mut wrapped = Vec::new();
        for (slot, &low) in words.iter().enumerate() {
            if low == 0 {
                pass_on(&mut cluster)?;
                continue;
            }
            let print = Print { low, high: self.high.as_ref().map_or(0, |high| high[slot]) };
            if home_among(words.len(), low) > slot { &mut wrapped } else { &mut cluster }.push(print);
        }
        cluster.append(&mut wrapped);
        pass_on(&mut cluster)
    }

    /// Returns a copy for a depth-first search. `id` returns the ID of the state with an index.
    pub(crate) fn with_ids(&self, id: &dyn Fn(u32) -> u32) -> Self {
        let words = self.low.words();
        let mut low = Slots::zeroed(words.len());
        low.words_mut().copy_from_slice(words);
        // An empty slot has no ID, which tells a reader to wait for one.
        let ids = |places: &Vec<u32>| {
            places.iter().zip(words).map(|(&index, &word)| if word == 0 { 0 } else { id(index) }).collect()
        };
        Self { low, high: self.high.clone(), places: self.places.as_ref().map(ids), len: self.len }
    }

    /// Returns a view into which several threads can insert.
    pub(crate) fn share(&mut self) -> SharedPartition<'_> {
        SharedPartition {
            low: atomic(self.low.words_mut()),
            high: self.high.as_deref_mut().map(atomic),
            ids: self.places.as_deref_mut().map_or(&[], atomic),
        }
    }

    /// Returns the number of further fingerprints that fit without growing.
    pub(crate) fn room(&self) -> usize {
        self.low.words().len() * 4 / 5 - self.len
    }

    /// Counts fingerprints that were inserted through a view.
    pub(crate) fn count(&mut self, inserted: usize) {
        self.len += inserted;
    }

    fn bytes_per_slot(&self) -> usize {
        8 + self.high.as_ref().map_or(0, |_| 8) + self.places.as_ref().map_or(0, |_| 4)
    }

    /// Probes for `print` from its home slot, and inserts it into the first empty slot if it is missing. Returns the
    /// slot and whether it was new.
    #[inline]
    fn insert(&mut self, mut slot: usize, print: Print) -> (usize, bool) {
        let words = self.low.words_mut();
        loop {
            let seen = words[slot];
            if seen == 0 {
                words[slot] = print.low;
                if let Some(high) = &mut self.high {
                    high[slot] = print.high;
                }
                if let Some(places) = &mut self.places {
                    // The search ends before a partition has 2^32 states.
                    places[slot] = self.len as u32;
                }
                self.len += 1;
                return (slot, true);
            }
            if seen == print.low && self.high.as_ref().is_none_or(|high| high[slot] == print.high) {
                return (slot, false);
            }
            slot = (slot + 1) & (words.len() - 1);
        }
    }

    /// The number of slots for `len` fingerprints, at most four fifths full; the present one while that suffices.
    fn capacity_for(&self, len: usize) -> usize {
        let mut slots = self.low.words().len().max(LEAST_SLOTS);
        while len * 5 > slots * 4 {
            slots *= 2;
        }
        slots
    }

    /// Grows the table until it can take `more` fingerprints.
    pub(crate) fn reserve(&mut self, more: usize) {
        let slots = self.capacity_for(self.len + more);
        if slots == self.low.words().len() {
            return;
        }
        let low = std::mem::replace(&mut self.low, Slots::zeroed(slots));
        let words = self.low.words_mut();
        let high = self.high.as_mut().map(|high| std::mem::replace(high, vec![0; slots]));
        let places = self.places.as_mut().map(|places| std::mem::replace(places, vec![0; slots]));
        for (at, &print) in low.words().iter().enumerate() {
            if print == 0 {
                continue;
            }
            let mut slot = home_among(slots, print);
            while words[slot] != 0 {
                slot = (slot + 1) & (slots - 1);
            }
            words[slot] = print;
            if let (Some(to), Some(from)) = (&mut self.high, &high) {
                to[slot] = from[at];
            }
            if let (Some(to), Some(from)) = (&mut self.places, &places) {
                to[slot] = from[at];
            }
        }
    }
}

/// Returns the slot at which probing for a fingerprint starts: its topmost bits after those that select the partition.
/// `slots` is a power of two.
#[inline]
fn home_among(slots: usize, low: u64) -> usize {
    // So few bits are left that they are an index.
    ((low << PARTITION_BITS) >> (64 - slots.trailing_zeros())) as usize
}

/// Returns words as atomic ones of the same width.
fn atomic<Word: FromBytes + IntoBytes, Atomic: FromBytes + IntoBytes>(words: &mut [Word]) -> &[Atomic] {
    <[Atomic]>::mut_from_bytes(words.as_mut_bytes()).expect("both types have one size and alignment on 64 bits")
}

/// Number of memory loads in flight at once.
const OVERLAP: usize = 32;
/// A power of two.
const LEAST_SLOTS: usize = 16;

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::HashMap;

    /// The fingerprints share few homes and few lower halves, so that threads compete for the same slots.
    #[test]
    fn each_fingerprint_is_new_to_one_thread() {
        for (wide, expected) in [(false, 500), (true, 1500)] {
            let mut partition = Partition::new(wide, false);
            partition.reserve(1500);
            let shared = partition.share();
            let insert_all = || {
                let prints = (0..1500).map(|at| Print { low: at / 3 + 1, high: if wide { at % 3 + 1 } else { 0 } });
                prints.filter(|&print| shared.insert(print, shared.home_word(print))).count()
            };
            let new: usize = std::thread::scope(|scope| {
                let threads: Vec<_> = (0..4).map(|_| scope.spawn(insert_all)).collect();
                threads.into_iter().map(|thread| thread.join().unwrap()).sum()
            });
            assert_eq!(new, expected);
        }
    }

    proptest! {
        /// A partition behaves like a map that keeps the first insertion. The fingerprints are few, so that they
        /// repeat, and both small and large, so that probes collide and wrap around.
        #[test]
        fn answers_like_a_map(
            wide: bool,
            batches in prop::collection::vec(prop::collection::vec((0..40_u64, 0..3_u64, any::<bool>()), 0..80), 1..8),
        ) {
            let mut partition = Partition::new(wide, true);
            let mut map = HashMap::new();
            for told in batches {
                let (mut batch, mut fresh, mut places) = (Batch::default(), Vec::new(), Vec::new());
                for (at, &(low, high, great)) in (0..).zip(&told) {
                    let origin = Origin { parent: at, action: 7 };
                    let low = if great { (u64::MAX >> PARTITION_BITS) - low } else { low + 1 };
                    let print = Print { low, high: if wide { high } else { 0 } };
                    batch.push(print, wide, origin);
                    let next = map.len() as u32;
                    let place = *map.entry((print.low, print.high)).or_insert_with(|| {
                        fresh.push((origin, at));
                        next
                    });
                    places.push(place);
                }
                let mut answer = Answer::default();
                partition.absorb(&batch, &mut answer);
                prop_assert_eq!(answer.fresh, fresh);
                prop_assert_eq!(answer.places, places);
            }
            let (mut sorted, mut expected) = (Vec::new(), map.into_keys().collect::<Vec<_>>());
            partition.sorted(|print| { sorted.push((print.low, print.high)); Ok::<(), ()>(()) }).unwrap();
            expected.sort_unstable();
            prop_assert_eq!(sorted, expected);
        }
    }
}
