//! Discoveries, deadlocks and bounds in large models, where a depth-first search joins in.

use crate::graph::Graph;
use proofmark_test_support::reports::failure_starts;
use proofmark_testing::{Config, check, checker};

/// The first state that is 30 steps from the root of a binary tree.
const FIRST_LEAF: u32 = (1 << 30) - 1;

/// Returns a binary tree whose leaves only a depth-first search can reach. That search begins on the right.
fn deep_tree() -> Graph {
    Graph::new(|state| {
        assert_ne!(state, (1 << 23) - 1, "the breadth-first search would fill the memory");
        if state < FIRST_LEAF { vec![2 * state + 1, 2 * state + 2] } else { Vec::new() }
    })
}

#[test]
fn a_deep_counterexample_and_a_deep_example_begin_in_the_initial_state() {
    let model = deep_tree().always("is no leaf", |_, &state| state < FIRST_LEAF);
    let checker = checker!(model.sometimes("is near a leaf", |_, &state| state >= FIRST_LEAF / 2));
    for (property, length) in [("is no leaf", 31), ("is near a leaf", 30)] {
        let path = checker.assert_any_discovery(property);
        let states = path.clone().into_states();
        assert_eq!((states[0], states.len()), (0, length));
        checker.assert_discovery(property, path.into_actions());
    }

    failure_starts(|| checker.assert_properties(), "Graph violates `is no leaf`");
}

#[test]
fn a_deep_deadlock_is_a_discovery() {
    let checker = checker!(deep_tree().always("fine", |_, _| true), Config::new().forbid_deadlock());
    let actions = checker.assert_any_discovery("deadlock").into_actions();
    assert_eq!(actions.len(), 30);
    checker.assert_discovery("deadlock", actions);
}

#[test]
fn a_large_model_without_a_violation_has_no_discovery() {
    const INNER_STATES: u32 = 40_000;
    let successors = |state| if state < INNER_STATES { vec![2 * state + 1, 2 * state + 2] } else { vec![0] };
    let checker = checker!(Graph::new(successors).always("fine", |_, _| true), Config::new().forbid_deadlock());
    assert!(checker.discoveries().is_empty());

    let summary = checker.summary();
    assert_eq!((summary.distinct_states, summary.is_exhaustive), (u64::from(2 * INNER_STATES + 1), true));
}

#[test]
fn a_large_bound_hides_deeper_violations_and_is_not_exhaustive() {
    let model = deep_tree().always("is no leaf", |_, &state| state < FIRST_LEAF);
    let config = Config::new().forbid_deadlock();
    for (config, states) in [(config.clone().up_to_states(70_000), 70_000), (config.up_to_depth(17), (1 << 17) - 1)] {
        let summary = check!(model.clone(), config);
        assert_eq!((summary.distinct_states, summary.is_exhaustive), (states, false));
    }
}
