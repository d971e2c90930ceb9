//! A property is judged even if it reads a variable that `==` omits.

use crate::models::Graph;
use crate::{depth_first, fail_fast, of_test, search, steps};
use proofmark_check::panics::catch;
use proofmark_check::{Finding, Options, Outcome};
use proofmark_vocabulary::Temporal;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// A number is its place in a square, plus this times a count that `Hash` and `==` omit.
const COUNT: u64 = 1 << 32;

/// Returns a walk through a square, which may also stand still. That adds to the count where `is_counted` holds for the
/// place. The count must not exceed `most`.
fn walk(side: u64, is_counted: fn(u64) -> bool, most: u64) -> Graph {
    let graph = Graph::new(move |_| vec![1, side, 0]).stepping(move |at, offset| {
        let place = at % COUNT;
        let is_inside = place + offset < side * side && place % side + offset % side < side;
        is_inside.then(|| at + offset + COUNT * u64::from(offset == 0 && is_counted(place)))
    });
    let is_few = move || vec![Temporal::always("few are counted", move |_: &Graph, at| at.value / COUNT <= most)];
    Graph { omitted: !(COUNT - 1), ..graph.claiming(is_few) }
}

/// Returns a walk that must not stand still at one distant place.
fn single() -> Graph {
    walk(300, |place| place == 170 * 300 + 250, 0)
}

/// Returns a walk that must not stand still 40 times at the start, which a random one would hardly do.
fn several() -> Graph {
    walk(4, |place| place == 0, 39)
}

/// Returns the outcomes of a breadth-first search, of a depth-first one and of a test's.
fn searches(graph: Graph) -> [Outcome; 3] {
    let model = Arc::new(graph);
    [fail_fast(2), depth_first(fail_fast(2)), of_test(fail_fast(2))].map(|options| search(&model, &options))
}

#[test]
fn a_single_violation_among_many_merged_states_is_found() {
    for outcome in searches(single()) {
        assert_eq!(steps(&outcome), Some(421));
    }
}

#[test]
fn so_is_one_that_needs_several_merged_states() {
    for outcome in [searches(several()), searches(Graph { hash_omits: Some("the count"), ..several() })].concat() {
        assert_eq!(steps(&outcome), Some(40));
    }
}

/// The first 2,000 or so states that differ in their count are within 22 steps.
#[test]
fn random_walks_go_deeper() {
    for outcome in searches(walk(30, |_| true, 29)) {
        assert_eq!(steps(&outcome), Some(30));
    }
}

#[test]
fn an_invariant_that_holds_is_tested_once_for_each_step() {
    static TESTS: AtomicU64 = AtomicU64::new(0);
    let counts_tests = || vec![Temporal::always("holds", |_, _| TESTS.fetch_add(1, Relaxed) < u64::MAX)];
    let model = Arc::new(walk(60, |_| false, 0).claiming(counts_tests));
    for options in [Options::default(), depth_first(Options::default())] {
        assert_eq!(search(&model, &options).generated, TESTS.swap(0, Relaxed));
    }
}

/// The violations have the depths 422 and 41.
#[test]
fn a_limit_on_the_depth_hides_only_the_violations_beyond_it() {
    for (walk, depth) in [(single(), 422), (several(), 41)] {
        let model = Arc::new(walk);
        let within = |depth| steps(&search(&model, &Options { max_depth: Some(depth), ..Options::default() }));
        assert_eq!([within(depth - 1), within(depth)], [None, Some(depth as usize - 1)]);
    }
}

#[test]
fn a_variable_that_no_property_needs_is_still_omitted() {
    for outcome in searches(walk(60, |_| true, u64::MAX)) {
        assert!(matches!(outcome.properties[0].finding, Finding::Holds));
        assert_eq!((outcome.distinct, outcome.cut), (3_600, None));
    }
}

/// The evidence from successors is kept apart, and in a second list if the search is close to its limit.
#[test]
fn a_violation_in_a_successor_that_is_not_found_again_is_no_verdict() {
    static TESTS: AtomicU64 = AtomicU64::new(0);
    let flickers =
        || vec![Temporal::always("tested before", |_: &Graph, at| at.value == 0 || TESTS.fetch_add(1, Relaxed) > 0)];
    let graph = Graph::new(|at| if at == 0 { vec![1; 3] } else { Vec::new() }).stepping(|_, to| Some(to));
    let model = Arc::new(graph.claiming(flickers));
    for max_states in [None, Some(3)] {
        TESTS.store(0, Relaxed);
        let message = catch(|| search(&model, &Options { max_states, ..Options::default() })).unwrap_err();
        assert!(message.starts_with("the model gives different results"), "{max_states:?}: {message}");
    }
}
