//! The record of a run. It has all that a report needs, so another thread can report a run that hangs.

use super::graph::{EdgeId, StateId};
use crate::report::page::Place;
use crate::runs::error::Error;
use proofmark_base::panic_text::line_in;
use proofmark_check::text::abridge;
use proofmark_check::{AnyAction, AnyModel, AnyState};
use proofmark_vocabulary::Model;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::time::Duration;

/// The events of a run so far.
#[derive(Clone, Default)]
pub(super) struct Record {
    /// The initial state, in the shared graph.
    pub(super) initial: StateId,
    pub(super) pace: Pace,
    /// Whether the actions are generated.
    pub(super) is_generated: bool,
    /// The requested actions, including the current one.
    pub(super) requests: Vec<AnyAction>,
    /// The position before each request, and after the last one if that has passed.
    pub(super) visits: Vec<Visit>,
    /// The tree of all behaviours of the model that were candidates to explain the run.
    pub(super) moves: Vec<Move>,
    /// The end of the simplest behaviour that is still a candidate, or was one before the failure.
    pub(super) tip: Option<MoveId>,
    /// The values of the code that were compared. Only a detailed run has them.
    pub(super) observations: Vec<Observation>,
    /// The current call of the code, or the one that has failed.
    pub(super) call: Call,
    pub(super) cause: Option<Cause>,
    /// Whether the run has left its thread behind. That can also happen in the drop after another failure.
    pub(super) has_hung: bool,
}

/// The time that the other tasks of a run's runtime get. Each pace hides bugs that the other shows.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Pace {
    /// They also run after `create` and after each action.
    #[default]
    Yielding,
    /// They run only while a call waits, and so fall behind.
    Hurried,
}

/// A *position* of a run: the set of states that explain it.
#[derive(Clone, Copy)]
pub(super) struct Visit {
    /// A fingerprint of the set.
    pub(super) key: u64,
    /// The state with the simplest explanation, in the graph of the run.
    pub(super) state: StateId,
    /// Number of actions that can be requested here.
    pub(super) requests: u32,
    /// The index of the request that came next; `None` also for a generated one.
    pub(super) chosen: Option<u32>,
}

pub(super) type MoveId = u32;

/// A step of the model that may explain a part of the run.
#[derive(Clone)]
pub(super) struct Move {
    /// The move before it; `None` at the initial state.
    pub(super) parent: Option<MoveId>,
    /// The action, if it is chosen or internal. [`Record::action_of`] also finds the others.
    pub(super) unrequested: Option<AnyAction>,
    /// The edge in the graph of the run; `None` for a request that an internal step has done already.
    pub(super) edge: Option<EdgeId>,
    pub(super) manner: Manner,
    /// Number of requests up to the one that it explains.
    pub(super) step: usize,
}

/// The relation of a move to the request.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Manner {
    Requested,
    Chosen,
    Internal,
    Refused,
    Ignored,
}

/// A value of the code.
#[derive(Clone)]
pub(super) struct Observation {
    /// Number of requests before it.
    pub(super) step: usize,
    /// The name of the comparison; `None` for a result.
    pub(super) name: Option<String>,
    /// The `Debug` text, on one line.
    pub(super) value: String,
}

/// A call of the code.
#[derive(Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Call {
    #[default]
    Create,
    Perform,
    /// The time in which only the code's own tasks and threads run.
    Background,
    Agree,
    Drop,
}

