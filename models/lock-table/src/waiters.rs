//! The queue of a key, and the grants in flight to an owner.

use super::Mode;
use proofmark_model_parts::{Optional, Small};

/// The waiters of a key, each with the mode that it waits for: its upgraders and then its queue, each in the order of
/// their coming.
///
/// A waiter is six bits, the first one's the lowest: its mode, its owner, and whether it [retries](Self::retries).
/// The two highest bits describe the first waiter that retries. In strict order, none does.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Waiters(u32);

impl Waiters {
    /// The capacity: every owner once, and one stale entry that a planted bug may leave.
    pub const MOST: usize = 5;

    /// The waiters from the first.
    #[inline]
    pub fn iter(self) -> impl Iterator<Item = (usize, Mode)> {
        let mut rest = self.0 & !FLAGS;
        std::iter::from_fn(move || {
            let mode = Option::<Mode>::of((rest & 0b111).into())?;
            let owner = rest >> 3 & 0b11;
            rest >>= BITS;
            Some((owner as usize, mode))
        })
    }

    /// Returns the next waiter to be granted.
    #[inline]
    pub fn first(self) -> Option<(usize, Mode)> {
        self.iter().next()
    }

    /// Whether nobody waits.
    #[inline]
    pub const fn is_empty(self) -> bool {
        self.0 == 0
    }

    /// Returns the number of waiters.
    #[inline]
    pub const fn len(self) -> usize {
        ((self.0 & !FLAGS).bit_width().div_ceil(BITS)) as usize
    }

    /// Returns the owner's position from the front; `None` if it does not wait here.
    #[inline]
    pub fn place_of(self, owner: usize) -> Option<usize> {
        self.iter().position(|(other, _)| other == owner)
    }

    /// The mode that the owner waits for.
    #[inline]
    pub fn mode_of(self, owner: usize) -> Option<Mode> {
        self.iter().find(|(other, _)| *other == owner).map(|(_, mode)| mode)
    }

    /// Inserts a waiter at position `place`. If a planted bug has filled the queue, nothing changes.
    #[inline]
    pub(super) fn with(self, place: usize, owner: usize, mode: Mode) -> Self {
        if self.len() == Self::MOST || place > self.len() {
            return self;
        }
        let shift = place as u32 * BITS;
        let ahead = self.0 & ((1 << shift) - 1);
        let entry = (owner as u32) << 3 | mode as u32;
        Self(ahead | entry << shift | ((self.0 & !FLAGS) >> shift) << (shift + BITS) | self.0 & FLAGS)
    }

    /// Without the owner, wherever it waits here.
    #[inline]
    pub(super) fn without(self, owner: usize) -> Self {
        let Some(place) = self.place_of(owner) else { return self };
        let shift = place as u32 * BITS;
        let (ahead, behind) = (self.0 & ((1 << shift) - 1), (self.0 & !FLAGS) >> (shift + BITS));
        let flags = if self.head() == Some(owner) { 0 } else { self.0 & FLAGS };
        Self(ahead | behind << shift | flags).without(owner)
    }
}

/// Eventual fairness.
impl Waiters {
    /// Returns whether the owner is woken to take the key itself, instead of being handed it.
    #[inline]
    pub fn retries(self, owner: usize) -> bool {
        self.place_of(owner).is_some_and(|place| self.0 >> (place as u32 * BITS) & RETRIES != 0)
    }

    /// Returns the first waiter that retries. Only upgraders are ahead of it.
    #[inline]
    pub fn head(self) -> Option<usize> {
        self.iter().map(|(owner, _)| owner).find(|&owner| self.retries(owner))
    }

    /// Returns whether the head was woken and has not retried yet.
    #[inline]
    pub const fn is_woken(self) -> bool {
        self.0 & WOKEN != 0
    }

    /// Returns whether the head's time is up.
    #[inline]
    pub const fn is_due(self) -> bool {
        self.0 & DUE != 0
    }

    /// Marks the owner as a waiter that retries, if it waits here.
    #[must_use]
    pub fn with_retries(self, owner: usize) -> Self {
        self.place_of(owner).map_or(self, |place| Self(self.0 | RETRIES << (place as u32 * BITS)))
    }

    /// Sets whether the head is woken.
    #[must_use]
    pub const fn with_woken(self, woken: bool) -> Self {
        Self(if woken { self.0 | WOKEN } else { self.0 & !WOKEN })
    }

    /// Sets whether the head's time is up.
    #[must_use]
    pub const fn with_due(self, due: bool) -> Self {
        Self(if due { self.0 | DUE } else { self.0 & !DUE })
    }
}

/// Ignores waiters beyond the capacity.
impl FromIterator<(usize, Mode)> for Waiters {
    fn from_iter<I: IntoIterator<Item = (usize, Mode)>>(waiters: I) -> Self {
        waiters.into_iter().fold(Self::default(), |all, (owner, mode)| all.with(all.len(), owner, mode))
    }
}

/// A grant that its owner has not learned of.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Grant {
    /// The key that was granted.
    pub key: usize,
    /// The mode in which the owner held it before: none unless it upgraded.
    pub before: Option<Mode>,
}

impl Optional for Grant {
    const BITS: u32 = 5;

    #[inline]
    fn some_bits(self) -> u64 {
        self.before.bits() << 2 | (self.key as u64 + 1)
    }

    #[inline]
    fn option_of(bits: u64) -> Option<Self> {
        let key = (bits & 0b11).checked_sub(1)? as usize;
        Some(Grant { key, before: Option::<Mode>::of(bits >> 2) })
    }
}

/// Bits of one waiter.
const BITS: u32 = 6;
const RETRIES: u32 = 1 << 5;
const WOKEN: u32 = 1 << 30;
const DUE: u32 = 1 << 31;
const FLAGS: u32 = WOKEN | DUE;

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn any_mode() -> impl Strategy<Value = Mode> {
        prop::sample::select(Mode::ALL)
    }

    proptest! {
        /// Waiters and a vector that are told the same say the same.
        #[test]
        fn is_a_queue(told in prop::collection::vec((0..8_usize, 0..4_usize, any_mode()), 0..30)) {
            let (mut waiters, mut queue) = (Waiters::default(), Vec::new());
            for (place, owner, mode) in told {
                if place <= queue.len() && queue.len() < Waiters::MOST {
                    queue.insert(place, (owner, mode));
                    waiters = waiters.with(place, owner, mode);
                } else {
                    queue.retain(|(other, _)| *other != owner);
                    waiters = waiters.without(owner);
                }
                prop_assert!(waiters.iter().eq(queue.iter().copied()));
                prop_assert_eq!(waiters.len(), queue.len());
                prop_assert_eq!(waiters.is_empty(), queue.is_empty());
                prop_assert_eq!(waiters.place_of(owner), queue.iter().position(|(other, _)| *other == owner));
            }
        }

        #[test]
        fn a_grant_survives_packing(key in 0..3_usize, before in prop::option::of(any_mode())) {
            let grant = Some(Grant { key, before });
            prop_assert_eq!(Option::<Grant>::of(grant.bits()), grant);
        }
    }
}
