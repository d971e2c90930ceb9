//! Orders the members by their distance from a position.

use crate::arcs::VirtualNode;
use std::iter::Peekable;

/// Iterator over all members, ordered by the distance of their nearest virtual node, then by number.
pub(crate) struct PreferenceList<'a> {
    walk: Peekable<Walk<'a>>,
    /// Members at the current distance that were not returned yet, in descending order.
    tied: Vec<u16>,
    /// One bit for each member that was returned.
    seen: Vec<u64>,
    remaining: usize,
}

impl<'a> PreferenceList<'a> {
    /// `nodes` must be sorted, and have at least one node of each of the `members`.
    pub(crate) fn new(nodes: &'a [VirtualNode], members: usize, position: u64) -> Self {
        let (below, above) = nodes.split_at(nodes.partition_point(|node| node.position < position));
        let walk = Walk { position, above, below }.peekable();
        Self { walk, tied: Vec::new(), seen: vec![0; members.div_ceil(64)], remaining: members }
    }

    /// Returns the member of the next virtual node.
    fn step(&mut self) -> Option<u16> {
        if self.tied.is_empty() {
            let (distance, member) = self.walk.next()?;
            while let Some((_, other)) = self.walk.next_if(|&(next, _)| next == distance) {
                self.tied.push(other);
            }
            if self.tied.is_empty() {
                return Some(member);
            }
            self.tied.push(member);
            self.tied.sort_unstable_by(|a, b| b.cmp(a));
        }
        self.tied.pop()
    }
}

impl Iterator for PreferenceList<'_> {
    type Item = u16;

    fn next(&mut self) -> Option<u16> {
        self.remaining = self.remaining.checked_sub(1)?;
        loop {
            let member = self.step()?;
            let (word, bit) = (&mut self.seen[usize::from(member / 64)], 1 << (member % 64));
            if *word & bit == 0 {
                *word |= bit;
                return Some(member);
            }
        }
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        (self.remaining, Some(self.remaining))
    }
}

/// Iterator over the distance and the member of each virtual node, nearest first.
///
/// The unvisited nodes, in clockwise order from `position`, are `above` followed by `below`. The nearest one is at
/// either end of that sequence.
struct Walk<'a> {
    position: u64,
    above: &'a [VirtualNode],
    below: &'a [VirtualNode],
}

impl Iterator for Walk<'_> {
    type Item = (u64, u16);

    fn next(&mut self) -> Option<(u64, u16)> {
        let ahead = self.above.first().or(self.below.first())?.position.wrapping_sub(self.position);
        let behind = self.position.wrapping_sub(self.below.last().or(self.above.last())?.position);
        let node = if ahead <= behind {
            self.above.split_off_first().or_else(|| self.below.split_off_first())
        } else {
            self.below.split_off_last().or_else(|| self.above.split_off_last())
        };
        Some((ahead.min(behind), node?.member))
    }
}
