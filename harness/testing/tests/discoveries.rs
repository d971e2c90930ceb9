//! `checker!` returns examples and counterexamples, and judges given paths.

use crate::graph::{Graph, Player};
use crate::models::{Lamps, Lit};
use proofmark_test_support::reports::{failure, failure_starts};
use proofmark_testing::stateright::actor::ActorModelAction::Deliver;
use proofmark_testing::stateright::{Checker, Expectation, Model, Property};
use proofmark_testing::{Actors, Adapted, Config, check, checker};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

fn dim_lamps() -> Lamps {
    Lamps::new()
        .with(Property::always("dim", |_, lit: &Lit| lit.count() < 3))
        .with(Property::always("at most four", |_, lit: &Lit| lit.count() <= 4))
        .with(Property::sometimes("five are on", |_, lit: &Lit| lit.count() == 5))
}

#[test]
fn discoveries_are_shortest_paths_of_the_models_types() {
    for config in [Config::new(), Config::new().depth_first(), Config::new().fingerprints(), Config::new().keep_going()]
    {
        let checker = checker!(dim_lamps(), config);
        let counterexample = checker.assert_any_discovery("dim");
        assert_eq!(counterexample.last_state(), &Lit([true, true, true, false]));
        assert_eq!(counterexample.into_actions(), [0, 1, 2]);
        assert_eq!(checker.assert_any_discovery("all are on").into_actions(), [0, 1, 2, 3]);
        assert_eq!(checker.discovery("at most four"), None);
        assert_eq!(checker.discovery("five are on"), None);
    }
}

#[test]
fn a_discovery_has_the_right_states_if_the_order_of_actions_varies() {
    static CALLS: AtomicU64 = AtomicU64::new(0);
    let successors = |state| match state {
        0 if CALLS.fetch_add(1, Relaxed).is_multiple_of(2) => vec![1, 2],
        0 => vec![2, 1],
        2 => vec![3],
        _ => Vec::new(),
    };
    let model = Graph::new(successors).always("is not 2", |_, &state| state != 2);
    let checker = checker!(model.sometimes("is 3", |_, &state| state == 3));
    assert_eq!(checker.assert_any_discovery("is not 2").into_states(), [0, 2]);
    assert_eq!(checker.assert_any_discovery("is 3").into_states(), [0, 2, 3]);
}

#[test]
fn the_same_properties_have_discoveries_as_in_stateright() {
    let mut ours: Vec<_> = checker!(dim_lamps()).discoveries().into_keys().collect();
    let mut theirs: Vec<_> = dim_lamps().checker().spawn_bfs().join().discoveries().into_keys().collect();
    ours.sort_unstable();
    theirs.sort_unstable();
    assert_eq!(ours, ["all are on", "dim"]);
    assert_eq!(ours, theirs);
}

#[test]
fn a_discovery_ends_the_search_of_an_infinite_model() {
    let model = Graph::line()
        .always("below 3", |_, &state| state < 3)
        .always("below 6", |_, &state| state < 6)
        .sometimes("reaches 9", |_, &state| state == 9);
    let checker = checker!(model);
    assert_eq!(checker.assert_any_discovery("below 6").into_states(), [0, 1, 2, 3, 4, 5, 6]);
    assert_eq!(checker.assert_any_discovery("below 3").into_states(), [0, 1, 2, 3]);
    assert_eq!(checker.assert_any_discovery("reaches 9").into_actions().len(), 9);
}

#[test]
fn one_search_answers_for_all_properties_that_hold() {
    static EXPANSIONS: AtomicU64 = AtomicU64::new(0);
    let successors = |state| {
        EXPANSIONS.fetch_add(1, Relaxed);
        vec![(state + 1) % 10]
    };
    let checker = checker!(Graph::new(successors).always("one", |_, _| true).always("other", |_, _| true));
    assert_eq!(EXPANSIONS.load(Relaxed), 0);

    checker.assert_no_discovery("one");
    let expansions = EXPANSIONS.load(Relaxed);
    checker.assert_no_discovery("other");
    checker.assert_properties();
    assert_eq!(checker.summary().distinct_states, 10);
    assert_eq!(EXPANSIONS.load(Relaxed), expansions);
}

