//! A map from hashes to places, which an exact search reads in each step.
//!
//! A lookup in a `HashMap` reads two distant parts of memory, and makes dozens of calls in an unoptimised build.

/// The place of each hash, with linear probing.
#[derive(Clone, Default)]
pub(crate) struct Firsts {
    /// Hashes with their places. The length is a power of two, and at least a quarter have the place [`EMPTY`].
    slots: Box<[(u64, usize)]>,
    len: usize,
}

impl Firsts {
    pub(crate) fn get(&self, hash: u64) -> Option<usize> {
        if self.slots.is_empty() {
            return None;
        }
        Some(self.slots[self.slot_of(hash)].1).filter(|&place| place != EMPTY)
    }

    #[inline]
    pub(crate) fn get_or_insert(&mut self, hash: u64, place: usize) -> usize {
        if 4 * self.len >= 3 * self.slots.len() {
            self.grow();
        }
        let at = self.slot_of(hash);
        let slot = &mut self.slots[at];
        if slot.1 == EMPTY {
            *slot = (hash, place);
            self.len += 1;
        }
        slot.1
    }

    /// Returns the slot that has this hash, or the empty one that it would take.
    #[inline]
    fn slot_of(&self, hash: u64) -> usize {
        let slots = &*self.slots;
        let mask = slots.len() - 1;
        // The callers' hashes may have the same bits in some positions, so all bits are mixed into the upper ones.
        let mut at = (hash.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> mask.leading_zeros()) as usize;
        while slots[at].1 != EMPTY && slots[at].0 != hash {
            at = (at + 1) & mask;
        }
        at
    }

    #[cold]
    fn grow(&mut self) {
        let larger = vec![(0, EMPTY); (2 * self.slots.len()).max(8)];
        let smaller = std::mem::replace(&mut self.slots, larger.into());
        let mut rest = &*smaller;
        while let &[(hash, place), ref others @ ..] = rest {
            rest = others;
            if place != EMPTY {
                self.slots[self.slot_of(hash)] = (hash, place);
            }
        }
    }
}

const EMPTY: usize = usize::MAX;

#[cfg(test)]
mod tests {
    use super::Firsts;
    use std::collections::HashMap;

    #[test]
    fn it_keeps_the_first_place_like_a_map() {
        let mut random = fastrand::Rng::with_seed(1);
        let (mut firsts, mut map) = (Firsts::default(), HashMap::new());
        for place in 0..5_000 {
            let hash = random.u64(..100) << random.u32(..58);
            assert_eq!(firsts.get(hash), map.get(&hash).copied());
            assert_eq!(firsts.get_or_insert(hash, place), *map.entry(hash).or_insert(place));
        }
    }
}
