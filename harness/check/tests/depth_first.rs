//! The depth-first search: its limits, and the cases in which it hands over to the breadth-first one. The harness
//! compares both on random models.

use crate::by_fingerprints;
use crate::collisions::models::Graph;
use proofmark_check::{
    AnyModel, Compared, Cut, Engine, Finding, Options, Outcome, Progress, Traversal, Watch, check, panics,
};
use proofmark_vocabulary::{Describe, Formula, Model, Plain, Property, Temporal, Value};
use std::collections::HashSet;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::thread::ThreadId;
use std::time::{Duration, Instant};

pub(crate) fn search<D: Describe>(model: &Arc<D>, options: Options) -> Outcome {
    watched(model, options, &())
}

fn watched<D: Describe>(model: &Arc<D>, options: Options, watch: &dyn Watch) -> Outcome {
    let options = Options { depth_first: true, ..options };
    check(model, |_| true, &options, watch).unwrap()
}

fn threads(threads: usize) -> Options {
    Options { threads, ..Options::default() }
}

fn steps(outcome: &Outcome) -> Option<usize> {
    outcome.properties[0].counterexample().map(|found| found.steps.len() - 1)
}

/// Returns a binary tree of so many numbers.
pub(crate) fn tree(size: u64) -> Graph {
    Graph::new(move |at| [2 * at + 1, 2 * at + 2].into_iter().filter(|&child| child < size).collect())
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
    let outcome = search(&endless, Options { fail_fast: true, ..threads(1) });
    assert_eq!((steps(&outcome), outcome.traversal), (Some(3), Traversal::BreadthFirstAfterLongPath));
}

/// A log that grows for ever, unless it is closed.
struct Log;

impl Model for Log {
    type State = (bool, Vec<u64>);
    /// Whether an entry is appended.
    type Action = bool;

    fn init_states(&self) -> Vec<Self::State> {
        vec![(true, Vec::new())]
    }

    fn actions(&self, _: &Self::State, actions: &mut Vec<bool>) {
        actions.extend([false, true]);
    }

    fn next_state(&self, (is_open, log): &Self::State, appends: bool) -> Option<Self::State> {
        is_open.then(|| (appends, [log, &[u64::MAX][..]].concat()))
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("is open", |_, (is_open, _)| *is_open)]
    }
}

