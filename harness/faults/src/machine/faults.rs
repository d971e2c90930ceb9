//! The active faults of a machine, and the calls that they delay or fail.

use super::CLOCK_KINDS;
use proofmark_scenario::disk::Space;
use proofmark_scenario::{Fault, FaultKind, Rng};
use std::collections::BTreeMap;
use std::ops::Range;

/// The faults that have begun and not ended, by the caller's numbers.
#[derive(Default)]
pub(super) struct Faults(BTreeMap<usize, Active>);

/// A fault on one machine.
pub(crate) struct Active {
    pub(super) fault: Fault,
    pub(crate) had_effect: bool,
    /// A phrase for the data that each of its failed syncs has discarded.
    pub(crate) losses: Vec<String>,
    /// The number of writes and syncs that a failing disk has seen.
    calls: u64,
    /// The budget of a full disk, if the plan gives it one.
    space: Option<Space>,
}

impl Faults {
    pub(super) fn begin(&mut self, number: usize, fault: &Fault) {
        let active = Active {
            fault: fault.clone(),
            had_effect: CLOCK_KINDS.contains(&fault.kind),
            losses: Vec::new(),
            calls: 0,
            space: fault.free_bytes.map(Space::new),
        };
        self.0.insert(number, active);
    }

    pub(super) fn end(&mut self, number: usize) -> Option<Active> {
        self.0.remove(&number)
    }

    /// Records that the faults of a kind could not be injected.
    pub(super) fn deny_effect(&mut self, kind: FaultKind) {
        for active in self.of(kind) {
            active.had_effect = false;
        }
    }

    pub(super) fn has(&self, kind: FaultKind) -> bool {
        self.0.values().any(|active| active.fault.kind == kind)
    }

    /// Returns the longest delay of a sync in milliseconds, if the disk is slow.
    pub(super) fn delay_sync(&mut self) -> Option<u64> {
        let mut longest_ms = None;
        for active in self.of(FaultKind::SlowDisk) {
            active.had_effect = true;
            longest_ms = longest_ms.max(Some(active.fault.amount_ms));
        }
        longest_ms
    }

    /// Counts a write or a sync, and returns a fault that makes it fail.
    pub(super) fn fail_call(&mut self, rng: &mut Rng) -> Option<&mut Active> {
        let fails_by_chance = rng.one_in(2);
        let mut cause = None;
        for active in self.of(FaultKind::FailingDisk) {
            active.calls += 1;
            if active.fault.failing_call.map_or(fails_by_chance, |call| call == active.calls) {
                active.had_effect = true;
                cause = Some(active);
            }
        }
        cause
    }

    /// Takes the space for a write to a file of this length, and returns how many of its first bytes fit. `holes` are
    /// its parts that need space. Without a budget, half of the writes that extend the file store a random part.
    pub(super) fn fit_write(&mut self, range: &Range<u64>, holes: &[Range<u64>], length: u64, rng: &mut Rng) -> u64 {
        let count = range.end - range.start;
        let Some(first_hole) = holes.first() else { return count };

        let mut least = count;
        for active in self.of(FaultKind::FullDisk) {
            let fitting = match &mut active.space {
                Some(space) => space.write(range.clone(), holes.iter().cloned()),
                None if range.end > length && count > 1 && rng.one_in(2) => 1 + rng.below(count - 1),
                None => first_hole.start - range.start,
            };
            active.had_effect |= fitting < count;
            least = least.min(fitting);
        }
        least
    }

    /// Takes the space for an allocation, and returns whether it fits.
    pub(super) fn fit_allocation(&mut self, bytes: u64) -> bool {
        self.fit(|space| space.map_or(bytes == 0, |space| space.allocate(bytes)))
    }

    /// Returns whether a new name fits. Without a budget, half of them do, since few names need a new block.
    pub(super) fn fit_name(&mut self, rng: &mut Rng) -> bool {
        self.fit(|space| space.map_or_else(|| rng.one_in(2), |space| space.can_create()))
    }

    /// Adds the space that a truncation or a removal frees to the budgets.
    pub(super) fn release(&mut self, bytes: u64) {
        for space in self.0.values_mut().filter_map(|active| active.space.as_mut()) {
            space.release(bytes);
        }
    }

    fn fit(&mut self, mut fits: impl FnMut(Option<&mut Space>) -> bool) -> bool {
        let mut fits_all = true;
        for active in self.of(FaultKind::FullDisk) {
            if !fits(active.space.as_mut()) {
                active.had_effect = true;
                fits_all = false;
            }
        }
        fits_all
    }

    fn of(&mut self, kind: FaultKind) -> impl Iterator<Item = &mut Active> {
        self.0.values_mut().filter(move |active| active.fault.kind == kind)
    }
}
