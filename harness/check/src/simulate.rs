//! Random simulation: seeded random walks through a model that is too large to search.
//!
//! Walks run in batches whose sizes are fixed. A walk depends only on the seed, its number, and the results of earlier
//! batches. Results are merged by sums, unions and the lowest walk number. So the outcome is the same with any number
//! of threads, and a larger count repeats the walks of a smaller one.

mod batch;
mod choice;
mod lasso;
mod minimise;
mod run;
mod sample;
mod trace;
mod walker;

pub(crate) use minimise::minimise;
pub use run::simulate;
pub(crate) use trace::Trace;

use crate::results::Outcome;
use serde::Serialize;

/// Seed, number and length of random walks.
#[non_exhaustive]
#[derive(Clone, Debug)]
pub struct Walks {
    /// Seed of all random choices.
    pub seed: u64,
    /// Number of walks. With `None`, they continue until [`crate::Options::timeout`] or an interruption.
    pub count: Option<u64>,
    /// Maximum number of states in a walk, the initial one included.
    pub length: u64,
    /// Whether a step to an equal state is taken if it changes the `Debug` text, and is not dropped as stuttering.
    pub(crate) compares_texts: bool,
}

impl Default for Walks {
    /// Seed 0, and 10,000 walks of 200 states.
    fn default() -> Self {
        Self { seed: 0, count: Some(10_000), length: 200, compares_texts: false }
    }
}

/// Result of a simulation.
#[non_exhaustive]
#[derive(Clone, Debug)]
pub struct Simulated {
    /// Findings and coverage. `cut` is never `None`, and `depth` is the number of states in the longest walk. After a
    /// collision in the first walks, the `Debug` text of states is part of their fingerprints. No violation depends on
    /// that, but the number of distinct states does.
    pub outcome: Outcome,
    /// Reason why the result is incomplete, as a clause.
    pub reason: String,
    /// Figures that only a simulation has.
    pub summary: Summary,
}

/// Figures of a simulation.
#[non_exhaustive]
#[derive(Clone, Debug, Serialize)]
pub struct Summary {
    /// The seed.
    pub seed: u64,
    /// Number of finished walks.
    pub walks: u64,
    /// Number of steps, stuttering steps included.
    pub steps: u64,
    /// Whether [`Outcome::distinct`] is an estimate. It is exact up to 2^20 states.
    pub distinct_is_estimate: bool,
    /// The violations, in the order of the model's properties.
    pub violations: Vec<Minimised>,
}

/// Origin of a counterexample, and its length before and after minimisation.
#[non_exhaustive]
#[derive(Clone, Debug, Serialize)]
pub struct Minimised {
    /// Name of the violated property.
    pub property: String,
    /// Number of the first walk that violated it, from 1.
    pub walk: u64,
    /// Number of steps as the walk found it.
    pub found_steps: u64,
    /// Number of steps after minimisation.
    pub steps: u64,
}
