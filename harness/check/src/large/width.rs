//! Fingerprints of 64 or 128 bits in lists of words.

use crate::control::Fingerprint;
use crate::identity::Print;

/// The number of words of a fingerprint.
#[derive(Clone, Copy)]
pub(super) struct Width(usize);

impl Width {
    pub(super) fn of(fingerprint: Fingerprint) -> Self {
        Self(if fingerprint == Fingerprint::Bits128 { 2 } else { 1 })
    }

    #[inline]
    pub(super) fn words(self) -> usize {
        self.0
    }

    #[inline]
    pub(super) fn is_wide(self) -> bool {
        self.0 == 2
    }

    #[inline]
    pub(super) fn push(self, words: &mut Vec<u64>, print: Print) {
        words.push(print.low);
        if self.is_wide() {
            words.push(print.high);
        }
    }

    #[inline]
    pub(super) fn first(self, words: &[u64]) -> Print {
        Print { low: words[0], high: if self.is_wide() { words[1] } else { 0 } }
    }

    /// Returns the fingerprints in the bytes of a list of words. The bytes need no alignment.
    #[inline]
    pub(super) fn read(self, bytes: &[u8]) -> impl Iterator<Item = Print> {
        let word = bytemuck::pod_read_unaligned::<u64>;
        bytes.chunks_exact(self.0 * 8).map(move |bytes| Print {
            low: word(&bytes[..8]),
            high: if self.is_wide() { word(&bytes[8..]) } else { 0 },
        })
    }

    /// Skips the fingerprints of a sorted list that are less than `print`, and returns whether the next one equals it.
    #[inline]
    pub(super) fn skip_to(self, words: &mut &[u64], print: Print) -> bool {
        while words.get(STRIDE).is_some_and(|&low| low < print.low) {
            *words = &words[STRIDE..];
        }
        while !words.is_empty() && self.first(words) < print {
            *words = &words[self.0..];
        }
        !words.is_empty() && self.first(words) == print
    }
}

/// The words of a cache line.
const STRIDE: usize = 8;
