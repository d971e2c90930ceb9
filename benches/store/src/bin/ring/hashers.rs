//! Lets the peers look up a key that is already hashed.

use std::hash::{BuildHasherDefault, Hasher};

pub type BuildPrehashed = BuildHasherDefault<Prehashed>;

/// Passes a `u64` through. Other input, such as the name of a member, is hashed with XXH3.
#[derive(Clone, Default)]
pub struct Prehashed(u64);

impl Hasher for Prehashed {
    fn write(&mut self, bytes: &[u8]) {
        self.0 = proofmark_ring_core::hash(&[&self.0.to_le_bytes(), bytes].concat());
    }

    #[inline]
    fn write_u64(&mut self, position: u64) {
        self.0 = position;
    }

    #[inline]
    fn finish(&self) -> u64 {
        self.0
    }
}
