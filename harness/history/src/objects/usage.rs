//! Counts the pending operations that the configurations of a sweep have used.

use std::ops::Range;

/// The pending operations of a key in classes of equal ones.
///
/// Classes that write the same state are adjacent, and form a *family*. Its last class, which may be empty, writes that
/// state unconditionally, so one of its operations can stand in for any other of the family.
#[derive(Default)]
pub(super) struct Classes {
    /// The class of each step that is pending.
    pub(super) of_step: Vec<Option<u32>>,
    /// Whether each class is the last of its family.
    pub(super) is_last: Vec<bool>,
    /// The families that write a known state.
    families: Vec<Range<usize>>,
}

/// The exactness with which a sweep counts pending operations.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Precision {
    /// Whole families. Pending operations of other classes may take effect any number of times.
    pub(super) counted: Range<usize>,
    /// Largest number of usages of configurations that are otherwise equal.
    pub(super) width: usize,
    pub(super) overflow: Overflow,
}

/// The treatment of a usage beyond the width.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Overflow {
    /// The costliest one is dropped, and so is any that is more than `width` operations above the cheapest of all
    /// configurations. That only removes orders, so an order that is found is real.
    Drop,
    /// Two are replaced by their minimum in each class. That only adds orders, so a refutation is real.
    Merge,
}

/// The pending operations that a configuration has used.
#[derive(Clone)]
pub(super) struct Usage {
    /// Their number in each counted class.
    counts: Box<[u32]>,
    /// Their weighted sum. A usage subsumes only itself and those with a higher cost.
    cost: u64,
    /// The position before which all invoked operations were tried in this configuration.
    pub(super) tried: usize,
}

/// Maintains sets of usages in which none subsumes another.
pub(super) struct Ledger<'a> {
    precision: &'a Precision,
    /// Whether each counted class is the last of its family.
    is_last: &'a [bool],
    /// Number of invoked operations of each counted class.
    supply: Vec<u32>,
    /// The highest cost of a usage to which an operation may be added.
    ceiling: u64,
    /// The counts that are being added.
    new: Vec<u32>,
    pub(super) has_overflowed: bool,
    /// Number of steps so far. The sweep resets it.
    pub(super) work: u64,
}

impl Classes {
    /// Numbers the classes of the pending ones among a number of steps.
    pub(super) fn new(steps: usize, mut pending: Vec<Pending>) -> Self {
        pending.sort_unstable_by_key(|it| (it.written, it.is_unconditional, it.kind));
        let mut classes = Self { of_step: vec![None; steps], ..Self::default() };
        for family in pending.chunk_by(|a, b| a.written == b.written) {
            let start = classes.is_last.len();
            for class in family.chunk_by(|a, b| a.kind == b.kind) {
                for member in class {
                    classes.of_step[member.step] = Some(classes.is_last.len() as u32);
                }
                classes.is_last.push(class[0].is_unconditional || class[0].written.is_none());
            }
            if classes.is_last.last() == Some(&false) {
                classes.is_last.push(true);
            }
            if family[0].written.is_some() {
                classes.families.push(start..classes.is_last.len());
            }
        }
        classes
    }

    /// Returns the precisions that sweeps start with. They count no classes, all, and single families.
    pub(super) fn precisions(&self) -> Vec<Precision> {
        let all = 0..self.is_last.len();
        let narrowest = |counted, overflow| Precision { counted, width: 1, overflow };
        let mut precisions = vec![narrowest(0..0, Overflow::Merge)];
        if !all.is_empty() {
            precisions.extend([narrowest(all.clone(), Overflow::Drop), narrowest(all.clone(), Overflow::Merge)]);
        }
        let families = self.families.iter().filter(|&family| *family != all).take(COUNTED_FAMILIES);
        precisions.extend(families.map(|family| narrowest(family.clone(), Overflow::Merge)));
        precisions
    }
}

/// A pending step. Equal operations have the same `kind`, and equal states the same number.
pub(super) struct Pending {
    pub(super) step: usize,
    pub(super) kind: usize,
    /// The state that it writes, if that is always the same.
    pub(super) written: Option<usize>,
    /// Whether it writes that state after any other.
    pub(super) is_unconditional: bool,
}

impl<'a> Ledger<'a> {
    pub(super) fn new(classes: &'a Classes, precision: &'a Precision) -> Self {
        let is_last = &classes.is_last[precision.counted.clone()];
        let none = vec![0; is_last.len()];
        Self { precision, is_last, supply: none.clone(), ceiling: u64::MAX, new: none, has_overflowed: false, work: 0 }
    }

