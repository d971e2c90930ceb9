//! Models and clusters of code at bounds of the `ci` profile: recorded and published counts, and the same results from
//! both engines, with symmetry reduction and on any number of threads. `verify --check-counts` compares the counts of
//! larger bounds.

use crate::scope;
use proofmark::registry;
use proofmark_harness::check::{Engine, Options};
use proofmark_harness::registry::ModelEntry;
use proofmark_harness::verdict::{Judgement, Verdict};
use proofmark_vocabulary::{Bound, Counts, Profile};
use std::collections::BTreeSet;

fn ci_bounds(row: &ModelEntry) -> impl Iterator<Item = &Bound> {
    row.bounds.iter().filter(|bound| bound.profile == Profile::Ci)
}

/// Returns the number of states up to which a bound is checked in several ways.
fn max_small_states() -> u64 {
    if scope::is_deep() { 60_000 } else { 5_000 }
}

fn check(row: &ModelEntry, bound: &str, set: &[(&str, &str)], options: &Options) -> Judgement {
    let set: Vec<_> = set.iter().map(|&(name, value)| (name.to_owned(), value.to_owned())).collect();
    let case = row.case(Some(bound), &set, None).expect("the bound and its constants exist");
    case.check(options, &()).expect("the options fit")
}

#[test]
fn every_bound_has_recorded_counts() {
    for row in registry().models_and_clusters() {
        for bound in ci_bounds(row) {
            assert!(bound.counts.is_some(), "{} at {}", row.name, bound.name);
        }
        // `verify --check-counts` would fail on a placeholder, but only in the weekly run.
        for bound in &row.bounds {
            assert!(bound.counts.is_none_or(|counts| counts.distinct > 0), "{} at {}", row.name, bound.name);
        }
    }
}

/// `verify` explores clusters with symmetry reduction where it can, which finds fewer states than the recorded ones. So
/// this test searches the first such bound of each cluster without it, and with `PROOFMARK_DEEP` all of them.
#[test]
fn symmetric_clusters_have_their_recorded_counts() {
    let is_large = |bound: &&Bound| bound.counts.is_some_and(|counts| counts.distinct > max_small_states());
    let mut left_out = Vec::new();
    for system in scope::systems(&registry()) {
        let row = &system.cluster;
        let takes_symmetry = |bound: &&Bound| row.case(Some(bound.name), &[], None).unwrap().takes_symmetry();
        let mut bounds = ci_bounds(row).filter(is_large).filter(takes_symmetry);
        for bound in bounds.by_ref().take(if scope::is_deep() { usize::MAX } else { 1 }) {
            has_recorded_counts(&check(row, bound.name, &[], &Options::default()), bound);
        }
        left_out.extend(bounds.map(|bound| format!("{} at {}", row.name, bound.name)));
    }
    proofmark_test_support::leave_to_deep(&left_out);
}

fn has_recorded_counts(found: &Judgement, bound: &Bound) {
    let place = format!("{} at {}: {:?}", found.model, found.bound, found.vacuities);
    assert_eq!(found.verdict, Verdict::Ok, "{place}");
    let &Judgement { generated, distinct, depth, .. } = found;
    assert_eq!(Some(Counts { generated, distinct, depth }), bound.counts, "{place}");
}

