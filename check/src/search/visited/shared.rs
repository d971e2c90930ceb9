//! A partition into which several threads insert at the same time, without a lock.

use super::{Partition, home_among};
use crate::identity::Print;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use zerocopy::{FromBytes, IntoBytes};

/// A view of a [`Partition`] that cannot grow. Its users must together insert no more than [`Partition::room`]
/// fingerprints, and tell [`Partition::count`] how many they did.
///
/// A slot is written once, and publishes no other data, so relaxed operations suffice.
pub(crate) struct SharedPartition<'a> {
    low: &'a [AtomicU64],
    /// Zero until the thread that has taken the slot writes it.
    high: Option<&'a [AtomicU64]>,
}

impl Partition {
    pub(crate) fn share(&mut self) -> SharedPartition<'_> {
        SharedPartition { low: atomic(self.low.words_mut()), high: self.high.as_deref_mut().map(atomic) }
    }

    /// Returns the number of further fingerprints that fit without growing.
    pub(crate) fn room(&self) -> usize {
        self.low.words().len() * 4 / 5 - self.len
    }

    /// Counts fingerprints that were inserted through a view.
    pub(crate) fn count(&mut self, inserted: usize) {
        self.len += inserted;
    }
}

impl SharedPartition<'_> {
    /// Returns the same as [`Partition::home_word`].
    #[inline]
    pub(crate) fn home_word(&self, print: Print) -> u64 {
        self.low[home_among(self.low.len(), print.low)].load(Relaxed)
    }

    /// Inserts a fingerprint, and returns whether it was new. Of all threads that insert it, exactly one gets true.
    /// `seen` is an earlier [`Self::home_word`].
    #[inline]
    pub(crate) fn insert(&self, print: Print, mut seen: u64) -> bool {
        let high = print.high.max(1);
        let mut slot = home_among(self.low.len(), print.low);
        loop {
            if seen == 0 {
                let Err(other) = self.low[slot].compare_exchange(0, print.low, Relaxed, Relaxed) else {
                    self.high.inspect(|words| words[slot].store(high, Relaxed));
                    return true;
                };
                seen = other;
            }
            if seen == print.low && self.high.is_none_or(|words| written(&words[slot]) == high) {
                return false;
            }
            slot = (slot + 1) & (self.low.len() - 1);
            seen = self.low[slot].load(Relaxed);
        }
    }
}

fn atomic(words: &mut [u64]) -> &[AtomicU64] {
    <[AtomicU64]>::mut_from_bytes(words.as_mut_bytes()).expect("both types have one size and alignment on 64 bits")
}

/// Returns a word that another thread has written, or is about to write.
fn written(word: &AtomicU64) -> u64 {
    loop {
        match word.load(Relaxed) {
            0 => std::thread::yield_now(),
            value => return value,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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
}
