//! Chooses the states of the disk that are tried at a crash point.

use proofmark_scenario::Rng;
use proofmark_scenario::disk::{CrashStates, State};
use std::iter;

/// The number and the kinds of states that a crash point gets.
#[derive(Clone, Copy)]
pub(super) struct Effort {
    /// Number of states up to which all are tried.
    pub(super) limit: usize,
    /// Whether each single loss is tried, if there are more.
    pub(super) has_single_losses: bool,
    /// Number of further states in that case.
    pub(super) sample: usize,
}

/// The states that lose a part of the unsynced changes, the simplest first. Some may be equal.
pub(super) struct Selection<'a> {
    /// Their number and their size both grow with the unsynced changes, so each is made only when it is due.
    pub(super) states: Box<dyn Iterator<Item = State> + 'a>,
    pub(super) is_complete: bool,
}

impl Effort {
    /// No state that loses only a part.
    pub(super) const NONE: Self = Self { limit: 0, has_single_losses: false, sample: 0 };

    pub(super) fn select(self, space: &CrashStates, mut rng: Rng) -> Selection<'_> {
        if let Some(states) = space.every(self.limit) {
            return Selection { states: Box::new(states.into_iter()), is_complete: true };
        }

        let single_losses = if self.has_single_losses { Some(space.single_losses()) } else { None };
        let random = iter::repeat_with(move || space.random(&mut |end| rng.below(end)));
        let sample = space.tears().take(self.sample / 4 * 3).chain(random).take(self.sample);
        Selection { states: Box::new(single_losses.into_iter().flatten().chain(sample)), is_complete: false }
    }
}