/// The counts that the manifests of tlaplus/Examples publish: of `transaction_commit` (Lamport's `TCommit`, Gray and
/// Lamport's `TwoPhase`), of `PaxosHowToWinATuringAward` (Lamport's `Consensus`, `Voting` and `Paxos`) and, for one
/// acceptor and one value, of `Paxos`. Distinct states and their depth are the same; what is generated is so where the
/// specification takes its steps as ours does.
#[test]
fn published_counts_are_reproduced() {
    for (model, set, distinct, depth, generated) in [
        ("transaction-commit", [].as_slice(), 34, Some(7), Some(94)),
        ("two-phase-commit", &[], 288, Some(11), Some(1_146)),
        ("two-phase-commit", &[("participants", "5")], 8_832, None, None),
        ("consensus", &[], 4, Some(2), Some(4)),
        ("voting", &[], 6_752, Some(16), None),
        ("single-decree-paxos", &[], 3_921, Some(17), None),
        ("single-decree-paxos", &[("acceptors", "1"), ("values", "1")], 25, Some(9), Some(82)),
    ] {
        let registry = registry();
        let row = registry.find(model).expect("it is registered");
        for engine in [Engine::Native, Engine::Stateright] {
            let found = check(row, "textbook", set, &Options { engine, ..Options::default() });
            let counts = (found.distinct, found.depth, found.generated);
            let published = (distinct, depth.unwrap_or(found.depth), generated.unwrap_or(found.generated));
            assert_eq!(counts, published, "{model} {set:?} by {engine:?}");
        }
    }
}

/// Canonical representatives are true orbits, also breadth first: sets of nine participants in so many states.
#[test]
fn symmetry_visits_exactly_the_orbits() {
    let registry = registry();
    let row = registry.find("two-phase-commit").expect("it is registered");
    let options = Options { symmetry: true, ..Options::default() };
    let found = check(row, "textbook", &[("participants", "9")], &options);
    assert_eq!((found.verdict, found.distinct), (Verdict::Ok, 2_232));
}

#[test]
fn engines_threads_and_symmetry_agree_at_small_bounds() {
    let (registry, mut symmetric) = (registry(), BTreeSet::new());
    for (row, bound) in scope::small_bounds(&registry, max_small_states()) {
        let with = |options: Options| check(row, bound.name, &[], &options);
        let ours = with(Options { threads: 1, ..Options::default() });
        has_recorded_counts(&ours, bound);
        is_the_same(ours.clone(), with(Options { threads: 3, ..Options::default() }));
        agrees_with_stateright(&ours, &with(Options { engine: Engine::Stateright, ..Options::default() }));
        if row.case(Some(bound.name), &[], None).unwrap().takes_symmetry() {
            agrees_with_orbits(&ours, &with(Options { symmetry: true, ..Options::default() }));
            symmetric.insert(row.name);
        }
    }
    for name in ["raft", "single-decree-paxos"] {
        assert_eq!(symmetric.contains(name), scope::includes(name), "{name}: {symmetric:?}");
    }
}

/// Compares everything but the measurements, counterexamples included.
fn is_the_same(one: Judgement, other: Judgement) {
    let shown = |mut found: Judgement| {
        (found.seconds, found.peak_memory_bytes, found.threads) = (0.0, 0, 0);
        serde_json::to_string(&found).expect("a judgement is JSON")
    };
    assert_eq!(shown(one), shown(other));
}

/// Both engines explore the same states and judge safety alike. Stateright does not judge liveness.
fn agrees_with_stateright(ours: &Judgement, theirs: &Judgement) {
    let place = format!("{} at {}", ours.model, ours.bound);
    assert_eq!((ours.distinct, ours.generated), (theirs.distinct, theirs.generated), "{place}");
    for (ours, theirs) in ours.properties.iter().zip(&theirs.properties) {
        if matches!(ours.kind, "always" | "can" | "step" | "refinement" | "deadlock") {
            assert_eq!(ours.verdict, theirs.verdict, "{place}: {}", ours.name);
        }
    }
    let generated = |found: &Judgement| found.actions.iter().map(|action| action.generated).collect::<Vec<_>>();
    assert_eq!(generated(ours), generated(theirs), "{place}: coverage");
}

/// Symmetry reduction gives the same verdicts, and no more orbits than there are states.
fn agrees_with_orbits(states: &Judgement, orbits: &Judgement) {
    let place = format!("{} at {}", states.model, states.bound);
    let verdicts = |found: &Judgement| found.properties.iter().map(|property| property.verdict).collect::<Vec<_>>();
    assert_eq!(verdicts(orbits), verdicts(states), "{place}");
    assert!(orbits.distinct <= states.distinct, "{place}: {} orbits", orbits.distinct);
}
