//! The search of a test has the results of the breadth-first one, and reaches both shallow and deep bugs soon.

use crate::collisions::models::{Graph, Text};
use crate::depth_first::tree;
use crate::{by_fingerprints, without_method};
use proofmark_check::{AnyModel, Compared, Options, Outcome, Traversal, check};
use proofmark_vocabulary::{AnyRefinement, Describe, Divergence, Formula, Model, Plain, Property, Temporal, Value};
use std::collections::HashSet;
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering::Relaxed};
use std::time::Duration;

/// Checks a graph in both ways, requires the same results, and returns the outcome of the automatic search.
#[track_caller]
fn agrees(graph: Graph, options: Options) -> Outcome {
    // The states of an erased model are on the heap.
    let model = Arc::new(AnyModel::new(Arc::new(graph)));
    let mut options = of_test(options);
    let found = check(&model, |_| true, &options, &()).unwrap();
    options.chooses_search = false;
    let expected = check(&model, |_| true, &options, &()).unwrap();

    let result = |outcome| format!("{:?}", Outcome { depth: 0, collision_probability: 0.0, ..without_method(outcome) });
    assert_eq!(result(&found), result(&expected));
    found
}

/// Returns the options of `check!`, without the turns that depend on time.
pub(crate) fn of_test(options: Options) -> Options {
    Options { is_test: true, chooses_search: true, skips_turns: true, ..options }
}

/// Searches a graph exactly as a test does.
fn search_in_turns(graph: Graph, count: usize) -> Outcome {
    let mut options = of_test(threads(count));
    options.skips_turns = false;
    check(&Arc::new(AnyModel::new(Arc::new(graph))), |_| true, &options, &()).unwrap()
}

/// Searches an erased model as a test does.
fn search(model: impl Describe, count: usize) -> Outcome {
    check(&Arc::new(AnyModel::new(Arc::new(model))), |_| true, &of_test(threads(count)), &()).unwrap()
}

fn threads(threads: usize) -> Options {
    Options { threads, fail_fast: true, ..Options::default() }
}

/// The side of a square whose states are too many for the sample of a search by fingerprints.
const SIDE: u64 = 280;

#[test]
fn only_a_small_model_is_finished_breadth_first() {
    for (side, options, traversal, compared) in [
        (45, threads(2), Traversal::BreadthFirst, Compared::All),
        (50, threads(2), Traversal::DepthFirst, Compared::All),
        (SIDE, threads(2), Traversal::DepthFirst, Compared::All),
        (SIDE, by_fingerprints(threads(2)), Traversal::DepthFirst, Compared::Sample),
    ] {
        for goal in [None, Some(side * side - 1)] {
            let outcome = agrees(Graph { goal, ..Graph::square(side) }, options.clone());
            assert_eq!((outcome.traversal, outcome.comparison.compared), (traversal, compared));
        }
    }
}

#[test]
fn random_graphs_have_the_same_counts() {
    for (seed, options) in [(2, threads(1)), (3, threads(3)), (3, by_fingerprints(threads(2)))] {
        assert_eq!(agrees(Graph::random(seed, 130_000), options).traversal, Traversal::DepthFirst);
    }
}

/// The breadth-first search expands the end of the first row, and the depth-first one the step back there.
#[test]
fn a_loop_through_the_states_of_both_searches_is_found() {
    let square = Graph::square(SIDE).successors;
    let back = |at| (at == SIDE * SIDE - 2).then_some(SIDE - 3);
    let graph = Graph::new(move |at| square(at).into_iter().chain(back(at)).collect());
    let outcome = agrees(Graph { goal: Some(SIDE * SIDE - 1), ..graph }, threads(2));
    assert_eq!(outcome.traversal, Traversal::BreadthFirst);
}

