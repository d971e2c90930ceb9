//! A run as the search sees it: before it starts, while it goes on, and after its end.

use super::candidates::Doubts;
use super::graph::StateId;
use super::inbox::Inbox;
use super::kinds::Kind;
use super::moves::Moves;
use super::plan::Plan;
use super::record::{Fatal, Pace, Record};
use proofmark_base::lock;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock};

/// A run that is to be done.
#[derive(Clone)]
pub(super) struct Job {
    pub(super) initial: StateId,
    pub(super) plan: Plan,
    pub(super) seed: u64,
    pub(super) mode: Mode,
    pub(super) pace: Pace,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Mode {
    Search,
    /// Also compares the code with unrelated states.
    Decoys,
    /// Also records the compared values and backtraces.
    Detailed,
}

/// The part of a run that the supervising thread reads. It has a cache line of its own, since each step writes to it.
#[derive(Default)]
#[repr(align(128))]
pub(super) struct Monitor {
    /// The record of the current run. It is never locked during a call of the code.
    pub(super) record: Mutex<Record>,
    /// The panics of the current run.
    inbox: Mutex<Option<Arc<Inbox>>>,
    /// The way in which the code has ended a simulated process, and with that the work of this thread.
    pub(super) death: OnceLock<Fatal>,
    /// Number of calls of the code, and of steps, in all runs of this thread.
    pub(super) calls: Counter,
    pub(super) steps: Counter,
}

/// A number that any thread may read. Only the thread of the current run changes it, which needs no atomic addition.
#[derive(Default)]
pub(super) struct Counter(AtomicU64);

/// A run that has ended.
#[derive(Default)]
pub(super) struct Finished {
    /// The record. After a run of the search has passed, it has only what the tactics keep.
    pub(super) record: Record,
    pub(super) steps: u64,
    /// The keys of the transitions of the simplest behaviour that explains the run.
    pub(super) taken: Vec<u64>,
    /// The moves of that behaviour, for each kind of the run's graph.
    pub(super) moves: Vec<Moves>,
    /// The kinds of the run's graph, if it had one of its own.
    pub(super) own_kinds: Option<Vec<Kind>>,
    /// Whether the tour must not try to reach its positions.
    pub(super) is_off_tour: bool,
    pub(super) doubts: Doubts,
    /// Whether a result was checked or a state rejected.
    pub(super) is_selective: bool,
    /// Whether the comparisons have ruled out the initial state, before or after some request.
    pub(super) has_left_initial: bool,
    /// The indices of its job and its worker.
    pub(super) job: usize,
    pub(super) worker: usize,
    /// Number of the process's stray panics at its end.
    pub(super) strays: u64,
}

impl Monitor {
    pub(super) fn inbox(&self) -> MutexGuard<'_, Option<Arc<Inbox>>> {
        lock(&self.inbox)
    }

    pub(super) fn record(&self) -> MutexGuard<'_, Record> {
        lock(&self.record)
    }
}

impl Counter {
    pub(super) fn get(&self) -> u64 {
        self.0.load(Relaxed)
    }

    pub(super) fn increment(&self) {
        self.0.store(self.0.load(Relaxed) + 1, Relaxed);
    }
}
