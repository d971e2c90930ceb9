//! The bounds and the limits of a search. Their defaults depend on the explorer.

use super::{Capabilities, Strategy};
use proofmark_base::limits::processors;
use std::time::Duration;

pub(crate) struct Options {
    pub max_calls: usize,
    pub max_threads: usize,
    pub preemptions: u8,
    pub max_branches: usize,
    pub random_scenarios: usize,
    pub random_calls: usize,
    pub runs: usize,
    pub seed: u64,
    pub processes: usize,
    pub time_limit: Duration,
    pub run_timeout: Duration,
    pub max_memory: Option<u64>,
    pub stated: Stated,
    /// Number of processors that this process may use.
    pub processors: usize,
}

/// The options that the user has set, where that matters beyond their values.
#[derive(Default)]
pub(crate) struct Stated {
    /// The scheduler then finishes that bound, whatever it costs.
    pub preemptions: bool,
    /// loom then tries that many interleavings beyond its bound.
    pub runs: bool,
    pub max_branches: bool,
}

impl Options {
    /// Returns the defaults for an explorer.
    pub(crate) fn new(capabilities: &Capabilities) -> Self {
        let is_exhaustive = capabilities.strategy == Strategy::Exhaustive;
        let processors = processors();
        Self {
            max_calls: 4,
            max_threads: 3,
            preemptions: 2,
            max_branches: if is_exhaustive { 5_000 } else { 100_000 },
            random_scenarios: if is_exhaustive { 0 } else { 100 },
            random_calls: 8,
            runs: 200,
            seed: 0,
            processes: (processors / capabilities.processors).max(1),
            time_limit: Duration::MAX,
            run_timeout: Duration::from_secs(20),
            max_memory: None,
            stated: Stated::default(),
            processors,
        }
    }

    /// Returns the number of interleavings that loom tries with one more preemption than its bound.
    pub(crate) fn runs_beyond_bound(&self) -> usize {
        if self.stated.runs { self.runs } else { 0 }
    }
}
