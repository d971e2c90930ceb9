//! Chooses the states of the disk that are tried at a crash point.

use proofmark_disk::{CrashStates, State};
use proofmark_scenario::Rng;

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
pub(super) struct Selection {
    pub(super) states: Vec<State>,
    pub(super) is_complete: bool,
}

impl Effort {
    /// No state that loses only a part.
    pub(super) const NONE: Self = Self { limit: 0, has_single_losses: false, sample: 0 };

    pub(super) fn select(self, space: &CrashStates, rng: &mut Rng) -> Selection {
        if let Some(states) = space.every(self.limit) {
            return Selection { states, is_complete: true };
        }

        let mut states = Vec::new();
        if self.has_single_losses {
            states.extend(space.single_losses());
        }
        let end = states.len().saturating_add(self.sample);
        states.extend(space.tears().take(self.sample / 4 * 3));
        states.resize_with(end, || space.random(&mut |end| rng.below(end)));
        Selection { states, is_complete: false }
    }
}
