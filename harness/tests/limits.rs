//! A search that was cut says so, never says more than it knows, and still tells the violations that it saw.

use crate::common::random::{graphs, of_behaviours, of_states_and_steps};
use crate::common::{Claim, Graph, NAMES, Toy, check_all, check_watched, naive, one_thread, property, verdict_of};
use proofmark_harness::check::{Cut, Engine, Options, Outcome, Phase, Progress, Watch, check};
use proofmark_harness::memory;
use proofmark_vocabulary::Plain;
use proptest::prelude::*;
use stateright::Expectation;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

/// Interrupts once it was asked so often, or once a phase begins.
#[derive(Default)]
struct Impatient {
    patience: u64,
    asked: AtomicU64,
    phase: Option<Phase>,
}

impl Watch for Impatient {
    fn progress(&self, progress: &Progress) {
        if self.phase == Some(progress.phase) {
            self.asked.store(u64::MAX / 2, Relaxed);
        }
    }

    fn interrupted(&self) -> bool {
        self.asked.fetch_add(1, Relaxed) >= self.patience
    }
}

/// A limit on the search of a small graph.
#[derive(Clone, Copy, Debug)]
enum Limit {
    Depth(u64),
    States(u64),
    Patience(u64),
}

fn limits() -> impl Strategy<Value = Limit> {
    prop_oneof![
        (0..6_u64).prop_map(Limit::Depth),
        (0..12_u64).prop_map(Limit::States),
        (0..40_u64).prop_map(Limit::Patience)
    ]
}

fn limited(graph: &Graph, limit: Limit, options: Options) -> Outcome {
    match limit {
        Limit::Depth(depth) => check_all(graph, &Options { max_depth: Some(depth), ..options }),
        Limit::States(states) => check_all(graph, &Options { max_states: Some(states), ..options }),
        Limit::Patience(patience) => check_watched(graph, &options, &Impatient { patience, ..Impatient::default() }),
    }
}

