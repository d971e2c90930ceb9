//! Random simulation: the bugs that it finds, its counterexamples, its determinism and its limits.

use proofmark_check::simulate::{Simulated, Walks, simulate};
use proofmark_check::{
    AnyModel, Counterexample, Cut, Details, Finding, Options, Phase, Progress, Watch, check, panics,
};
use proofmark_vocabulary::{Describe, Fairness, Model, Plain, Property, Refinement, Temporal, Value};
use proptest::prelude::*;
use std::collections::HashSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

fn walks(seed: u64, count: Option<u64>, length: u64) -> Walks {
    let mut walks = Walks::default();
    (walks.seed, walks.count, walks.length) = (seed, count, length);
    walks
}

fn threads(threads: usize) -> Options {
    Options { threads, ..Options::default() }
}

fn run(model: impl Describe, options: &Options, walks: &Walks) -> Simulated {
    simulate(&AnyModel::new(Arc::new(model)), &|_| true, options, walks, &()).unwrap()
}

fn finding<'a>(simulated: &'a Simulated, name: &str) -> &'a Finding {
    &simulated.outcome.properties.iter().find(|property| property.name == name).unwrap().finding
}

fn counterexample<'a>(simulated: &'a Simulated, name: &str) -> &'a Counterexample {
    match finding(simulated, name) {
        Finding::Violated(counterexample) => counterexample,
        other => panic!("`{name}` is {other:?}"),
    }
}

/// Returns the whole result as text, without its duration.
fn text(mut simulated: Simulated) -> String {
    simulated.outcome.elapsed = Duration::ZERO;
    format!("{simulated:?}")
}

/// A counter combined with noise that multiplies the number of states. The counter must stay below `limit`.
#[derive(Clone, Copy)]
struct Counter {
    limit: u64,
    /// Number of `Noise` actions.
    noise: u64,
    /// Whether the actions are listed in the order of a `HashSet`.
    is_shuffled: bool,
    /// Count at which `Increment` panics.
    panics_at: Option<u64>,
}

const COUNTER: Counter = Counter { limit: 40, noise: 3, is_shuffled: false, panics_at: None };

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Action {
    Increment,
    Noise(u64),
}

impl Model for Counter {
    /// The count and the noise.
    type State = (u64, u64);
    type Action = Action;

    fn init_states(&self) -> Vec<(u64, u64)> {
        vec![(0, 1)]
    }

    fn actions(&self, _: &(u64, u64), actions: &mut Vec<Action>) {
        let all = (0..self.noise).map(Action::Noise).chain([Action::Increment]);
        if self.is_shuffled {
            actions.extend(all.collect::<HashSet<_>>());
        } else {
            actions.extend(all);
        }
    }

    fn next_state(&self, &(count, noise): &(u64, u64), action: Action) -> Option<(u64, u64)> {
        Some(match action {
            Action::Increment => {
                assert!(self.panics_at != Some(count), "the counter is broken");
                (count + 1, noise)
            }
            Action::Noise(digit) => (count, noise.wrapping_mul(1009).wrapping_add(digit)),
        })
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::<Self>::always("below the limit", |counter, state| state.0 < counter.limit),
            Property::<Self>::always("true", |_, _| true),
        ]
    }
}

/// A model given by its steps. An action is a kind and a target. States from 8 on are outside the boundary.
#[derive(Clone, Debug)]
struct Graph {
    initial: Vec<u8>,
    /// Source, kind and target of each step.
    steps: Vec<(u8, usize, u8)>,
    /// The state that the safety properties forbid, and that the condition of `leads-to` holds in.
    bad: u8,
    goal: u8,
}

impl Graph {
    /// Returns a graph that starts in 0, whose bad state is 6 and whose goal is 7.
    fn of(steps: &[(u8, usize, u8)]) -> Self {
        Self { initial: vec![0], steps: steps.to_vec(), bad: 6, goal: 7 }
    }
}

impl Model for Graph {
    type State = u8;
    type Action = (usize, u8);

    fn init_states(&self) -> Vec<u8> {
        self.initial.clone()
    }

    fn actions(&self, state: &u8, actions: &mut Vec<(usize, u8)>) {
        actions.extend(self.steps.iter().filter(|step| step.0 == *state).map(|&(_, kind, to)| (kind, to)));
    }

    /// Accepts actions that are not listed, as Stateright's models may. The target 9 is never enabled.
    fn next_state(&self, _: &u8, (_, to): (usize, u8)) -> Option<u8> {
        (to != 9).then_some(to)
    }

