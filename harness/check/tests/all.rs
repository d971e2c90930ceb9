//! Tests of the search engines.
//!
//! These are optimised, which takes seconds for each model. Tests that search few states are in `harness/tests`.

mod actors;
mod automatic;
mod collisions;
mod depth_first;
mod heap_states;
mod imports;
mod large;
mod large_states;
mod omitted;
mod prefixes;
mod shared_memory;
mod symmetry;

use proofmark_check::{Comparison, Identity, Options, Outcome, Traversal};
use std::time::Duration;

/// Returns the options for a search that keeps only fingerprints.
fn by_fingerprints(options: Options) -> Options {
    Options { identity: Identity::Fingerprints, ..options }
}

/// Returns an outcome without its duration and its method, in which searches with the same results may differ.
fn without_method(outcome: &Outcome) -> Outcome {
    Outcome {
        elapsed: Duration::ZERO,
        comparison: Comparison::default(),
        traversal: Traversal::default(),
        favours_depth_first: false,
        ..outcome.clone()
    }
}
