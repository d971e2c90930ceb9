//! The search that tests choose has the results of the breadth-first one.

use crate::collisions::models::{Graph, Text};
use crate::depth_first::tree;
use proofmark_check::{AnyModel, Compared, Comparison, Options, Outcome, Settings, Traversal, check_with};
use std::sync::Arc;
use std::time::Duration;

/// Checks a graph in both ways, requires the same results, and returns the comparison of the automatic search.
#[track_caller]
fn agrees(graph: Graph, options: Options) -> Comparison {
    // The states of an erased model are on the heap.
    let model = Arc::new(AnyModel::new(Arc::new(graph)));
    let mut settings = Settings::from(options);
    let (expected, _) = check_with(&model, &|_| true, &settings, &()).unwrap();
    settings.chooses_search = true;
    let (found, comparison) = check_with(&model, &|_| true, &settings, &()).unwrap();

    let result = |outcome| format!("{:?}", Outcome { depth: 0, elapsed: Duration::ZERO, ..outcome });
    assert_eq!(result(found), result(expected));
    comparison
}

fn threads(threads: usize) -> Options {
    Options { threads, fail_fast: true, ..Options::default() }
}

#[test]
fn a_larger_model_is_searched_depth_first() {
    assert_eq!(agrees(Graph::square(40), threads(2)).traversal, Traversal::BreadthFirst);
    for goal in [None, Some(9_999)] {
        let comparison = agrees(Graph { goal, ..Graph::square(100) }, threads(2));
        assert_eq!((comparison.traversal, comparison.compared), (Traversal::DepthFirst, Compared::All));
    }
}

#[test]
fn the_search_is_breadth_first_where_the_order_matters() {
    let square = || Graph::square(100);
    for (graph, options) in [
        (Graph { bad: 7_050, ..square() }, threads(2)),
        (Graph { goal: Some(7_050), ..square() }, threads(2)),
        (Graph { text: Text::NoiseFrom(0), ..square() }, threads(2)),
        (square(), Options { max_states: Some(5_000), ..threads(2) }),
        (square(), Options { timeout: Some(Duration::from_hours(1)), ..threads(2) }),
    ] {
        assert_eq!(agrees(graph, options).traversal, Traversal::BreadthFirst);
    }
}

/// The depth-first search begins with the other half of the tree, and would never leave it.
#[test]
fn a_shallow_violation_in_a_huge_model_is_found() {
    assert_eq!(agrees(Graph { bad: 4_100, ..tree(1 << 60) }, threads(1)).traversal, Traversal::BreadthFirst);
}

#[test]
fn the_depth_first_search_continues_after_a_pause() {
    assert_eq!(agrees(tree(900_000), threads(2)).traversal, Traversal::DepthFirst);
}

#[test]
fn a_single_collision_in_a_small_search_is_noticed() {
    let graph = Graph { bad: 9_000, ..tree(10_000).hashing(|at| if at == 9_000 { 6_000 } else { at }) };
    assert!(agrees(graph, threads(2)).collision.is_some());
}

/// Number of states of a full binary tree that is too large to compare all of them.
const TREE: u64 = (1 << 17) - 1;

#[test]
fn a_single_collision_in_a_narrow_level_after_a_wide_one_is_noticed() {
    for count in [1, 3] {
        let graph = Graph::new(|at| match at {
            _ if at < TREE / 2 => vec![2 * at + 1, 2 * at + 2],
            ..TREE if at % 2_000 == 0 => vec![TREE + at],
            _ => Vec::new(),
        });
        let graph = graph.hashing(|at| if at == TREE + 80_000 { TREE + 100_000 } else { at });
        assert!(agrees(graph, threads(count)).collision.is_some());
    }
}

#[test]
fn a_single_collision_with_an_early_state_is_noticed() {
    for early in [0, 2] {
        let graph = tree(TREE).hashing(move |at| if at == 100_001 { early } else { at });
        assert!(agrees(graph, threads(2)).collision.is_some());
    }
}