/// Asserts that each property's finding is true of the whole graph, or unknown.
fn assert_honest(graph: &Graph, outcome: &Outcome, limit: Limit) -> Result<(), TestCaseError> {
    let explored = naive::explore(graph);
    let states = explored.order.len() as u64;
    prop_assert!(outcome.cut.is_some() || outcome.distinct == states, "{:?} of {states} states", outcome.distinct);
    match (limit, &outcome.cut) {
        (_, None) => {}
        (Limit::Depth(depth), cut) => {
            prop_assert_eq!(cut, &Some(Cut::Depth(depth)));
            prop_assert!(outcome.depth <= depth.max(1));
        }
        (Limit::States(most), cut) => {
            prop_assert_eq!(cut, &Some(Cut::States(most)));
            prop_assert_eq!(outcome.distinct, most.max(1).min(states));
        }
        (Limit::Patience(_), cut) => prop_assert_eq!(cut, &Some(Cut::Interrupted)),
    }
    let seen: Vec<_> = explored.order.iter().take(outcome.distinct as usize).copied().collect();
    for (name, claim) in NAMES.into_iter().zip(&graph.claims) {
        let is_of_behaviours =
            !matches!(claim, Claim::Always(_) | Claim::Can(_) | Claim::Step { .. } | Claim::Refines(_));
        let evidence = if is_of_behaviours {
            naive::nearest_violation(graph, &explored, claim)
        } else {
            naive::first_evidence(graph, &explored, claim)
        };
        let verdict = verdict_of(outcome, name);
        match (verdict, claim) {
            ("holds", Claim::Can(_)) | ("violated", _) => prop_assert!(evidence.is_some(), "{:?}", claim),
            // The search may be complete, and the interrupt come while a later claim is judged.
            ("holds" | "unmet", _) if is_of_behaviours && outcome.cut == Some(Cut::Interrupted) => {
                prop_assert!(outcome.distinct == states && evidence.is_none(), "{:?}", claim);
                prop_assert_eq!(verdict == "holds", naive::is_tested(graph, &explored, claim));
                prop_assert!(verdict == "unmet" || !naive::is_out_of_reach(graph, &explored, claim));
            }
            ("holds", _) => prop_assert!(outcome.cut.is_none() && evidence.is_none(), "{:?} {:?}", claim, outcome.cut),
            ("unmet", _) => prop_assert!(outcome.cut.is_none() && evidence.is_none()),
            ("unknown", _) if is_of_behaviours && naive::is_out_of_reach(graph, &explored, claim) => {}
            (verdict, _) => prop_assert!(verdict == "unknown" && outcome.cut.is_some(), "{:?} {:?}", claim, verdict),
        }
        if let Some(found) = property(outcome, name).counterexample() {
            let path = graph.replay(found);
            if is_of_behaviours {
                naive::assert_violates(graph, claim, &path, found.back_to);
            }
        }
        // Every state that a limit let through is judged.
        let judged = seen.iter().any(|&state| matches!(*claim, Claim::Always(mark) if !graph.is_marked(state, mark)));
        if judged && !matches!(limit, Limit::Patience(_)) {
            prop_assert_eq!(verdict, "violated", "{:?} of {:?}", claim, seen);
        }
    }
    Ok(())
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, cases: 2000, ..ProptestConfig::default() })]

    #[test]
    fn a_cut_search_never_lies(
        states in graphs(12, of_states_and_steps()),
        behaviours in graphs(7, of_behaviours()),
        limit in limits(),
        threads in 1..3_usize,
    ) {
        let options = Options { threads, ..Options::default() };
        for graph in [states, behaviours] {
            assert_honest(&graph, &limited(&graph, limit, options.clone()), limit)?;
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, cases: 200, ..ProptestConfig::default() })]

    /// Stateright's engine may overshoot a number of states, and judges none at the limit of depth.
    #[test]
    fn nor_does_one_by_stateright(graph in graphs(12, of_states_and_steps()), limit in limits(), threads in 1..3_usize) {
        let options = Options { engine: Engine::Stateright, threads, ..Options::default() };
        let outcome = limited(&graph, limit, options);
        let explored = naive::explore(&graph);
        prop_assert!(outcome.cut.is_some() || outcome.distinct == explored.order.len() as u64);
        for (name, claim) in NAMES.into_iter().zip(&graph.claims) {
            let evidence = naive::first_evidence(&graph, &explored, claim);
            match (verdict_of(&outcome, name), claim) {
                ("holds", Claim::Can(_)) | ("violated", _) => prop_assert!(evidence.is_some()),
                ("holds" | "unmet", _) => prop_assert!(outcome.cut.is_none() && evidence.is_none()),
                _ => prop_assert!(outcome.cut.is_some()),
            }
        }
    }
}

/// State 2 is expanded in the round in which the limit is reached, and its one successor is not kept.
#[test]
fn a_state_whose_successors_were_cut_is_no_end() {
    let edges = [(0, 1), (0, 2), (1, 3), (2, 4)];
    let claims = vec![Claim::Inevitable(0), Claim::AlwaysCan(0, None)];
    let graph = Graph { claims, marks: vec![0, 0, 0, 1, 1], ..Graph::of(&edges, Vec::new) };
    let outcome = check_all(&graph, &Options { max_states: Some(4), ..one_thread() });
    assert_eq!((outcome.distinct, outcome.cut.clone()), (4, Some(Cut::States(4))));
    assert_eq!([NAMES[0], NAMES[1]].map(|name| verdict_of(&outcome, name)), ["unknown", "unknown"]);
}

/// Returns a tree without end. It goes wrong at some states, and panics from one on.
fn endless(panics_at: u64) -> Plain<Toy<u64, u64>> {
    let step = move |&state: &u64, branch| {
        assert!(state < panics_at, "a mistake in the model, made by a test");
        Some(state.wrapping_mul(2) + 1 + branch)
    };
    let tree = Toy::new(0, |_| vec![0, 1], step)
        .always("below 10", |_, &state| state < 10)
        .always("below 100", |_, &state| state < 100)
        .always("not that", |_, &state| state != u64::MAX - 1);
    Plain(tree.property(Expectation::Sometimes, "seven", |_, &state| state == 7))
}

