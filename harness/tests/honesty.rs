//! Models on which Stateright's checker is wrong, with the results of both checkers.

use crate::common::{Graph, Toy, check_all, one_thread, property, verdict_of, violation};
use proofmark_check::panics::catch;
use proofmark_harness::check::{Cut, Engine, Finding, Options, Outcome, check};
use proofmark_vocabulary::{Adapted, Describe, Model, Plain, Property, Value};
use stateright::{Checker, Representative};
use std::hash::{Hash, Hasher};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::{Duration, Instant};

fn reaches_nine() -> Vec<Property<Graph>> {
    vec![Property::eventually("reaches 9", |_, &state| state == 9)]
}

/// Returns our counterexample for a model that Stateright passes: the states, and the start of the loop.
fn shown(model: &Graph) -> (Vec<u32>, Option<usize>) {
    let outcome = check_all(&Plain(model.clone()), &one_thread());
    assert_eq!(outcome.cut, None);
    let found = violation(&outcome, "reaches 9");
    let state = |value: &Value| match value {
        Value::Text(text) => text.parse().expect("a state is a number"),
        _ => panic!("a plain model's state is its text"),
    };
    (found.steps.iter().map(|step| state(&step.state)).collect(), found.back_to)
}

/// Stateright takes a state that it has seen before for no end of a path, so a cycle has none.
#[test]
fn eventually_is_false_on_a_cycle() {
    let model = Graph::of(&[(0, 1), (1, 2), (2, 1), (2, 9)], reaches_nine);
    model.clone().checker().spawn_bfs().join().assert_properties();
    model.clone().checker().spawn_dfs().join().assert_properties();

    assert_eq!(shown(&model), (vec![0, 1, 2, 1], Some(1)));
}

/// Stateright visits the join by the way that has met 9 and never again by the other.
#[test]
fn eventually_is_false_at_a_join() {
    let model = Graph::of(&[(0, 9), (0, 1), (9, 5), (1, 5)], reaches_nine);
    model.clone().checker().spawn_bfs().join().assert_properties();

    assert_eq!(shown(&model), (vec![0, 1, 5], Some(2)));
}

/// Counts up to `end`, and goes wrong late. With several branches, the numbers of a tree. A step takes `pause`.
fn counter(branches: u64, end: u64, pause: Duration) -> Toy<u64, u64> {
    let step = move |state: &u64, branch| {
        std::thread::sleep(pause);
        Some(state * branches + 1 + branch)
    };
    Toy::new(0, move |&state| (0..branches).filter(|_| state < end).collect(), step)
        .always("right", |_, &state| state != 1 << 40)
}

fn endless() -> Toy<u64, u64> {
    counter(1, u64::MAX, Duration::ZERO)
}

/// Both engines of ours say that they do not know.
fn assert_incomplete(model: &Toy<u64, u64>, options: &Options, cut: &Cut) {
    for engine in [Engine::Native, Engine::Stateright] {
        let outcome = check_all(&Plain(model.clone()), &Options { engine, ..options.clone() });
        assert_eq!(outcome.cut.as_ref(), Some(cut), "{engine:?}");
        assert!(matches!(property(&outcome, "right").finding, Finding::Unknown), "{engine:?}");
    }
}

#[test]
fn a_violation_beyond_the_depth_is_unknown() {
    endless().checker().target_max_depth(10).spawn_bfs().join().assert_properties();

    assert_incomplete(&endless(), &Options { max_depth: Some(10), ..one_thread() }, &Cut::Depth(10));
}

#[test]
fn a_violation_beyond_the_count_is_unknown() {
    endless().checker().target_state_count(10).spawn_bfs().join().assert_properties();

    assert_incomplete(&endless(), &Options { max_states: Some(10), ..one_thread() }, &Cut::States(10));
}

