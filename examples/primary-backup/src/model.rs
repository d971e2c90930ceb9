//! The design. It has the versions of the register, but not its values.

use stateright::{Model, Property};
use std::collections::BTreeSet;

#[derive(Default)]
pub struct Design;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct State {
    /// The primary's latest version.
    pub written: u64,
    /// The latest version that the primary has confirmed to a client since it started.
    pub committed: u64,
    /// The backup's version.
    pub stored: u64,
    /// Every message that was ever sent. Each can arrive at any time, again, or never.
    pub updates: BTreeSet<u64>,
    pub acks: BTreeSet<u64>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    Write,
    Resend,
    Store(u64),
    Commit(u64),
    CrashPrimary,
}

impl Model for Design {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        actions.extend([Action::Write, Action::Resend, Action::CrashPrimary]);
        actions.extend(state.updates.iter().copied().map(Action::Store));
        actions.extend(state.acks.iter().copied().map(Action::Commit));
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Write => {
                next.written += 1;
                next.updates.insert(next.written);
            }
            Action::Resend if state.committed < state.written => {
                next.updates.insert(state.written);
            }
            Action::Store(version) => {
                next.stored = state.stored.max(version);
                next.acks.insert(version);
            }
            Action::Commit(version) if version == state.written => next.committed = version,
            Action::CrashPrimary => next.committed = 0,
            Action::Resend | Action::Commit(_) => return None,
        }
        Some(next)
    }

    fn within_boundary(&self, state: &State) -> bool {
        state.written <= 3
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("the backup has every committed write", |_, s: &State| s.committed <= s.stored),
            Property::sometimes("three writes commit", |_, s: &State| s.committed == 3),
        ]
    }
}
