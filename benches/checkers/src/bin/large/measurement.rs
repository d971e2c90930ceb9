//! The result of one contender at one size.

use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The way that a run ended.
pub enum Outcome {
    Finished(Measurement),
    /// A peer was stopped. The measurement is that of its last progress report, if it made one.
    Stopped(Limit, Option<Measurement>),
    /// The contender did not run, for this reason.
    Skipped(&'static str),
}

/// The limit at which a peer was stopped.
#[derive(Clone, Copy)]
pub enum Limit {
    Time,
    Memory,
}

/// The work and the resources of a search. Memory and disk are peak values.
#[derive(Clone, Copy)]
pub struct Measurement {
    pub counts: Counts,
    pub elapsed: Duration,
    pub memory_bytes: u64,
    pub disk_bytes: u64,
    pub network_bytes: u64,
}

impl Measurement {
    /// Returns generated states per second. Unlike the rate of distinct states, it does not fall as duplicates become
    /// more frequent, so it also suits an unfinished search.
    pub fn rate(&self) -> f64 {
        self.counts.generated as f64 / self.elapsed.as_secs_f64()
    }
}

/// Numbers of states.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counts {
    /// Initial states and successors, including duplicates.
    pub generated: u64,
    pub distinct: u64,
}
