//! The native engine, Stateright's own, and a naive judge say the same of random models; and whatever is
//! shown as a counterexample is one.

use crate::common::random::{graphs, large, of_behaviours, of_states_and_steps};
use crate::common::{
    Claim, Fair, Graph, LABELS, NAMES, Quotient, check_all, naive, one_thread, property, verdict, verdict_of,
};
use proofmark_check::AnyModel;
use proofmark_harness::check::{Engine, Fingerprint, Identity, Options, Outcome, SearchStrategy, Traversal, check};
use proofmark_vocabulary::{Describe, Strength};
use proptest::prelude::*;
use std::sync::Arc;

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, cases: 500, ..ProptestConfig::default() })]

    #[test]
    fn on_states_and_steps(graph in graphs(12, of_states_and_steps()), threads in 1..3_usize) {
        let explored = naive::explore(&graph);
        let ours = check_all(&graph, &Options { threads, ..Options::default() });
        let theirs = check_all(&graph, &Options { engine: Engine::Stateright, threads, ..Options::default() });

        for outcome in [&ours, &theirs] {
            prop_assert_eq!(&outcome.cut, &None);
            prop_assert_eq!(outcome.generated, explored.generated);
            prop_assert_eq!(outcome.distinct, explored.order.len() as u64);
            prop_assert_eq!(outcome.left_boundary, explored.left_boundary);
        }
        prop_assert_eq!(ours.depth, explored.depth());
        let kinds = |outcome: &Outcome| outcome.actions.iter().map(|a| (a.name, a.generated)).collect::<Vec<_>>();
        prop_assert_eq!(kinds(&ours), kinds(&theirs));
        let new: u64 = ours.actions.iter().map(|action| action.distinct.unwrap()).sum();
        prop_assert_eq!(new, if graph.names_kinds { explored.parent.len() as u64 } else { 0 });

        let mut expected: Vec<_> = NAMES.into_iter().zip(&graph.claims).map(|(name, claim)| {
            let evidence = naive::first_evidence(&graph, &explored, claim);
            (name, evidence, matches!(claim, Claim::Can(_)))
        }).collect();
        if graph.forbids_deadlock {
            expected.push(("deadlock", naive::first_deadlock(&graph, &explored), false));
        }
        for (name, evidence, is_can) in expected {
            let wanted = match (evidence, is_can) {
                (Some(_), true) | (None, false) => "holds",
                (Some(_), false) => "violated",
                (None, true) => "unmet",
            };
            prop_assert_eq!(verdict_of(&ours, name), wanted, "{}", name);
            prop_assert_eq!(verdict_of(&theirs, name), wanted, "Stateright's {}", name);
            if let Some(found) = property(&ours, name).counterexample() {
                let path = graph.replay(found);
                prop_assert_eq!(Some(path.len() - 1), evidence, "{} is not shown by a shortest path", name);
                prop_assert_eq!(found.back_to, None);
            }
            if let Some(found) = property(&theirs, name).counterexample() {
                let path = graph.replay(found);
                prop_assert!(Some(path.len() - 1) >= evidence, "{} cannot be shown by so short a path", name);
            }
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, cases: 4000, ..ProptestConfig::default() })]

    #[test]
    fn on_behaviours(graph in graphs(7, of_behaviours())) {
        let explored = naive::explore(&graph);
        let ours = check_all(&graph, &one_thread());
        for (name, claim) in NAMES.into_iter().zip(&graph.claims) {
            let nearest = naive::nearest_violation(&graph, &explored, claim);
            let wanted = match nearest {
                Some(_) => "violated",
                None if !naive::is_tested(&graph, &explored, claim) => "unmet",
                None if naive::is_out_of_reach(&graph, &explored, claim) => "unknown",
                None => "holds",
            };
            prop_assert_eq!(verdict_of(&ours, name), wanted, "{:?}", claim);
            if let Some(found) = property(&ours, name).counterexample() {
                let path = graph.replay(found);
                naive::assert_violates(&graph, claim, &path, found.back_to);
                naive::assert_is_short(&graph, claim, &path, found.back_to);
            }
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, cases: 1000, ..ProptestConfig::default() })]

    /// Most random graphs violate one of the claims, so each case selects only some.
    #[test]
    fn depth_first_too(
        graph in graphs(12, of_states_and_steps()),
        selected: [bool; 5],
        (threads, fail_fast, is_exact) in (1..4_usize, any::<bool>(), any::<bool>()),
    ) {
        let selected = |name: &str| selected[NAMES.iter().position(|claim| *claim == name).unwrap_or(4)];
        let identity = if is_exact { Identity::Equality } else { Identity::Fingerprints };
        let options = Options { threads, fail_fast, identity, ..Options::default() };
        assert_same_depth_first(&graph, &selected, options);
    }

    #[test]
    fn depth_first_on_behaviours(graph in graphs(7, of_behaviours()), selected: [bool; 5], threads in 1..4_usize) {
        let selected = |name: &str| NAMES.iter().zip(selected).any(|(claim, is_on)| *claim == name && is_on);
        assert_same_depth_first(&graph, &selected, Options { threads, ..Options::default() });
        for claim in &NAMES[..graph.claims.len()] {
            assert_same_depth_first(&graph, &|name| name == *claim, one_thread());
        }
    }
}

