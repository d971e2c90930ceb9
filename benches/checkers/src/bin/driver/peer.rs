//! The same test with proptest-state-machine, which takes random walks on one thread.

use crate::cases::Case;
use crate::counters::{Action, Shape, Values};
use proofmark_bench_checkers::cost::Cost;
use proptest::prop_oneof;
use proptest::sample::select;
use proptest::strategy::{BoxedStrategy, Just, Strategy};
use proptest::test_runner::{Config, TestRunner};
use proptest_state_machine::{ReferenceStateMachine, StateMachineTest};
use std::hint::black_box;
use std::sync::OnceLock;

/// The case of this process. The peer's traits have no `self`.
static CASE: OnceLock<&Case> = OnceLock::new();

thread_local! {
    /// All actions. The strategy is built once, so that no step pays for that.
    static ACTIONS: BoxedStrategy<Action> = {
        let mut actions = Vec::new();
        CASE.wait().model.list(&mut actions);
        select(actions).boxed()
    };
}

/// Sets the model and the strategy of [`Test`].
pub fn set_case(case: &'static Case) {
    assert!(CASE.set(case).is_ok(), "a process runs one case");
}

/// Measures the walks, including their generation.
pub fn run(case: &'static Case) -> Cost {
    set_case(case);
    let model = case.model;
    // The peer cannot end a walk at a state without actions, and rejects ever more draws as it comes near one.
    let length = if model.shape == Shape::Acyclic { model.limits.iter().sum::<u32>() * 3 / 4 } else { WALK_STEPS };
    let cases = STEPS / length;
    let config = Config { cases, max_local_rejects: u32::MAX, failure_persistence: None, ..Config::default() };

    let finish = Cost::start();
    let walks = Test::sequential_strategy(length as usize);
    let result = TestRunner::new(config.clone()).run(&walks, |(initial, actions, seen)| {
        Test::test_sequential(config.clone(), initial, actions, seen);
        Ok(())
    });
    result.expect("the code follows the model");
    finish(u64::from(cases * length))
}

/// The model and the code.
pub struct Test;

impl ReferenceStateMachine for Test {
    type State = Values;
    type Transition = Action;

    fn init_state() -> BoxedStrategy<Values> {
        Just(Values::default()).boxed()
    }

    fn transitions(_: &Values) -> BoxedStrategy<Action> {
        let case = CASE.wait();
        if !case.has_union {
            return ACTIONS.with(BoxedStrategy::clone);
        }
        let counters = 0..case.model.limits.len();
        prop_oneof![counters.clone().prop_map(Action::Increment), counters.prop_map(Action::Reset)].boxed()
    }

    fn preconditions(state: &Values, action: &Action) -> bool {
        CASE.wait().model.is_enabled(state, *action)
    }

    fn apply(state: Values, action: &Action) -> Values {
        action.apply(state)
    }
}

impl StateMachineTest for Test {
    type SystemUnderTest = Values;
    type Reference = Self;

    fn init_test(initial: &Values) -> Values {
        *initial
    }

    fn apply(values: Values, _: &Values, action: Action) -> Values {
        black_box(action.apply(values))
    }

    fn check_invariants(values: &Values, state: &Values) {
        assert!(CASE.wait().model.is_within_limits(state));
        assert_eq!(values, state);
    }
}

/// Number of steps of all walks, and of each. The cost of a step does not depend on the number of walks.
pub const STEPS: u32 = 500_000;
const WALK_STEPS: u32 = 100;