#[test]
fn a_violation_beyond_the_timeout_is_unknown() {
    let model = counter(2, u64::MAX, Duration::from_micros(10));
    let timeout = Duration::from_millis(100);
    model.clone().checker().threads(2).timeout(timeout).spawn_bfs().join().assert_properties();

    let options = Options { threads: 2, timeout: Some(timeout), ..Options::default() };
    assert_incomplete(&model, &options, &Cut::Timeout(timeout));
}

/// Stateright's one thread never asks whether the time is up: it asks only when it shares work.
#[test]
fn a_timeout_ends_a_search_by_one_thread() {
    let model = counter(1, 1500, Duration::from_micros(200));
    let timeout = Duration::from_millis(20);
    let started = Instant::now();
    let theirs = model.clone().checker().threads(1).timeout(timeout).spawn_bfs().join();
    assert_eq!(theirs.unique_state_count(), 1501);
    theirs.assert_properties();
    assert!(started.elapsed() > 10 * timeout);

    let outcome = check_all(&Plain(model.clone()), &Options { timeout: Some(timeout), ..one_thread() });
    assert_eq!(outcome.cut, Some(Cut::Timeout(timeout)));
    // The time suffices for 100 steps, and for fewer on a busy machine. One more may have begun.
    assert!(outcome.distinct <= 1 + 101, "{outcome:?}");
    assert_eq!(verdict_of(&outcome, "right"), "unknown");
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Places([u8; 4]);

impl Representative for Places {
    fn representative(&self) -> Self {
        let Places(mut places) = *self;
        places.sort_unstable();
        Places(places)
    }
}

/// Returns processes that each go from 0 to 2, none unlike another.
fn alike() -> Toy<Places, usize> {
    let advance = |&Places(mut places): &Places, process: usize| {
        places[process] += 1;
        (places[process] < 3).then_some(Places(places))
    };
    Toy::new(Places([0; 4]), |_| (0..4).collect(), advance)
        .always("not all at the end", |_, &Places(places)| places != [2; 4])
        .always("in range", |_, &Places(places)| places.iter().all(|&place| place < 3))
}

/// Three places for four processes: 81 states, and 15 orbits, one for each way to say how many are where.
#[test]
fn symmetry_holds_under_breadth_first() {
    assert_eq!(alike().checker().symmetry().spawn_bfs().join().unique_state_count(), 81);
    assert_eq!(alike().checker().symmetry().spawn_dfs().join().unique_state_count(), 15);

    let model = Arc::new(Adapted::new(alike()).symmetric());
    for threads in [1, 2] {
        let options = Options { symmetry: true, threads, ..Options::default() };
        let outcome = check(&model, |_| true, &options, &()).unwrap();
        assert_eq!((outcome.distinct, outcome.depth, outcome.cut.clone()), (15, 9, None));
        // A counterexample is a path of the model itself, not of representatives.
        let found = violation(&outcome, "not all at the end");
        let mut state = Places([0; 4]);
        for step in &found.steps[1..] {
            let mut next = (0..4).filter(|process| step.action == Some(model.action_in_words(process)));
            state = model.next_state(&state, next.next_back().expect("a process")).expect("a step");
            assert_eq!(step.state, model.value(&state));
        }
        assert_eq!((state, found.steps.len()), (Places([2; 4]), 9));
    }
    assert_eq!(check(&model, |_| true, &one_thread(), &()).unwrap().distinct, 81);
    let refused = Options { symmetry: true, engine: Engine::Stateright, ..one_thread() };
    assert!(check(&model, |_| true, &refused, &()).is_err());
}

/// Symmetry reduction loses the identities of processes, so it cannot judge liveness; and some models have no symmetry.
#[test]
fn symmetry_is_refused_where_it_is_unsound() {
    let options = Options { symmetry: true, ..one_thread() };
    let model = Plain(Graph::of(&[(0, 1)], reaches_nine));
    let refused = check(&Arc::new(model), |_| true, &options, &()).unwrap_err();
    assert!(refused.contains("no symmetry"), "{refused}");

    let ends = alike().eventually("ends", |_, &Places(places)| places == [2; 4]);
    let ends = Arc::new(Adapted::new(ends).symmetric());
    let refused = check(&ends, |_| true, &options, &()).unwrap_err();
    assert!(refused.contains("ends"), "{refused}");
    let chosen = check(&ends, |name| name != "ends", &options, &()).expect("no liveness property");
    assert_eq!(chosen.distinct, 15);
}

/// A model that is no function of its state, one way or another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fickle {
    /// Lists fewer actions when it is asked again.
    Actions,
    /// An action leads elsewhere when it is asked a third time: after it was found, and made again to be judged.
    Steps,
    /// An action is not enabled when it is asked again.
    Enabled,
    /// States that are not equal have the same hash.
    Hash,
}