/// Asserts that a depth-first check has the outcome of a breadth-first one, apart from what it cannot know.
pub(crate) fn assert_same_depth_first(
    graph: &(impl Describe + Clone),
    selected: &dyn Fn(&str) -> bool,
    mut options: Options,
) -> Outcome {
    let graph = Arc::new(graph.clone());
    let mut expected = check(&graph, selected, &options, &()).unwrap();
    options.strategy = SearchStrategy::DepthFirst;
    let found = check(&graph, selected, &options, &()).unwrap();
    if expected.properties.iter().any(|property| property.counterexample().is_some()) {
        assert_eq!(found.traversal, Traversal::BreadthFirstAfterViolation);
    } else if found.traversal == Traversal::BreadthFirstForLiveness {
        assert!(expected.left_boundary > 0, "only a look beyond the boundary needs the second search");
    } else {
        assert_eq!(found.traversal, Traversal::DepthFirst);
        expected.depth = 0;
        expected.actions.iter_mut().for_each(|action| action.distinct = None);
    }
    assert_eq!(told(&found), told(&expected), "{options:?}");
    found
}

#[test]
fn a_depth_first_search_counts_alike_on_any_number_of_threads() {
    let allows_all = Quotient { initial: vec![0, 1, 2], allowed: [[true; 3]; 3] };
    let graph = Graph { claims: vec![Claim::Can(3), Claim::Refines(allows_all)], ..large(60_000, 7) };
    for threads in [1, 2, 5, 16] {
        for fingerprint in [Fingerprint::Bits64, Fingerprint::Bits128] {
            let options = Options { threads, identity: Identity::Fingerprints, fingerprint, ..Options::default() };
            assert!(assert_same_depth_first(&graph, &|_| true, options).distinct > 40_000);
        }
    }
}

