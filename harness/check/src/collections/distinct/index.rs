//! Finds values by their hash and `==`, also if most of them have the same hash.

use super::firsts::Firsts;
use foldhash::fast::FixedState;
use std::collections::HashMap;

/// The places of values that the caller stores.
///
/// If many values have one hash, they are looked up by a digest of their `Debug` text as well. That assumes that equal
/// values have the same digest. As many new values as time allows test the assumption against all others, and once it
/// has failed, texts are no longer used.
#[derive(Clone, Default)]
pub(crate) struct Index {
    /// The first value of each hash.
    firsts: Firsts,
    /// The further values of each hash that has any.
    crowds: HashMap<u64, Crowd, FixedState>,
    /// Whether two equal values had different digests.
    text_misleads: bool,
    /// Whether a value was added without being compared with all values of its hash.
    has_trusted_text: bool,
    /// Number of values that were added by their text, and of the comparisons that have tested such values.
    added: usize,
    tests: usize,
    longest_scan: usize,
}

#[derive(Clone, Default)]
struct Crowd {
    places: Vec<usize>,
    by_text: HashMap<u64, Vec<usize>, FixedState>,
}

/// Returns the digest of the value at a place or, for `None`, of the value that is looked up.
pub(crate) type Digests<'a> = &'a dyn Fn(Option<usize>) -> u64;

impl Index {
    /// Returns the place of the value for which `is_equal` holds. If there is none, records the place `next` for it.
    pub(crate) fn find_or_add(
        &mut self,
        hash: u64,
        next: usize,
        is_equal: &dyn Fn(usize) -> bool,
        digests: Option<Digests<'_>>,
    ) -> Option<usize> {
        let first = self.first_or_add(hash, next);
        if first == next || is_equal(first) {
            return (first != next).then_some(first);
        }
        let Crowd { places, by_text } = self.crowds.entry(hash).or_default();
        let among = |places: &[usize]| places.iter().rev().copied().find(|&place| is_equal(place));
        let Some(digest) = digests.filter(|_| places.len() >= FEW && !self.text_misleads) else {
            self.longest_scan = self.longest_scan.max(places.len());
            let known = among(places);
            if known.is_none() {
                places.push(next);
            }
            return known;
        };
        if by_text.is_empty() {
            for &place in places.iter() {
                by_text.entry(digest(Some(place))).or_default().push(place);
            }
        }
        let alike = by_text.entry(digest(None)).or_default();
        self.longest_scan = self.longest_scan.max(alike.len());
        if let Some(known) = among(alike) {
            return Some(known);
        }
        if self.tests + places.len() > FREE_TESTS + self.added * FEW {
            self.has_trusted_text = true;
        } else if let Some(known) = among(places) {
            self.text_misleads = true;
            return Some(known);
        } else {
            self.tests += places.len();
        }
        self.added += 1;
        alike.push(next);
        places.push(next);
        None
    }

    /// Returns the place of the first value of a hash. If there is none, records the place `next` for it.
    #[inline]
    pub(crate) fn first_or_add(&mut self, hash: u64, next: usize) -> usize {
        self.firsts.get_or_insert(hash, next)
    }

    /// Returns the place of the first value of a hash.
    pub(crate) fn first(&self, hash: u64) -> Option<usize> {
        self.firsts.get(hash)
    }

    /// Returns the places of all values of the least hash that has several.
    pub(crate) fn least_collision(&self) -> Option<impl Iterator<Item = usize>> {
        let (&hash, crowd) = self.crowds.iter().min_by_key(|(hash, _)| **hash)?;
        Some(self.first(hash).into_iter().chain(crowd.places.iter().copied()))
    }

    /// Returns the largest number of values that a lookup could tell apart only by comparing them.
    pub(crate) fn longest_scan(&self) -> usize {
        self.longest_scan
    }

    /// Returns whether a value may have been added twice.
    pub(crate) fn may_have_duplicates(&self) -> bool {
        self.text_misleads && self.has_trusted_text
    }
}

/// Comparing a value with this number of others takes about as long as writing its text.
const FEW: usize = 32;

/// Comparisons that test the first values. Later tests may take as long as writing the texts.
const FREE_TESTS: usize = 1 << 18;

/// Number of values that may share a hash and a text. The time to search them grows with the square of their number.
pub(crate) const MOST_ALIKE: usize = 5_000;
