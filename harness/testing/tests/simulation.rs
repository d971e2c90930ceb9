//! A test runs random walks instead of a search.

use crate::graph::{Graph, Player};
use proofmark_test_support::reports::{failure, failure_starts};
use proofmark_testing::{Config, check, checker};
use std::time::Duration;

#[test]
fn walks_find_a_violation_that_is_too_deep_for_a_search() {
    let model = || Graph::tree().always("shallow", |_, &state| state < 1 << 28);
    check!(model(), Config::new().up_to_states(1_000));

    let message = failure(|| check!(model(), Config::new().simulate(10)));
    assert!(message.starts_with("Graph violates `shallow`") && message.contains("saved as: "), "{message}");
    assert!(*checker!(model(), Config::new().simulate(10)).assert_any_discovery("shallow").last_state() >= 1 << 28);
}

#[test]
fn walks_without_a_violation_pass_and_are_never_exhaustive() {
    let model = || Graph::line().always("fine", |_, _| true);
    let summary = check!(model(), Config::new().simulate(3));
    assert_eq!((summary.distinct_states, summary.generated_states, summary.is_exhaustive), (200, 600, false));
    assert_eq!(check!(model(), Config::new().simulate(3).up_to_depth(500)).distinct_states, 500);

    assert!(!check!(Player::rally(), Config::new().simulate(3)).is_exhaustive);
}

#[test]
fn the_seed_alone_decides_the_walks() {
    let example = |config: Config| {
        let model = Graph::tree().sometimes("deep", |_, &state| state >= 1 << 28);
        checker!(model, config.simulate(5)).assert_any_discovery("deep")
    };
    assert_eq!(example(Config::new().threads(1)), example(Config::new().seed(0).threads(3)));
    assert_ne!(example(Config::new()), example(Config::new().seed(1)));
}

#[test]
fn a_property_that_no_walk_has_tested_fails_the_test() {
    let config = Config::new().simulate(3).up_to_depth(5);
    let cases = [
        (Graph::line().sometimes("is 9", |_, &state| state == 9), "no state satisfies `is 9`"),
        (Graph::line().eventually("is 9", |_, &state| state == 9), "`is 9` was not tested"),
    ];
    for (model, reason) in cases {
        failure_starts(|| check!(model, config.clone()), &format!("Graph is vacuous in 3 random walks: {reason}"));
    }

    failure_starts(
        || check!(Graph { initial: Vec::new(), ..Graph::line() }.always("fine", |_, _| true), config),
        "Graph is vacuous: the model has no initial state",
    );
}

#[test]
fn a_timeout_is_not_a_bound() {
    let config = Config::new().simulate(u64::MAX).time_limit(Duration::from_millis(10));
    let message = failure_starts(
        || check!(Graph::line().always("fine", |_, _| true), config),
        "Graph is incomplete: the time limit",
    );
    assert!(message.contains("ask `simulate` for fewer walks"), "{message}");
}

#[test]
fn an_option_without_effect_is_refused() {
    let walks = Config::new().simulate(3);
    let cases = [
        (walks.clone().max_depth(5), "`Config::max_depth` does not apply to random walks"),
        (walks.clone().up_to_states(5), "`Config::up_to_states` does not apply to random walks"),
        (walks.symmetry(), "`Config::symmetry` does not apply to random walks"),
        (Config::new().seed(1), "`Config::seed` needs `Config::simulate`"),
    ];
    for (config, start) in cases {
        failure_starts(|| check!(Graph::line(), config), start);
    }
}
