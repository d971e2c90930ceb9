//! Unequal states with the same hash are kept apart by every engine, or the search is incomplete.

mod grants;
mod large;
mod late_hash;
mod tally;

use crate::models::script::{Input, always, scripts};
use crate::models::{Graph, Text};
use crate::{by_fingerprints, depth_first, erased, result, search, steps, threads};
use proofmark_check::distinct::Distinct;
use proofmark_check::simulate::{Walks, simulate};
use proofmark_check::state_space::Walk;
use proofmark_check::{AnyModel, Compared, Comparison, Cut, Engine, Finding, Identity, Options, Outcome, check};
use proofmark_test_support::is_deep;
use proofmark_vocabulary::{Adapted, Describe, Model, Plain};
use proptest::prelude::*;
use stateright::actor::model_timeout;
use std::collections::HashSet;
use std::sync::Arc;

/// Searches with all states, or else by fingerprints.
fn searched<D: Describe>(model: &Arc<D>, options: Options, is_exact: bool) -> Outcome {
    search(model, &if is_exact { Options { identity: Identity::Exact, ..options } } else { by_fingerprints(options) })
}

fn by_default(graph: Graph) -> Outcome {
    search(&Arc::new(graph), &Options::default())
}

fn by_sample(graph: Graph) -> Outcome {
    searched(&Arc::new(graph), Options::default(), false)
}

/// Returns the number of states, and the number of steps to the violation of the first property.
fn counts(outcome: &Outcome) -> (u64, Option<usize>) {
    assert_eq!(outcome.cut, None);
    (outcome.distinct, steps(outcome))
}

/// Checks a model with each engine that gives a verdict, and counts its states with the others.
fn is_violated_in_every_engine(model: &Arc<AnyModel>, states: u64, steps: usize) -> Comparison {
    for engine in [Engine::Native, Engine::Stateright] {
        for (count, exact) in [(1, false), (3, false), (1, true)] {
            let outcome = searched(model, Options { engine, ..threads(count) }, exact);
            assert_eq!(counts(&outcome), (states, Some(steps)), "{engine:?}");
            assert_eq!((outcome.comparison.compared, outcome.collision_probability), (Compared::All, 0.0));
            assert!(outcome.comparison.collision.is_some());
        }
    }
    for count in [1, 3] {
        let outcome = search(model, &depth_first(threads(count)));
        assert_eq!(counts(&outcome), (states, Some(steps)), "depth first");
        assert!(outcome.comparison.compared == Compared::All && outcome.comparison.collision.is_some());
    }
    for processes in [1, 2, 5] {
        let searched = large::spilled(model, processes);
        assert_eq!(counts(&searched.outcome), (states, Some(steps)), "{processes} processes");
        assert_eq!(searched.outcome.comparison.compared, Compared::All);
    }
    let simulated = simulate(model, &|_| true, &threads(2), &Walks::default(), &()).unwrap();
    assert_eq!(simulated.outcome.distinct, states);

    let mut space = Walk::of(AnyModel::clone(model));
    assert_eq!(space.look_around(100), (states as usize, true));
    assert!((0..space.met()).all(|id| space.find(space.fingerprint(id)) == Some(id)));
    searched(model, threads(1), false).comparison
}

#[test]
fn sets_that_hash_no_length_are_kept_apart() {
    let comparison = is_violated_in_every_engine(&erased(Plain(grants::Grants)), 3, 1);
    assert_eq!(
        comparison.lines(),
        [
            "these two states are unequal but have the same hash:",
            "  [{7}, {}]",
            "  [{}, {7}]",
            "they differ in [0], [1]",
            "such states were kept apart; a Hash that covers all variables would be faster",
            "all states were compared with ==",
        ]
    );
}

/// Two workers each wait for a timer. Worker 1 must not start while worker 0 still waits, but nothing prevents it.
#[test]
fn timers_of_different_actors_are_kept_apart() {
    let workers = scripts(2, |_, input, _, out| {
        if let Input::Start = input {
            out.set_timer(None, model_timeout());
        }
    });
    let model = always(workers, "worker 0 starts first", |state| {
        let waits = |worker: usize| state.timers_set[worker].iter().next().is_some();
        waits(1) || !waits(0)
    });
    is_violated_in_every_engine(&erased(Plain(model)), 4, 1);
}

