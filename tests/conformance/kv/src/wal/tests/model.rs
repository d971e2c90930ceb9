//! The guarantees of `docs/reference/wal.md`, as a model. It omits full disks and damage to synced data.
//!
//! Frames have consecutive numbers, and a snapshot holds the number of the first frame after it. The numbers wrap
//! around, so the model is finite although a run can fill any number of segments.

use proofmark_testing::stateright::{Model, Property};

pub(super) struct Log;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct State {
    pub snapshot: Option<u8>,
    pub frames: Vec<u8>,
    /// Number of frames that are known to be durable.
    synced: usize,
    /// Number of frames that the snapshot in progress covers.
    pub mark: Option<usize>,
    pub is_poisoned: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Action {
    Append {
        bytes: usize,
    },
    Sync,
    FailSync(Loss),
    BeginSnapshot,
    WriteSnapshot,
    FailSnapshot,
    AbandonSnapshot,
    /// The power fails, and recovery finds this many frames.
    Restart {
        kept: usize,
    },
    /// The log is opened while it is in use. This is never enabled.
    OpenTwice,
}

/// The part of a write that does not reach the disk.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Loss {
    Nothing,
    FirstSector,
    LastSector,
}

impl State {
    pub(super) fn next_frame(&self) -> u8 {
        self.frames.last().map_or(self.snapshot.unwrap_or(0), |last| (last + 1) % NUMBERS)
    }

    fn number_at(&self, index: usize) -> u8 {
        (self.snapshot.unwrap_or(0) + index as u8) % NUMBERS
    }
}

impl Model for Log {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        actions.extend(SIZES.map(|bytes| Action::Append { bytes }));
        actions.push(Action::Sync);
        actions.extend([Loss::Nothing, Loss::FirstSector, Loss::LastSector].map(Action::FailSync));
        actions.extend([Action::BeginSnapshot, Action::WriteSnapshot, Action::FailSnapshot, Action::AbandonSnapshot]);
        actions.extend((state.synced..=state.frames.len()).map(|kept| Action::Restart { kept }));
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Restart { kept } => {
                next.frames.truncate(kept);
                next = State { synced: kept, mark: None, is_poisoned: false, ..next };
            }
            _ if state.is_poisoned => return None,
            Action::Append { .. } => next.frames.push(state.next_frame()),
            Action::Sync => next.synced = state.frames.len(),
            Action::FailSync(_) if state.synced < state.frames.len() => {
                next = State { mark: None, is_poisoned: true, ..next }
            }
            // A second writer is refused, but only after the sync.
            Action::BeginSnapshot => {
                next.synced = state.frames.len();
                next.mark.get_or_insert(next.synced);
            }
            Action::WriteSnapshot => {
                let covered = next.mark.take()?;
                next.snapshot = Some(state.number_at(covered));
                next.frames.drain(..covered);
                next.synced -= covered;
            }
            Action::FailSnapshot if state.mark.is_some() => next = State { mark: None, is_poisoned: true, ..next },
            Action::AbandonSnapshot if state.mark.is_some() => next.mark = None,
            _ => return None,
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

/// Three sectors.
pub(super) const SEGMENT_BYTES: usize = 1_536;
/// Sizes of payloads: a part of a sector, almost half a segment, and too much for one.
pub(super) const SIZES: [usize; 3] = [40, 650, SEGMENT_BYTES];
const NUMBERS: u8 = 4;
