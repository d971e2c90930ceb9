//! States that own memory on the heap are costly to make and to copy, so a search does little of either.

use crate::models::{Counts, Graph, Heavy};
use crate::{by_fingerprints, erased, of_test, search, threads};
use proofmark_check::SearchStrategy::{self, BreadthFirst, DepthFirst};
use proofmark_check::{Options, panics};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// Returns a tree of so many numbers, in which each has `branches` children.
fn tree(size: u64, branches: u64) -> Heavy {
    Heavy::new(Graph::new(move |at| (at * branches + 1..size).take(branches as usize).collect()))
}

/// Searches a model of this size, and returns its counts.
fn counts(model: Heavy, size: u64, options: &Options) -> Arc<Counts> {
    let (model, counts) = model.counted();
    let outcome = search(&model, options);
    assert_eq!((outcome.distinct, outcome.cut), (size, None));
    counts
}

/// Returns the options for a search by fingerprints.
fn options(strategy: SearchStrategy) -> Options {
    by_fingerprints(Options { strategy, ..threads(1) })
}

/// A chain has the most levels, and a bushy tree the widest.
#[test]
fn a_search_copies_few_states_and_computes_few_twice() {
    for (branches, strategy) in
        [(1, BreadthFirst), (2, BreadthFirst), (30, BreadthFirst), (2, DepthFirst), (30, DepthFirst)]
    {
        let counts = counts(tree(200_000, branches), 200_000, &options(strategy));
        assert!((2_048..12_000).contains(&counts.copies.load(Relaxed)), "{counts:?} with {branches} branches");
        assert!(branches != 2 || counts.steps.load(Relaxed) < 210_000, "{counts:?}");
    }
}

/// Only the first 2,048 states or so are computed twice, and the table shares the others with the search.
#[test]
fn a_test_computes_each_state_once_and_copies_few() {
    for (size, count) in [(8_000, 1), (20_000, 3), (100_000, 1)] {
        let counts = counts(tree(size, 2), size, &of_test(threads(count)));
        assert!(counts.steps.load(Relaxed) < size + size / 20 + 4_000, "{counts:?} for {size} states");
        assert!(counts.copies.load(Relaxed) < size / 100 + 3_000, "{counts:?} for {size} states");
    }
}

#[test]
fn an_exact_search_keeps_large_families_without_copies() {
    let counts = counts(tree(168_421, 20), 168_421, &threads(2));
    assert!(counts.copies.load(Relaxed) < 100 && counts.steps.load(Relaxed) < 220_000, "{counts:?}");
}

/// The last level has 160,000 states, with 8,000 parents.
#[test]
fn a_large_family_is_kept_as_its_parent() {
    let most = counts(tree(168_421, 20), 168_421, &options(BreadthFirst)).most_states.load(Relaxed);
    assert!(most < 12_000, "{most}");
}

/// Each state may take 400 kB, of which 64 MiB hold 167. Nothing else keeps many in a depth-first search.
#[test]
fn the_sample_keeps_few_large_states() {
    let model = Heavy { text: |_| 50_000, ..tree(20_000, 2) };
    let most = counts(model, 20_000, &options(DepthFirst)).most_states.load(Relaxed);
    assert!(most < 400, "{most}");
}

#[test]
fn a_model_that_stops_being_deterministic_late_gets_no_verdict() {
    for strategy in [BreadthFirst, DepthFirst] {
        let unused = AtomicU64::new(400_000);
        let graph = Graph::tree(400_000)
            .stepping(move |at, child| Some(if at >= 50_000 { unused.fetch_add(1, Relaxed) } else { child }));
        let text = panics::catch(|| counts(Heavy::new(graph), 400_000, &options(strategy))).unwrap_err();
        assert!(text.contains("the model gives different results for the same state"), "{text}");
    }
}

#[test]
fn the_smaller_sample_notices_collisions_in_wide_and_in_narrow_levels() {
    const END: u64 = (1 << 18) - 1;
    let hashes: [fn(u64) -> u64; 2] = [|at| if at > 1 << 17 && at % 25 == 0 { at - 1 } else { at }, |at| at.min(END)];
    for hash in hashes {
        let model = erased(Graph::funnel().hashing(hash));
        let found = [1, 4].map(|count| search(&model, &by_fingerprints(threads(count))));
        assert_eq!(found[0].distinct, END + 2);
        assert_eq!(found[0].comparison, found[1].comparison);
    }
}
