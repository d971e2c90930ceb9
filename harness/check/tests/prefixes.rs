//! Liveness is judged on prefixes of the graph, and a violation there is one in the whole graph.

use crate::models::{Graph, Number};
use crate::{erased, fail_fast, result};
use proofmark_check::{AnyModel, Cut, Finding, Options, Outcome, memory};
use proofmark_vocabulary::{ActionFairness, Fairness, Formula, Strength, Temporal};
use std::sync::Arc;
use std::time::Duration;

/// Checks one property of a model.
fn check(model: &Arc<AnyModel>, property: &str, options: Options, is_test: bool) -> Outcome {
    proofmark_check::check(model, |name| name == property, &Options { is_test, ..options }, &()).unwrap()
}

/// The classes of steps. An action is its target times [`CLASSES`], plus its class. The first two classes are fair.
const FORWARDS: u64 = 0;
const SIDEWAYS: u64 = 1;
const BACKWARDS: u64 = 2;
const CLASSES: u64 = 3;

const LAST: u64 = 5_000;

/// Returns a random graph whose steps mostly lead to slightly higher numbers. The goal is the last state.
///
/// It has many small loops, which fairness mostly forces a behaviour to leave. A few states lack the step forwards.
fn ladder(seed: u64) -> Graph {
    let graph = Graph::new(move |at| {
        let mut actions = Vec::new();
        if at == LAST {
            return actions;
        }
        let mut random = fastrand::Rng::with_seed(seed << 32 | at);
        // Steps forwards leave a block of eight states, and the others stay in it.
        let mut push = |class, offset: u32| actions.push(LAST.min(at / 8 * 8 + u64::from(offset)) * CLASSES + class);
        if random.u32(..3_000) > 0 {
            (0..2).for_each(|_| push(FORWARDS, random.u32(8..300)));
        }
        for class in [SIDEWAYS, BACKWARDS] {
            if random.bool() {
                push(class, random.u32(..8));
            }
        }
        actions
    });

    let strength = if seed.is_multiple_of(2) { Strength::Weak } else { Strength::Strong };
    let fairness = Box::new(move |action| match action % CLASSES {
        BACKWARDS => ActionFairness::NONE,
        class => ActionFairness::NONE.assume(strength, class as u32),
    });
    Graph { fairness, ..graph }.stepping(|_, action| Some(action / CLASSES)).claiming(move || claims(strength))
}

/// Returns a property of a ladder for each of the [`FORMS`].
fn claims(strength: Strength) -> Vec<Temporal<Graph>> {
    let goal = || Box::new(|_: &Graph, at: &Number| at.value == LAST);
    let is_of = |class| Box::new(move |action: &u64| action % CLASSES == class);
    let fair = |class| Fairness { name: format!("class {class}"), strength, includes: is_of(class) };
    let fairness = || vec![fair(FORWARDS), fair(SIDEWAYS)];
    let formulas: [Formula<Graph>; 5] = [
        Formula::Inevitable(goal()),
        Formula::Eventually(goal(), fairness()),
        Formula::EventuallyAlways(goal(), fairness()),
        Formula::LeadsTo(Box::new(|_: &Graph, at: &Number| at.value % 100 == 7), goal(), fairness()),
        Formula::AlwaysCan(goal(), Some(is_of(BACKWARDS))),
    ];
    FORMS.into_iter().zip(formulas).map(|(name, formula)| Temporal { name, formula }).collect()
}

const FORMS: [&str; 5] = ["inevitable", "eventually", "eventually always", "leads to", "always can"];

#[test]
fn prefixes_give_the_verdict_of_the_whole_graph_with_any_number_of_threads() {
    for form in FORMS {
        let mut found_early = 0;
        let mut holding = 0;
        for seed in 0..24 {
            let model = erased(ladder(seed));
            let whole = check(&model, form, fail_fast(1), false);
            let early = check(&model, form, fail_fast(1), true);
            assert_eq!(result(&check(&model, form, fail_fast(3), true)), result(&early), "{form}, seed {seed}");

            if early.generated < whole.generated {
                found_early += 1;
                let [early, whole] = [&early, &whole].map(|outcome| outcome.properties[0].counterexample().is_some());
                assert!(early && whole, "{form}, seed {seed}");
            } else {
                holding += usize::from(matches!(whole.properties[0].finding, Finding::Holds));
                assert_eq!(result(&early), result(&whole), "{form}, seed {seed}");
            }
        }
        assert!(found_early > 0 && holding > 0, "{form}: {found_early} found early, {holding} hold");
    }
}

/// Returns a binary tree without end in which one number is a dead end, and none is the goal.
fn endless_but(dead_end: u64) -> Arc<AnyModel> {
    let successors = move |at| if at == dead_end { Vec::new() } else { vec![2 * at + 1, 2 * at + 2] };
    erased(Graph { goal: Some(u64::MAX), ..Graph::new(successors) })
}

#[test]
fn a_test_finds_a_dead_end_before_it_has_expanded_twice_as_many_states() {
    for dead_end in [1, 3_000, 20_000] {
        let outcome =
            check(&endless_but(dead_end), "arrives", Options { max_states: Some(200_000), ..fail_fast(2) }, true);
        assert!(outcome.properties[0].counterexample().is_some());
        assert_eq!(outcome.cut, Some(Cut::FirstViolation));
        let expanded = outcome.generated / 2;
        assert!(expanded < 2 * dead_end.max(1_200), "{expanded} states for {dead_end}");
    }
}

#[test]
fn a_tolerated_violation_in_a_prefix_does_not_end_the_search() {
    let options = Options { max_states: Some(10_000), tolerated: vec!["arrives".to_owned()], ..fail_fast(1) };
    let outcome = check(&endless_but(1), "arrives", options, true);
    assert!(outcome.properties[0].counterexample().is_some());
    assert_eq!(outcome.cut, Some(Cut::States(10_000)));
}

#[test]
fn each_limit_shows_a_dead_end_before_it_and_no_other() {
    let limits: [fn(u32) -> Options; 4] = [
        |_| Options { max_states: Some(500), ..fail_fast(1) },
        |_| Options { max_depth: Some(9), ..fail_fast(1) },
        |factor| Options { timeout: Some(Duration::from_millis(10) * factor), ..fail_fast(1) },
        |factor| Options { memory: Some(memory::resident() + (4 << 20) * u64::from(factor)), ..fail_fast(1) },
    ];
    for limit in limits {
        // Other tests take time and memory, so a limit may be reached at the start.
        let mut outcomes = (0..10).map(|doublings| check(&endless_but(1), "arrives", limit(1 << doublings), false));
        let found = outcomes.find(|outcome| outcome.properties[0].counterexample().is_some()).expect("a violation");
        assert_eq!(found.properties[0].counterexample().unwrap().steps.len(), 2);
        assert!(found.cut.is_some());

        let without = check(&endless_but(u64::MAX), "arrives", limit(1), true);
        assert!(without.cut.is_some() && matches!(without.properties[0].finding, Finding::Unknown));
    }
}
