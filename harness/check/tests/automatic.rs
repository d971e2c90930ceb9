//! The search of a test has the results of the breadth-first one, and reaches both shallow and deep bugs soon.

use crate::models::{Graph, Heavy, Text, shuffled};
use crate::{by_fingerprints, depth_first, erased, fail_fast, of_test, result, search, steps};
use proofmark_check::{Compared, Options, Outcome, SearchStrategy, Traversal};
use proofmark_vocabulary::Temporal;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

/// Checks a graph in both ways, requires the same results, and returns the outcome of the automatic search.
#[track_caller]
fn agrees(graph: Graph, options: Options) -> Outcome {
    let model = erased(graph);
    let options = of_test(options);
    let found = search(&model, &options);
    let expected = search(&model, &Options { strategy: SearchStrategy::BreadthFirst, ..options });
    assert_eq!(result(&Outcome { depth: expected.depth, ..found.clone() }), result(&expected));
    found
}

/// Searches a graph exactly as a test does.
fn search_in_turns(graph: Graph, threads: usize) -> Outcome {
    search(&erased(graph), &Options { strategy: SearchStrategy::Both, ..of_test(fail_fast(threads)) })
}

/// Searches a graph as a test does, but without turns.
fn search_as_test(graph: Graph, threads: usize) -> Outcome {
    search(&erased(graph), &of_test(fail_fast(threads)))
}

/// The side of a square whose states are too many for the sample of a search by fingerprints.
const SIDE: u64 = 280;

#[test]
fn only_a_small_model_is_finished_breadth_first() {
    for (side, options, traversal, compared) in [
        (45, fail_fast(2), Traversal::BreadthFirst, Compared::All),
        (50, fail_fast(2), Traversal::DepthFirst, Compared::All),
        (SIDE, fail_fast(2), Traversal::DepthFirst, Compared::All),
        (SIDE, by_fingerprints(fail_fast(2)), Traversal::DepthFirst, Compared::Sample),
    ] {
        for goal in [None, Some(side * side - 1)] {
            let outcome = agrees(Graph { goal, ..Graph::square(side) }, options.clone());
            assert_eq!((outcome.traversal, outcome.comparison.compared), (traversal, compared));
        }
    }
}

#[test]
fn random_graphs_have_the_same_counts() {
    for (seed, options) in [(2, fail_fast(1)), (3, fail_fast(3)), (3, by_fingerprints(fail_fast(2)))] {
        assert_eq!(agrees(Graph::random(seed, 130_000), options).traversal, Traversal::DepthFirst);
    }
}

/// The breadth-first search expands the end of the first row, and the depth-first one the step back there.
#[test]
fn a_loop_through_the_states_of_both_searches_is_found() {
    let square = Graph::square(SIDE).actions;
    let back = |at| (at == SIDE * SIDE - 2).then_some(SIDE - 3);
    let graph = Graph::new(move |at| square(at).into_iter().chain(back(at)).collect());
    let outcome = agrees(Graph { goal: Some(SIDE * SIDE - 1), ..graph }, fail_fast(2));
    assert_eq!(outcome.traversal, Traversal::BreadthFirst);
}

#[test]
fn the_search_is_breadth_first_where_the_order_matters() {
    let square = || Graph::square(SIDE);
    for (graph, options) in [
        (Graph { bad: SIDE * SIDE - 5, ..square() }, Options { fail_fast: false, ..fail_fast(2) }),
        (Graph { text: Text::NoiseFrom(0), ..square() }, fail_fast(2)),
        (square(), Options { max_states: Some(70_000), ..fail_fast(2) }),
        (square(), Options { timeout: Some(Duration::from_secs(3_600)), ..fail_fast(2) }),
    ] {
        assert_eq!(agrees(graph, options).traversal, Traversal::BreadthFirst);
    }
}

#[test]
fn each_collision_is_noticed() {
    const SIZE: u64 = 12_000;
    let mut random = fastrand::Rng::with_seed(1);
    // The breadth-first search has the first states, and the depth-first one ends with those on the left.
    let mut pairs = vec![(0, SIZE - 1), (3, 3_000), (1_900, 1_901), (4_095, 8_191), (8_191, 8_192), (9_000, 11_000)];
    pairs.extend((0..6).map(|_| (random.u64(..SIZE / 2), random.u64(SIZE / 2..SIZE))));

    for (one, other) in pairs {
        for count in [1, 3] {
            let graph = Graph::tree(SIZE).hashing(move |at| if at == other { one } else { at });
            let outcome = search_as_test(graph, count);
            assert!(
                outcome.distinct == SIZE && outcome.comparison.collision.is_some(),
                "{one} and {other}, {count} threads"
            );
        }
    }
}