    fn within_boundary(&self, state: &u8) -> bool {
        *state < 8
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::<Self>::always("always", |graph, &state| state != graph.bad),
            Property::<Self>::sometimes("can", |graph, &state| state == graph.goal),
            Property::<Self>::eventually("inevitable", |graph, &state| state == graph.goal),
        ]
    }
}

impl Describe for Graph {
    fn action_kinds(&self) -> &'static [&'static str] {
        &["Weak", "Strong", "Fault"]
    }

    fn action_kind(&self, action: &(usize, u8)) -> usize {
        action.0
    }

    fn action_in_words(&self, action: &(usize, u8)) -> String {
        format!("{} {}", action.0, action.1)
    }

    fn value(&self, state: &u8) -> Value {
        Value::from(usize::from(*state))
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        let fair = || {
            vec![
                Fairness::<Self>::weak("Weak", |action| action.0 == 0),
                Fairness::<Self>::strong("Strong", |action| action.0 == 1),
            ]
        };
        let goal = |graph: &Self, state: &u8| *state == graph.goal;
        let mut spec = self.clone();
        spec.initial.retain(|&state| state != self.bad);
        vec![
            Temporal::step("step", |graph: &Self, _, action, _| *action != (2, graph.bad)),
            Temporal::refinement("refinement", Avoids(spec)),
            Temporal::eventually("eventually", goal, fair()),
            Temporal::eventually_always("eventually-always", goal, fair()),
            Temporal::leads_to("leads-to", |graph: &Self, &state| state == graph.bad, goal, fair()),
            Temporal::always_can("always-can", goal, Some(Box::new(|action: &(usize, u8)| action.0 == 2))),
        ]
    }

    fn forbids_deadlock(&self) -> bool {
        true
    }

    fn may_end(&self, state: &u8) -> bool {
        *state == self.goal
    }
}

/// The refinement of a graph by itself, which has no witness for a step into the bad state.
struct Avoids(Graph);

impl Refinement for Avoids {
    type Concrete = u8;
    type Event = (usize, u8);
    type Spec = Graph;

    fn spec(&self) -> &Graph {
        &self.0
    }

    fn abstraction(&self, state: &u8) -> u8 {
        *state
    }

    fn witness(&self, _: &u8, action: &(usize, u8), after: &u8) -> Vec<(usize, u8)> {
        if *after == self.0.bad { Vec::new() } else { vec![*action] }
    }
}

#[test]
fn finds_and_minimises_a_bug_that_is_too_deep_for_the_search() {
    let options = Options { max_states: Some(50_000), ..threads(2) };
    let searched = check(&Arc::new(Plain(COUNTER)), |_| true, &options, &()).unwrap();
    assert!(matches!(searched.properties[0].finding, Finding::Unknown));

    let simulated = run(Plain(COUNTER), &threads(2), &walks(0, Some(20), 200));
    let steps = &counterexample(&simulated, "below the limit").steps;
    assert!(steps[1..].iter().all(|step| step.action.as_deref() == Some("Increment")));
    let [violation] = &simulated.summary.violations[..] else { panic!("one violation is expected") };
    assert_eq!((violation.property.as_str(), violation.walk, violation.steps), ("below the limit", 1, 40));
    assert!(violation.found_steps > 40);
}

/// A uniform choice increments once in 500 steps, and the bug needs 40 increments in 200.
#[test]
fn prefers_rare_actions() {
    let simulated = run(Plain(Counter { noise: 499, ..COUNTER }), &threads(2), &walks(0, Some(4), 200));
    assert_eq!(counterexample(&simulated, "below the limit").steps.len(), 41);
}

#[test]
fn minimising_takes_shortcuts() {
    let graph = Graph::of(&[(0, 0, 1), (1, 0, 0), (1, 0, 2), (2, 0, 3), (3, 0, 4), (1, 0, 4), (4, 0, 5), (5, 0, 6)]);
    for seed in 0..20 {
        let simulated = run(graph.clone(), &threads(1), &walks(seed, Some(5), 200));
        assert_eq!(counterexample(&simulated, "always").steps.len(), 5);
    }
}

#[test]
fn the_seed_alone_decides_the_result() {
    let graph = Graph::of(&[(0, 0, 1), (1, 1, 0), (1, 0, 2), (2, 2, 6), (2, 0, 0), (6, 0, 5), (2, 1, 8), (1, 2, 1)]);
    for fail_fast in [false, true] {
        let result = |seed, count| {
            let (options, walks) = (Options { fail_fast, ..threads(count) }, walks(seed, Some(300), 80));
            let shuffled = Counter { is_shuffled: true, ..COUNTER };
            [
                run(Plain(COUNTER), &options, &walks),
                run(Plain(shuffled), &options, &walks),
                run(graph.clone(), &options, &walks),
            ]
        };
        let expected = result(1, 1).map(text);
        assert_eq!(result(1, 2).map(text), expected);
        assert_eq!(result(1, 4).map(text), expected);
    }
    let distinct = |seed| run(Plain(COUNTER), &threads(2), &walks(seed, Some(300), 80)).outcome.distinct;
    assert_ne!(distinct(1), distinct(2));
}