#[test]
fn a_field_that_the_hash_omits_counts() {
    let comparison = is_violated_in_every_engine(&erased(Plain(tally::Tally)), 4, 3);
    assert_eq!(comparison.collision.unwrap().differences, ["votes['a']"]);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(120))]

    /// Counts, verdicts and counterexamples are those of the same model with a complete `Hash`.
    #[test]
    fn the_hash_changes_no_result(
        (seed, size, bad, goal) in (any::<u64>(), 2..1500_u64, 0..1500_u64, prop::option::of(0..20_u64)),
        hashes in prop_oneof![1..4_u64, 4..3000_u64],
        text in prop_oneof![Just(Text::Value), Just(Text::Hashed), Just(Text::NoiseFrom(0))],
        (count, exact, symmetry) in (1..4_usize, any::<bool>(), prop::bool::weighted(0.3)),
        max_states in prop::option::weighted(0.3, 1..500_u64),
    ) {
        let goal = goal.filter(|_| !symmetry);
        let graph = || Graph { bad, goal, text, is_symmetric: symmetry, ..Graph::random(seed, size) };
        let options = Options { symmetry, max_states, ..threads(count) };
        let expected = searched(&Arc::new(graph()), options.clone(), false);
        prop_assert_eq!((expected.comparison.compared, &expected.comparison.collision), (Compared::All, &None));
        let found = searched(&Arc::new(graph().hashing(move |value| value % hashes)), options, exact);
        prop_assert_eq!(result(&found), result(&expected));
    }
}

/// The first 500 levels, with 125,000 states, have no collision.
#[test]
fn collisions_that_begin_deep_in_a_large_search_are_noticed_alike_on_any_number_of_threads() {
    const SIDE: u64 = 600;
    let hashed = |at| if at / SIDE + at % SIDE == 700 && at % SIDE == 300 { at + SIDE - 1 } else { at };
    let graph = Arc::new(Graph { bad: 400 * SIDE + 300, ..Graph::square(SIDE).hashing(hashed) });
    let found = [1, 2, 5].map(|count| searched(&graph, threads(count), false));
    for outcome in &found {
        assert_eq!(counts(outcome), (SIDE * SIDE, Some(700)));
        assert_eq!(outcome.comparison, found[0].comparison);
    }
    let outcome = by_sample(Graph::square(SIDE));
    assert_eq!((outcome.comparison.compared, outcome.comparison.collision), (Compared::Sample, None));
    assert!(outcome.collision_probability > 0.0);
}

/// The collision closes a loop that the model does not have. The sample has long dropped its first state.
#[test]
fn a_collision_outside_the_sample_gives_no_false_lasso() {
    const SIDE: u64 = 600;
    let hashed = |at| if at == 500 * SIDE + 500 { 250 * SIDE + 251 } else { at };
    let outcome = by_sample(Graph { goal: Some(SIDE * SIDE - 1), ..Graph::square(SIDE).hashing(hashed) });
    assert_eq!(counts(&outcome), (SIDE * SIDE, None));
    assert!(matches!(outcome.properties[1].finding, Finding::Holds) && outcome.comparison.collision.is_some());
}

#[test]
fn a_wide_level_with_few_collisions_has_a_sample() {
    // Of the leaves, one in fifty has the hash of its sibling.
    let graph = Arc::new(Graph::funnel().hashing(|at| if at > 1 << 17 && at % 50 == 0 { at - 1 } else { at }));
    let found = [1, 4].map(|count| searched(&graph, threads(count), false));
    assert_eq!(counts(&found[0]), ((1 << 18) + 1, None));
    assert_eq!(found[0].comparison, found[1].comparison);
}

#[test]
fn a_narrow_level_after_a_wide_one_has_a_sample() {
    let outcome = by_sample(Graph { bad: 1 << 18, ..Graph::funnel().hashing(|at| at.min((1 << 18) - 1)) });
    assert_eq!(counts(&outcome), ((1 << 18) + 1, Some(18)));
}

/// The second round begins in the middle of a wide level, long after the first one did.
#[test]
fn a_round_that_the_hash_omits_is_noticed() {
    const ROUND: u64 = (1 << 18) - 1;
    let successors = |at| match at % ROUND {
        _ if at == 100_001 => vec![2 * at + 1, 2 * at + 2, ROUND],
        inner if 2 * inner + 1 < ROUND => vec![at + inner + 1, at + inner + 2],
        _ => Vec::new(),
    };
    let graph = Arc::new(Graph { bad: ROUND + 1, ..Graph::new(successors).hashing(|at| at % ROUND) });
    assert_eq!(counts(&searched(&graph, Options::default(), false)), (2 * ROUND, Some(18)));
    assert_eq!(counts(&large::spilled(&graph, 3).outcome), (2 * ROUND, Some(18)));
}

/// The last state has the hash of the second one, which is no initial state.
#[test]
fn a_narrow_level_keeps_its_sample_while_wide_ones_are_thinned() {
    let outcome = by_sample(Graph::square(600).hashing(|at| if at == 600 * 600 - 1 { 1 } else { at }));
    assert_eq!(counts(&outcome), (600 * 600, None));
}