/// These graphs are large enough for many rounds and steals. Each state has an action that moves it towards the goal,
/// and others that form loops. So the properties hold by fairness, unless one state has lost that action.
#[test]
fn searches_agree_on_the_liveness_of_large_graphs() {
    const STATES: u32 = 3_000;
    let fair = || vec![Fair { strength: Strength::Strong, labels: 1 }];
    let claims = [
        Claim::Eventually(0, fair()),
        Claim::LeadsTo(1, 0, fair()),
        Claim::EventuallyAlways(0, fair()),
        Claim::AlwaysCan(0, Some(2)),
    ];
    for seed in 1..=4 {
        let mut rng = fastrand::Rng::with_seed(seed);
        let mut graph = Graph { claims: claims.to_vec(), initial: vec![STATES - 1, 50], ..large(STATES, seed) };
        graph.inside.fill(true);
        for (state, (actions, marks)) in (0..).zip(graph.actions.iter_mut().zip(&mut graph.marks)) {
            *marks = *marks & !1 | u8::from(state == 0);
            actions.clear();
            if state > 0 {
                // Loops stay within a block of ten states, and fair actions leave it.
                let block = state / 10 * 10;
                actions.extend([
                    (1, Some(block + rng.u32(..10))),
                    (1, Some(state - 1)),
                    (0, Some(rng.u32(..block.max(1)))),
                ]);
                rng.shuffle(actions);
            }
        }
        let has_bug = seed % 2 == 0;
        if has_bug {
            graph.actions[rng.usize(1..STATES as usize - 100)].retain(|&(label, _)| label != 0);
        }

        for (name, threads) in NAMES.into_iter().zip([2, 5, 3, 16]) {
            let fingerprint = if seed > 2 { Fingerprint::Bits128 } else { Fingerprint::Bits64 };
            let options = Options { threads, identity: Identity::Fingerprints, fingerprint, ..Options::default() };
            let outcome = assert_same_depth_first(&graph, &|claim| claim == name, options);
            assert_eq!(verdict_of(&outcome, name), if has_bug { "violated" } else { "holds" }, "seed {seed}");
        }
    }
}

/// The erased model has states on the heap, of which the search keeps many instead of computing them again.
#[test]
fn nothing_depends_on_whether_states_are_kept() {
    let safety = Graph { claims: many_states().claims[..3].to_vec(), ..many_states() };
    for graph in [many_states(), safety] {
        let erased = AnyModel::new(Arc::new(graph.clone()));
        for max_states in [None, Some(4_097), Some(30_000)] {
            let options = Options { max_states, ..one_thread() };
            let expected = told(&check_all(&graph, &options));
            for (threads, fingerprint) in [(1, Fingerprint::Bits128), (3, Fingerprint::Bits64)] {
                let found = check_all(
                    &erased,
                    &Options { threads, identity: Identity::Fingerprints, fingerprint, ..options.clone() },
                );
                assert_eq!(told(&found), expected, "{threads} threads, {max_states:?}");
            }
        }
    }
}

/// State 1 may stutter by the action that fairness is about; the behaviour must go to 0 and back instead.
#[test]
fn a_stutter_meets_no_obligation() {
    let claim = Claim::Eventually(0, vec![Fair { strength: Strength::Weak, labels: 1 }]);
    let edges = [(1, 1), (1, 0), (0, 1)];
    let graph = Graph { initial: vec![1], claims: vec![claim.clone()], ..Graph::of(&edges, Vec::new) };
    let outcome = check_all(&graph, &one_thread());
    let found = property(&outcome, NAMES[0]).counterexample().expect("a lasso");
    let states: Vec<_> = graph.replay(found).iter().map(|step| step.1).collect();
    assert_eq!((states, found.back_to), (vec![1, 0, 1], Some(0)));
}

/// A state space of many rounds, in which every partition has a share.
fn many_states() -> Graph {
    let fair = |strength, labels| Fair { strength, labels };
    Graph {
        claims: vec![
            Claim::Always(0),
            Claim::Step { mark: 1, label: 2 },
            Claim::Can(3),
            Claim::Inevitable(5),
            Claim::EventuallyAlways(4, vec![fair(Strength::Strong, 1), fair(Strength::Weak, 6)]),
            Claim::LeadsTo(2, 6, vec![fair(Strength::Weak, 15)]),
            Claim::AlwaysCan(6, Some(3)),
            Claim::Eventually(6, vec![fair(Strength::Weak, 15), fair(Strength::Strong, 4)]),
        ],
        forbids_deadlock: true,
        ..large(60_000, 42)
    }
}

/// All of an outcome but how long it took.
fn told(outcome: &Outcome) -> String {
    let Outcome { cut, generated, distinct, depth, left_boundary, properties, actions, .. } = outcome;
    format!("{cut:?} {generated} {distinct} {depth} {left_boundary} {properties:?} {actions:?}")
}