#[test]
fn actions_in_any_order_give_a_true_counterexample() {
    let simulated = run(Plain(Counter { is_shuffled: true, ..COUNTER }), &threads(2), &walks(0, Some(20), 200));
    assert_eq!(counterexample(&simulated, "below the limit").steps.len(), 41);
}

#[test]
fn a_correct_model_is_incomplete_and_has_coverage() {
    let simulated = run(Graph::of(&[(0, 0, 1), (1, 1, 7)]), &threads(2), &walks(0, Some(100), 200));
    let outcome = &simulated.outcome;
    for property in &outcome.properties {
        match property.finding {
            Finding::Holds => assert_eq!(property.name, "can"),
            Finding::Unknown => assert_ne!(property.name, "can"),
            _ => panic!("{property:?}"),
        }
    }
    assert_eq!(outcome.cut, Some(Cut::States(3)));
    assert_eq!(simulated.reason, "100 random walks are not an exhaustive search");
    assert_eq!((outcome.generated, outcome.distinct, outcome.depth), (300, 3, 3));
    assert_eq!((simulated.summary.walks, simulated.summary.steps), (100, 200));
    assert_eq!(outcome.actions.iter().map(|action| action.generated).collect::<Vec<_>>(), [100, 100, 0]);
    assert!(!simulated.summary.distinct_is_estimate);
}

#[test]
fn judges_each_kind_of_property() {
    let simulated = run(Graph::of(&[(0, 0, 1), (1, 2, 6), (1, 0, 7)]), &threads(2), &walks(0, Some(100), 200));
    assert_eq!(simulated.outcome.properties.len(), 10);
    for property in simulated.outcome.properties.iter().filter(|property| property.name != "can") {
        assert_eq!(counterexample(&simulated, &property.name).steps.len(), 3, "{}", property.name);
    }
    assert!(counterexample(&simulated, "refinement").explanation.is_some());
}

#[test]
fn judges_initial_states_and_stuttering_steps() {
    let graph = Graph { initial: vec![6], ..Graph::of(&[(6, 2, 6), (6, 0, 7)]) };
    let simulated = run(graph, &threads(2), &walks(0, Some(100), 200));
    assert_eq!(counterexample(&simulated, "refinement").steps.len(), 1);
    assert_eq!(counterexample(&simulated, "step").steps.len(), 2);
    assert_eq!(simulated.outcome.depth, 2);
}

#[test]
fn only_a_fair_loop_violates_liveness() {
    let with_exit = |kind| run(Graph::of(&[(0, 0, 1), (1, 0, 0), (1, kind, 7)]), &threads(2), &walks(0, Some(200), 50));
    assert!(matches!(finding(&with_exit(1), "eventually"), Finding::Unknown));
    let simulated = with_exit(0);
    let lasso = counterexample(&simulated, "eventually");
    assert_eq!((lasso.steps.len(), lasso.back_to), (3, Some(0)));
}

#[test]
fn fail_fast_ends_at_a_violation_that_is_not_tolerated() {
    let options = Options { fail_fast: true, ..threads(2) };
    assert_eq!(run(Plain(COUNTER), &options, &walks(0, None, 200)).outcome.cut, Some(Cut::FirstViolation));
    let options = Options { tolerated: vec!["below the limit".to_owned()], ..options };
    let simulated = run(Plain(COUNTER), &options, &walks(0, Some(50), 200));
    assert_eq!((simulated.summary.walks, simulated.summary.violations.len()), (50, 1));
}

#[test]
fn a_panic_has_the_steps_that_lead_there() {
    let model = Plain(Counter { panics_at: Some(2), ..COUNTER });
    let text = |count| panics::catch(|| run(model.clone(), &threads(count), &Walks::default())).unwrap_err();
    let expected = text(1);
    assert!(expected.starts_with("the model panicked\n  steps:\n"), "{expected}");
    assert!(expected.ends_with("  action: Increment\n  panic: the counter is broken"), "{expected}");
    assert_eq!(expected.matches("Increment").count(), 3, "{expected}");
    assert_eq!(text(4), expected);
}

