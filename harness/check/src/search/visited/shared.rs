//! A partition into which several threads insert at the same time, without a lock.

use super::home_among;
use crate::identity::Print;
use crate::runtime::sync::{AtomicU32, AtomicU64, yield_now};
use std::sync::atomic::Ordering::Relaxed;

/// A view of a `Partition` that cannot grow. Its users must together insert no more than `Partition::room`
/// fingerprints, and tell `Partition::count` how many they did.
///
/// Each word is written once, and a reader waits for each word that it needs. So relaxed operations suffice.
pub(crate) struct SharedPartition<'a> {
    pub(super) low: &'a [AtomicU64],
    /// Zero until the thread that has taken the slot writes it.
    pub(super) high: Option<&'a [AtomicU64]>,
    /// The ID of each slot's state, and likewise zero at first. Empty unless the state graph is kept.
    pub(super) ids: &'a [AtomicU32],
}

impl SharedPartition<'_> {
    /// Returns the same as `Partition::home_word`, and brings the IDs there into the cache.
    #[inline]
    pub(crate) fn home_word(&self, print: Print) -> u64 {
        let home = home_among(self.low.len(), print.low);
        if home < self.ids.len() {
            std::hint::black_box(self.ids[home].load(Relaxed));
        }
        self.low[home].load(Relaxed)
    }

    /// Inserts a fingerprint, and returns whether it was new. Of all threads that insert it, exactly one gets true.
    /// `seen` is an earlier [`Self::home_word`].
    #[inline]
    pub(crate) fn insert(&self, print: Print, seen: u64) -> bool {
        let (_, is_new) = self.find_or_take(print, seen);
        is_new
    }

    /// Inserts a fingerprint with an ID other than zero. If it is known, returns the ID of its first insertion instead.
    #[inline]
    pub(crate) fn insert_with_id(&self, print: Print, seen: u64, id: u32) -> Option<u32> {
        assert_ne!(id, 0, "other threads would wait for ever");
        let (slot, is_new) = self.find_or_take(print, seen);
        if is_new {
            self.ids[slot].store(id, Relaxed);
            return None;
        }
        Some(written(|| self.ids[slot].load(Relaxed)))
    }

    /// Returns the slot of a fingerprint, and whether this call has taken it.
    #[expect(clippy::inline_always, reason = "the compiler would call it for each step")]
    #[inline(always)]
    fn find_or_take(&self, print: Print, mut seen: u64) -> (usize, bool) {
        let mut slot = home_among(self.low.len(), print.low);
        loop {
            if seen == 0 {
                let Err(other) = self.low[slot].compare_exchange(0, print.low, Relaxed, Relaxed) else {
                    if let Some(words) = self.high {
                        words[slot].store(print.high.max(1), Relaxed);
                    }
                    return (slot, true);
                };
                seen = other;
            }
            if seen == print.low
                && self.high.is_none_or(|words| written(|| words[slot].load(Relaxed)) == print.high.max(1))
            {
                return (slot, false);
            }
            slot = (slot + 1) & (self.low.len() - 1);
            seen = self.low[slot].load(Relaxed);
        }
    }
}

/// Returns a word that another thread has written, or is about to write.
fn written<T: Copy + Into<u64>>(load: impl Fn() -> T) -> T {
    loop {
        let word = load();
        if word.into() != 0 {
            return word;
        }
        yield_now();
    }
}
