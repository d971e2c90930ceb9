//! The trace log: how each state was first reached, in two to three bytes a state.

use crate::ancestry::Ancestry;
use std::collections::BTreeMap;

/// An append-only log from which the shortest path to any state can be read back.
///
/// States are numbered in the order of the breadth-first search, and a state's children are numbered one
/// after the other when it is expanded. So no parent is stored: the log holds, for each expanded state in
/// order, how many children it has and by which of its actions (an index into what the model lists) each was
/// reached. The parent of a state is found by summing the counts from the last sample on.
#[derive(Default)]
pub(super) struct TraceLog {
    /// For each initial state that is distinct from those before it, its index among the model's.
    initial: Vec<usize>,
    records: Vec<u8>,
    samples: Vec<Sample>,
    /// Number of expanded states.
    parents: u64,
    /// The number that the next child gets.
    next_child: u64,
    /// Paths to single states, for a search that appends no records.
    pub(super) paths: Paths,
}

/// Paths by the number of their last state: the index of the initial state, then of each action.
pub(super) type Paths = BTreeMap<u64, (usize, Vec<usize>)>;

/// Position of a parent's record in the log.
#[derive(Clone, Copy)]
struct Sample {
    parent: u64,
    first_child: u64,
    offset: usize,
}

/// The records of consecutive parents, made apart from the log and appended in order.
#[derive(Default)]
pub(super) struct Records {
    bytes: Vec<u8>,
    parents: u64,
    children: u64,
}

impl Records {
    pub(super) fn clear(&mut self) {
        self.bytes.clear();
        self.parents = 0;
        self.children = 0;
    }

    /// Records the next parent's children by the indices of their actions.
    pub(super) fn push(&mut self, actions: impl ExactSizeIterator<Item = u32>) {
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
    pub(super) fn push_initial(&mut self, index: usize) {
        self.initial.push(index);
        self.next_child += 1;
    }

    /// Appends the records of the parents that follow those already there.
    pub(super) fn append(&mut self, records: &Records) {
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

    /// The shortest path to the state of that number: the index of its initial state, then of each action.
    pub(super) fn path(&self, number: u64) -> (usize, Vec<usize>) {
        if let Some(path) = self.paths.get(&number) {
            return path.clone();
        }
        let Ancestry { roots, levels } = self.ancestry(&[number], usize::MAX).expect("there is no limit");
        (roots[0], levels.iter().rev().map(|steps| steps[0].1 as usize).collect())
    }

    /// Returns the shortest paths to some states, or `None` if together they have more than `most` distinct steps. The
    /// numbers must ascend within one level.
    pub(super) fn ancestry(&self, numbers: &[u64], mut most: usize) -> Option<Ancestry> {
        let (mut numbers, mut levels) = (numbers.to_vec(), Vec::new());
        while numbers[0] >= self.initial.len() as u64 {
            most = most.checked_sub(numbers.len())?;
            let (parents, steps) = self.parents(&numbers);
            levels.push(steps);
            numbers = parents;
        }
        Some(Ancestry { roots: numbers.iter().map(|&number| self.initial[number as usize]).collect(), levels })
    }

    /// Returns the parents of some states, and for each state the place of its parent among them and its action.
    fn parents(&self, mut numbers: &[u64]) -> (Vec<u64>, Vec<(u32, u32)>) {
        let sample = self.samples[self.samples.partition_point(|sample| sample.first_child <= numbers[0]) - 1];
        let (mut parent, mut child) = (sample.parent, sample.first_child);
        let (mut bytes, mut parents, mut steps) = (&self.records[sample.offset..], Vec::new(), Vec::new());
        while !numbers.is_empty() {
            for _ in 0..take(&mut bytes) {
                let action = take(&mut bytes) as u32;
                if numbers.first() == Some(&child) {
                    parents.extend((parents.last() != Some(&parent)).then_some(parent));
                    steps.push((parents.len() as u32 - 1, action));
                    numbers = &numbers[1..];
                }
                child += 1;
            }
            parent += 1;
        }
        (parents, steps)
    }

    /// Returns the number of initial states.
    pub(super) fn initial_states(&self) -> usize {
        self.initial.len()
    }
}

/// Appends a number as seven bits a byte, the last byte below 128 (LEB128).
#[inline]
pub(super) fn put(bytes: &mut Vec<u8>, mut number: u64) {
    while number >= 0x80 {
        bytes.push(number as u8 | 0x80);
        number >>= 7;
    }
    bytes.push(number as u8);
}

/// Reads a number that [`put`] wrote, and moves past it.
#[inline]
pub(super) fn take(bytes: &mut &[u8]) -> u64 {
    let (mut number, mut shift) = (0, 0);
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
        fn remembers_every_parent(initial in 1..4_usize, families in prop::collection::vec(prop::collection::vec(0..300_u32, 0..5), 0..3000)) {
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
                prop_assert_eq!(log.path(number as u64), (at * 2, actions));
            }
        }
    }
}
