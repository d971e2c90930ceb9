//! The results of a function.

use super::AppendOnlyVec;
use foldhash::fast::FixedState;
use proofmark_base::lock;
use std::hash::{BuildHasher, Hash};
use std::sync::atomic::Ordering::{Acquire, Relaxed, Release};
use std::sync::atomic::{AtomicU64, AtomicUsize};
use std::sync::{Mutex, OnceLock};

/// The results of a function of two arguments, which are compared with `==`.
///
/// A search looks up several results for each state, and nearly all are known. So finding one takes no lock and writes
/// nothing.
pub struct Memo<A, B, V> {
    entries: AppendOnlyVec<(A, B, V)>,
    index: Index,
}

/// The numbers of entries by their hash: open addressing with linear probing.
#[derive(Default)]
struct Index {
    /// Tables of doubling sizes. An outgrown one stays, since a thread may still be reading it.
    tables: [OnceLock<Box<[AtomicU64]>>; TABLES],
    current: AtomicUsize,
    /// The number of entries. Whoever adds one holds this lock.
    len: Mutex<usize>,
}

impl<A: Clone + Eq + Hash, B: Clone + Eq + Hash, V> Memo<A, B, V> {
    /// Returns the result for two arguments, which `compute` returns the first time. Threads that ask at the same time
    /// may each compute it, and all get the same copy.
    #[inline]
    pub fn get(&self, a: &A, b: &B, compute: impl FnOnce() -> V) -> &V {
        let hash = (FixedState::default().hash_one((a, b)) >> 32) as u32;
        match self.find(hash, a, b) {
            Some(known) => known,
            None => self.add(hash, a, b, compute),
        }
    }

    #[inline]
    fn find(&self, hash: u32, a: &A, b: &B) -> Option<&V> {
        let table = self.index.tables[self.index.current.load(Acquire)].get()?;
        let mut at = hash as usize;
        loop {
            let slot = table[at & (table.len() - 1)].load(Acquire);
            let number = (slot as u32).checked_sub(1)?;
            if (slot >> 32) as u32 == hash {
                let (first, second, value) = &self.entries[number as usize];
                if first == a && second == b {
                    return Some(value);
                }
            }
            at += 1;
        }
    }

    #[cold]
    fn add(&self, hash: u32, a: &A, b: &B, compute: impl FnOnce() -> V) -> &V {
        let entry = (a.clone(), b.clone(), compute());
        let mut len = lock(&self.index.len);
        if let Some(known) = self.find(hash, a, b) {
            return known;
        }
        let number = self.entries.push(entry);
        *len += 1;
        self.index.insert(hash, number, *len);
        &self.entries[number].2
    }
}

impl<A, B, V> Memo<A, B, V> {
    /// Returns all results, in an order that depends on the timing of threads.
    pub fn values(&self) -> impl Iterator<Item = &V> {
        let len = *lock(&self.index.len);
        (0..len).map(|number| &self.entries[number].2)
    }
}

impl<A, B, V> Default for Memo<A, B, V> {
    fn default() -> Self {
        Self { entries: AppendOnlyVec::new(), index: Index::default() }
    }
}

impl Index {
    /// Adds an entry, with which there are `len`. Tables are at most half full.
    fn insert(&self, hash: u32, number: usize, len: usize) {
        let table = |at: usize| self.tables[at].get_or_init(|| (0..LEAST_SLOTS << at).map(|_| 0.into()).collect());
        let mut current = self.current.load(Relaxed);
        if len * 2 > table(current).len() {
            let (old, new) = (table(current), table(current + 1));
            old.iter().map(|slot| slot.load(Relaxed)).filter(|&slot| slot != 0).for_each(|slot| place(new, slot));
            current += 1;
            self.current.store(current, Release);
        }
        place(table(current), u64::from(hash) << 32 | (number as u64 + 1));
    }
}

/// Fills a slot. Its upper half is the hash, and its lower half the entry's number plus one.
fn place(table: &[AtomicU64], slot: u64) {
    let mut at = (slot >> 32) as usize;
    while table[at & (table.len() - 1)].load(Relaxed) != 0 {
        at += 1;
    }
    table[at & (table.len() - 1)].store(slot, Release);
}

const LEAST_SLOTS: usize = 1 << 8;

/// The last table has 2^32 slots.
const TABLES: usize = 25;

#[cfg(test)]
mod tests {
    use super::*;

    /// An argument whose `Hash` omits most of it.
    #[derive(Clone, PartialEq, Eq)]
    struct Coarse(u32);

    impl Hash for Coarse {
        fn hash<H: std::hash::Hasher>(&self, hasher: &mut H) {
            (self.0 / 8).hash(hasher);
        }
    }

    #[test]
    fn all_threads_get_the_first_result_while_the_table_grows() {
        let memo = Memo::default();
        let ask = |thread: u32| -> Vec<_> { (0..5_000).map(|n| *memo.get(&Coarse(n), &(), || (n, thread))).collect() };
        let answers = std::thread::scope(|scope| {
            [0, 1, 2].map(|thread| scope.spawn(move || ask(thread))).map(|thread| thread.join().unwrap())
        });
        assert!(answers[0].iter().map(|answer| answer.0).eq(0..5_000));
        assert!(answers.iter().all(|answer| *answer == ask(3)));
        assert_eq!(memo.values().count(), 5_000);
    }
}