/// Number of states of a tree with 40 levels.
const HUGE: u64 = (1 << 40) - 1;

/// Returns a binary tree that no search can finish. The depth-first search begins on the right.
fn huge_tree() -> Graph {
    let expanded = AtomicU64::new(0);
    Graph::tree(HUGE).observing(move |_| {
        let count = expanded.fetch_add(1, Relaxed);
        assert!(count < 20_000_000, "the search would fill the memory");

        // On a busy machine, the thread or the search that will find the bug may be far behind. Let it catch up.
        if count > 4_000_000 && count.is_multiple_of(64) {
            std::thread::sleep(Duration::from_millis(1));
        }
    })
}

/// Returns the number of states in the only counterexample, and the search that has found it.
fn violation(graph: Graph, count: usize) -> (usize, Traversal) {
    let outcome = search_in_turns(graph, count);
    let mut counterexamples = outcome.properties.iter().filter_map(|property| property.counterexample());
    (counterexamples.next().expect("a property is violated").steps.len(), outcome.traversal)
}

#[test]
fn a_shallow_bug_that_the_depth_first_search_would_never_reach_is_found() {
    for (bad, count) in [(4_100, 1), (67_000, 2), (150_000, 1)] {
        let states = (bad + 1_u64).ilog2() as usize + 1;
        assert_eq!(violation(Graph { bad, ..huge_tree() }, count), (states, Traversal::BreadthFirst));
    }
}

#[test]
fn a_deep_bug_that_the_breadth_first_search_would_never_reach_is_found() {
    for (leaves_before, count) in [(30_000, 1), (150_000, 1), (150_000, 3)] {
        let graph = Graph { bad: HUGE - 1 - leaves_before, ..huge_tree() };
        assert_eq!(violation(graph, count), (40, Traversal::DepthFirstCounterexample));
    }
}

#[test]
fn a_test_that_asks_for_a_depth_first_search_does_not_wait_for_a_shortest_counterexample() {
    let outcome = search(&erased(Graph { bad: HUGE - 1, ..huge_tree() }), &depth_first(of_test(fail_fast(1))));
    assert_eq!((steps(&outcome), outcome.traversal), (Some(39), Traversal::DepthFirstCounterexample));
}

#[test]
fn the_search_for_a_shortest_counterexample_ends_early_if_states_have_many_steps() {
    let tree = huge_tree().actions;
    let graph = Graph::new(move |at| [vec![at; 300], tree(at)].concat());
    let outcome = search_as_test(Graph { bad: HUGE - 1, ..graph }, 1);
    assert_eq!(outcome.traversal, Traversal::DepthFirstCounterexample);
    assert!(outcome.generated < 65_536 * 300, "{}", outcome.generated);
}

#[test]
fn a_deep_bug_that_shows_soon_is_reached_alike_by_any_number_of_threads() {
    let [one, four] = [1, 4].map(|count| {
        let outcome = search_as_test(Graph { bad: HUGE - 1_000, ..huge_tree() }, count);
        outcome.properties[0].counterexample().unwrap().clone()
    });
    assert_eq!(one, four);
}

#[test]
fn a_deep_dead_end_before_the_goal_is_found() {
    let outcome = search_as_test(Graph { goal: Some(HUGE), ..huge_tree() }, 1);
    let counterexample = outcome.properties[1].counterexample().unwrap();
    assert_eq!((counterexample.steps.len(), counterexample.back_to), (40, Some(39)));
    assert_eq!(outcome.traversal, Traversal::DepthFirstCounterexample);
}

/// Each path passes the goal, and then branches. The goal is a state of the breadth-first search, or of the other.
#[test]
fn a_dead_end_after_the_goal_is_no_violation() {
    for goal in [0, 10, 2_047, 2_048, 2_049, 3_000] {
        let successors = move |at: u64| match at.checked_sub(goal) {
            None => vec![at + 1],
            Some(index @ ..10_000) => vec![goal + 2 * index + 1, goal + 2 * index + 2],
            Some(_) => Vec::new(),
        };
        let outcome = agrees(Graph { goal: Some(goal), ..Graph::new(successors) }, fail_fast(3));
        assert_eq!(outcome.traversal, Traversal::DepthFirst);
    }
}

