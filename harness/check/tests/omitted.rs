//! A property is judged even if it reads a variable that `==` omits.

use crate::automatic::of_test;
use proofmark_check::{Finding, Options, Outcome, check};
use proofmark_vocabulary::{Adapted, Describe, Model, Plain, Property};
use std::hash::{Hash, Hasher};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// A walk through a square, which may also stand still. Some steps add to a count that `Hash` and `==` omit.
struct Walk {
    side: u16,
    /// Whether a step from this place, by this offset, is counted.
    is_counted: fn([u16; 2], [u16; 2]) -> bool,
    most: u8,
    /// Number of times that the invariant was tested.
    tests: AtomicU64,
}

fn walk(side: u16, is_counted: fn([u16; 2], [u16; 2]) -> bool, most: u8) -> Plain<Walk> {
    Plain(Walk { side, is_counted, most, tests: AtomicU64::new(0) })
}

#[derive(Clone, Debug, Default)]
struct State {
    place: [u16; 2],
    count: u8,
}

impl PartialEq for State {
    fn eq(&self, other: &Self) -> bool {
        self.place == other.place
    }
}

impl Hash for State {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.place.hash(hasher);
    }
}

impl Model for Walk {
    type State = State;
    type Action = [u16; 2];

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, _: &State, actions: &mut Vec<[u16; 2]>) {
        actions.extend([[0, 1], [1, 0], [0, 0]]);
    }

    fn next_state(&self, state: &State, offset: [u16; 2]) -> Option<State> {
        let place = [state.place[0] + offset[0], state.place[1] + offset[1]];
        let count = state.count.saturating_add((self.is_counted)(state.place, offset).into());
        place.iter().all(|&at| at < self.side).then_some(State { place, count })
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("few are counted", |walk: &Self, state: &State| {
            walk.tests.fetch_add(1, Relaxed);
            state.count <= walk.most
        })]
    }
}

/// Returns the outcomes of a breadth-first search, of a depth-first one and of a test's.
fn searches(model: impl Describe) -> [Outcome; 3] {
    let model = Arc::new(model);
    let options = Options { threads: 2, fail_fast: true, ..Options::default() };
    [options.clone(), Options { depth_first: true, ..options.clone() }, of_test(options)]
        .map(|options| check(&model, |_| true, &options, &()).unwrap())
}

fn steps(outcome: &Outcome) -> Option<usize> {
    outcome.properties[0].counterexample().map(|found| found.steps.len() - 1)
}

#[test]
fn a_single_violation_among_many_merged_states_is_found() {
    let is_counted = |place, offset| (place, offset) == ([170, 250], [0, 0]);
    for outcome in searches(walk(300, is_counted, 0)) {
        assert_eq!(steps(&outcome), Some(421));
    }
}

#[test]
fn so_is_one_that_needs_several_merged_states() {
    // A random walk would hardly stand still 40 times at the start.
    let several = || walk(4, |place, offset| [place, offset] == [[0, 0]; 2], 39);
    for outcome in [searches(several()), searches(Adapted::new(several().0).hash_omits("the count"))].concat() {
        assert_eq!(steps(&outcome), Some(40));
    }
}

/// The first 2,000 or so states that differ in their count are within 22 steps.
#[test]
fn random_walks_go_deeper() {
    for outcome in searches(walk(30, |_, offset| offset == [0, 0], 29)) {
        assert_eq!(steps(&outcome), Some(30));
    }
}

#[test]
fn an_invariant_that_holds_is_tested_once_for_each_step() {
    for depth_first in [false, true] {
        let model = Arc::new(walk(60, |_, _| false, 0));
        let outcome = check(&model, |_| true, &Options { depth_first, ..Options::default() }, &()).unwrap();
        assert_eq!(model.0.tests.load(Relaxed), outcome.generated);
    }
}

/// The violations have the depths 422 and 41.
#[test]
fn a_limit_on_the_depth_hides_only_the_violations_beyond_it() {
    let single = walk(300, |place, offset| (place, offset) == ([170, 250], [0, 0]), 0);
    let several = walk(4, |place, offset| [place, offset] == [[0, 0]; 2], 39);
    for (walk, depth) in [(single, 422), (several, 41)] {
        let model = Arc::new(walk);
        let within = |depth| {
            let options = Options { max_depth: Some(depth), ..Options::default() };
            steps(&check(&model, |_| true, &options, &()).unwrap())
        };
        assert_eq!([within(depth - 1), within(depth)], [None, Some(depth as usize - 1)]);
    }
}

#[test]
fn a_variable_that_no_property_needs_is_still_omitted() {
    for outcome in searches(walk(60, |_, offset| offset == [0, 0], u8::MAX)) {
        assert!(matches!(outcome.properties[0].finding, Finding::Holds));
        assert_eq!((outcome.distinct, outcome.cut), (3_600, None));
    }
}
