//! Models that give the same answer in another order each time, or states that are not equal to themselves.

use crate::common::{Toy, property, violation};
use proofmark_harness::check::{Cut, Finding, Options, Outcome, check};
use proofmark_vocabulary::{Describe, Fairness, Formula, Model, Plain, Property, Strength, Temporal, Value};
use std::collections::{HashMap, HashSet};
use std::hash::{BuildHasher, Hash, Hasher, RandomState};
use std::sync::Arc;

fn searched<D: Describe>(model: D, threads: usize) -> Outcome {
    check(&Arc::new(model), |_| true, &Options { threads, ..Options::default() }, &()).expect("it can be checked")
}

/// Jobs that are done twice each. The open ones are collected in a `HashSet`, which lists them in another order each
/// time, and so are the initial states.
struct Jobs {
    jobs: usize,
    claims: fn() -> Vec<Property<Jobs>>,
}

impl Model for Jobs {
    type State = Vec<u8>;
    type Action = usize;

    fn init_states(&self) -> Vec<Vec<u8>> {
        let started = |first| (0..self.jobs).map(|job| u8::from(job == first)).collect();
        (0..3).map(started).collect::<HashSet<_>>().into_iter().collect()
    }

    fn actions(&self, state: &Vec<u8>, actions: &mut Vec<usize>) {
        actions.extend((0..self.jobs).filter(|&job| state[job] < 2).collect::<HashSet<_>>());
    }

    fn next_state(&self, state: &Vec<u8>, job: usize) -> Option<Vec<u8>> {
        let mut next = state.clone();
        next[job] += 1;
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        (self.claims)()
    }
}

/// Every run finds all states, the violation, and the same shortest counterexample.
#[test]
fn actions_from_a_hash_set_are_searched_like_any_others() {
    let claims =
        || vec![Property::always("never the odd jobs alone", |_, state: &Vec<u8>| state != &[0, 2, 0, 2, 0, 2])];
    let mut shown = Vec::new();
    for run in 0..20 {
        let outcome = searched(Plain(Jobs { jobs: 6, claims }), 1 + run % 3);
        // Each of the 3^6 states but the empty one and those where only later jobs have begun.
        assert_eq!((outcome.cut.clone(), outcome.distinct), (None, 729 - 27));
        let found = violation(&outcome, "never the odd jobs alone").clone();
        assert_eq!(found.steps.len(), 6);
        shown.push(found);
    }
    assert!(shown.iter().all(|found| *found == shown[0]), "the counterexample depends on the run");
}

/// The order of the initial states determines which of them a limit keeps. That is no reason to doubt the model.
#[test]
fn a_limit_may_cut_initial_states_from_a_hash_set() {
    let claims = || vec![Property::always("not the first job", |_, state: &Vec<u8>| state[0] == 0)];
    let options = Options { max_states: Some(2), ..Options::default() };
    for _ in 0..100 {
        let outcome = check(&Arc::new(Plain(Jobs { jobs: 3, claims })), |_| true, &options, &()).unwrap();
        assert_eq!((outcome.cut, outcome.distinct), (Some(Cut::States(2)), 2));
    }
}

/// A bag of numbers behind a `HashMap`: equal bags list their members in different orders.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Bag(HashMap<u8, u8>);

impl Hash for Bag {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        let mut members: Vec<_> = self.0.iter().collect();
        members.sort_unstable();
        members.hash(hasher);
    }
}

/// Moves one of several tokens at a time around a ring, for ever.
struct Tokens;

const PLACES: u8 = 4;

impl Model for Tokens {
    type State = Bag;
    type Action = u8;

    fn init_states(&self) -> Vec<Bag> {
        vec![Bag((0..5).map(|token| (token, 0)).collect())]
    }

    fn actions(&self, state: &Bag, actions: &mut Vec<u8>) {
        actions.extend(state.0.keys());
    }

    fn next_state(&self, state: &Bag, token: u8) -> Option<Bag> {
        let mut next = Bag(HashMap::new());
        next.0.extend(state.0.iter().map(|(&other, &at)| (other, if other == token { (at + 1) % PLACES } else { at })));
        Some(next)
    }
}