fn verdicts(outcome: &Outcome) -> Vec<&'static str> {
    ["below 10", "below 100", "not that", "seven"].map(|name| verdict_of(outcome, name)).to_vec()
}

/// Repeats a search with twice the limit until it returns a result, which it does once it has come far enough.
///
/// No limit is right for every machine: other processes take the time, and other tests the memory.
fn with_growing_limit<T>(search: impl Fn(u32) -> Option<T>) -> T {
    (0..12).find_map(|doublings| search(1 << doublings)).expect("the search is cut at its start, whatever the limit")
}

#[test]
fn a_search_without_end_is_ended_by_time_by_memory_and_by_the_user() {
    for (engine, threads) in [(Engine::Native, 1), (Engine::Native, 2), (Engine::Stateright, 2)] {
        let options = Options { engine, threads, timeout: Some(HANG), ..Options::default() };
        let model = endless(u64::MAX);
        let has_judged_the_first_states = |outcome: &Outcome| outcome.distinct > 10_000;
        let in_time = with_growing_limit(|factor| {
            let timeout = Duration::from_millis(20) * factor;
            let outcome = check_all(&model, &Options { timeout: Some(timeout), ..options.clone() });
            assert_eq!(outcome.cut, Some(Cut::Timeout(timeout)), "{engine:?}");
            assert!((timeout..timeout + HANG).contains(&outcome.elapsed), "{engine:?}: {:?}", outcome.elapsed);
            Some(outcome).filter(has_judged_the_first_states)
        });

        let in_memory = with_growing_limit(|factor| {
            let limit = memory::resident() + (24 << 20) * u64::from(factor);
            let outcome = check_all(&model, &Options { memory: Some(limit), ..options.clone() });
            assert_eq!(outcome.cut, Some(Cut::Memory(limit)), "{engine:?}");
            Some(outcome).filter(has_judged_the_first_states)
        });

        // Stateright's engine asks now and then, ours before every state.
        let patience = if engine == Engine::Native { 1_000 } else { 5 };
        let watch = Impatient { patience, ..Impatient::default() };
        let interrupted = check_watched(&model, &options, &watch);
        assert_eq!(interrupted.cut, Some(Cut::Interrupted), "{engine:?}");

        for outcome in [in_time, in_memory] {
            let expected = ["violated", "violated", "unknown", "holds"];
            assert_eq!(verdicts(&outcome), expected, "{engine:?} {:?}", outcome.cut);
        }
        assert_eq!(verdicts(&interrupted)[2], "unknown");
    }
}

/// Returns a ring with liveness properties, large enough that judging them takes a while.
fn ring(states: u32) -> Graph {
    let edges: Vec<_> = (0..states).flat_map(|state| [1, 7, 0].map(|by| (state, (state + by) % states))).collect();
    // The marks 0, 1 and 2 are those of all states, of the state 5, and of the initial one.
    let marks = (0..states).map(|state| 1 | u8::from(state == 5) << 1 | u8::from(state == 0) << 2).collect();
    let claims =
        vec![Claim::Always(0), Claim::Inevitable(1), Claim::AlwaysCan(2, None), Claim::EventuallyAlways(2, Vec::new())];
    Graph { marks, claims, ..Graph::of(&edges, Vec::new) }
}

#[test]
fn judging_behaviours_is_ended_too() {
    let ring = ring(20_000);
    let [in_range, passes_5, returns, settles, ..] = NAMES;
    let watch = Impatient { patience: u64::MAX / 2, phase: Some(Phase::Liveness), ..Impatient::default() };
    let outcome = check_watched(&ring, &one_thread(), &watch);
    assert_eq!(outcome.cut, Some(Cut::Interrupted));
    assert_eq!(outcome.distinct, 20_000);
    for (name, verdict) in [(in_range, "holds"), (passes_5, "unknown"), (returns, "unknown")] {
        assert_eq!(verdict_of(&outcome, name), verdict, "{name}");
    }
    let whole = check_all(&ring, &one_thread());
    assert_eq!(whole.cut, None);
    for (name, verdict) in [(passes_5, "violated"), (returns, "holds"), (settles, "violated")] {
        assert_eq!(verdict_of(&whole, name), verdict, "{name}");
    }
}

