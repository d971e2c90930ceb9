//! The options of a link's runs: those that the user sets, and the tactics of the search.

use std::path::PathBuf;
use std::time::Duration;

/// The options of the runs.
#[derive(Clone, Debug)]
pub struct Options {
    /// See `Driver::threads`.
    pub threads: usize,
    /// See `Driver::seed`.
    pub seed: u64,
    /// See `Driver::walk_steps`.
    pub walk_steps: Option<u64>,
    /// See `Driver::max_transitions`.
    pub max_transitions: u64,
    /// See `Driver::sample`.
    pub sample: Option<u64>,
    /// See `Driver::time_limit`.
    pub timeout: Option<Duration>,
    /// The further time in which a sample of crash points may reach its minimum. A user's limit leaves none.
    pub overtime: Duration,
    /// See `Driver::step_timeout`.
    pub step_timeout: Duration,
    /// See `Driver::pin_file`.
    pub pins: Vec<PathBuf>,
    /// See `Driver::child_process`.
    pub child_process: bool,
    /// Whether a shrunk run is repeated between lines that mark its output. Only a test may print those.
    pub marks_output: bool,
    pub(super) tactics: Tactics,
}

/// The shape of a search. The default suits steps that are cheap, and a tool that builds on the runs may replace it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Tactics {
    /// Number of steps that a run of the tour may take besides those for the model's depth.
    pub(super) tour_slack: usize,
    /// Number of walks with generated actions for each other one.
    pub(super) generated_walks: usize,
    /// The size and the depth of a graph from which some short walks come before the rest of it.
    pub(super) early_transitions: u64,
    pub(super) early_depth: u32,
    pub(super) without_tour: Walks,
    pub(super) paces: Paces,
    pub(super) kept: Kept,
}

/// The walks through a model that is too large for a tour.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Walks {
    /// They compute only the listed actions that they request.
    Lazy,
    /// They compute all actions, and prefer the transitions that earlier walks have not tried.
    Learning,
}

/// The [paces](super::record::Pace) that the runs of async code may have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Paces {
    Both,
    OnlyYielding,
}

/// The part of a passed run that the search keeps.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kept {
    /// Its positions, from which later runs are planned.
    Visits,
    /// Also its requests, which become a path of the outcome.
    Requests,
}

impl Options {
    /// Sets the time limit that a user has chosen.
    pub(crate) fn limit_time(&mut self, limit: Duration) {
        self.timeout = Some(limit);
        self.overtime = Duration::ZERO;
    }

    pub(super) fn new(threads: usize) -> Self {
        Self {
            threads,
            seed: 0,
            walk_steps: None,
            max_transitions: 1_000_000,
            sample: None,
            timeout: None,
            overtime: Duration::ZERO,
            step_timeout: Duration::from_secs(20),
            pins: Vec::new(),
            child_process: false,
            marks_output: false,
            tactics: DEFAULT_TACTICS,
        }
    }

    /// Returns the length of a tour's runs, if they need this many steps to reach their first new transition.
    pub(super) fn tour_length(&self, depth: usize) -> usize {
        2 * depth + self.tactics.tour_slack
    }

    /// Returns the number of transitions up to which the model is searched before the runs.
    pub(super) fn graph_limit(&self) -> u64 {
        // A small sample should not wait long for a large model.
        let of_sample = self.sample.map_or(u64::MAX, |steps| steps.saturating_mul(10).max(10_000));
        self.max_transitions.min(of_sample)
    }
}

const DEFAULT_TACTICS: Tactics = Tactics {
    tour_slack: 200,
    // Generated actions have far more states to reach.
    generated_walks: 3,
    early_transitions: 100_000,
    early_depth: 1_000,
    without_tour: Walks::Lazy,
    paces: Paces::Both,
    kept: Kept::Visits,
};
