//! The depth-first search: its limits, and the cases in which it hands over to the breadth-first one. The harness
//! compares both on random models.

use crate::models::{Graph, Heavy, shuffled};
use crate::{by_fingerprints, depth_first, erased, fail_fast, steps, threads, when};
use proofmark_check::{Compared, Cut, Engine, Finding, Options, Outcome, Traversal, Watch, check, panics};
use proofmark_vocabulary::{Describe, Temporal};
use std::collections::HashSet;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

fn search<D: Describe>(model: &Arc<D>, options: Options) -> Outcome {
    crate::search(model, &depth_first(options))
}

fn watched(model: &Arc<Graph>, options: Options, watch: &dyn Watch) -> Outcome {
    check(model, |_| true, &depth_first(options), watch).unwrap()
}

#[test]
fn it_searches_breadth_first_where_it_must_and_says_why() {
    let live = Arc::new(Graph { goal: Some(8), ..Graph::square(3) });
    let square = Arc::new(Graph::square(3));
    let partial = Arc::new(Graph { hash_omits: Some("nothing"), ..Graph::square(3) });
    for (model, options, expected) in [
        (
            &live,
            Options { timeout: Some(Duration::from_secs(3_600)), ..threads(1) },
            Traversal::BreadthFirstForLiveness,
        ),
        (&partial, threads(1), Traversal::BreadthFirstForPartialHash),
        (&square, Options { max_depth: Some(9), ..threads(1) }, Traversal::BreadthFirstForDepthLimit),
        (&square, Options { engine: Engine::Stateright, ..threads(1) }, Traversal::BreadthFirstForEngine),
    ] {
        let outcome = search(model, options);
        assert_eq!((outcome.distinct, outcome.depth, outcome.traversal), (9, 5, expected));
    }
}

#[test]
fn a_limit_leaves_liveness_to_the_breadth_first_search() {
    let successors = |at| match at {
        1 => vec![1],
        0..1_000_000 => vec![2 * at + 1, 2 * at + 2],
        _ => vec![u64::MAX - 1],
    };
    let graph = Arc::new(Graph { goal: Some(u64::MAX - 1), ..Graph::new(successors) });
    let outcome = search(&graph, Options { max_states: Some(1_000), ..threads(1) });
    assert_eq!(outcome.traversal, Traversal::BreadthFirstForLiveness);
    assert!(outcome.properties[1].counterexample().is_some());
}

/// The search takes the last action first, and so counts for ever.
#[test]
fn a_violation_near_the_start_of_an_infinite_model_is_found() {
    let endless = Arc::new(Graph { bad: 3, ..Graph::new(|at| if at == 0 { vec![1, 4] } else { vec![at + 1] }) });
    let outcome = search(&endless, fail_fast(1));
    assert_eq!((steps(&outcome), outcome.traversal), (Some(3), Traversal::BreadthFirstAfterLongPath));
}

/// Each state claims to be larger than the one before it. A path of 100,000 such states would take 40 GB.
#[test]
fn so_it_is_if_the_states_grow() {
    let log = Graph { bad: 1, ..Graph::new(|at| if at % 2 == 0 { vec![at + 1, at + 2] } else { Vec::new() }) };
    let (model, counts) = Heavy { text: |at| 2 * at as usize, ..Heavy::new(log) }.counted();
    let outcome = search(&model, fail_fast(1));
    assert_eq!((steps(&outcome), outcome.traversal), (Some(1), Traversal::BreadthFirstAfterLongPath));
    assert!(counts.steps.load(Relaxed) < 50_000, "{counts:?}");
}

/// The breadth-first search reaches the twin of the bad state first, and its sample has dropped that long before.
#[test]
fn a_breadth_first_search_that_ends_without_the_violation_proves_nothing() {
    const SIDE: u64 = 600;
    let bad = (SIDE - 1) * SIDE + 300;
    let graph = Graph { bad, ..Graph::square(SIDE).hashing(move |at| if at == bad { 250 * SIDE + 251 } else { at }) };
    let outcome = search(&Arc::new(graph), by_fingerprints(threads(1)));
    assert_eq!((steps(&outcome), outcome.traversal), (Some(899), Traversal::DepthFirstCounterexample));
    assert!(outcome.cut.is_some() && outcome.comparison.unresolved.unwrap().contains("--exact"));
}

/// Counts to 30, and sets 30 bits that do not matter in any order. It lists its actions in a random order.
///
/// With `of_step`, the last step violates a property, and not the last state.
fn counter(of_step: bool) -> Graph {
    // The count is above the bits. An action is the number that it adds.
    const COUNT: u64 = 1 << 30;
    let graph = Graph::new(|at| {
        let unset = (0..30).map(|bit| 1 << bit).filter(|bit| at & bit == 0);
        shuffled(unset.chain((at / COUNT < 30).then_some(COUNT)))
    });
    graph.stepping(|at, action| Some(at + action)).claiming(move || {
        vec![if of_step {
            Temporal::step("below 30", |_: &Graph, _, _, after| after.value / COUNT < 30)
        } else {
            Temporal::always("below 30", |_: &Graph, at| at.value / COUNT < 30)
        }]
    })
}

