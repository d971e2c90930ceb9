//! The states of a lazy graph whose requests alone decide the state, unless it comes from a template.
//!
//! No state is looked up, so each gets a new ID. Only the two ends of the latest edge are kept.

use super::StateId;
use foldhash::quality::FixedState;
use proofmark_check::AnyState;
use proofmark_check::distinct::same;
use std::hash::BuildHasher;

/// The states along one run.
#[derive(Default)]
pub(super) struct Chain {
    /// The fingerprint of each state.
    pub(super) keys: Vec<u64>,
    /// The state in which actions are offered, and the one that the last of those leads to.
    current: Option<(StateId, AnyState)>,
    next: Option<(StateId, AnyState)>,
}

impl Chain {
    /// Adds the next state, and returns its ID.
    pub(super) fn push(&mut self, state: AnyState) -> StateId {
        let id = self.keys.len() as StateId;
        self.keys.push(FixedState::default().hash_one(&state));
        self.next = Some((id, state));
        id
    }

    /// Makes one of the kept states the current one.
    pub(super) fn move_to(&mut self, state: StateId) {
        if matches!(self.next, Some((id, _)) if id == state) {
            self.current = self.next.take();
        }
    }

    pub(super) fn state(&self, wanted: StateId) -> &AnyState {
        match (&self.current, &self.next) {
            (Some((id, state)), _) | (_, Some((id, state))) if *id == wanted => state,
            _ => unreachable!("a run asks only for the states of its last step"),
        }
    }

    pub(super) fn differ(&self, one: StateId, other: StateId) -> bool {
        self.keys[one as usize] != self.keys[other as usize] || !same(self.state(one), self.state(other))
    }
}