#[test]
fn the_search_is_breadth_first_where_the_order_matters() {
    let square = || Graph::square(SIDE);
    for (graph, options) in [
        (Graph { bad: SIDE * SIDE - 5, ..square() }, Options { fail_fast: false, ..threads(2) }),
        (Graph { text: Text::NoiseFrom(0), ..square() }, threads(2)),
        (square(), Options { max_states: Some(70_000), ..threads(2) }),
        (square(), Options { timeout: Some(Duration::from_secs(3_600)), ..threads(2) }),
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
            let graph = tree(SIZE).hashing(move |at| if at == other { one } else { at });
            let outcome = search(graph, count);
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
    Graph::new(move |at| {
        let count = expanded.fetch_add(1, Relaxed);
        assert!(count < 20_000_000, "the search would fill the memory");

        // On a busy machine, the thread or the search that will find the bug may be far behind. Let it catch up.
        if count > 4_000_000 && count.is_multiple_of(64) {
            std::thread::sleep(Duration::from_millis(1));
        }
        if at < HUGE / 2 { vec![2 * at + 1, 2 * at + 2] } else { Vec::new() }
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
    let mut options = of_test(threads(1));
    options.depth_first = true;
    let model = Arc::new(AnyModel::new(Arc::new(Graph { bad: HUGE - 1, ..huge_tree() })));
    let outcome = check(&model, |_| true, &options, &()).unwrap();
    assert_eq!(outcome.properties[0].counterexample().unwrap().steps.len(), 40);
    assert_eq!(outcome.traversal, Traversal::DepthFirstCounterexample);
}

#[test]
fn the_search_for_a_shortest_counterexample_ends_early_if_states_have_many_steps() {
    let tree = huge_tree().successors;
    let graph = Graph::new(move |at| [vec![at; 300], tree(at)].concat());
    let outcome = search(Graph { bad: HUGE - 1, ..graph }, 1);
    assert_eq!(outcome.traversal, Traversal::DepthFirstCounterexample);
    assert!(outcome.generated < 65_536 * 300, "{}", outcome.generated);
}

#[test]
fn a_deep_bug_that_shows_soon_is_reached_alike_by_any_number_of_threads() {
    let [one, four] = [1, 4].map(|count| {
        let outcome = search(Graph { bad: HUGE - 1_000, ..huge_tree() }, count);
        outcome.properties[0].counterexample().unwrap().clone()
    });
    assert_eq!(one, four);
}

#[test]
fn a_deep_dead_end_before_the_goal_is_found() {
    let outcome = search(Graph { goal: Some(HUGE), ..huge_tree() }, 1);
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
        let outcome = agrees(Graph { goal: Some(goal), ..Graph::new(successors) }, threads(3));
        assert_eq!(outcome.traversal, Traversal::DepthFirst);
    }
}

/// The pause uses up the first turn of the depth-first search, which has by then visited the ends of all random walks.
#[test]
fn a_model_of_ordinary_size_is_not_searched_breadth_first_too() {
    const SIDE: u64 = 120;
    let expanded = Arc::new(AtomicU64::new(0));
    let counter = Arc::clone(&expanded);
    let square = Graph::square(SIDE).successors;
    let graph = Graph::new(move |at| {
        if counter.fetch_add(1, Relaxed) == 12_000 {
            std::thread::sleep(Duration::from_millis(150));
        }
        square(at)
    });

    assert_eq!(search_in_turns(graph, 1).distinct, SIDE * SIDE);
    // The first 2,048 states are computed twice.
    assert!(expanded.load(Relaxed) < SIDE * SIDE + 4_000, "{expanded:?}");
}

/// A binary tree that lists its actions in a random order. It refines a specification that counts its steps.
struct Shuffled {
    size: u64,
}

impl Model for Shuffled {
    type State = u64;
    type Action = u64;

    fn init_states(&self) -> Vec<u64> {
        vec![0]
    }

    fn actions(&self, state: &u64, actions: &mut Vec<u64>) {
        let children = [2 * state + 1, 2 * state + 2].into_iter().filter(|&child| child < self.size);
        actions.extend(children.collect::<HashSet<_>>());
    }

    fn next_state(&self, _: &u64, child: u64) -> Option<u64> {
        Some(child)
    }
}

impl Describe for Shuffled {
    fn action_kinds(&self) -> &'static [&'static str] {
        &[]
    }

    fn action_kind(&self, _: &u64) -> usize {
        0
    }

    fn action_in_words(&self, child: &u64) -> String {
        format!("to {child}")
    }

    fn value(&self, state: &u64) -> Value {
        Value::Text(state.to_string())
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        vec![
            Temporal::always("is no leaf of the huge tree", |_, &state| state < HUGE / 2),
            Temporal { name: "refines", formula: Formula::Refinement(Box::new(StepCounter(AtomicU64::new(0)))) },
        ]
    }
}

struct StepCounter(AtomicU64);

impl AnyRefinement<Shuffled> for StepCounter {
    fn initial(&self, _: &u64) -> Result<(), Divergence> {
        Ok(())
    }

    fn step(&self, _: &u64, _: &u64, _: &u64) -> Result<(), Divergence> {
        self.0.fetch_add(1, Relaxed);
        Ok(())
    }

    fn witnessed(&self) -> Vec<(&'static str, u64)> {
        vec![("step", self.0.load(Relaxed))]
    }
}

#[test]
fn a_refinement_counts_each_step_once() {
    let outcome = search(Shuffled { size: 300_000 }, 2);
    assert_eq!((outcome.distinct, outcome.traversal), (300_000, Traversal::DepthFirst));
    assert_eq!(outcome.properties[1].witnessed, [("step", 299_999)]);
}

#[test]
fn a_deep_bug_is_found_if_the_order_of_actions_changes() {
    let outcome = search(Shuffled { size: HUGE }, 1);
    let states = outcome.properties[0].counterexample().unwrap().steps.len();
    assert_eq!((states, outcome.traversal), (40, Traversal::DepthFirstCounterexample));
}

/// An endless tree with 50 branches at each deep state. It records the greatest depth that was expanded.
struct Wide(AtomicU32);

/// A state that claims to be large if it is deep.
#[derive(Clone, PartialEq, Hash)]
struct Node {
    depth: u32,
    number: Box<u64>,
}

impl fmt::Debug for Node {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.number, " ".repeat(if self.depth > 20 { 50_000 } else { 0 }))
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
        actions.extend(1..=if node.depth > 20 { 50 } else { 2 });
    }

    fn next_state(&self, node: &Node, branch: u64) -> Option<Node> {
        let branches = if node.depth > 20 { 51 } else { 2 };
        Some(Node { depth: node.depth + 1, number: Box::new(node.number.wrapping_mul(branches).wrapping_add(branch)) })
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("not this one", |_, node: &Node| *node.number != 70_000)]
    }
}

/// At a depth of 1,000, the waiting states would take 5 GB, and the path only 100 MB.
#[test]
fn the_waiting_states_of_a_wide_model_do_not_fill_the_memory() {
    let model = Arc::new(Plain(Wide(0.into())));
    let options = Options { chooses_search: true, ..threads(1) };
    let outcome = check(&model, |_| true, &options, &()).unwrap();
    assert!(outcome.properties[0].counterexample().is_some());
    let depth = model.0.0.load(Relaxed);
    assert!((21..1_000).contains(&depth), "{depth}");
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
        assert!(agrees(graph, by_fingerprints(threads(count))).comparison.collision.is_some());
    }
}

#[test]
fn a_single_collision_with_an_early_state_is_noticed() {
    for early in [0, 2] {
        let graph = tree(TREE).hashing(move |at| if at == 200_001 { early } else { at });
        let model = Arc::new(AnyModel::new(Arc::new(graph)));
        let outcome = check(&model, |_| true, &by_fingerprints(of_test(threads(2))), &()).unwrap();
        assert!(outcome.distinct == TREE && outcome.comparison.collision.is_some());
    }
}
