//! A test asks for deadlocks to be reported.

use crate::graph::{Graph, Player};
use crate::machine::Machine;
use crate::models::Lamps;
use proofmark_test_support::reports::{failure, failure_starts};
use proofmark_testing::{Actors, Adapted, Config, check, checker, drive};

/// Returns a plain model that ends in 1 or in 3.
fn ending() -> Machine<u8, u8> {
    let next = |&state: &u8, target| matches!((state, target), (0, 1 | 2) | (2, 3)).then_some(target);
    Machine::new(|_| vec![1, 2, 3], next).always("fine", |_, _| true)
}

#[test]
fn a_deadlock_is_reported_only_on_request() {
    check!(ending());

    let forbidding = Config::new().forbid_deadlock();
    for config in [forbidding.clone(), forbidding.clone().depth_first(), forbidding.clone().simulate(10)] {
        let message = failure(|| check!(ending(), config));
        assert!(message.starts_with("Machine violates `deadlock`") && message.contains("`ends_only_if`"), "{message}");
    }
    check!(ending(), forbidding.expect_failure("deadlock"));
}

#[test]
fn a_deadlock_is_a_discovery() {
    let checker = checker!(ending(), Config::new().forbid_deadlock());
    assert_eq!(checker.assert_any_discovery("deadlock").into_states(), [0, 1]);
    checker.assert_discovery("deadlock", [2, 3]);
    assert!(failure(|| checker.assert_discovery("deadlock", [2])).ends_with("the last state is not a deadlock"));
}

#[test]
fn a_stutter_the_boundary_and_the_bound_are_no_deadlocks() {
    let config = Config::new().forbid_deadlock();
    assert_eq!(check!(Lamps::new(), config.clone()).distinct_states, 16);
    assert_eq!(check!(Graph { boundary: 3, ..Graph::line() }, config.clone()).distinct_states, 4);
    assert_eq!(check!(Graph::line(), config.up_to_depth(3)).distinct_states, 3);
}

#[test]
fn an_adapted_model_names_the_states_in_which_it_may_end() {
    check!(Adapted::new(ending()).ends_only_if(|&state| state % 2 == 1), Config::new().forbid_deadlock());

    let checker = checker!(Adapted::new(ending()).ends_only_if(|&state| state == 1));
    assert_eq!(checker.assert_any_discovery("deadlock").into_states(), [0, 2, 3]);
}

#[test]
#[should_panic(expected = "a model can have only one `ends_only_if`")]
fn a_second_condition_for_the_end_is_refused() {
    check!(Adapted::new(ending()).ends_only_if(|&state| state == 1).ends_only_if(|_| true));
}

#[test]
fn an_actor_model_names_the_states_in_which_it_may_end() {
    failure_starts(|| check!(Player::rally(), Config::new().forbid_deadlock()), "Player violates `deadlock`");

    check!(Actors::new(Player::rally()).ends_only_if(|state| *state.actor_states[1] == 3));
    let checker = checker!(Actors::new(Player::rally()).ends_only_if(|state| *state.actor_states[1] == 5));
    assert_eq!(checker.assert_any_discovery("deadlock").into_actions().len(), 3);
}

#[test]
#[should_panic(expected = "Machine violates `deadlock`")]
fn a_driver_reports_a_deadlock_of_its_model() {
    drive!(ending(), Config::new().forbid_deadlock())
        .create(|_| Ok(0))
        .perform(|state, &target, _| {
            *state = target;
            Ok(())
        })
        .agree(|state, model| model.equals("state", *state, |&state| state))
        .assert_ok();
}

#[test]
fn a_question_about_deadlocks_names_the_missing_option() {
    let expected = failure(|| check!(Lamps::new(), Config::new().expect_failure("deadlock")));
    let asked = failure(|| checker!(Lamps::new()).discovery("deadlock"));
    for message in [expected, asked] {
        assert!(message.ends_with("Add `Config::forbid_deadlock` to check for deadlocks."), "{message}");
    }
}
