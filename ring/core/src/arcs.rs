//! Divides the ring into arcs, and finds the arc of a position in constant expected time.

use std::ops::RangeInclusive;

/// One of the positions of a member. Members are numbered in the order of their names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct VirtualNode {
    pub(crate) position: u64,
    pub(crate) member: u16,
}

/// Arcs that cover all positions, in ascending order. Consecutive arcs have different owners.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Arcs {
    /// The last position of each arc. The last entry is `u64::MAX`.
    ends: Vec<u64>,
    owners: Vec<u16>,
    /// For each value of `position >> shift`, the first arc that has such a position.
    index: Vec<u32>,
    shift: u32,
}

impl Arcs {
    /// Gives each position to the nearest virtual node, and ties to the lowest member.
    ///
    /// `nodes` must be sorted and not empty.
    pub(crate) fn new(nodes: &[VirtualNode]) -> Self {
        // The last node is repeated one turn earlier and the first one turn later, so no arc has to wrap around.
        let distinct = nodes.chunk_by(|a, b| a.position == b.position).map(|same| same[0]);
        let last = distinct.clone().next_back().expect("a ring has a virtual node");
        let unrolled = |node: VirtualNode, turns: i128| (i128::from(node.position) + (turns << 64), node.member);
        let following = distinct.map(|node| unrolled(node, 0)).chain([unrolled(nodes[0], 1)]);

        let most = nodes.len() + 1;
        let mut arcs =
            Self { ends: Vec::with_capacity(most), owners: Vec::with_capacity(most), index: Vec::new(), shift: 0 };
        let (mut position, mut member) = unrolled(last, -1);
        for (next_position, next_member) in following {
            let loses_tie = i128::from(next_member < member);
            arcs.extend_to((position + next_position - loses_tie).div_euclid(2), member);
            (position, member) = (next_position, next_member);
        }
        arcs.extend_to(position, member);
        arcs.build_index();
        arcs
    }

    /// Returns the member that owns a position.
    #[inline]
    pub(crate) fn owner(&self, position: u64) -> u16 {
        let mut arc = self.index[(position >> self.shift) as usize] as usize;
        // The first step has no branch to mispredict. Few positions need a second one.
        arc += usize::from(self.ends[arc] < position);
        while self.ends[arc] < position {
            arc += 1;
        }
        self.owners[arc]
    }

    /// Returns each arc with its owner.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (RangeInclusive<u64>, u16)> {
        (0..self.ends.len()).map(|arc| {
            let start = arc.checked_sub(1).map_or(0, |previous| self.ends[previous] + 1);
            (start..=self.ends[arc], self.owners[arc])
        })
    }

    /// Gives `owner` the positions up to `end` that have no owner yet.
    fn extend_to(&mut self, end: i128, owner: u16) {
        let Ok(end) = u64::try_from(end.min(u64::MAX.into())) else { return };
        match self.ends.last_mut() {
            Some(last) if *last >= end => {}
            Some(last) if self.owners.last() == Some(&owner) => *last = end,
            _ => {
                self.ends.push(end);
                self.owners.push(owner);
            }
        }
    }

    fn build_index(&mut self) {
        let entries = (2 * self.ends.len()).next_power_of_two();
        self.shift = u64::BITS - entries.ilog2();
        self.index.reserve_exact(entries);
        for (arc, end) in (0..).zip(&self.ends) {
            self.index.resize((end >> self.shift) as usize + 1, arc);
        }
    }
}
