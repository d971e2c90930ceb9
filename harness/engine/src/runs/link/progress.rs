//! The progress of a link's runs.

use proofmark_check::{Phase, Progress};
use std::time::Duration;

/// The progress of the runs. A [`Watch`](proofmark_check::Watch) gets it as a [`Progress`] of [`Phase::Runs`].
pub struct RunsProgress {
    /// Number of steps so far.
    pub steps: u64,
    pub(super) runs: u64,
    /// Number of steps that are known to remain.
    pub(super) remaining_steps: u64,
    pub(super) memory: u64,
    pub(super) elapsed: Duration,
}

impl RunsProgress {
    /// Returns `None` for the progress of the model's own search.
    pub fn of(progress: &Progress) -> Option<Self> {
        let &Progress { phase: Phase::Runs, generated, distinct, queue, memory, elapsed, .. } = progress else {
            return None;
        };
        Some(Self { steps: generated, runs: distinct, remaining_steps: queue.unwrap_or(0), memory, elapsed })
    }

    pub(super) fn for_watch(&self) -> Progress {
        let &Self { steps, runs, remaining_steps, memory, elapsed } = self;
        let queue = Some(remaining_steps);
        Progress { phase: Phase::Runs, generated: steps, distinct: runs, queue, depth: 0, memory, elapsed }
    }
}