#[test]
fn a_failed_assertion_says_what_was_found() {
    let checker = checker!(dim_lamps());
    let cases = [
        (failure(|| checker.assert_properties()), "Lamps violates `dim` (always):"),
        (failure(|| checker.assert_no_discovery("dim")), "Lamps violates `dim` (always):"),
        (failure(|| checker.assert_no_discovery("all are on")), "Lamps has an example of `all are on`:"),
        (failure(|| checker.assert_any_discovery("at most four")), "Lamps has no counterexample to `at most four`"),
        (failure(|| checker.assert_any_discovery("five are on")), "Lamps has no example of `five are on`"),
        (failure(|| checker.discovery("dark")), r#"Lamps has no property "dark"; its properties are ["all are on", "#),
    ];
    for (message, start) in cases {
        assert!(message.starts_with(start), "{message}");
    }
}

#[test]
fn an_expected_failure_is_a_discovery() {
    let checker = checker!(dim_lamps(), Config::new().expect_failure("dim").expect_failure("five are on"));
    checker.assert_properties();
    assert_eq!(checker.assert_any_discovery("dim").into_actions(), [0, 1, 2]);
    assert!(failure(|| checker.assert_no_discovery("dim")).starts_with("Lamps violates `dim`"));
}

#[test]
fn the_summary_counts_all_states_despite_violations() {
    assert_eq!(checker!(dim_lamps()).summary(), check!(Lamps::new()));
}

#[test]
fn a_limit_never_looks_like_the_absence_of_a_discovery() {
    let model = || Graph::line().always("below 9", |_, &state| state < 9).sometimes("is 9", |_, &state| state == 9);
    let limited = checker!(model(), Config::new().max_depth(5));
    let bounded = checker!(model(), Config::new().up_to_depth(5));
    for name in ["below 9", "is 9"] {
        let expected = format!("Graph is incomplete: the depth limit of 5 was reached; `{name}` is undecided");
        for message in [failure(|| limited.discovery(name)), failure(|| limited.assert_no_discovery(name))] {
            assert!(message.starts_with(&expected), "{message}");
        }

        assert_eq!(bounded.discovery(name), None);
        let message = failure(|| bounded.assert_any_discovery(name));
        assert!(message.ends_with(&format!("`{name}` up to depth 5")), "{message}");
    }
    assert!(failure(|| limited.summary()).starts_with("Graph is incomplete"));
    assert!(!bounded.summary().is_exhaustive);
}

#[test]
fn a_property_that_was_not_tested_has_no_answer() {
    let model = Graph { boundary: 3, ..Graph::line() }.eventually("reaches 9", |_, &state| state == 9);
    failure_starts(|| checker!(model).discovery("reaches 9"), "Graph is vacuous: `reaches 9` was not tested");
}

#[test]
fn a_vacuous_answer_names_only_the_property_in_question() {
    let model =
        Graph::line().eventually("reaches 8", |_, &state| state == 8).eventually("reaches 9", |_, &state| state == 9);
    let message = failure(|| checker!(model, Config::new().up_to_depth(5)).assert_no_discovery("reaches 9"));
    assert!(message.contains("`reaches 9` was not tested") && !message.contains("reaches 8"), "{message}");
}

#[test]
fn a_violation_at_the_bound_does_not_let_another_property_pass() {
    let model = Graph::new(|state| vec![0, state + 1])
        .eventually("reaches 1", |_, &state| state == 1)
        .eventually("reaches 2", |_, &state| state == 2);
    let checker = checker!(model, Config::new().up_to_depth(5));
    assert!(checker.discovery("reaches 2").is_some());
}

/// From 0, a behaviour ends in 1, loops between 2 and 3, or reaches 4.
fn fork() -> Graph {
    let successors = |state| match state {
        0 => vec![2, 4, 1],
        2 => vec![3],
        3 => vec![2],
        4 => vec![5],
        _ => Vec::new(),
    };
    Graph { boundary: 4, ..Graph::new(successors) }
        .eventually("reaches 4", |_, &state| state == 4)
        .eventually("ends well", |_, &state| state == 4 || state == 1)
        .always("is not 3", |_, &state| state != 3)
        .sometimes("is 3", |_, &state| state == 3)
}

#[test]
fn a_loop_ends_in_one_of_its_earlier_states() {
    assert_eq!(checker!(fork()).assert_any_discovery("ends well").into_states(), [0, 2, 3, 2]);
}

#[test]
fn any_path_that_shows_the_property_is_accepted() {
    let checker = checker!(fork());
    checker.assert_discovery("is not 3", [2, 3, 2, 3]);
    checker.assert_discovery("is 3", vec![2, 3]);
    checker.assert_discovery("reaches 4", [1]);
    checker.assert_discovery("reaches 4", [2, 3, 2]);

    checker!(Graph { initial: vec![1, 2], ..fork() }).assert_discovery("is 3", [3]);
}

#[test]
fn any_other_path_is_refused_with_the_reason() {
    let checker = checker!(fork());
    let cases: [(_, &[u32], _); 7] = [
        ("is not 3", &[2, 3, 2], "counterexample to `is not 3`: the property holds in the last state"),
        ("is 3", &[], "example of `is 3`: the last state does not satisfy it: 0"),
        ("is 3", &[2, 4], "action 2, 4, is not enabled; the enabled actions are [3]"),
        ("is 3", &[4, 5], "action 2, 5, leaves the model's boundary"),
        ("reaches 4", &[2, 3], "the behaviour can continue"),
        ("reaches 4", &[4], "the behaviour reaches the goal"),
        ("ends well", &[1], "the behaviour reaches the goal"),
    ];
    for (name, actions, reason) in cases {
        let message = failure(|| checker.assert_discovery(name, actions.to_vec()));
        assert!(message.starts_with("Graph: the actions are not a valid ") && message.ends_with(reason), "{message}");
    }
}

#[test]
fn a_given_loop_must_be_fair() {
    let model = || Adapted::new(Lamps::new().with(Property::eventually("bright", |_, lit: &Lit| lit.count() == 4)));
    checker!(model()).assert_discovery("bright", [0, 0]);

    let fair = checker!(model().weakly_fair_per("each lamp", |&lamp| Some(lamp)));
    fair.assert_no_discovery("bright");
    let message = failure(|| fair.assert_discovery("bright", [0, 0]));
    assert!(message.contains("the behaviour is unfair"), "{message}");
}

#[test]
fn under_symmetry_a_discovery_has_real_states_and_not_representatives() {
    let checker = checker!(Adapted::new(dim_lamps()).symmetric(), Config::new().symmetry());
    assert_eq!(checker.summary().distinct_states, 5);
    let states = checker.assert_any_discovery("dim").into_states();
    assert_eq!(states[1], Lit([true, false, false, false]));
    assert_eq!(states.len(), 4);
    assert_eq!(checker.assert_any_discovery("all are on").into_actions(), [0, 1, 2, 3]);
    checker.assert_discovery("dim", [3, 1, 0]);
}

#[test]
fn an_actor_model_has_the_states_and_actions_of_stateright() {
    let model = || Player::rally().property(Expectation::Always, "short", |_, state| *state.actor_states[1] < 3);
    let expected = model().checker().spawn_bfs().join().assert_any_discovery("short");
    let serve = Deliver { src: 0.into(), dst: 1.into(), msg: 1 };

    for config in [Config::new(), Config::new().depth_first()] {
        let checker = checker!(model(), config.clone());
        assert_eq!(checker.assert_any_discovery("short"), expected);
        assert_eq!(checker!(Actors::new(model()), config).assert_any_discovery("short"), expected);
        assert_eq!(*checker.assert_any_discovery("returned").last_state().actor_states[1], 1);
        checker.assert_discovery("returned", [serve.clone(), Deliver { src: 1.into(), dst: 0.into(), msg: 2 }]);
        assert!(failure(|| checker.assert_discovery("returned", [serve.clone()])).starts_with("Player: the actions"));
    }
}

#[test]
fn a_symmetric_actor_model_has_real_states_too() {
    let model = || {
        let mut rally = Player::rally();
        rally.properties.clear();
        rally.property(Expectation::Sometimes, "ends", |_, state| state.actor_states.iter().any(|last| **last == 3))
    };
    let checker = checker!(Actors::new(model()).symmetric(), Config::new().symmetry());
    assert_eq!(checker.assert_any_discovery("ends"), model().checker().spawn_bfs().join().assert_any_discovery("ends"));
}

#[test]
fn an_untested_property_is_reported_with_only_its_own_reason() {
    let model = Graph { boundary: 2, ..Graph::line() };
    let model = model.eventually("after `first`", |_, _| false).eventually("first", |_, _| false);
    let message = failure(|| checker!(model).assert_no_discovery("first"));
    assert!(message.contains("is vacuous: `first` was not tested") && !message.contains("after"), "{message}");
}
