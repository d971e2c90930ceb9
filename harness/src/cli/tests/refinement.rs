//! Tests the replay that gives a report the fields in which a refinement fails.

use proofmark_check::{Options, counterexample_file};
use proofmark_registry::{ModelEntry, replay};
use proofmark_vocabulary::{
    AnyRefinement, Bound, BoundRow, Change, Describe, Divergence, Formula, Model, Temporal, Value,
};
use std::sync::Arc;

/// Counts 0, 1, 3, and claims to count by one.
struct Skips;

impl Model for Skips {
    type State = u8;
    type Action = ();

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, _: &u8, actions: &mut Vec<()>) {
        actions.push(());
    }

    fn next_state(&self, count: &u8, (): ()) -> Option<u8> {
        (*count < 3).then_some(2 * count + 1)
    }
}

impl Describe for Skips {
    fn action_kinds(&self) -> &'static [&'static str] {
        &["Count"]
    }

    fn action_kind(&self, (): &()) -> usize {
        0
    }

    fn action_in_words(&self, (): &()) -> String {
        "count".to_owned()
    }

    fn value(&self, count: &u8) -> Value {
        i64::from(*count).into()
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        vec![Temporal { name: "counts by one", formula: Formula::Refinement(Box::new(ByOne)) }]
    }
}

struct ByOne;

impl AnyRefinement<Skips> for ByOne {
    fn initial(&self, _: &u8) -> Result<(), Divergence> {
        Ok(())
    }

    fn step(&self, before: &u8, (): &(), after: &u8) -> Result<(), Divergence> {
        if *after == before + 1 { Ok(()) } else { Err(wrong_count(before + 1, *after)) }
    }

    fn witnessed(&self) -> Vec<(&'static str, u64)> {
        Vec::new()
    }
}

fn wrong_count(allowed: u8, found: u8) -> Divergence {
    let [before, after] = [allowed, found].map(|count| Some(i64::from(count).into()));
    Divergence::WrongState { changes: vec![Change { path: "count".to_owned(), before, after }] }
}

#[test]
fn a_replay_finds_the_divergence_that_a_counterexample_explains() {
    let mut entry = ModelEntry::new("skips", "", |_, _| Ok(Box::new(Arc::new(Skips))));
    entry.bounds = Bound::from_rows(&[], "", &[BoundRow::new("ci")]);
    let case = entry.case(None, &[], None).unwrap();
    let judgement = case.check(&Options::default(), &()).unwrap();
    let (_, mut saved) = counterexample_file::counterexamples(&judgement).next().unwrap();
    let model = case.subject.model();

    assert_eq!(saved.explanation, Some(wrong_count(2, 3).to_string()));
    assert_eq!(replay::divergence(&model, &saved), Some(wrong_count(2, 3)));

    saved.steps.pop();
    assert_eq!(replay::divergence(&model, &saved), None, "the earlier steps are allowed");
}