impl Describe for Tokens {
    fn action_kinds(&self) -> &'static [&'static str] {
        &["Move"]
    }

    fn action_kind(&self, _: &u8) -> usize {
        0
    }

    fn action_in_words(&self, token: &u8) -> String {
        format!("token {token} moves")
    }

    fn value(&self, state: &Bag) -> Value {
        Value::list((0..5).map(|token| state.0[&token]))
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        let fair =
            Fairness { name: "token 0".into(), strength: Strength::Weak, includes: Box::new(|&token| token == 0) };
        let all_at_one = |_: &Self, state: &Bag| state.0.values().all(|&at| at == 1);
        let never_back = |_: &Self, before: &Bag, &token: &u8, _: &Bag| before.0[&token] != 3 || before.0[&0] != 2;
        vec![
            Temporal { name: "all meet at 1", formula: Formula::Eventually(Box::new(all_at_one), vec![fair]) },
            Temporal { name: "nobody returns past token 0", formula: Formula::Step(Box::new(never_back)) },
        ]
    }
}

#[test]
fn a_hash_map_within_the_state_changes_no_verdict() {
    for run in 0..10 {
        let outcome = searched(Tokens, 1 + run % 2);
        assert_eq!((outcome.cut.clone(), outcome.distinct), (None, 4_u64.pow(5)));
        assert_eq!(violation(&outcome, "nobody returns past token 0").steps.len(), 7);
        let lasso = violation(&outcome, "all meet at 1");
        let back_to = lasso.back_to.expect("a behaviour that goes on for ever");
        assert_eq!(lasso.steps.last().map(|step| &step.state), Some(&lasso.steps[back_to].state));
        assert!(lasso.steps[back_to..].iter().any(|step| step.action.as_deref() == Some("token 0 moves")));
    }
}

/// The mean of so many readings.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Mean(f64);

impl Hash for Mean {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.0.to_bits().hash(hasher);
    }
}

/// A NaN is not equal to itself. Its hash tells that a step leads back to the same state.
#[test]
fn a_state_that_is_not_equal_to_itself_is_judged() {
    let sensor = Toy::new(Mean(1.0), |_| vec![0.0, 1.0], |mean, count: f64| Some(Mean(mean.0 * 0.0 / count)))
        .always("the mean is a number", |_, mean| !mean.0.is_nan())
        .eventually("the mean is two", |_, mean| mean.0 > 1.5);
    let outcome = searched(Plain(sensor), 1);
    assert_eq!((outcome.cut.clone(), outcome.distinct), (None, 3));
    assert_eq!(violation(&outcome, "the mean is a number").steps.len(), 2);
    assert!(violation(&outcome, "the mean is two").back_to.is_some());
}

/// The steps are random, so no counterexample can be reproduced.
#[test]
#[should_panic(expected = "the model gives different results for the same state")]
fn a_model_that_is_no_function_gets_no_verdict() {
    let random = Toy::new(0, |_| vec![0], |_, seed: u64| Some(RandomState::new().hash_one(seed)));
    searched(Plain(random.always("small", |_, &number| number < 10)), 1);
}

/// Counts up for ever, within a boundary.
fn up_to(end: i64) -> Plain<Toy<i64, i64>> {
    let toy = Toy::new(0, |_| vec![1, 2], |state, step| Some(state + step)).within(move |&state| state < end);
    Plain(toy.eventually("falls below zero", |_, state| *state < 0).eventually("passes three", |_, state| *state > 3))
}

fn finding(outcome: &Outcome, name: &str) -> (Finding, Vec<(&'static str, u64)>) {
    let property = property(outcome, name);
    (property.finding.clone(), property.witnessed.clone())
}

/// If every behaviour leaves the boundary, only its prefix within the boundary is known.
#[test]
fn a_liveness_property_that_nothing_tested_does_not_hold() {
    let outcome = searched(up_to(6), 1);
    assert!(matches!(finding(&outcome, "falls below zero").0, Finding::Unmet));
    let (passes, witnessed) = finding(&outcome, "passes three");
    assert!(matches!(passes, Finding::Holds) && witnessed.is_empty(), "{witnessed:?}");

    let (passes, witnessed) = finding(&searched(up_to(5), 1), "passes three");
    assert!(matches!(passes, Finding::Holds));
    assert_eq!(witnessed, [("pending states", 4), ("pending states that lead out of the boundary", 1)]);
    assert!(matches!(finding(&searched(up_to(4), 1), "passes three").0, Finding::Unmet));
}
