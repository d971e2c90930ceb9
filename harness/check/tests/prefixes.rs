//! Liveness is judged on prefixes of the graph, and a violation there is one in the whole graph.

use crate::collisions::models::Graph;
use proofmark_check::{AnyModel, Cut, Finding, Options, Outcome, memory};
use proofmark_vocabulary::{ActionFairness, Describe, Fairness, Formula, Model, Strength, Temporal, Value};
use std::sync::Arc;
use std::time::Duration;

/// Checks one property of an erased model, so that the search is compiled once.
fn check(model: &Arc<AnyModel>, property: &str, options: Options, is_test: bool) -> Outcome {
    proofmark_check::check(model, |name| name == property, &Options { is_test, ..options }, &()).unwrap()
}

fn erased(model: impl Describe) -> Arc<AnyModel> {
    Arc::new(AnyModel::new(Arc::new(model)))
}

fn threads(threads: usize) -> Options {
    Options { threads, fail_fast: true, ..Options::default() }
}

/// A random graph whose steps mostly lead to slightly higher numbers. The goal is the last state.
///
/// It has many small loops, which fairness mostly forces a behaviour to leave. A few states lack the step forwards.
struct Ladder {
    seed: u64,
}

/// A step to a number. The classes [`FORWARDS`] and [`SIDEWAYS`] are fair.
#[derive(Clone, Debug, PartialEq)]
struct Move {
    class: u32,
    to: u32,
}

const FORWARDS: u32 = 0;
const SIDEWAYS: u32 = 1;
const BACKWARDS: u32 = 2;
const LAST: u32 = 5_000;

impl Ladder {
    fn strength(&self) -> Strength {
        if self.seed.is_multiple_of(2) { Strength::Weak } else { Strength::Strong }
    }
}

impl Model for Ladder {
    type State = u32;
    type Action = Move;

    fn init_states(&self) -> Vec<u32> {
        vec![0]
    }

    fn actions(&self, &at: &u32, actions: &mut Vec<Move>) {
        if at == LAST {
            return;
        }
        let mut random = fastrand::Rng::with_seed(self.seed << 32 | u64::from(at));
        let mut push = |class, to: u32| actions.push(Move { class, to: to.min(LAST) });
        // Steps forwards leave a block of eight states, and the others stay in it.
        let block = at / 8 * 8;
        if random.u32(..3_000) > 0 {
            (0..2).for_each(|_| push(FORWARDS, block + random.u32(8..300)));
        }
        for class in [SIDEWAYS, BACKWARDS] {
            if random.bool() {
                push(class, block + random.u32(..8));
            }
        }
    }

    fn next_state(&self, _: &u32, action: Move) -> Option<u32> {
        Some(action.to)
    }
}

impl Describe for Ladder {
    fn action_kinds(&self) -> &'static [&'static str] {
        &[]
    }

    fn action_kind(&self, _: &Move) -> usize {
        0
    }

    fn action_in_words(&self, action: &Move) -> String {
        format!("{action:?}")
    }

    fn value(&self, &state: &u32) -> Value {
        state.into()
    }

    fn fairness(&self, action: &Move) -> ActionFairness {
        let none = ActionFairness::NONE;
        if action.class == BACKWARDS { none } else { none.assume(self.strength(), action.class) }
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        let goal = || Box::new(|_: &Self, &state: &u32| state == LAST);
        let fair = |class| Fairness {
            name: format!("class {class}"),
            strength: self.strength(),
            includes: Box::new(move |action: &Move| action.class == class),
        };
        let fairness = || vec![fair(FORWARDS), fair(SIDEWAYS)];
        let formulas = [
            Formula::Inevitable(goal()),
            Formula::Eventually(goal(), fairness()),
            Formula::EventuallyAlways(goal(), fairness()),
            Formula::LeadsTo(Box::new(|_: &Self, &state: &u32| state % 100 == 7), goal(), fairness()),
            Formula::AlwaysCan(goal(), Some(Box::new(|action: &Move| action.class == BACKWARDS))),
        ];
        FORMS.into_iter().zip(formulas).map(|(name, formula)| Temporal { name, formula }).collect()
    }
}

const FORMS: [&str; 5] = ["inevitable", "eventually", "eventually always", "leads to", "always can"];

#[test]
fn prefixes_give_the_verdict_of_the_whole_graph_with_any_number_of_threads() {
    let text = |outcome: &Outcome| format!("{:?}", crate::without_method(outcome));
    for form in FORMS {
        let mut found_early = 0;
        let mut holding = 0;
        for seed in 0..24 {
            let model = erased(Ladder { seed });
            let whole = check(&model, form, threads(1), false);
            let early = check(&model, form, threads(1), true);
            assert_eq!(text(&check(&model, form, threads(3), true)), text(&early), "{form}, seed {seed}");

            if early.generated < whole.generated {
                found_early += 1;
                let [early, whole] = [&early, &whole].map(|outcome| outcome.properties[0].counterexample().is_some());
                assert!(early && whole, "{form}, seed {seed}");
            } else {
                holding += usize::from(matches!(whole.properties[0].finding, Finding::Holds));
                assert_eq!(text(&early), text(&whole), "{form}, seed {seed}");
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
            check(&endless_but(dead_end), "arrives", Options { max_states: Some(200_000), ..threads(2) }, true);
        assert!(outcome.properties[0].counterexample().is_some());
        assert_eq!(outcome.cut, Some(Cut::FirstViolation));
        let expanded = outcome.generated / 2;
        assert!(expanded < 2 * dead_end.max(1_200), "{expanded} states for {dead_end}");
    }
}

#[test]
fn a_tolerated_violation_in_a_prefix_does_not_end_the_search() {
    let options = Options { max_states: Some(10_000), tolerated: vec!["arrives".to_owned()], ..threads(1) };
    let outcome = check(&endless_but(1), "arrives", options, true);
    assert!(outcome.properties[0].counterexample().is_some());
    assert_eq!(outcome.cut, Some(Cut::States(10_000)));
}

#[test]
fn each_limit_shows_a_dead_end_before_it_and_no_other() {
    let limits: [fn(u32) -> Options; 4] = [
        |_| Options { max_states: Some(500), ..threads(1) },
        |_| Options { max_depth: Some(9), ..threads(1) },
        |factor| Options { timeout: Some(Duration::from_millis(10) * factor), ..threads(1) },
        |factor| Options { memory: Some(memory::resident() + (4 << 20) * u64::from(factor)), ..threads(1) },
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