/// A lasso as long as the state space is shown without asking the model for every state's path again.
#[test]
fn a_long_lasso_is_shown_soon() {
    let mut edges: Vec<_> = (0..100_000).map(|state| (state, state + 1)).collect();
    edges.push((100_000, 1));
    let graph = Graph { claims: vec![Claim::Inevitable(0)], ..Graph::of(&edges, Vec::new) };
    let outcome = check_all(&graph, &one_thread());
    let found = property(&outcome, NAMES[0]).counterexample().expect("a lasso");
    assert_eq!((found.steps.len(), found.back_to), (100_002, Some(1)));
}

#[test]
fn a_fail_fast_search_ends_at_the_first_failure_that_is_not_tolerated() {
    let options = Options { fail_fast: true, timeout: Some(HANG), ..one_thread() };
    for engine in [Engine::Native, Engine::Stateright] {
        let options = Options { engine, ..options.clone() };
        let first = check_all(&endless(u64::MAX), &options);
        assert_eq!(first.cut, Some(Cut::FirstViolation), "{engine:?}");
        assert_eq!((verdicts(&first)[0], verdicts(&first)[2]), ("violated", "unknown"), "{engine:?}");

        let tolerant = Options { tolerated: vec!["below 10".into()], ..options };
        let second = check_all(&endless(u64::MAX), &tolerant);
        assert_eq!(second.cut, Some(Cut::FirstViolation), "{engine:?}");
        assert_eq!(verdicts(&second), ["violated", "violated", "unknown", "holds"], "{engine:?}");
    }
}

#[test]
fn a_model_that_panics_is_heard() {
    let model = Arc::new(endless(5_000));
    for (engine, threads) in
        [(Engine::Native, 1), (Engine::Native, 3), (Engine::Stateright, 1), (Engine::Stateright, 3)]
    {
        let options = Options { engine, threads, ..Options::default() };
        let panic = catch_unwind(AssertUnwindSafe(|| check(&model, |_| true, &options, &()))).expect_err("a panic");
        let words = panic.downcast_ref::<&str>().copied().or(panic.downcast_ref::<String>().map(String::as_str));
        // The native engine says first how to get there.
        let is_told = words.is_some_and(|words| words.ends_with("a mistake in the model, made by a test"));
        assert!(is_told, "{engine:?}, {threads} threads: {words:?}");
    }
}

#[test]
fn a_state_of_many_successors_is_left_in_time() {
    let (timeout, steps, outcome) = with_growing_limit(|factor| {
        // Expanding the only state with successors takes longer than there is time.
        let steps = Arc::new(AtomicU64::new(0));
        let counted = Arc::clone(&steps);
        let step = move |_: &u64, to: u64| {
            counted.fetch_add(1, Relaxed);
            std::thread::sleep(STEP);
            Some(to)
        };
        let model = Toy::new(0, |&state| (1..400_000).filter(|_| state == 0).collect(), step);
        let model = Plain(model.always("small", |_, &state| state < 1_000_000));

        let timeout = Duration::from_millis(20) * factor;
        let outcome = check_all(&model, &Options { timeout: Some(timeout), ..one_thread() });
        let steps = steps.load(Relaxed);
        (steps > 0).then_some((timeout, steps, outcome))
    });
    assert_eq!(outcome.cut, Some(Cut::Timeout(timeout)));
    assert_eq!((outcome.distinct, outcome.generated), (1, 1), "a round that was stopped leaves no trace");
    // The clock is read after every 1,024 steps. A busy machine takes fewer steps in the same time, never more.
    assert!(u128::from(steps) <= timeout.as_micros() / STEP.as_micros() + 1_024, "{steps} steps in {timeout:?}");
}

/// The least duration of a slow step.
const STEP: Duration = Duration::from_micros(20);
/// A time that only a search which ignores its other limits reaches.
const HANG: Duration = Duration::from_mins(2);