struct Inconstant {
    how: Fickle,
    asked: AtomicU64,
}

#[derive(Clone, Debug, PartialEq)]
struct Count(u64, Fickle);

impl Hash for Count {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        (if self.1 == Fickle::Hash { self.0 / 2 } else { self.0 }).hash(hasher);
    }
}

impl Inconstant {
    /// Returns the number of earlier calls.
    fn asked(&self, how: Fickle) -> u64 {
        if self.how == how { self.asked.fetch_add(1, Relaxed) } else { 0 }
    }
}

impl Model for Inconstant {
    type State = Count;
    type Action = u64;

    fn init_states(&self) -> Vec<Count> {
        vec![Count(0, self.how)]
    }

    fn actions(&self, state: &Count, actions: &mut Vec<u64>) {
        match (self.how, state.0) {
            (Fickle::Hash, count) => actions.extend((count < 9).then_some(1)),
            (_, 0) => actions.extend(if self.asked(Fickle::Actions) == 0 { 1..10 } else { 1..3 }),
            _ => {}
        }
    }

    fn next_state(&self, state: &Count, by: u64) -> Option<Count> {
        let leads_astray = by == 4 && self.asked(Fickle::Steps) == 1;
        let stays = by == 4 && self.asked(Fickle::Enabled) == 1;
        (!stays).then(|| Count(if leads_astray { 100 } else { state.0 + by }, self.how))
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("never 100", |_, state: &Count| state.0 != 100),
            Property::eventually("some 1 or 9", |_, state: &Count| state.0 == 9 || state.1 != Fickle::Hash),
        ]
    }
}

/// A search by hashes alone finds a loop from 0 to 1.
#[test]
fn states_with_one_hash_close_no_loop() {
    let model = Arc::new(Plain(Inconstant { how: Fickle::Hash, asked: AtomicU64::new(0) }));
    let outcome = check(&model, |_| true, &one_thread(), &()).unwrap();
    assert_eq!(outcome.distinct, 10);
    assert!(outcome.properties.iter().all(|property| matches!(property.finding, Finding::Holds)));
}

/// The search recomputes states from actions, so a nondeterministic model gets no verdict.
#[test]
fn a_model_that_is_no_function_gets_no_verdict() {
    for (how, said) in [
        (Fickle::Actions, "an action is missing"),
        (Fickle::Steps, "an action leads to another state"),
        (Fickle::Enabled, "an action is no longer enabled"),
    ] {
        let model = Arc::new(Plain(Inconstant { how, asked: AtomicU64::new(0) }));
        let panic = std::panic::catch_unwind(|| check(&model, |_| true, &one_thread(), &())).expect_err("no verdict");
        let told = panic.downcast_ref::<String>().expect("a text");
        let expected = "the model gives different results for the same state, or its Hash and Eq disagree: ";
        assert!(told.starts_with(&format!("{expected}{said}\n")), "{how:?}: {told}");
        assert!(told.contains("\n  state: "), "{how:?}: {told}");
        assert_eq!(told.contains("\n  action: "), !matches!(how, Fickle::Actions), "{how:?}: {told}");
    }
}

/// Returns whether a check ends without a verdict because the model is not deterministic.
fn has_no_verdict(model: impl Describe, engine: Engine) -> bool {
    let ended = catch(|| check(&Arc::new(model), |_| true, &Options { engine, ..one_thread() }, &()));
    ended.is_err_and(|told| told.starts_with("the model gives different results for the same state"))
}

