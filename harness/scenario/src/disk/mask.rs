//! Sets of the bytes of one sector.
//!
//! Each crash point has a set for each unsynced sector. A user's test may be unoptimised, and would call an iterator or a
//! closure for each byte or word. So the loops count an index.

use crate::disk::SECTOR;
use std::ops::{BitAnd, BitOrAssign, Range, Sub};
use std::{array, iter};

/// One bit for each byte of a sector.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Mask([u64; WORDS]);

impl Mask {
    pub(crate) const NONE: Self = Self([0; WORDS]);
    pub(crate) const ALL: Self = Self([u64::MAX; WORDS]);

    /// Returns the bytes of a range that lie in the sector at the offset `sector`.
    pub(crate) fn of(range: &Range<u64>, sector: u64) -> Self {
        Self::first(range.end.saturating_sub(sector)) - Self::first(range.start.saturating_sub(sector))
    }

    /// Returns the bytes in which two slices differ. Both begin at `offset`, and end in the same sector.
    pub(crate) fn difference(one: &[u8], other: &[u8], offset: u64) -> Self {
        let mut mask = Self::NONE;
        if one == other {
            return mask;
        }

        let first = (offset % SECTOR) as usize;
        let length = one.len().min(other.len());
        let mut at = 0;
        while at < length {
            if one[at] != other[at] {
                mask.0[(first + at) / 64] |= 1 << ((first + at) % 64);
            }
            at += 1;
        }
        mask
    }

    pub(crate) fn is_empty(&self) -> bool {
        *self == Self::NONE
    }

    /// Returns the runs of adjacent bytes, for the sector at the offset `sector`.
    pub(crate) fn runs(self, sector: u64) -> impl Iterator<Item = Range<u64>> {
        let mut end = 0;
        iter::from_fn(move || {
            let start = self.find(end, true)?;
            end = self.find(start, false).unwrap_or(SECTOR);
            Some(sector + start..sector + end)
        })
    }

    fn first(count: u64) -> Self {
        match count {
            0 => Self::NONE,
            SECTOR.. => Self::ALL,
            _ => Self(array::from_fn(|word| !u64::MAX.unbounded_shl(count.saturating_sub(word as u64 * 64) as u32))),
        }
    }

    /// Returns the first bit from `bit` on that has this value.
    fn find(&self, mut bit: u64, value: bool) -> Option<u64> {
        while bit < SECTOR {
            let word = self.0[bit as usize / 64];
            let rest = (if value { word } else { !word }) >> (bit % 64);
            if rest != 0 {
                return Some(bit + u64::from(rest.trailing_zeros()));
            }
            bit = (bit / 64 + 1) * 64;
        }
        None
    }
}

impl BitAnd for Mask {
    type Output = Self;

    fn bitand(mut self, other: Self) -> Self {
        let mut word = 0;
        while word < WORDS {
            self.0[word] &= other.0[word];
            word += 1;
        }
        self
    }
}

impl BitOrAssign for Mask {
    fn bitor_assign(&mut self, other: Self) {
        let mut word = 0;
        while word < WORDS {
            self.0[word] |= other.0[word];
            word += 1;
        }
    }
}

impl Sub for Mask {
    type Output = Self;

    fn sub(mut self, other: Self) -> Self {
        let mut word = 0;
        while word < WORDS {
            self.0[word] &= !other.0[word];
            word += 1;
        }
        self
    }
}

const WORDS: usize = SECTOR as usize / 64;
