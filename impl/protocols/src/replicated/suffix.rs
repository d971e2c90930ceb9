//! The part of a log that is in memory.
//!
//! Copying a long log to new memory pauses a node, since the kernel must clear each page first. So a long log stays in
//! its buffer. Its compacted items are freed a few at a time while new ones arrive, and then the others move down.
//!
//! Items move only after a fraction of their number was removed. Otherwise frequent snapshots of a log with many
//! pending entries would take quadratic time.

use super::discard;
use std::cell::Cell;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::ops::{Deref, DerefMut, Range};

/// A vector that can lose its first items quickly. It compares, hashes and prints like a slice of the others.
pub(crate) struct Suffix<T> {
    items: Vec<T>,
    /// The number of items at the front that are removed.
    removed: usize,
    /// The number of those that hold no memory any more.
    released: usize,
}

impl<T> Suffix<T> {
    pub(crate) fn new() -> Self {
        Vec::new().into()
    }

    /// Returns the vector, to append `count` items to it. `release` frees the memory that an item holds.
    #[inline]
    pub(crate) fn grow(&mut self, count: usize, release: impl Fn(&mut T)) -> &mut Vec<T> {
        if self.removed > 0 {
            let end = self.removed.min(self.released + RELEASES_PER_ITEM * count);
            self.items[self.released..end].iter_mut().for_each(release);
            self.released = end;
            if end == self.removed && is_worth_moving(self.removed, self.len()) {
                self.free_removed();
            }
        }
        let length = self.items.len();
        if length + count > self.items.capacity() && length > tuned(SHORT) {
            self.items.reserve(capacity_for(length) - length);
        }
        &mut self.items
    }

    /// Frees all removed items now, and moves the others down.
    pub(crate) fn free_removed(&mut self) {
        self.items.drain(..self.removed);
        (self.removed, self.released) = (0, 0);
    }

    pub(crate) fn truncate(&mut self, length: usize) {
        self.items.truncate(self.removed + length);
    }

    /// Replaces the items in a range, which may be empty, by one.
    pub(crate) fn splice(&mut self, range: Range<usize>, item: T) {
        self.items.splice(self.removed + range.start..self.removed + range.end, [item]);
    }

    pub(crate) fn remove_first(&mut self, count: usize)
    where
        T: Send + 'static,
    {
        self.removed += count;
        if self.len() <= tuned(SHORT) && is_worth_moving(self.removed, self.len()) {
            // The log will grow to its old length again.
            let mut rest = Vec::with_capacity(capacity_for(self.items.len()));
            rest.extend(self.items.drain(self.removed..));
            discard(std::mem::replace(self, rest.into()));
        }
    }
}

impl<T> From<Vec<T>> for Suffix<T> {
    fn from(items: Vec<T>) -> Self {
        Self { items, removed: 0, released: 0 }
    }
}

impl<T> Deref for Suffix<T> {
    type Target = [T];

    #[inline]
    fn deref(&self) -> &[T] {
        &self.items[self.removed..]
    }
}

impl<T> DerefMut for Suffix<T> {
    fn deref_mut(&mut self) -> &mut [T] {
        &mut self.items[self.removed..]
    }
}

impl<T: Clone> Clone for Suffix<T> {
    fn clone(&self) -> Self {
        self.to_vec().into()
    }
}

impl<T: PartialEq> PartialEq for Suffix<T> {
    fn eq(&self, other: &Self) -> bool {
        **self == **other
    }
}

impl<T: Eq> Eq for Suffix<T> {}

impl<T: Hash> Hash for Suffix<T> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (**self).hash(state);
    }
}

impl<T: fmt::Debug> fmt::Debug for Suffix<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (**self).fmt(f)
    }
}

/// Returns whether enough items were removed to pay for moving the remaining ones.
#[inline]
pub(super) fn is_worth_moving(removed: usize, remaining: usize) -> bool {
    remaining <= MOVES_PER_ITEM * removed
}

