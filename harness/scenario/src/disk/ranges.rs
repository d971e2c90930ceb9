//! Sets of offsets in a file.

use crate::disk::PAGE;
use std::ops::Range;

/// A set of offsets. Invariant: the ranges are sorted, not empty, and do not touch.
#[derive(Clone, Debug, Default)]
pub(crate) struct Ranges(Vec<Range<u64>>);

impl Ranges {
    pub(crate) fn of(range: Range<u64>) -> Self {
        Self(if range.is_empty() { Vec::new() } else { vec![range] })
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn insert(&mut self, mut range: Range<u64>) {
        if range.is_empty() {
            return;
        }
        let first = self.0.partition_point(|other| other.end < range.start);
        let end = self.0.partition_point(|other| other.start <= range.end);
        if first < end {
            range = range.start.min(self.0[first].start)..range.end.max(self.0[end - 1].end);
        }
        self.0.splice(first..end, [range]);
    }

    pub(crate) fn remove(&mut self, range: &Range<u64>) {
        let hit = self.overlapping(range);
        if !hit.is_empty() {
            let rest = [self.0[hit.start].start..range.start, range.end..self.0[hit.end - 1].end];
            self.0.splice(hit, rest.into_iter().filter(|part| !part.is_empty()));
        }
    }

    pub(crate) fn overlaps(&self, range: &Range<u64>) -> bool {
        !self.overlapping(range).is_empty()
    }

    /// Returns the parts that lie in a range.
    pub(crate) fn within(&self, range: Range<u64>) -> impl Iterator<Item = Range<u64>> {
        self.0[self.overlapping(&range)].iter().map(move |other| intersection(other, &range))
    }

    pub(crate) fn into_vec(self) -> Vec<Range<u64>> {
        self.0
    }

    fn overlapping(&self, range: &Range<u64>) -> Range<usize> {
        if range.is_empty() {
            return 0..0;
        }
        self.0.partition_point(|other| other.end <= range.start)
            ..self.0.partition_point(|other| other.start < range.end)
    }
}

pub(crate) fn intersection(one: &Range<u64>, other: &Range<u64>) -> Range<u64> {
    one.start.max(other.start)..one.end.min(other.end)
}

/// Splits a range at the multiples of a unit.
pub(crate) fn split(range: Range<u64>, unit: u64) -> impl Iterator<Item = Range<u64>> {
    let end = if range.is_empty() { 0 } else { range.end.div_ceil(unit) };
    (range.start / unit..end).map(move |index| intersection(&(index * unit..(index + 1) * unit), &range))
}

/// Returns the offsets of the pages that a range touches.
pub(crate) fn outer_pages(range: &Range<u64>) -> Range<u64> {
    if range.is_empty() { 0..0 } else { range.start / PAGE * PAGE..range.end.div_ceil(PAGE).saturating_mul(PAGE) }
}

/// Returns the offsets of the pages that lie wholly in a range.
pub(crate) fn inner_pages(range: &Range<u64>) -> Range<u64> {
    range.start.div_ceil(PAGE).saturating_mul(PAGE)..range.end / PAGE * PAGE
}

/// Returns the indices of a range in a buffer that begins at the offset `start`.
pub(crate) fn indices(range: &Range<u64>, start: u64) -> Range<usize> {
    (range.start - start) as usize..(range.end - start) as usize
}

pub(crate) const ALL: Range<u64> = 0..u64::MAX;
