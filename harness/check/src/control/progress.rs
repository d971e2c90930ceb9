//! Progress of a search, and its observer.

use std::time::Duration;

/// Progress of a search.
#[derive(Clone, Copy, Debug)]
pub struct Progress {
    /// Current phase: `"states"` while exploring, then `"liveness"`; `"runs"` of the simulator and `"cases"` of
    /// concurrent code, which are counted as if they were states.
    pub phase: &'static str,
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