/// Returns the capacity for a log that has reached a length.
fn capacity_for(length: usize) -> usize {
    if length <= tuned(SHORT) { length } else { tuned(RESERVED).max(2 * length) }
}

/// Replaces `SHORT` and `RESERVED` on this thread, so that a simulator reaches the code for long logs with a few
/// entries. `None` brings them back. Without the feature `mutants`, it has no effect.
pub fn set_short_log(length: Option<usize>) {
    SHORT_LOG.set(length);
}

/// Returns a constant, unless [`set_short_log`] has replaced it.
#[inline]
fn tuned(constant: usize) -> usize {
    if cfg!(feature = "mutants") { SHORT_LOG.get().unwrap_or(constant) } else { constant }
}

thread_local! {
    static SHORT_LOG: Cell<Option<usize>> = const { Cell::new(None) };
}

/// The number of items that can be copied without a noticeable pause.
const SHORT: usize = 8_192;
/// The least capacity for a longer log, so that it is not copied as it grows. A follower of the store holds up to
/// 700,000 entries. Unused capacity is only address space.
const RESERVED: usize = 1 << 20;
/// The number of removed items that are released for each new one.
const RELEASES_PER_ITEM: usize = 4;
/// The number of items that may be moved for each removed one.
const MOVES_PER_ITEM: usize = 8;

#[cfg(test)]
mod tests {
    use super::*;
    use std::hash::{BuildHasher, RandomState};
    use std::sync::Arc;

    #[test]
    fn it_behaves_like_a_vector() {
        let (mut rng, hasher) = (fastrand::Rng::with_seed(1), RandomState::new());
        let (mut suffix, mut plain) = (Suffix::new(), Vec::new());
        for _ in 0..200 {
            let (at, items) = (rng.usize(..=plain.len()), rng.usize(..SHORT)..SHORT);
            match rng.u8(..12) {
                0 => {
                    suffix.truncate(at);
                    plain.truncate(at);
                }
                1 => {
                    suffix.splice(at / 2..at, 7);
                    plain.splice(at / 2..at, [7]);
                }
                2..5 => {
                    suffix.remove_first(at);
                    plain.drain(..at);
                }
                _ => {
                    suffix.grow(items.len(), |item| *item = 0).extend(items.clone());
                    plain.extend(items);
                }
            }
            assert!(*suffix == *plain && suffix == suffix.clone());
            assert_eq!(hasher.hash_one(&suffix), hasher.hash_one(&plain));
        }
    }

    #[test]
    fn frequent_compactions_move_each_item_a_few_times() {
        for length in [SHORT / 2, 2 * SHORT] {
            let mut suffix = Suffix::from(vec![0; length]);
            let mut moved = 0;
            for _ in 0..length {
                suffix.remove_first(1);
                suffix.grow(1, |_| {}).push(0);
                if suffix.removed == 0 {
                    moved += length;
                }
            }
            assert!(moved <= 8 * length, "{moved} items were moved in a log of {length}");
            assert!(suffix.items.len() <= length + length / 8 + 1, "removed items stay in the buffer");
        }
    }

    #[test]
    fn a_long_log_frees_its_removed_items_and_stays_in_its_buffer() {
        let (shared, mut suffix) = (Arc::new(()), Suffix::new());
        let append = |suffix: &mut Suffix<_>, count| {
            (0..count).for_each(|_| suffix.grow(1, |item| *item = None).push(Some(shared.clone())));
        };
        append(&mut suffix, 4 * SHORT);
        let buffer = suffix.as_ptr();
        for _ in 0..3 {
            suffix.remove_first(2 * SHORT);
            append(&mut suffix, 2 * SHORT);
            assert_eq!((suffix.as_ptr(), Arc::strong_count(&shared)), (buffer, 1 + 4 * SHORT));
        }
    }
}
