//! A test accepts a depth or a number of states as its bound.

use crate::graph::Graph;
use crate::models::{Lamps, Lit};
use proofmark_test_support::reports::{failure, failure_starts};
use proofmark_testing::stateright::{Checker, Model, Property, StateRecorder};
use proofmark_testing::vocabulary::{Formula, Temporal};
use proofmark_testing::{Adapted, Config, check, checker, drive};
use std::time::Duration;

fn harmless_tree() -> Graph {
    Graph::tree().always("fine", |_, _| true)
}

#[test]
fn a_search_that_reaches_its_bound_passes_and_is_not_exhaustive() {
    for config in [Config::new(), Config::new().threads(3), Config::new().depth_first(), Config::new().fingerprints()] {
        let by_depth = check!(harmless_tree(), config.clone().up_to_depth(4));
        assert_eq!((by_depth.distinct_states, by_depth.is_exhaustive), (15, false));

        let by_states = check!(harmless_tree(), config.up_to_states(1_000));
        assert_eq!((by_states.distinct_states, by_states.is_exhaustive), (1_000, false));
    }
}

#[test]
fn a_search_that_ends_before_its_bound_is_exhaustive() {
    let whole = check!(Lamps::new());
    assert!(whole.is_exhaustive);
    assert_eq!(check!(Lamps::new(), Config::new().up_to_depth(6).up_to_states(17)), whole);
}

#[test]
fn exactly_the_states_within_the_bound_are_judged() {
    let model = || Graph::tree().always("is not 14", |_, &state| state != 14);
    check!(model(), Config::new().up_to_depth(3));
    check!(model(), Config::new().up_to_states(14));

    for config in
        [Config::new().up_to_depth(4), Config::new().up_to_states(15), Config::new().up_to_states(15).depth_first()]
    {
        failure_starts(|| check!(model(), config), "Graph violates `is not 14`");
    }
}

/// The table in `docs/how-to/from-stateright.md` relies on this.
#[test]
fn the_limits_of_stateright_count_as_the_guide_says() {
    let (recorder, judged) = StateRecorder::new_with_accessor();
    let checker = harmless_tree().checker().visitor(recorder).target_max_depth(5).spawn_bfs().join();
    let same_depth = check!(harmless_tree(), Config::new().up_to_depth(5));
    assert_eq!(same_depth.distinct_states, checker.unique_state_count() as u64);
    let moved = check!(harmless_tree(), Config::new().up_to_depth(4));
    assert_eq!(moved.generated_states, checker.state_count() as u64);
    assert_eq!(moved.distinct_states, judged().len() as u64);

    let (recorder, judged) = StateRecorder::new_with_accessor();
    harmless_tree().checker().visitor(recorder).target_state_count(10).spawn_bfs().join();
    assert_eq!(judged().len(), 1_500);
}

#[test]
fn a_moved_limit_of_depth_finds_the_dead_end_that_stateright_finds() {
    let successors = |state| match state {
        0 => vec![1, 2],
        1 => Vec::new(),
        _ => vec![state + 2],
    };
    let model = Graph::new(successors).eventually("is 2", |_, &state| state == 2);
    let theirs = model.clone().checker().target_max_depth(3).spawn_bfs().join().assert_any_discovery("is 2");
    assert_eq!(checker!(model, Config::new().up_to_depth(2)).assert_any_discovery("is 2"), theirs);
}

#[test]
fn a_moved_limit_of_states_finds_the_dead_end_that_stateright_finds() {
    // The dead end is the last state that Stateright expands, and lies below 1.
    let successors = |state| if state == 1_499 { Vec::new() } else { vec![2 * state + 1, 2 * state + 2] };
    let model = Graph::new(successors).eventually("is 2", |_, &state| state == 2);
    let theirs = model.clone().checker().target_state_count(10).spawn_bfs().join().assert_any_discovery("is 2");
    assert_eq!(checker!(model, Config::new().up_to_states(1_510)).assert_any_discovery("is 2"), theirs);
}

