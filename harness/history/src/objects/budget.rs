//! Bounds the work of a search for the order within processes.

/// The work that a search may still do. Its unit is a next step that the search considers.
pub(super) struct Budget {
    total: usize,
    /// Largest amount of work without progress.
    patience: usize,
    /// The work since the last progress.
    stalled: usize,
    /// The fewest answered steps that remained so far.
    fewest: usize,
}

impl Budget {
    /// Returns the budget for a key with this many steps.
    pub(super) fn of(steps: usize) -> Self {
        Self { total: LEAST + PER_STEP * steps, patience: usize::MAX, stalled: 0, fewest: usize::MAX }
    }

    /// Also ends a search that stalls, as it does at a violation.
    pub(super) fn impatient(self) -> Self {
        Self { patience: PATIENCE, ..self }
    }

    /// Lets a search that takes polynomial time run to its end, unless it is impatient.
    pub(super) fn without_total(self) -> Self {
        Self { total: usize::MAX, ..self }
    }

    /// Charges work that was done while this many answered steps remained. Returns `None` if the search must give up.
    pub(super) fn spend(&mut self, work: usize, remaining: usize) -> Option<()> {
        self.total = self.total.checked_sub(work)?;
        if remaining < self.fewest {
            self.fewest = remaining;
            self.stalled = 0;
        }
        self.stalled += work;
        (self.stalled <= self.patience).then_some(())
    }
}

const LEAST: usize = 2_000_000;
const PER_STEP: usize = 500;
const PATIENCE: usize = 500_000;