#[test]
fn a_violation_beyond_the_reach_of_the_breadth_first_search_gets_a_shrunk_counterexample() {
    for (of_step, count) in [(false, 1), (true, 1), (false, 3)] {
        let options = Options { max_states: Some(20_000), ..threads(count) };
        let outcome = search_and_shrink(&Arc::new(counter(of_step)), &options);
        assert_eq!(
            (outcome.cut.clone(), outcome.traversal),
            (Some(Cut::States(20_000)), Traversal::DepthFirstCounterexample)
        );
        assert_eq!(steps(&outcome), Some(30));
    }
    let options = Options { max_states: Some(20_000), ..threads(1) };
    assert_eq!(steps(&search_and_shrink(&erased(counter(false)), &options)), Some(30));
}

/// Searches a [`counter`]. Shrinking stops after two seconds, so this repeats a search that may have run out of time.
fn search_and_shrink<D: Describe>(model: &Arc<D>, options: &Options) -> Outcome {
    let deadline = Instant::now() + Duration::from_secs(120);
    loop {
        let started = Instant::now();
        let outcome = search(model, options.clone());
        if steps(&outcome) <= Some(30) || started.elapsed() < Duration::from_secs(2) || started > deadline {
            return outcome;
        }
    }
}

#[test]
fn a_limit_makes_it_incomplete() {
    let huge = Arc::new(Graph::tree(1 << 60));
    let time = Duration::from_millis(30);
    for count in [1, 3] {
        for (options, patience, cut) in [
            (Options { max_states: Some(5_000), ..threads(count) }, u64::MAX, Cut::States(5_000)),
            (Options { timeout: Some(time), ..threads(count) }, u64::MAX, Cut::Timeout(time)),
            (Options { memory: Some(1), ..threads(count) }, u64::MAX, Cut::Memory(1)),
            (threads(count), 5_000, Cut::Interrupted),
        ] {
            let outcome = watched(&huge, options, &when(|now| now.distinct >= patience));
            assert!(matches!(outcome.properties[0].finding, Finding::Unknown));
            assert!(cut != Cut::States(5_000) || (5_000..5_010).contains(&outcome.distinct), "{}", outcome.distinct);
            assert_eq!((outcome.cut, outcome.traversal), (Some(cut), Traversal::DepthFirst));
        }
    }
}

#[test]
fn a_state_may_have_more_successors_than_the_visited_set_has_room_for() {
    let star =
        Arc::new(Graph::new(|at| if at < 3 { (0..50_000).map(|to| at * 30_000 + to).collect() } else { vec![] }));
    for count in [1, 4] {
        let outcome = search(&star, threads(count));
        assert_eq!((outcome.distinct, outcome.generated, outcome.cut), (110_000, 150_001, None));
    }
}

#[test]
fn each_thread_gets_work() {
    let seen = Arc::new(Mutex::new(HashSet::new()));
    let recorded = Arc::clone(&seen);
    let huge = Graph::tree(1 << 61).observing(move |_| {
        recorded.lock().unwrap().insert(std::thread::current().id());
    });
    let options = Options { timeout: Some(Duration::from_secs(60)), ..threads(3) };
    let all_have_worked = when(|_| seen.lock().unwrap().len() == 3);
    assert_eq!(watched(&Arc::new(huge), options, &all_have_worked).cut, Some(Cut::Interrupted));
}

/// One leaf in fifty has the hash of its sibling. The states of the erased model are on the heap, and fewer of those
/// are compared.
#[test]
fn collisions_in_a_large_search_are_noticed() {
    const SIZE: u64 = (1 << 18) - 1;
    let hashed = |at| if at > SIZE / 2 && at < 200_000 && at % 50 == 0 { at - 1 } else { at };
    let flat = search(&Arc::new(Graph::tree(SIZE).hashing(hashed)), by_fingerprints(threads(1)));
    let on_heap = search(&erased(Graph::tree(SIZE).hashing(hashed)), by_fingerprints(threads(3)));
    for outcome in [flat, on_heap] {
        assert_eq!((outcome.distinct, outcome.comparison.compared), (SIZE, Compared::All));
        assert!(outcome.comparison.collision.is_some() && outcome.traversal == Traversal::DepthFirst);
    }
    assert_eq!(search(&Arc::new(Graph::tree(SIZE)), by_fingerprints(threads(2))).comparison.compared, Compared::Sample);
}

#[test]
fn symmetry_reduces_the_states() {
    let graph = Arc::new(Graph { is_symmetric: true, ..Graph::random(3, 4_000) });
    let options = Options { symmetry: true, ..threads(2) };
    let expected = crate::search(&graph, &options);
    let found = search(&graph, options);
    assert_eq!((found.distinct, found.comparison.asymmetry), (expected.distinct, None));
    assert!((100..=2_000).contains(&found.distinct), "{}", found.distinct);
}

#[test]
fn a_model_that_is_not_deterministic_gets_no_verdict() {
    let added = AtomicU64::new(1);
    let fickle = Graph::new(|_| vec![0]).stepping(move |sum, _| (sum < 100).then(|| sum + added.fetch_add(1, Relaxed)));
    let text = panics::catch(|| search(&Arc::new(fickle), threads(1))).unwrap_err();
    assert!(text.contains("the model gives different results for the same state"), "{text}");
}