/// The reason why a run has failed.
#[derive(Clone)]
pub(super) enum Cause {
    Differs(Mismatch),
    Error(Error),
    Panic(Panicked),
    Hang(Duration),
    Fatal(Fatal),
    /// The code has not refused a forbidden action.
    Accepted,
    /// The model violates this invariant, in a state that its own check did not reach.
    Violates(&'static str),
    /// No candidate explains the code, for this reason, but internal steps beyond the boundary might.
    BeyondBoundary(Box<Cause>),
    /// Internal steps lead to more states than a run can follow.
    TooManyStates,
}

impl Cause {
    /// Returns the line that has panicked, or that has returned the error.
    pub(super) fn place(&self) -> Option<Place> {
        let (file, line) = match self {
            Self::Error(error) => error.place.map(|place| (place.file(), place.line() as usize))?,
            Self::Panic(panic) => line_in(panic.place.as_deref()?)?,
            Self::Fatal(fatal) => line_in(fatal.place.as_deref()?)?,
            _ => return None,
        };
        Some(Place { file: file.to_owned(), line: Some(line) })
    }
}

/// A panic that has failed a run.
#[derive(Clone)]
pub(super) struct Panicked {
    /// The message with its place, and any advice.
    pub(super) text: String,
    /// The file, line and column, if the panic hook has seen it.
    pub(super) place: Option<String>,
    /// The frames of the code, if the run is detailed and `RUST_BACKTRACE` asks for them.
    pub(super) backtrace: Option<String>,
    /// Whether another thread has panicked. That may come some steps after its cause.
    pub(super) is_in_thread: bool,
}

impl From<String> for Panicked {
    fn from(text: String) -> Self {
        Self { text, place: None, backtrace: None, is_in_thread: false }
    }
}

/// A failure that the process cannot survive.
#[derive(Clone, Serialize, Deserialize)]
pub struct Fatal {
    /// The way in which the code ends the process.
    pub kind: FatalKind,
    /// The details.
    pub message: String,
    /// The file, line and column of the last panic before it, if that is known.
    pub place: Option<String>,
}

/// A way to end the process. It is displayed as the words after "the code".
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum FatalKind {
    /// A call of `abort`, a signal, or a panic that cannot unwind.
    Abort,
    /// A call of `exit`.
    Exit,
    /// An allocation beyond the memory limit.
    OutOfMemory,
}

impl fmt::Display for FatalKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Abort => "aborts",
            Self::Exit => "exits",
            Self::OutOfMemory => "allocates without limit",
        })
    }
}

/// A comparison that no candidate has passed.
#[derive(Clone)]
pub(super) struct Mismatch {
    /// The name of the comparison; `None` for a result.
    pub(super) name: Option<String>,
    /// The code's value, as `{:#?}` writes it.
    pub(super) code: String,
    /// The candidates, each with the value that it expects if the comparison is an equality.
    pub(super) candidates: Vec<(Option<MoveId>, Option<String>)>,
}

impl Record {
    /// Makes room for this many steps.
    pub(super) fn reserve(&mut self, steps: usize) {
        self.requests.reserve(steps);
        self.visits.reserve(steps + 1);
        self.moves.reserve(steps);
    }

    pub(super) fn action_of<'a>(&'a self, taken: &'a Move) -> &'a AnyAction {
        taken.unrequested.as_ref().unwrap_or_else(|| &self.requests[taken.step - 1])
    }

    /// Returns the moves of a behaviour, from the last to the first.
    pub(super) fn moves_back_from(&self, tip: Option<MoveId>) -> impl Iterator<Item = &Move> {
        let get = |id: Option<MoveId>| id.map(|id| &self.moves[id as usize]);
        std::iter::successors(get(tip), move |later| get(later.parent))
    }

    /// Returns the state of the simplest behaviour after this many requests.
    pub(super) fn state_after(&self, model: &AnyModel, initial: &AnyState, requests: usize) -> AnyState {
        let last = std::iter::successors(self.tip, |&id| self.moves[id as usize].parent)
            .find(|&id| self.moves[id as usize].step <= requests);
        self.state_at(model, initial, last)
    }

    /// Returns the last state of a behaviour.
    pub(super) fn state_at(&self, model: &AnyModel, initial: &AnyState, tip: Option<MoveId>) -> AnyState {
        let moves: Vec<_> = self.moves_back_from(tip).collect();
        let mut state = initial.clone();
        for next in moves.into_iter().rev().filter(|next| !matches!(next.manner, Manner::Refused | Manner::Ignored)) {
            state = model.next_state(&state, self.action_of(next).clone()).expect("a model is deterministic");
        }
        state
    }

    /// Adds a value of the code. In the middle of a long run, only the start of each is kept.
    pub(super) fn observe(&mut self, name: Option<String>, value: String) {
        self.observations.push(Observation { step: self.requests.len(), name, value });
        if let Some(index) = self.observations.len().checked_sub(WHOLE_VALUES + 1).filter(|&it| it >= WHOLE_VALUES) {
            let old = &mut self.observations[index].value;
            *old = abridge(old, MAX_CHARACTERS);
        }
    }

    /// Returns whether no further run should follow. After a doubt at the boundary, others may still show a fault.
    pub(super) fn ends_search(&self) -> bool {
        !matches!(self.cause, None | Some(Cause::BeyondBoundary(_)))
    }
}

/// Number of values that are kept whole at each end of a run, and the length of the others.
const WHOLE_VALUES: usize = 400;
const MAX_CHARACTERS: usize = 200;
