//! The model of a log or a queue.

use crate::ready::values::Value;
use stateright::Model;

/// The model of a [`Log`](crate::ready::Log), which creates it. Its states and actions are not public.
#[expect(clippy::struct_excessive_bools, reason = "the operations are independent")]
pub struct LogModel {
    pub(super) values: Vec<Value>,
    pub(super) pops: bool,
    pub(super) truncates_front: bool,
    pub(super) truncates_back: bool,
    pub(super) flushes: bool,
    pub(super) compacts: bool,
    /// Whether a crash may undo a part of a truncation that has returned, since only a flush makes that durable.
    pub(super) restarts: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct State {
    /// The index of the first of the entries.
    first_index: usize,
    /// Number of the oldest entries that the code may have deleted.
    pub(super) released: usize,
    pub(super) entries: Vec<Value>,
    /// The entries that the last action has cut off, if a restart may bring them back. A crash may lead to any state
    /// since the last flush, so later states need not have them.
    cut_off: Vec<Value>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub enum Action {
    Append(Value),
    Pop,
    TruncateFront(usize),
    TruncateBack(usize),
    Flush,
    Compact,
    /// A crash that brings back this many of the oldest entries that were cut off.
    Restart {
        restored: usize,
    },
}

impl Model for LogModel {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State { first_index: 0, released: 0, entries: Vec::new(), cut_off: Vec::new() }]
    }

    fn actions(&self, log: &State, actions: &mut Vec<Action>) {
        let start = log.first_index + log.released;
        let end = log.first_index + log.entries.len();

        if end - start < MAX_ENTRIES {
            actions.extend(self.values.iter().copied().map(Action::Append));
        }
        if self.pops {
            actions.push(Action::Pop);
        }
        if self.truncates_front {
            let indices = (start + 1..=end).filter(|&index| index <= start + MAX_TRUNCATED || index == end);
            actions.extend(indices.map(Action::TruncateFront));
        }
        if self.truncates_back {
            actions.extend((start..end).rev().take(MAX_TRUNCATED).map(Action::TruncateBack));
        }
        if self.flushes {
            actions.push(Action::Flush);
        }
        if self.compacts {
            actions.push(Action::Compact);
        }
        if self.restarts {
            actions.extend((0..=log.cut_off.len()).map(|restored| Action::Restart { restored }));
        }
    }

    fn next_state(&self, log: &State, action: Action) -> Option<State> {
        let mut next = log.clone();
        next.cut_off.clear();
        match action {
            Action::Append(value) => next.entries.push(value),
            Action::Pop if !log.entries.is_empty() => {
                next.entries.remove(0);
                next.first_index += 1;
            }
            Action::TruncateFront(index) => next.released = index - log.first_index,
            Action::TruncateBack(index) if self.restarts => {
                next.cut_off = next.entries.split_off(index - log.first_index);
            }
            Action::TruncateBack(index) => next.entries.truncate(index - log.first_index),
            Action::Restart { restored } => next.entries.extend_from_slice(&log.cut_off[..restored]),
            Action::Pop | Action::Flush | Action::Compact => {}
        }
        Some(next)
    }
}

/// Limit of the entries that are not released, since all of them are read after each step.
const MAX_ENTRIES: usize = 128;
/// Limit of the entries in a truncation, so that logs can grow. One at the front may also release all.
const MAX_TRUNCATED: usize = 6;
