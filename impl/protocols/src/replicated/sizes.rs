//! The sizes of a log's entries, as running totals, so that the size of any range takes constant time.

use super::suffix::is_worth_moving;
use std::borrow::Cow;
use std::fmt;
use std::hash::{Hash, Hasher};

/// The sizes of consecutive entries. Comparisons and hashes ignore the entries that were removed.
#[derive(Clone, Default)]
pub(crate) struct Sizes {
    /// For each entry, the size of all entries up to it.
    totals: Vec<u64>,
    /// The number of entries at the front of `totals` that are removed.
    removed: usize,
}

impl Sizes {
    #[inline]
    pub(crate) fn len(&self) -> usize {
        self.totals.len() - self.removed
    }

    /// Returns the size of the entries after the first `skipped`, among the first `count`.
    #[inline]
    pub(crate) fn between(&self, skipped: usize, count: usize) -> u64 {
        self.total(count) - self.total(skipped)
    }

    #[inline]
    pub(crate) fn extend(&mut self, sizes: impl Iterator<Item = u64>) {
        let mut total = self.totals.last().copied().unwrap_or(0);
        self.totals.extend(sizes.map(move |size| {
            total += size;
            total
        }));
    }

    pub(crate) fn truncate(&mut self, length: usize) {
        self.totals.truncate(self.removed + length);
    }

    /// Removes the first entries, or all if there are fewer.
    pub(crate) fn remove_first(&mut self, count: usize) {
        self.removed += count.min(self.len());
        if !is_worth_moving(self.removed, self.len()) {
            return;
        }

        let (old_length, freed) = (self.totals.len(), self.total(0));
        self.totals.drain(..self.removed);
        self.removed = 0;
        for total in &mut self.totals {
            *total -= freed;
        }
        // The log will grow to its old length again, but need not keep the room of an earlier burst.
        self.totals.shrink_to(2 * old_length);
    }

    /// Returns the size of the removed entries and the first `count` others.
    #[inline]
    fn total(&self, count: usize) -> u64 {
        (self.removed + count).checked_sub(1).map_or(0, |position| self.totals[position])
    }

    /// Returns the totals without the removed entries.
    fn current(&self) -> Cow<'_, [u64]> {
        if self.removed == 0 {
            return Cow::Borrowed(&self.totals);
        }
        (1..=self.len()).map(|count| self.between(0, count)).collect()
    }
}

impl PartialEq for Sizes {
    fn eq(&self, other: &Self) -> bool {
        self.current() == other.current()
    }
}

impl Eq for Sizes {}

impl Hash for Sizes {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.current().hash(state);
    }
}

impl fmt::Debug for Sizes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.current().fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::hash::{BuildHasher, RandomState};

    #[test]
    fn it_behaves_like_a_list_of_sizes() {
        let mut random = fastrand::Rng::with_seed(1);
        let hasher = RandomState::new();
        let (mut sizes, mut plain) = (Sizes::default(), Vec::new());
        for _ in 0..1_000 {
            let count = random.usize(..12);
            match random.u8(..4) {
                0 => {
                    sizes.remove_first(count);
                    plain.drain(..count.min(plain.len()));
                }
                1 => {
                    plain.truncate(plain.len().saturating_sub(count));
                    sizes.truncate(plain.len());
                }
                _ => {
                    let added: Vec<_> = (0..count).map(|_| random.u64(..100)).collect();
                    sizes.extend(added.iter().copied());
                    plain.extend(added);
                }
            }

            let mut fresh = Sizes::default();
            fresh.extend(plain.iter().copied());
            assert_eq!((&sizes, hasher.hash_one(&sizes)), (&fresh, hasher.hash_one(&fresh)));
            let skipped = random.usize(..=plain.len());
            assert_eq!(sizes.between(skipped, plain.len()), plain[skipped..].iter().sum());
        }
    }

    #[test]
    fn removing_entries_one_by_one_rewrites_each_total_a_few_times() {
        let mut sizes = Sizes::default();
        sizes.extend(std::iter::repeat_n(1, 5_000));
        let mut rewritten = 0;
        while sizes.len() > 0 {
            sizes.remove_first(1);
            if sizes.removed == 0 {
                rewritten += sizes.len();
            }
        }
        assert!(rewritten <= 8 * 5_000, "{rewritten} totals were rewritten");
    }
}