    /// Returns the usage without any operations.
    pub(super) fn unused(&self) -> Usage {
        Usage { counts: vec![0; self.is_last.len()].into(), cost: 0, tried: 0 }
    }

    /// Records the invocation of an operation, and returns the index of its class if that is counted.
    pub(super) fn invoke(&mut self, class: usize) -> Option<usize> {
        let counted = class.checked_sub(self.precision.counted.start)?;
        *self.supply.get_mut(counted)? += 1;
        Some(counted)
    }

    /// Sets the ceiling from the usages of all configurations. Returns whether it changed.
    pub(super) fn set_ceiling<'b>(&mut self, usages: impl Iterator<Item = &'b Usage>) -> bool {
        if self.precision.overflow == Overflow::Merge {
            return false;
        }
        let slack = (self.precision.width as u64 - 1).saturating_mul(weight(true)).saturating_add(1);
        let ceiling = usages.map(|usage| usage.cost).min().unwrap_or_default().saturating_add(slack);
        std::mem::replace(&mut self.ceiling, ceiling) != ceiling
    }

    /// Records that a usage is being extended, which is inexact above the ceiling.
    pub(super) fn note_extension(&mut self, usage: &Usage) {
        self.has_overflowed |= usage.cost > self.ceiling;
    }

    /// Returns whether an operation of a counted class is left, and may be added.
    pub(super) fn allows(&self, usage: &Usage, counted: Option<usize>) -> bool {
        counted.is_none_or(|class| usage.counts[class] < self.supply[class] && usage.cost <= self.ceiling)
    }

    /// Adds a usage, with one more operation if that is counted. Returns whether the set changed.
    pub(super) fn add(&mut self, set: &mut Vec<Usage>, usage: &Usage, counted: Option<usize>) -> bool {
        self.new.copy_from_slice(&usage.counts);
        let mut cost = usage.cost;
        if let Some(class) = counted {
            self.new[class] += 1;
            cost += weight(self.is_last[class]);
        }
        self.work += (1 + set.len() as u64 / 4) * (1 + self.new.len() as u64 / 64);
        if set.iter().any(|other| other.cost <= cost && self.subsumes(&other.counts, &self.new)) {
            return false;
        }
        self.remove_subsumed(set, cost);
        if set.len() >= self.precision.width {
            self.has_overflowed = true;
            match self.precision.overflow {
                Overflow::Drop => {
                    let costlier = (0..set.len()).filter(|&at| set[at].cost > cost).max_by_key(|&at| set[at].cost);
                    let Some(at) = costlier else { return false };
                    set.swap_remove(at);
                }
                Overflow::Merge => cost = self.merge(set),
            }
        }
        set.push(Usage { counts: self.new.as_slice().into(), cost, tried: 0 });
        true
    }

    /// Merges the new counts with the usage that has most in common with them. Returns the resulting cost.
    fn merge(&mut self, set: &mut Vec<Usage>) -> u64 {
        let common = |other: &Usage| -> u64 {
            let counts = other.counts.iter().zip(&self.new).map(|(&a, &b)| u64::from(a.min(b)));
            counts.zip(self.is_last).map(|(count, &is_last)| count * weight(is_last)).sum()
        };
        let (cost, nearest) = set.iter().map(common).zip(0..).max().expect("the width is positive");
        for (count, &other) in self.new.iter_mut().zip(&set[nearest].counts) {
            *count = other.min(*count);
        }
        self.work += set.len() as u64 * (1 + self.new.len() as u64 / 64);
        self.remove_subsumed(set, cost);
        cost
    }

    fn remove_subsumed(&self, set: &mut Vec<Usage>, cost: u64) {
        set.retain(|other| other.cost < cost || !self.subsumes(&self.new, &other.counts));
    }

    /// Returns whether the operations that are left after using `few` can do all that those after `many` can.
    fn subsumes(&self, few: &[u32], many: &[u32]) -> bool {
        // Number of operations of this family for which unconditional writes must stand in.
        let mut missing = 0;
        for ((&few, &many), &is_last) in few.iter().zip(many).zip(self.is_last) {
            if !is_last {
                missing += few.saturating_sub(many);
            } else if few + std::mem::take(&mut missing) > many {
                return false;
            }
        }
        true
    }
}

/// Returns the cost of using an operation. The last class of a family is the most valuable.
fn weight(is_last: bool) -> u64 {
    2 + u64::from(is_last)
}

/// Largest number of families that get a sweep of their own.
const COUNTED_FAMILIES: usize = 8;