/// Our engine misses the state in its second search, and Stateright's the violation.
#[test]
fn a_state_that_is_not_found_again_is_no_verdict() {
    for engine in [Engine::Native, Engine::Stateright] {
        // It reaches the state 1 only the first time that it is asked.
        let calls = AtomicU64::new(0);
        let step = move |_: &u64, _: u64| Some(calls.fetch_add(1, Relaxed).min(1) + 1);
        let model = Toy::new(0, |&state| if state == 0 { vec![0] } else { Vec::new() }, step);
        assert!(has_no_verdict(Plain(model.always("never 1", |_, &state| state != 1)), engine), "{engine:?}");
    }
}

/// Stays in its only state. Its property fails only the first time that it is asked.
struct Flickering {
    is_liveness: bool,
    asked: AtomicU64,
}

impl Model for Flickering {
    type State = ();
    type Action = ();

    fn init_states(&self) -> Vec<()> {
        vec![()]
    }

    fn actions(&self, (): &(), _: &mut Vec<()>) {}

    fn next_state(&self, (): &(), (): ()) -> Option<()> {
        None
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let kind = if self.is_liveness { Property::eventually } else { Property::always };
        vec![kind("asked before", |model: &Self, ()| model.asked.fetch_add(1, Relaxed) > 0)]
    }
}

#[test]
fn a_violation_that_is_not_found_again_is_no_verdict() {
    for (engine, is_liveness) in [(Engine::Native, false), (Engine::Native, true), (Engine::Stateright, false)] {
        let model = Flickering { is_liveness, asked: AtomicU64::new(0) };
        assert!(has_no_verdict(Plain(model), engine), "{engine:?}, liveness: {is_liveness}");
    }
}

/// Reaches 3 through 1, or through 2, which is beyond its boundary. It lists these in reverse on one call.
fn detour(reversed_call: u64) -> Toy<u64, u64> {
    let calls = AtomicU64::new(0);
    let actions = move |state: &u64| match state {
        0 if calls.fetch_add(1, Relaxed) == reversed_call => vec![2, 1],
        0 => vec![1, 2],
        1 | 2 => vec![3],
        _ => Vec::new(),
    };
    Toy::new(0, actions, |_, to| Some(to)).within(|&state| state != 2).always("never 3", |_, &state| state != 3)
}

#[test]
fn a_trace_stays_within_the_boundary_whenever_the_order_of_actions_changes() {
    for engine in [Engine::Native, Engine::Stateright] {
        for reversed_call in 0..8 {
            let outcome = check_all(&Plain(detour(reversed_call)), &Options { engine, ..one_thread() });
            assert_eq!(actions(&outcome, "never 3"), ["1", "3"], "{engine:?}, call {reversed_call}");
        }
    }
}

/// Returns the actions of a property's counterexample.
fn actions<'a>(outcome: &'a Outcome, name: &str) -> Vec<&'a str> {
    violation(outcome, name).steps.iter().filter_map(|step| step.action.as_deref()).collect()
}

/// Stateright rebuilds a trace from the indices of its actions.
#[test]
fn both_engines_show_the_trace_of_a_model_whose_actions_change_their_order() {
    for engine in [Engine::Native, Engine::Stateright] {
        // It adds 1 to 20, of which only 7 and 9 are enabled, and lists them in another order each time.
        let calls = AtomicU64::new(0);
        let rotating = move |_: &u64| (calls.fetch_add(1, Relaxed)..).take(20).map(|by| by % 20 + 1).collect();
        let model = Toy::new(0, rotating, |&sum, by: u64| (sum < 40 && matches!(by, 7 | 9)).then_some(sum + by));
        let model = Plain(model.always("never 27", |_, &sum| sum != 27));
        let outcome = check_all(&model, &Options { engine, ..one_thread() });
        assert_eq!(actions(&outcome, "never 27"), ["9", "9", "9"], "{engine:?}");
    }
}
