//! Every counterexample that the engine finds is one that `replay` reproduces, and a mutant's is none of the
//! sound model's: two judges, one of the whole state space and one of a single behaviour.

use crate::scope;
use proofmark_harness::check::{Engine, Options};
use proofmark_harness::registry::{Case, ModelEntry, MutantEntry};
use proofmark_harness::replay::Replay;
use proofmark_harness::store::{Saved, counterexamples};
use proofmark_vocabulary::Bound;
use rayon::prelude::*;
use std::collections::BTreeSet;

/// Returns the counterexamples that our search finds, and those that Stateright's does.
fn found(case: &Case) -> Vec<Saved> {
    // Some mutants have far more states than their model, and fail long before the last.
    let options =
        Options { max_states: Some(if scope::is_deep() { 20_000 } else { 1_000 }), threads: 1, ..Options::default() };
    let ours = case.check(&options, &()).unwrap();
    let theirs = case.check(&Options { engine: Engine::Stateright, ..options }, &()).unwrap();
    [ours, theirs].iter().flat_map(counterexamples).map(|(_, saved)| saved).collect()
}

/// Replays all counterexamples of a bound that is expected to fail.
fn replay_bound(row: &ModelEntry, bound: &Bound) -> usize {
    let case = row.case(Some(bound.name), &[], None).unwrap();
    let found = found(&case);
    for saved in &found {
        let replay = case.subject.replay(saved);
        assert!(matches!(replay, Replay::Reproduced(_)), "{} {}: {replay:?}", row.name, saved.property);
    }
    found.len()
}

/// Replays all counterexamples of a mutant. The model without the bug has none of them.
fn replay_mutant(row: &ModelEntry, mutant: &MutantEntry) -> usize {
    let case = row.case(None, &[], Some(mutant.name)).unwrap();
    let sound = row.case(Some(mutant.bound), &[], None).unwrap();
    let found = found(&case);
    for saved in &found {
        let replay = case.subject.replay(saved);
        assert!(matches!(replay, Replay::Reproduced(_)), "{} {}: {replay:?}", mutant.name, saved.property);
        if !sound.bound.expected.contains(&saved.property.as_str()) {
            let replay = sound.subject.replay(saved);
            assert!(!matches!(replay, Replay::Reproduced(_)), "{} {}", mutant.name, saved.property);
        }
    }
    found.len()
}

#[test]
fn what_the_engine_finds_is_reproduced() {
    let registry = proofmark::registry();
    let of_row = |row: &ModelEntry| {
        let bounds = row.bounds.par_iter().filter(|bound| !bound.expected.is_empty());
        let of_bounds: usize = bounds.map(|bound| replay_bound(row, bound)).sum();
        of_bounds + row.mutants.par_iter().map(|mutant| replay_mutant(row, mutant)).sum::<usize>()
    };
    let models: Vec<_> = registry.models().iter().filter(|row| scope::includes(row.name)).collect();
    let replayed: usize = models.par_iter().map(|row| of_row(row)).sum();
    assert!(replayed >= 2 * models.len(), "only {replayed} counterexamples were found");
}

/// Whatever a model of ours claims, its line is found, and no other line that has its name.
#[test]
fn every_property_has_the_line_that_states_it() {
    let registry = proofmark::registry();
    let mut strange = BTreeSet::new();
    for row in registry.models() {
        let case = row.case(None, &[], None).unwrap();
        let claims = row.bounds.iter().flat_map(|bound| row.case(Some(bound.name), &[], None).unwrap().claims());
        for claim in claims {
            let place = case.stated(claim.name, claim.kind).unwrap();
            let text = std::fs::read_to_string(&place.file).unwrap();
            let lines: Vec<_> = text.lines().collect();
            let line = place.line.map_or("", |line| lines[line - 1]);
            // A call whose arguments are long has each on a line of its own.
            let above = place.line.map_or(&[][..], |at| &lines[(at - 1).saturating_sub(1)..at - 1]);
            // A claim of each of several owners or keys has its names in a list.
            let in_list = line.trim().starts_with(['"', '[']) && line.contains(&format!("{:?}", claim.name));
            let calls = ["Property::", "Temporal::", "leads_to(", "always_can(", "of_step(", "let name ="];
            let has_call = |line: &str| calls.iter().any(|word| line.contains(word));
            let is_argument = above.iter().any(|line| has_call(line) && line.ends_with(['(', '=']));
            let states = in_list || has_call(line) || is_argument;
            if !states {
                strange.insert(format!("{place} does not state {}: {line}", claim.name));
            }
        }
    }
    assert!(strange.is_empty(), "{strange:#?}");
}
