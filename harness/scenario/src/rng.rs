//! Random numbers that are addressed by keys.

/// A stream of random numbers, which is the same on every machine and in every version of this crate.
///
/// A stream is cheap to create, so each decision can have its own, keyed by its host and its time. Deleting a fault
/// then changes no decision that the fault did not affect, and a failure survives shrinking more often.
///
/// The algorithm is `SplitMix64` (Steele, Lea and Flood, OOPSLA 2014). Saved plans depend on its output.
#[derive(Clone, Debug)]
pub struct Rng(u64);

impl Rng {
    /// Returns the stream of a seed and some keys. Different keys give independent streams.
    pub fn of(seed: u64, keys: &[u64]) -> Self {
        keys.iter().fold(Self(seed), |mut rng, &key| Self(rng.next_u64() ^ Self(key).next_u64().rotate_left(32)))
    }

    /// Returns any 64-bit number.
    pub fn next_u64(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    /// Returns a number below `end`, or 0 if `end` is 0.
    pub fn below(&mut self, end: u64) -> u64 {
        ((u128::from(self.next_u64()) * u128::from(end)) >> 64) as u64
    }

    /// Returns true with a probability of one in `times`.
    pub fn one_in(&mut self, times: u64) -> bool {
        self.below(times) == 0
    }

    /// Returns true with a probability that is given in percent.
    pub fn percent(&mut self, percent: u64) -> bool {
        self.below(100) < percent
    }

    /// Returns one of the items, or `None` if there are none.
    pub fn pick<'a, T>(&mut self, items: &'a [T]) -> Option<&'a T> {
        items.get(self.below(items.len() as u64) as usize)
    }

    /// Puts the items into a random order.
    pub(crate) fn shuffle<T>(&mut self, items: &mut [T]) {
        items.sort_by_cached_key(|_| self.next_u64());
    }
}

#[cfg(test)]
mod tests {
    use super::Rng;
    use std::collections::BTreeSet;

    #[test]
    fn the_output_is_fixed() {
        // The first output of SplitMix64 for the seed 0.
        assert_eq!(Rng::of(0, &[]).next_u64(), 0xe220_a839_7b1d_cdaf);
        assert_eq!(Rng::of(7, &[1, 2]).next_u64(), 0x911f_ee7b_2dcf_bd97);
    }

    #[test]
    fn small_seeds_and_keys_give_different_streams() {
        let first = |index: u64| Rng::of(index / 400, &[index / 20 % 20, index % 20]).next_u64();
        assert_eq!((0..8_000).map(first).collect::<BTreeSet<_>>().len(), 8_000);
    }
}
