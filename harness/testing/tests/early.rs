//! `check!` answers early, and expands each state of an ordinary model once.

use crate::models::failure;
use proofmark_testing::stateright::{Model, Property};
use proofmark_testing::{Config, check};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// Three counters below a limit. The state `[1, 0, 0]` is a dead end.
#[derive(Clone)]
struct Counters {
    limit: u32,
    property: fn() -> Property<Self>,
    expansions: Arc<AtomicU64>,
}

impl Counters {
    fn new(limit: u32, property: fn() -> Property<Self>) -> Self {
        Self { limit, property, expansions: Arc::default() }
    }
}

impl Model for Counters {
    type State = Vec<u32>;
    type Action = usize;

    fn init_states(&self) -> Vec<Vec<u32>> {
        vec![vec![0; 3]]
    }

    fn actions(&self, state: &Vec<u32>, actions: &mut Vec<usize>) {
        assert!(self.expansions.fetch_add(1, Relaxed) < 1_000_000, "the search would fill the memory");
        actions.extend((0..3).filter(|&at| state != &[1, 0, 0] && state[at] + 1 < self.limit));
    }

    fn next_state(&self, state: &Vec<u32>, at: usize) -> Option<Vec<u32>> {
        let mut next = state.clone();
        next[at] += 1;
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![(self.property)()]
    }
}

#[test]
fn a_dead_end_after_one_step_in_a_huge_model_is_found() {
    for config in [Config::new(), Config::new().breadth_first(), Config::new().max_memory(1 << 40)] {
        let model =
            Counters::new(10_000, || Property::eventually("served", |_, state: &Vec<u32>| state[1] + state[2] > 0));
        let message = failure(|| check!(model.clone(), config));
        assert!(message.starts_with("Counters violates `served`"), "{message}");
        let expansions = model.expansions.load(Relaxed);
        assert!(expansions < 10_000, "{expansions}");
    }
}

#[test]
fn a_model_of_ordinary_size_is_searched_once() {
    let model = Counters::new(20, || Property::always("fine", |_, _| true));
    let states = check!(model.clone()).distinct_states;
    let expansions = model.expansions.load(Relaxed);
    assert!(expansions < states * 3 / 2, "{expansions} expansions of {states} states");
}