#[test]
fn exactly_the_states_within_the_bound_are_expanded() {
    // The deadlock is the first state at depth 13.
    let model = || Graph::new(|state| if state == 4_095 { Vec::new() } else { vec![2 * state + 1, 2 * state + 2] });
    for config in [Config::new().threads(1), Config::new().threads(3), Config::new().fingerprints()] {
        let config = config.forbid_deadlock();
        for within in [config.clone().up_to_depth(12), config.clone().up_to_states(4_095)] {
            assert_eq!(check!(model(), within).generated_states, 1 + 2 * 4_095);
        }
        for beyond in [config.clone().up_to_depth(13), config.up_to_states(4_096)] {
            failure_starts(|| check!(model(), beyond), "Graph violates `deadlock`");
        }
    }
}

#[test]
fn a_bound_that_has_only_initial_states_judges_their_steps() {
    let temporal = || {
        let descends = Box::new(|_: &Graph, before: &u32, _: &u32, after: &u32| after < before);
        vec![Temporal { name: "descends", formula: Formula::Step(descends) }]
    };
    for config in [Config::new().up_to_states(1_000), Config::new().up_to_depth(1)] {
        let stuck = Graph { initial: (0..1_000).collect(), ..Graph::new(|_| Vec::new()) };
        failure_starts(|| check!(stuck, config.clone().forbid_deadlock()), "Graph violates `deadlock`");

        let rising = Graph { initial: (0..1_000).collect(), temporal, ..Graph::new(|state| vec![state + 1_000]) };
        failure_starts(|| check!(rising, config), "Graph violates `descends`");
    }
}

#[test]
#[should_panic(expected = "`Config::up_to_depth(1)` lets a random walk take no step")]
fn walks_without_a_step_are_refused() {
    check!(Graph::new(|_| Vec::new()), Config::new().forbid_deadlock().simulate(3).up_to_depth(1));
}

#[test]
fn a_bound_does_not_hide_a_limit_among_the_initial_states() {
    let model = || Graph { initial: (0..5).collect(), ..Graph::line() }.always("is not 4", |_, &state| state != 4);
    let limits = [
        (Config::new().up_to_depth(1).max_states(2), "2 states"),
        (Config::new().up_to_states(2).max_depth(1), "depth limit of 1"),
    ];
    for (config, reason) in limits {
        let message = failure(|| check!(model(), config));
        assert!(message.starts_with("Graph is incomplete: ") && message.contains(reason), "{message}");
    }
}

#[test]
fn any_other_limit_still_fails_the_test() {
    let limits = [
        (Config::new().up_to_depth(20).max_states(100), "100 states"),
        (Config::new().up_to_states(1_000).max_depth(3), "depth limit of 3"),
        (Config::new().up_to_depth(3).max_depth(3), "depth limit of 3"),
        (Config::new().up_to_states(5).max_states(5), "5 states"),
        (Config::new().up_to_depth(30).max_memory(1), "memory"),
        (Config::new().up_to_depth(30).time_limit(Duration::from_millis(1)), "time"),
    ];
    for (config, reason) in limits {
        let message = failure(|| check!(harmless_tree(), config));
        assert!(message.starts_with("Graph is incomplete: ") && message.contains(reason), "{message}");
    }

    let unbounded = failure(|| check!(harmless_tree(), Config::new().max_depth(3)));
    assert!(unbounded.contains("use `up_to_depth`"), "{unbounded}");
}

#[test]
fn a_timeout_among_the_last_states_is_not_hidden_by_the_bound() {
    const TIMEOUT: Duration = Duration::from_millis(300);
    // The last level has the states below 20,000. The time runs out at its start, and the violation is at its end.
    let children = |parent: u32| match parent.checked_sub(20_000) {
        Some(index) => (0..10).map(|child| index * 10 + child).collect(),
        None => Vec::new(),
    };
    let model = Graph { initial: (20_000..22_000).collect(), ..Graph::new(children) }.always("slow", |_, &state| {
        if state == 0 {
            std::thread::sleep(TIMEOUT);
        }
        state != 19_999
    });
    failure_starts(
        || check!(model, Config::new().threads(1).up_to_depth(2).time_limit(TIMEOUT)),
        "Graph is incomplete: the time limit",
    );
}

