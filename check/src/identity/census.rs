//! All first states of a test's breadth-first search, so that an ordinary model is compared with `==` in one pass.
//!
//! The command line expects large models, for which these copies would be wasted. It keeps a sample from the start, and
//! generates the states of a small model again.

use super::by_print::ByPrint;
use super::fingerprint::Print;
use super::sample::Effort;
use crate::model::{AnyState, ErasedState};

/// The first states in the order of the search. Threads read it during a round, and it grows between rounds.
pub(crate) struct Census {
    states: ByPrint<AnyState>,
    /// Number of states at the end of each level.
    level_ends: Vec<usize>,
    /// Its capacity is lowered to the number of states that fit into the budget.
    pub(super) effort: Effort,
    /// Bytes that the states may occupy.
    budget: usize,
}

impl Census {
    pub(super) fn new(effort: Effort, budget: usize) -> Self {
        Self { states: ByPrint::default(), level_ends: Vec::new(), effort, budget }
    }

    /// Returns whether it has a state with this fingerprint, which equals this one.
    #[inline(never)]
    pub(crate) fn has(&self, print: Print, state: &dyn ErasedState) -> bool {
        matches!(self.states.get(print), Some(known) if known.is(state))
    }

    pub(super) fn get(&self, print: Print) -> Option<&AnyState> {
        self.states.get(print)
    }

    pub(super) fn states(&self) -> &[(Print, AnyState)] {
        self.states.entries()
    }

    pub(super) fn is_full(&self) -> bool {
        self.states.len() >= self.effort.capacity
    }

    /// Adds a state with a new fingerprint.
    pub(super) fn push(&mut self, print: Print, state: AnyState) {
        let count = self.states.len() + 1;
        if count.is_power_of_two() || count.is_multiple_of(WEIGHED_EVERY) {
            self.effort.capacity = self.effort.capacity.min(self.effort.states_within(self.budget, state.erased()));
        }
        self.states.push(print, state);
    }

    pub(super) fn end_level(&mut self) {
        self.level_ends.push(self.states.len());
    }

    /// Returns the states of each level that has ended.
    pub(super) fn levels(&self) -> impl Iterator<Item = &[(Print, AnyState)]> {
        let starts = std::iter::once(&0).chain(&self.level_ends);
        starts.zip(&self.level_ends).map(|(&start, &end)| &self.states.entries()[start..end])
    }
}

/// Number of states between two estimates of their size.
const WEIGHED_EVERY: usize = 2048;
