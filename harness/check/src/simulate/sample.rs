//! Counts distinct states in bounded memory, by adaptive sampling (Flajolet, *On adaptive sampling*, 1990).

use foldhash::fast::FixedState;
use std::collections::HashSet;

/// Maximum number of fingerprints that are kept. The standard error of an estimate is about 0.1 %.
const CAPACITY: usize = 1 << 20;

/// The smallest fingerprints seen so far. The content does not depend on the order of insertion.
#[derive(Default)]
pub(super) struct Sample {
    kept: HashSet<u64, FixedState>,
    /// Number of leading zeros that a fingerprint needs to be kept.
    zeros: u32,
}

impl Sample {
    /// Adds a fingerprint, and halves the sample if it is full.
    pub(super) fn insert(&mut self, print: u64) {
        if print.leading_zeros() >= self.zeros {
            self.kept.insert(print);
        }
        while self.kept.len() > CAPACITY {
            self.zeros += 1;
            self.kept.retain(|print| print.leading_zeros() >= self.zeros);
        }
    }

    /// Returns the number of distinct fingerprints.
    pub(super) fn distinct(&self) -> u64 {
        (self.kept.len() as u64) << self.zeros
    }

    /// Returns whether that number is an estimate.
    pub(super) fn is_estimate(&self) -> bool {
        self.zeros > 0
    }
}