#[test]
fn a_sometimes_property_needs_an_example_within_the_bound() {
    let model = || Graph::line().sometimes("reaches 5", |_, &state| state == 5);
    check!(model(), Config::new().up_to_depth(6));

    failure_starts(
        || check!(model(), Config::new().up_to_depth(5)),
        "Graph is vacuous up to depth 5: no state satisfies `reaches 5`",
    );

    // The failure of such a property is the absence of an example.
    assert!(!check!(model(), Config::new().up_to_depth(5).expect_failure("reaches 5")).is_exhaustive);
}

#[test]
fn an_expected_failure_must_occur_within_the_bound() {
    let model = || Graph::line().always("below 5", |_, &state| state < 5).always("below 7", |_, &state| state < 7);
    let config = Config::new().expect_failure("below 5");
    check!(model(), config.clone().up_to_states(6));

    failure_starts(
        || check!(model(), config.clone().up_to_states(5)),
        "Graph is vacuous up to 5 states: `below 5` was expected to fail",
    );

    failure_starts(|| check!(model(), config.up_to_states(8)), "Graph violates `below 7`");
}

#[test]
fn a_dead_end_or_a_loop_within_the_bound_violates_liveness() {
    let dead_end = Graph::new(|state| if state == 1 { Vec::new() } else { vec![1, state + 2] });
    let with_loop = Graph::new(|state| vec![0, state + 2]);
    for model in [dead_end, with_loop] {
        let model = model.eventually("reaches 4", |_, &state| state == 4);
        failure_starts(|| check!(model, Config::new().up_to_depth(5)), "Graph violates `reaches 4` (eventually)");
    }
}

#[test]
fn a_liveness_property_whose_goal_is_beyond_the_bound_is_vacuous() {
    let model = Graph::line().eventually("reaches 5", |_, &state| state == 5);
    let message = failure(|| check!(model, Config::new().up_to_depth(5)));
    let reason = "`reaches 5` was not tested: no state satisfies its goal";
    assert!(message.starts_with(&format!("Graph is vacuous up to depth 5: {reason}")), "{message}");
}

#[test]
fn a_leads_to_needs_its_premise_within_the_bound() {
    let temporal = || {
        let premise = Box::new(|_: &Graph, state: &u32| *state == 5);
        let goal = Box::new(|_: &Graph, state: &u32| *state != 0);
        vec![Temporal { name: "answered", formula: Formula::LeadsTo(premise, goal, Vec::new()) }]
    };
    let model = Graph { temporal, ..Graph::line() };
    let message = failure(|| check!(model, Config::new().up_to_depth(5)));
    let reason = "`answered` was not tested: its condition never holds";
    assert!(message.starts_with(&format!("Graph is vacuous up to depth 5: {reason}")), "{message}");
}

#[test]
fn a_liveness_property_passes_within_the_bound_that_the_test_accepts() {
    let model = Graph::line().eventually("reaches 5", |_, &state| state == 5);
    assert!(!check!(model, Config::new().up_to_depth(6)).is_exhaustive);
}

#[test]
fn a_wrong_symmetry_hides_no_violation_within_the_bound() {
    // The reduction keeps only the states in which the first lamps are on.
    let model =
        Lamps::new().with(Property::always("not only the last", |_, lit: &Lit| lit.0 != [false, false, false, true]));
    failure_starts(
        || check!(Adapted::new(model).symmetric(), Config::new().symmetry().up_to_depth(3)),
        "Lamps violates `not only the last`",
    );
}

#[test]
#[should_panic(expected = "`drive!` does not take `up_to_depth`")]
fn a_driver_refuses_a_bound() {
    drive!(Lamps::new(), Config::new().up_to_depth(3)).create(|_| Ok(())).assert_ok();
}
