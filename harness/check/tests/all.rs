//! Tests of the search engines.
//!
//! These are optimised, and the search is compiled again for each type of model, which takes seconds. So they share the
//! types in `models`, and erase any other. Tests that search few states are in `harness/tests`.

mod actors;
mod automatic;
mod collisions;
mod depth_first;
mod heap_states;
mod imports;
mod large;
mod large_states;
mod models;
mod omitted;
mod prefixes;
mod shared_memory;
mod symmetry;

use proofmark_check::{
    AnyModel, Comparison, Identity, Options, Outcome, Progress, SearchStrategy, Traversal, Watch, check,
};
use proofmark_vocabulary::Describe;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;

/// Checks all properties of a model.
fn search<D: Describe>(model: &Arc<D>, options: &Options) -> Outcome {
    check(model, |_| true, options, &()).unwrap()
}

/// Erases the type of a model. The states of the result are on the heap.
fn erased(model: impl Describe) -> Arc<AnyModel> {
    Arc::new(AnyModel::new(Arc::new(model)))
}

fn threads(threads: usize) -> Options {
    Options { threads, ..Options::default() }
}

/// Returns the options for a search that ends at the first violation.
fn fail_fast(threads: usize) -> Options {
    Options { threads, fail_fast: true, ..Options::default() }
}

/// Returns the options for a search that keeps only fingerprints.
fn by_fingerprints(options: Options) -> Options {
    Options { identity: Identity::Fingerprints, ..options }
}

fn depth_first(options: Options) -> Options {
    Options { strategy: SearchStrategy::DepthFirst, ..options }
}

/// Returns the options of `check!`, without the turns that depend on time.
fn of_test(options: Options) -> Options {
    Options { is_test: true, strategy: SearchStrategy::BothWithoutTurns, ..options }
}

/// Returns the number of steps to the violation of the first property.
fn steps(outcome: &Outcome) -> Option<usize> {
    outcome.properties[0].counterexample().map(|found| found.steps.len() - 1)
}

/// Returns an outcome as text, without its duration and its method, in which searches with the same results may differ.
fn result(outcome: &Outcome) -> String {
    let without_method = Outcome {
        elapsed: Duration::ZERO,
        collision_probability: 0.0,
        comparison: Comparison::default(),
        traversal: Traversal::default(),
        favours_depth_first: false,
        ..outcome.clone()
    };
    format!("{without_method:?}")
}

/// Calls a function with the progress of a search, and stops the search once it returns true.
fn when(stops: impl Fn(&Progress) -> bool + Sync) -> impl Watch {
    struct When<F>(F, AtomicBool);

    impl<F: Fn(&Progress) -> bool + Sync> Watch for When<F> {
        fn progress(&self, progress: &Progress) {
            self.1.fetch_or(self.0(progress), Relaxed);
        }

        fn interrupted(&self) -> bool {
            self.1.load(Relaxed)
        }
    }

    When(stops, AtomicBool::new(false))
}