/// The pause uses up the first turn of the depth-first search, which has by then visited most of the random walks.
#[test]
fn a_model_of_ordinary_size_is_not_searched_breadth_first_too() {
    const SIDE: u64 = 220;
    let expanded = Arc::new(AtomicU64::new(0));
    let counter = Arc::clone(&expanded);
    let graph = Graph::square(SIDE).observing(move |_| {
        if counter.fetch_add(1, Relaxed) == 40_000 {
            std::thread::sleep(Duration::from_millis(150));
        }
    });

    assert_eq!(search_in_turns(graph, 1).distinct, SIDE * SIDE);
    // The first 2,048 states are computed twice.
    assert!(expanded.load(Relaxed) < SIDE * SIDE + 4_000, "{expanded:?}");
}

/// Returns a binary tree that lists its actions in a random order. It refines a specification that counts its steps.
fn shuffled_tree(size: u64) -> Graph {
    let children = Graph::tree(size).actions;
    Graph::new(move |at| shuffled(children(at))).claiming(move || {
        let is_inner = Temporal::always("is no leaf of the huge tree", |_: &Graph, at| at.value < HUGE / 2);
        vec![is_inner, Graph { kinds: &["step"], ..Graph::tree(size) }.refinement()]
    })
}

#[test]
fn a_refinement_counts_each_step_once() {
    let outcome = search_as_test(shuffled_tree(300_000), 2);
    assert_eq!((outcome.distinct, outcome.traversal), (300_000, Traversal::DepthFirst));
    assert_eq!(outcome.properties[1].witnessed, [("step", 299_999)]);
}

#[test]
fn a_deep_bug_is_found_if_the_order_of_actions_changes() {
    let outcome = search_as_test(shuffled_tree(HUGE), 1);
    assert_eq!((steps(&outcome), outcome.traversal), (Some(39), Traversal::DepthFirstCounterexample));
}

/// The tree is endless. Its deep states have 50 branches, and claim to be large. At a depth of 1,000, the waiting
/// states would take 5 GB, and the path only 100 MB.
#[test]
fn the_waiting_states_of_a_wide_model_do_not_fill_the_memory() {
    // A number is its depth times this, plus its place in the level.
    const LEVEL: u64 = 1 << 48;
    let greatest_depth = Arc::new(AtomicU64::new(0));
    let recorded = Arc::clone(&greatest_depth);
    let graph = Graph::new(move |at| {
        let depth = at / LEVEL;
        recorded.fetch_max(depth, Relaxed);
        let (branches, factor) = if depth > 20 { (50, 51) } else { (2, 2) };
        (1..=branches).map(|branch| (depth + 1) * LEVEL + (at % LEVEL * factor + branch) % LEVEL).collect()
    });
    let graph = Graph { bad: 16 * LEVEL + 70_000, ..graph };
    let (model, _) = Heavy { text: |at| if at / LEVEL > 20 { 50_000 } else { 0 }, ..Heavy::new(graph) }.counted();

    assert!(steps(&search(&model, &Options { strategy: SearchStrategy::Both, ..fail_fast(1) })).is_some());
    assert!((21..1_000).contains(&greatest_depth.load(Relaxed)), "{greatest_depth:?}");
}

/// Number of states of a full binary tree that is too large for the sample of a search by fingerprints.
const TREE: u64 = (1 << 18) - 1;

#[test]
fn a_single_collision_in_a_narrow_level_after_a_wide_one_is_noticed() {
    for count in [1, 3] {
        let graph = Graph::new(|at| match at {
            _ if at < TREE / 2 => vec![2 * at + 1, 2 * at + 2],
            ..TREE if at % 2_000 == 0 => vec![TREE + at],
            _ => Vec::new(),
        });
        let graph = graph.hashing(|at| if at == TREE + 180_000 { TREE + 200_000 } else { at });
        assert!(agrees(graph, by_fingerprints(fail_fast(count))).comparison.collision.is_some());
    }
}

#[test]
fn a_single_collision_with_an_early_state_is_noticed() {
    for early in [0, 2] {
        let graph = Graph::tree(TREE).hashing(move |at| if at == 200_001 { early } else { at });
        let outcome = search(&erased(graph), &by_fingerprints(of_test(fail_fast(2))));
        assert!(outcome.distinct == TREE && outcome.comparison.collision.is_some());
    }
}
