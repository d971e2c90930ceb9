//! The search that tests choose has the results of the breadth-first one.

use crate::collisions::models::{Graph, Text};
use crate::depth_first::tree;
use proofmark_check::{AnyModel, Compared, Comparison, Options, Outcome, Settings, Traversal, check_with};
use proofmark_vocabulary::{Model, Plain, Property};
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};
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
        (square(), Options { timeout: Some(Duration::from_secs(3_600)), ..threads(2) }),
    ] {
        assert_eq!(agrees(graph, options).traversal, Traversal::BreadthFirst);
    }
}

/// The depth-first search begins with the other half of the tree, and would never leave it.
#[test]
fn a_shallow_violation_in_a_huge_model_is_found() {
    assert_eq!(agrees(Graph { bad: 4_100, ..tree(1 << 60) }, threads(1)).traversal, Traversal::BreadthFirst);
}

/// An endless tree with 50 branches at each state. It records the greatest depth that was expanded.
struct Wide(AtomicU32);

/// A state that claims to be large if it is deep.
#[derive(Clone, PartialEq, Hash)]
struct Node {
    depth: u32,
    number: Box<u64>,
}

impl fmt::Debug for Node {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.number, " ".repeat(if self.depth > 5 { 50_000 } else { 0 }))
    }
}

impl Model for Wide {
    type State = Node;
    type Action = u64;

    fn init_states(&self) -> Vec<Node> {
        vec![Node { depth: 0, number: Box::new(0) }]
    }

    fn actions(&self, node: &Node, actions: &mut Vec<u64>) {
        self.0.fetch_max(node.depth, Relaxed);
        actions.extend(1..=50);
    }

    fn next_state(&self, node: &Node, branch: u64) -> Option<Node> {
        Some(Node { depth: node.depth + 1, number: Box::new(node.number.wrapping_mul(50).wrapping_add(branch)) })
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("not this one", |_, node: &Node| *node.number != 2_600)]
    }
}

/// At a depth of 1,000, the waiting states would take 5 GB, and the path only 100 MB.
#[test]
fn the_waiting_states_of_a_wide_model_do_not_fill_the_memory() {
    let model = Arc::new(Plain(Wide(0.into())));
    let mut settings = Settings::from(threads(1));
    settings.chooses_search = true;
    let (outcome, _) = check_with(&model, &|_| true, &settings, &()).unwrap();
    assert!(outcome.properties[0].counterexample().is_some());
    let depth = model.0.0.load(Relaxed);
    assert!((6..1_000).contains(&depth), "{depth}");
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