#[test]
fn the_default_search_finds_one_collision_among_a_million_states_or_more() {
    let side = if is_deep() { 3163 } else { 1000 };
    let (bad, twin) = (500 * side + 600, 200 * side + 300);
    let graph = Graph { bad, ..Graph::square(side).hashing(move |at| if at == bad { twin } else { at }) };
    let outcome = by_default(graph);
    assert_eq!(counts(&outcome), (side * side, Some(1100)));
    assert_eq!(
        outcome.comparison.collision.unwrap().states.into_iter().collect::<HashSet<_>>(),
        [bad, twin].map(|state| state.to_string()).into()
    );
}

/// Comparing each state with all others would take 10^10 comparisons, and the search would give up long before.
#[test]
fn states_that_all_collide_are_found_by_their_text() {
    let outcome = by_default(Graph::square(320).hashing(|_| 0));
    assert_eq!(counts(&outcome), (320 * 320, None));

    let graph = Graph::new(|_| (0..20_000).collect()).hashing(|_| 0);
    let state = graph.init_states()[0];
    let states = || (0..20_000).filter_map(|to| graph.next_state(&state, to));
    assert_eq!(Distinct::of(states().chain(states())).all().len(), 20_000);
}

#[test]
fn equal_states_whose_texts_begin_to_differ_are_counted_once() {
    let outcome = by_default(Graph { text: Text::NoiseFrom(500), ..Graph::square(30).hashing(|_| 0) });
    assert_eq!(counts(&outcome), (900, None));

    // Here a state recurs only long after it was found.
    let ring = Graph { text: Text::NoiseFrom(0), ..Graph::new(|at| vec![if at < 3000 { at + 1 } else { 100 }]) };
    assert_eq!(counts(&by_default(ring.hashing(|_| 0))), (3001, None));
}

#[test]
fn too_many_states_that_only_equality_tells_apart_make_the_search_incomplete() {
    let graph = Arc::new(Graph { text: Text::Hashed, ..Graph::square(1000).hashing(|_| 0) });
    for engine in [Engine::Native, Engine::Stateright] {
        let outcome = searched(&graph, Options { engine, ..Options::default() }, false);
        assert_eq!(outcome.cut, Some(Cut::States(outcome.distinct)));
        assert!(matches!(outcome.properties[0].finding, Finding::Unknown));
        assert!(outcome.comparison.unresolved.unwrap().contains("make Hash cover the variables that == compares"));
    }
}

#[test]
fn a_model_may_declare_that_its_hash_omits_variables() {
    let model = erased(Adapted::new(tally::Tally).hash_omits("the votes"));
    for engine in [Engine::Native, Engine::Stateright] {
        let options = Options { engine, ..Options::default() };
        let outcome = searched(&model, options.clone(), false);
        assert_eq!(counts(&outcome), (1, None));
        assert_eq!(
            outcome.comparison.lines(),
            ["the model declares that its Hash omits the votes; states that differ only there count as one"]
        );
        assert_eq!(counts(&searched(&model, options, true)), (4, Some(3)));
    }
    let spilled = large::spilled(&model, 2);
    assert_eq!((counts(&spilled.outcome), spilled.outcome.comparison.hash_omits), ((1, None), Some("the votes")));
    assert_eq!(
        Walk::of(AnyModel::clone(&model)).look_around(100),
        (4, true),
        "the explorer must show what --exact finds"
    );
}

#[test]
fn liveness_is_refused_if_the_hash_omits_variables_on_purpose() {
    let graph = Arc::new(Graph { goal: Some(3), hash_omits: Some("the row"), ..Graph::square(2).hashing(|at| at % 2) });
    let refused = check(&graph, |_| true, &Options::default(), &()).unwrap_err();
    assert!(refused.starts_with("`arrives` is a liveness property"), "{refused}");
    assert!(matches!(searched(&graph, Options::default(), true).properties[1].finding, Finding::Holds));
}

/// A number that is not equal to itself, and a count that `Hash` omits.
#[derive(Clone, Debug, PartialEq)]
struct Reading(f64, u8);

impl std::hash::Hash for Reading {
    fn hash<H: std::hash::Hasher>(&self, _: &mut H) {}
}

#[test]
fn states_with_a_nan_are_compared_by_their_text() {
    assert_eq!(Distinct::of([0, 1, 0].map(|count| Reading(f64::NAN, count))).all().len(), 2);
}

/// The first state of a hash gets its plain fingerprint, so the order of the walk decides on the names.
#[test]
fn a_state_has_the_same_aliases_in_any_order_of_a_walk() {
    let graph = erased(Graph::tree(7).hashing(|at| at.min(3)));
    let walks = [[1, 2], [2, 1]].map(|order| {
        let mut space = Walk::of(AnyModel::clone(&graph));
        for id in [0].into_iter().chain(order) {
            space.edges(id);
        }
        space
    });
    for id in 0..7 {
        let twin = (0..7).find(|&twin| walks[1].value(twin) == walks[0].value(id)).unwrap();
        assert!(walks[1].aliases(twin).contains(&walks[0].fingerprint(id)));
    }
}
