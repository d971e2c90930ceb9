//! Progress of a search, and its observer.

use std::time::Duration;

/// Progress of a search.
#[derive(Clone, Copy, Debug)]
pub struct Progress {
    /// The current work, which decides what the counts mean.
    pub phase: Phase,
    /// Steps generated so far.
    pub generated: u64,
    /// Distinct states found so far.
    pub distinct: u64,
    /// Number of states found but not yet explored, if the engine reports it.
    pub queue: Option<u64>,
    /// The level that is being explored, the initial states being 1.
    pub depth: u64,
    /// Bytes that the process occupies now.
    pub memory: u64,
    /// Time since the search began.
    pub elapsed: Duration,
}

/// The work whose progress is reported. Runs, cases, walks, steps and events are counted as if they were states.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Phase {
    /// The search for states.
    States,
    /// The judging of liveness properties, after that search.
    Liveness,
    /// Random walks through a model.
    Walks,
    /// Runs of the code under test.
    Runs,
    /// Cases of concurrent code.
    Cases,
    /// Steps of a driver, or of the check of a history.
    Steps,
    /// The reading of a history.
    Events,
}

impl Phase {
    /// Returns its name in lower case.
    pub fn name(self) -> &'static str {
        match self {
            Self::States => "states",
            Self::Liveness => "liveness",
            Self::Walks => "walks",
            Self::Runs => "runs",
            Self::Cases => "cases",
            Self::Steps => "steps",
            Self::Events => "events",
        }
    }
}

/// Coverage and decided properties of a search so far.
#[derive(Clone, Debug, Default)]
pub struct Details {
    /// Number of steps of each kind of action, and of those that led to a new state.
    pub actions: Vec<(u64, u64)>,
    /// The claims that are decided, by name, each with whether it holds.
    pub decided: Vec<(&'static str, bool)>,
}

/// An observer that receives the progress of a search many times a second, and may stop it.
pub trait Watch: Sync {
    /// Called on the thread that drives the search.
    fn progress(&self, progress: &Progress);

    /// Called after [`Self::progress`], with a function that computes further details on demand.
    fn details(&self, details: &dyn Fn() -> Details) {
        let _ = details;
    }

    /// Returns whether the search must stop at once. Every thread calls it often, so it must be cheap. Once true, it
    /// must stay true.
    fn interrupted(&self) -> bool;
}

/// Ignores the progress, and never stops the search.
impl Watch for () {
    fn progress(&self, _: &Progress) {}

    fn interrupted(&self) -> bool {
        false
    }
}