#[test]
fn nothing_depends_on_the_threads_or_the_fingerprint() {
    let graph = many_states();
    let one = check_all(&graph, &one_thread());
    assert!(one.distinct > 40_000 && one.depth > 12, "{} states, depth {}", one.distinct, one.depth);
    for (threads, fingerprint) in [(2, Fingerprint::Bits64), (5, Fingerprint::Bits64), (3, Fingerprint::Bits128)] {
        let other = check_all(
            &graph,
            &Options { threads, identity: Identity::Fingerprints, fingerprint, ..Options::default() },
        );
        assert_eq!(told(&other), told(&one), "{threads} threads, {fingerprint:?}");
    }
}

/// A limit of states or depth, or the first violation, ends a search at the same point for any number of threads and
/// any size of rounds, which start small if memory is limited.
#[test]
fn nor_does_where_a_search_is_cut() {
    let graph = many_states();
    let limits = [1, 2, 300, 4_000, 4_097, 9_999, 30_000, 45_000];
    let cuts = limits.map(|states| Options { max_states: Some(states), ..one_thread() });
    let depths = [2, 7, 12].map(|depth| Options { max_depth: Some(depth), ..one_thread() });
    let patient = Options { fail_fast: true, tolerated: vec![NAMES[0].into(), NAMES[1].into()], ..one_thread() };
    let first = [Options { fail_fast: true, ..one_thread() }, patient];
    for options in cuts.into_iter().chain(depths).chain(first) {
        let one = told(&check_all(&graph, &options));
        for (threads, memory) in [(2, None), (5, None), (16, None), (1, Some(1 << 40)), (7, Some(1 << 40))] {
            let other = check_all(&graph, &Options { threads, memory, ..options.clone() });
            assert_eq!(told(&other), one, "{threads} threads, {memory:?}, {options:?}");
        }
    }
}

/// The parent of a state is the one that a sequential search finds first, wherever the state is.
#[test]
fn paths_are_those_of_a_sequential_search() {
    let mut graph = many_states();
    let explored = naive::explore(&graph);
    let states = explored.order.len();
    for claim in (0..8).rev() {
        // The state at that place is the first with the mark off.
        let place = (states - 1) * claim / 7;
        graph.marks.iter_mut().for_each(|marks| *marks |= 1 << claim);
        graph.marks[explored.order[place] as usize] &= !(1 << claim);
    }
    graph.claims = (0..8).map(Claim::Always).collect();
    for threads in [1, 4] {
        let outcome = check_all(&graph, &Options { threads, ..Options::default() });
        assert_eq!((outcome.distinct, outcome.generated), (states as u64, explored.generated));
        assert_eq!((outcome.depth, outcome.left_boundary), (explored.depth(), explored.left_boundary));
        for (claim, name) in NAMES.into_iter().enumerate() {
            let found = property(&outcome, name).counterexample().expect("one state lacks the mark");
            let path: Vec<_> = graph.replay(found).into_iter().map(|(a, state)| (a.map(|a| a.index), state)).collect();
            assert_eq!(path, explored.path(explored.order[(states - 1) * claim / 7]));
        }
    }
}

/// Behaviours of a large graph are shown truly too.
#[test]
fn lassos_of_a_large_graph_are_true() {
    let graph = many_states();
    let outcome = check_all(&graph, &one_thread());
    let mut shown = 0;
    for (name, claim) in NAMES.into_iter().zip(&graph.claims).skip(3) {
        if let Some(found) = property(&outcome, name).counterexample() {
            naive::assert_violates(&graph, claim, &graph.replay(found), found.back_to);
            shown += 1;
        }
    }
    assert!(shown >= 3, "{:?}", outcome.properties.iter().map(|p| verdict(&p.finding)).collect::<Vec<_>>());
    assert_eq!(outcome.actions.len(), LABELS.len());
}