/// A path of 100,000 such states would take 40 GB.
#[test]
fn so_it_is_if_the_states_grow() {
    let outcome = search(&Arc::new(Plain(Log)), Options { fail_fast: true, ..threads(1) });
    assert_eq!((steps(&outcome), outcome.traversal), (Some(1), Traversal::BreadthFirstAfterLongPath));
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

/// Counts to 30, and sets 30 bits in any order. It lists its actions in a random order.
#[derive(Clone, Copy)]
struct Counter {
    /// Whether the last step violates a property, and not the last state.
    of_step: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Action {
    Count,
    Flip(u8),
}

impl Model for Counter {
    /// The count, and some bits that do not matter.
    type State = (u8, u32);
    type Action = Action;

    fn init_states(&self) -> Vec<(u8, u32)> {
        vec![(0, 0)]
    }

    fn actions(&self, &(count, bits): &(u8, u32), actions: &mut Vec<Action>) {
        let flips = (0..30).filter(|bit| bits >> bit & 1 == 0).map(Action::Flip);
        actions.extend(flips.chain((count < 30).then_some(Action::Count)).collect::<HashSet<_>>());
    }

    fn next_state(&self, &(count, bits): &(u8, u32), action: Action) -> Option<(u8, u32)> {
        Some(match action {
            Action::Count => (count + 1, bits),
            Action::Flip(bit) => (count, bits | 1 << bit),
        })
    }
}

impl Describe for Counter {
    fn action_kinds(&self) -> &'static [&'static str] {
        &[]
    }

    fn action_kind(&self, _: &Action) -> usize {
        0
    }

    fn action_in_words(&self, action: &Action) -> String {
        format!("{action:?}")
    }

    fn value(&self, state: &(u8, u32)) -> Value {
        Value::Text(format!("{state:?}"))
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        let formula = if self.of_step {
            Formula::Step(Box::new(|_: &Self, _: &(u8, u32), _: &Action, after: &(u8, u32)| after.0 < 30))
        } else {
            Formula::Always(Box::new(|_: &Self, state: &(u8, u32)| state.0 < 30))
        };
        vec![Temporal { name: "below 30", formula }]
    }
}

#[test]
fn a_violation_beyond_the_reach_of_the_breadth_first_search_gets_a_shrunk_counterexample() {
    for (of_step, count) in [(false, 1), (true, 1), (false, 3)] {
        let options = Options { max_states: Some(20_000), ..threads(count) };
        let outcome = search_and_shrink(&Arc::new(Counter { of_step }), &options);
        assert_eq!(
            (outcome.cut.clone(), outcome.traversal),
            (Some(Cut::States(20_000)), Traversal::DepthFirstCounterexample)
        );
        assert_eq!(steps(&outcome), Some(30));
    }
    let erased = Arc::new(AnyModel::new(Arc::new(Counter { of_step: false })));
    assert_eq!(steps(&search_and_shrink(&erased, &Options { max_states: Some(20_000), ..threads(1) })), Some(30));
}

/// Searches a [`Counter`]. Shrinking stops after two seconds, so this repeats a search that may have run out of time.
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
    /// Interrupts a search once it has reported so many states.
    struct Impatient(AtomicU64, u64);

    impl Watch for Impatient {
        fn progress(&self, progress: &Progress) {
            self.0.store(progress.distinct, Relaxed);
        }

        fn interrupted(&self) -> bool {
            self.0.load(Relaxed) >= self.1
        }
    }

    let huge = Arc::new(tree(1 << 60));
    let time = Duration::from_millis(30);
    for count in [1, 3] {
        for (options, patience, cut) in [
            (Options { max_states: Some(5_000), ..threads(count) }, u64::MAX, Cut::States(5_000)),
            (Options { timeout: Some(time), ..threads(count) }, u64::MAX, Cut::Timeout(time)),
            (Options { memory: Some(1), ..threads(count) }, u64::MAX, Cut::Memory(1)),
            (threads(count), 5_000, Cut::Interrupted),
        ] {
            let outcome = watched(&huge, options, &Impatient(AtomicU64::new(0), patience));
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
    /// Ends a search once three threads have expanded states.
    struct Threads(Mutex<HashSet<ThreadId>>);

    impl Watch for Threads {
        fn progress(&self, _: &Progress) {}

        fn interrupted(&self) -> bool {
            self.0.lock().unwrap().len() == 3
        }
    }

    let seen = Arc::new(Threads(Mutex::default()));
    let recorded = Arc::clone(&seen);
    let huge = Graph::new(move |at| {
        recorded.0.lock().unwrap().insert(std::thread::current().id());
        if at < 1 << 60 { vec![2 * at + 1, 2 * at + 2] } else { Vec::new() }
    });
    let options = Options { timeout: Some(Duration::from_secs(60)), ..threads(3) };
    assert_eq!(watched(&Arc::new(huge), options, seen.as_ref()).cut, Some(Cut::Interrupted));
}

/// One leaf in fifty has the hash of its sibling. The states of the erased model are on the heap, and fewer of those
/// are compared.
#[test]
fn collisions_in_a_large_search_are_noticed() {
    const SIZE: u64 = (1 << 18) - 1;
    let graph =
        Arc::new(tree(SIZE).hashing(|at| if at > SIZE / 2 && at < 200_000 && at % 50 == 0 { at - 1 } else { at }));
    let erased = Arc::new(AnyModel::new(Arc::clone(&graph)));
    for outcome in [search(&graph, by_fingerprints(threads(1))), search(&erased, by_fingerprints(threads(3)))] {
        assert_eq!((outcome.distinct, outcome.comparison.compared), (SIZE, Compared::All));
        assert!(outcome.comparison.collision.is_some() && outcome.traversal == Traversal::DepthFirst);
    }
    assert_eq!(search(&Arc::new(tree(SIZE)), by_fingerprints(threads(2))).comparison.compared, Compared::Sample);
}

#[test]
fn symmetry_reduces_the_states() {
    let graph = Arc::new(Graph { is_symmetric: true, ..Graph::random(3, 4_000) });
    let options = Options { symmetry: true, ..threads(2) };
    let expected = check(&graph, |_| true, &options, &()).unwrap();
    let found = search(&graph, options);
    assert_eq!((found.distinct, found.comparison.asymmetry), (expected.distinct, None));
    assert!((100..=2_000).contains(&found.distinct), "{}", found.distinct);
}

/// Each step adds another number.
struct Fickle(AtomicU64);

impl Model for Fickle {
    type State = u64;
    type Action = ();

    fn init_states(&self) -> Vec<u64> {
        vec![0]
    }

    fn actions(&self, _: &u64, actions: &mut Vec<()>) {
        actions.push(());
    }

    fn next_state(&self, sum: &u64, (): ()) -> Option<u64> {
        (*sum < 100).then(|| sum + self.0.fetch_add(1, Relaxed))
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("anything", |_, _| true)]
    }
}

#[test]
fn a_model_that_is_not_deterministic_gets_no_verdict() {
    let text = panics::catch(|| search(&Arc::new(Plain(Fickle(AtomicU64::new(1)))), threads(1))).unwrap_err();
    assert!(text.contains("the model gives different results for the same state"), "{text}");
}
