//! The trace log: how each state was first reached, in two to three bytes a state.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// An append-only log from which the shortest path to any state can be read back.
///
/// States are numbered in the order of the breadth-first search, and a state's children are numbered one
/// after the other when it is expanded. So no parent is stored: the log holds, for each expanded state in
/// order, how many children it has and by which of its actions (an index into what the model lists) each was
/// reached. The parent of a state is found by summing the counts from the last sample on.
#[derive(Default)]
pub(crate) struct TraceLog {
    /// For each initial state that is distinct from those before it, its index among the model's.
    initial: Vec<usize>,
    records: Vec<u8>,
    samples: Vec<Sample>,
    /// Number of expanded states.
    parents: u64,
    /// The number that the next child gets.
    next_child: u64,
    /// Paths to single states, for a search that appends no records.
    pub(crate) paths: Paths,
}

/// Paths by the number of their last state.
pub(crate) type Paths = BTreeMap<u64, IndexPath>;

/// A path as the index of its initial state, and of each action among those of its state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct IndexPath {
    pub(crate) initial: usize,
    pub(crate) actions: Vec<usize>,
}

/// The shortest paths to some states of one level, as a tree. Close relatives share most of their paths.
pub(crate) struct Ancestry {
    /// The indices of the initial states.
    pub(crate) roots: Vec<usize>,
    /// The steps to each further level, the last level first.
    pub(crate) levels: Vec<Vec<Link>>,
}

/// A step in an [`Ancestry`]: the index of its source in the level before, and the index of its action.
pub(crate) struct Link {
    pub(crate) parent: u32,
    pub(crate) action: u32,
}

/// Position of a parent's record in the log.
#[derive(Clone, Copy)]
struct Sample {
    parent: u64,
    first_child: u64,
    offset: usize,
}

/// The records of consecutive parents, made apart from the log and appended in order.
#[derive(Default)]
pub(crate) struct Records {
    bytes: Vec<u8>,
    parents: u64,
    children: u64,
}

impl Records {
    pub(crate) fn clear(&mut self) {
        self.bytes.clear();
        self.parents = 0;
        self.children = 0;
    }

    /// Records the next parent's children by the indices of their actions.
    pub(crate) fn push(&mut self, actions: impl ExactSizeIterator<Item = u32>) {
        self.children += actions.len() as u64;
        put(&mut self.bytes, actions.len() as u64);
        for action in actions {
            put(&mut self.bytes, action.into());
        }
        self.parents += 1;
    }
}

impl TraceLog {
    /// Numbers the next initial state.
    pub(crate) fn push_initial(&mut self, index: usize) {
        self.initial.push(index);
        self.next_child += 1;
    }

    /// Appends the records of the parents that follow those already there.
    pub(crate) fn append(&mut self, records: &Records) {
        let due = self.samples.last().is_none_or(|last| self.records.len() - last.offset >= SAMPLE_BYTES);
        if due && records.parents > 0 {
            self.samples.push(Sample {
                parent: self.parents,
                first_child: self.next_child,
                offset: self.records.len(),
            });
        }
        self.records.extend_from_slice(&records.bytes);
        self.parents += records.parents;
        self.next_child += records.children;
    }

    /// Returns the shortest path to the state of that number.
    pub(crate) fn path(&self, number: u64) -> IndexPath {
        if let Some(path) = self.paths.get(&number) {
            return path.clone();
        }
        let Ancestry { roots, levels } = self.ancestry(&[number], usize::MAX).expect("there is no limit");
        IndexPath { initial: roots[0], actions: levels.iter().rev().map(|steps| steps[0].action as usize).collect() }
    }

    /// Returns the shortest paths to some states, or `None` if together they have more than `most` distinct steps. The
    /// numbers must ascend within one level.
    pub(crate) fn ancestry(&self, numbers: &[u64], mut most: usize) -> Option<Ancestry> {
        let mut numbers = numbers.to_vec();
        let mut levels = Vec::new();
        while numbers[0] >= self.initial.len() as u64 {
            most = most.checked_sub(numbers.len())?;
            let (parents, steps) = self.parents(&numbers);
            levels.push(steps);
            numbers = parents;
        }
        Some(Ancestry { roots: numbers.iter().map(|&number| self.initial[number as usize]).collect(), levels })
    }

    /// Returns the parents of some states, and the step to each state.
    fn parents(&self, mut numbers: &[u64]) -> (Vec<u64>, Vec<Link>) {
        let sample = self.samples[self.samples.partition_point(|sample| sample.first_child <= numbers[0]) - 1];
        let mut parent = sample.parent;
        let mut child = sample.first_child;
        let mut bytes = &self.records[sample.offset..];
        let mut parents = Vec::new();
        let mut steps = Vec::new();
        while !numbers.is_empty() {
            for _ in 0..take(&mut bytes) {
                let action = take(&mut bytes) as u32;
                if numbers.first() == Some(&child) {
                    if parents.last() != Some(&parent) {
                        parents.push(parent);
                    }
                    steps.push(Link { parent: parents.len() as u32 - 1, action });
                    numbers = &numbers[1..];
                }
                child += 1;
            }
            parent += 1;
        }
        (parents, steps)
    }

    /// Returns the number of initial states.
    pub(crate) fn initial_states(&self) -> usize {
        self.initial.len()
    }
}

/// Appends a number as seven bits a byte, the last byte below 128 (LEB128).
#[inline]
pub(crate) fn put(bytes: &mut Vec<u8>, mut number: u64) {
    while number >= 0x80 {
        bytes.push(number as u8 | 0x80);
        number >>= 7;
    }
    bytes.push(number as u8);
}

/// Reads a number that [`put`] wrote, and moves past it.
#[inline]
pub(crate) fn take(bytes: &mut &[u8]) -> u64 {
    let mut number = 0;
    let mut shift = 0;
    loop {
        let byte = bytes[0];
        *bytes = &bytes[1..];
        number |= u64::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            return number;
        }
        shift += 7;
    }
}

/// Distance between samples in bytes. The samples need little memory, and the records between two are scanned in
/// microseconds.
const SAMPLE_BYTES: usize = 1024;

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        /// The log remembers what a list of parents would.
        #[test]
        fn remembers_every_parent(
            initial in 1..4_usize,
            families in prop::collection::vec(prop::collection::vec(0..300_u32, 0..5), 0..3000),
        ) {
            let mut log = TraceLog::default();
            let mut parents = Vec::new();
            for index in 0..initial {
                log.push_initial(index * 2);
                parents.push(None);
            }
            for (parent, family) in families.iter().enumerate() {
                if parent >= parents.len() { break; }
                parents.extend(family.iter().map(|&action| Some((parent, action as usize))));
            }
            for piece in families[..families.len().min(parents.len())].chunks(7) {
                let mut records = Records::default();
                for family in piece {
                    records.push(family.iter().copied());
                }
                log.append(&records);
            }
            for number in (0..parents.len()).step_by(1 + parents.len() / 50) {
                let (mut at, mut actions) = (number, Vec::new());
                while let Some((parent, action)) = parents[at] {
                    actions.insert(0, action);
                    at = parent;
                }
                prop_assert_eq!(log.path(number as u64), IndexPath { initial: at * 2, actions });
            }
        }
    }
}