#[test]
fn a_timeout_ends_endless_walks() {
    let timeout = Duration::from_millis(50);
    let options = Options { timeout: Some(timeout), ..threads(2) };
    for length in [200, u64::MAX] {
        let simulated = run(Plain(Counter { limit: u64::MAX, ..COUNTER }), &options, &walks(0, None, length));
        assert_eq!(simulated.outcome.cut, Some(Cut::Timeout(timeout)));
    }
}

/// A watch that interrupts at the first report.
#[derive(Default)]
struct Impatient {
    phase: Mutex<Option<Phase>>,
    has_details: AtomicBool,
}

impl Watch for Impatient {
    fn progress(&self, progress: &Progress) {
        *self.phase.lock().unwrap() = Some(progress.phase);
    }

    fn details(&self, details: &dyn Fn() -> Details) {
        assert!(details().decided.is_empty());
        self.has_details.store(true, Ordering::Relaxed);
    }

    fn interrupted(&self) -> bool {
        self.has_details.load(Ordering::Relaxed)
    }
}

#[test]
fn the_watch_is_told_and_interrupts_within_a_walk() {
    let (model, watch) = (AnyModel::new(Arc::new(Plain(COUNTER))), Impatient::default());
    let simulated = simulate(&model, &|name| name == "true", &threads(1), &walks(0, None, u64::MAX), &watch).unwrap();
    assert_eq!(simulated.outcome.cut, Some(Cut::Interrupted));
    assert_eq!(simulated.reason, "interrupted after 0 random walks");
    assert_eq!(*watch.phase.lock().unwrap(), Some(Phase::Walks));
}

/// Walks share only their first few states, so nearly all of the 1.2 million are distinct.
#[test]
fn many_distinct_states_are_estimated() {
    let simulated = run(Plain(Counter { limit: u64::MAX, ..COUNTER }), &threads(2), &walks(0, Some(120), 10_000));
    assert!(simulated.summary.distinct_is_estimate);
    assert!(simulated.outcome.distinct.abs_diff(1_200_000) < 12_000, "{}", simulated.outcome.distinct);
}

#[test]
fn a_walk_needs_an_initial_state() {
    let graph = Graph { initial: vec![8], ..Graph::of(&[]) };
    let simulated = run(graph.clone(), &threads(1), &walks(0, None, 200));
    assert_eq!(simulated.reason, "the model has no initial state within its boundary");
    assert!(simulate(&AnyModel::new(Arc::new(graph)), &|_| true, &threads(1), &walks(0, None, 0), &()).is_err());
}

fn graphs() -> impl Strategy<Value = Graph> {
    let steps = prop::collection::vec((0..8_u8, 0..3_usize, 0..10_u8), 0..24);
    (prop::collection::vec(0..9_u8, 1..3), steps, 0..8_u8, 0..8_u8).prop_map(|(initial, steps, bad, goal)| Graph {
        initial,
        steps,
        bad,
        goal,
    })
}

/// Returns whether a counterexample starts in an initial state and takes only listed steps within the boundary.
fn is_behaviour(graph: &Graph, counterexample: &Counterexample) -> bool {
    let steps = &counterexample.steps;
    graph.initial.iter().any(|state| graph.value(state) == steps[0].state)
        && steps.windows(2).all(|pair| {
            graph.steps.iter().any(|&(from, kind, to)| {
                graph.within_boundary(&to)
                    && (graph.value(&from), graph.value(&to)) == (pair[0].state.clone(), pair[1].state.clone())
                    && pair[1].action == Some(graph.action_in_words(&(kind, to)))
            })
        })
}

proptest! {
    #![proptest_config(ProptestConfig {
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn agrees_with_the_search(graph in graphs(), seed in any::<u64>()) {
        let searched = check(&Arc::new(graph.clone()), |_| true, &threads(1), &()).unwrap();
        let simulated = run(graph.clone(), &threads(1), &walks(seed, Some(200), 30));
        prop_assert_eq!(simulated.outcome.properties.len(), searched.properties.len());
        prop_assert!(simulated.outcome.distinct <= searched.distinct);
        for (found, expected) in simulated.outcome.properties.iter().zip(&searched.properties) {
            prop_assert_eq!((&found.name, found.kind), (&expected.name, expected.kind));
            match (&found.finding, &expected.finding) {
                (Finding::Violated(counterexample), Finding::Violated(_)) => {
                    prop_assert!(is_behaviour(&graph, counterexample), "{found:?}");
                }
                (Finding::Holds, Finding::Holds) => prop_assert_eq!(found.kind, "can"),
                (Finding::Unknown, _) => {}
                _ => prop_assert!(false, "{found:?} but the search has {expected:?}"),
            }
        }
    }
}
