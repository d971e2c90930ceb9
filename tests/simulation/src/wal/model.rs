//! The guarantees of `impl/src/wal/README.md`, as a model.
//!
//! Frames have consecutive numbers, and a snapshot holds the number of the first frame after it. The numbers wrap
//! around, so the model is finite although a run can fill any number of segments.

use proofmark_testing::stateright::{Model, Property};

pub(super) struct Log {
    /// Whether the log starts with a snapshot, and in reused segments.
    pub is_used: bool,
    /// Sizes of payloads.
    pub sizes: &'static [usize],
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct State {
    pub snapshot: Option<u8>,
    pub frames: Vec<u8>,
    /// Number of frames that are known to be durable.
    synced: usize,
    /// Number of frames that the snapshot in progress covers.
    mark: Option<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Action {
    Append {
        bytes: usize,
    },
    Sync,
    /// Also abandons the snapshot in progress.
    BeginSnapshot,
    WriteSnapshot,
    /// The log is synced, closed and opened again.
    Reopen,
    /// The power fails, and recovery finds this many frames.
    Restart {
        kept: usize,
    },
}

impl State {
    fn number_at(&self, index: usize) -> u8 {
        (self.snapshot.unwrap_or(0) + index as u8) % NUMBERS
    }
}

impl Model for Log {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State { snapshot: self.is_used.then_some(0), ..State::default() }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        actions.extend(self.sizes.iter().map(|&bytes| Action::Append { bytes }));
        actions.extend([Action::Sync, Action::BeginSnapshot, Action::WriteSnapshot, Action::Reopen]);
        actions.extend((state.synced..=state.frames.len()).map(|kept| Action::Restart { kept }));
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Restart { kept } => {
                next.frames.truncate(kept);
                next = State { synced: kept, mark: None, ..next };
            }
            Action::Reopen => next = State { synced: state.frames.len(), mark: None, ..next },
            Action::Append { .. } => next.frames.push(state.number_at(state.frames.len())),
            Action::Sync => next.synced = state.frames.len(),
            Action::BeginSnapshot => {
                next.synced = state.frames.len();
                next.mark = Some(next.synced);
            }
            Action::WriteSnapshot => {
                let covered = next.mark.take()?;
                next.snapshot = Some(state.number_at(covered));
                next.frames.drain(..covered);
                next.synced -= covered;
            }
        }
        Some(next)
    }

    fn within_boundary(&self, state: &State) -> bool {
        state.frames.len() < NUMBERS.into()
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::<Self>::always("frames follow the snapshot without a gap", |_, state| {
                state.frames.iter().enumerate().all(|(index, &frame)| frame == state.number_at(index))
            }),
            Property::<Self>::always("only a snapshot removes synced frames", |log, state| {
                let synced = &state.frames[..state.synced];
                let steps = log.next_steps(state);
                steps.iter().all(|(action, next)| *action == Action::WriteSnapshot || next.frames.starts_with(synced))
            }),
            Property::<Self>::always("a snapshot covers only synced frames", |_, state| {
                state.mark <= Some(state.synced)
            }),
            Property::<Self>::sometimes("can sync during a snapshot", |_, state| {
                state.mark.is_some_and(|mark| mark < state.synced)
            }),
        ]
    }
}

pub(super) const NUMBERS: u8 = 4;
