//! `check!` answers early, and expands each state of an ordinary model once.

use crate::machine::Machine;
use crate::models::increment;
use proofmark_test_support::reports::failure_starts;
use proofmark_testing::{Config, check};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// Returns three counters below a limit, and the number of their expansions. The state `[1, 0, 0]` is a dead end.
fn counters(limit: u32) -> (Machine<[u32; 3], usize>, Arc<AtomicU64>) {
    let expansions = Arc::new(AtomicU64::new(0));
    let count = Arc::clone(&expansions);
    let actions = move |state: &[u32; 3]| {
        assert!(count.fetch_add(1, Relaxed) < 1_000_000, "the search would fill the memory");
        (0..3).filter(|&at| state != &[1, 0, 0] && state[at] + 1 < limit).collect()
    };
    (Machine::new(actions, increment), expansions)
}

#[test]
fn a_dead_end_after_one_step_in_a_huge_model_is_found() {
    for config in [Config::new(), Config::new().breadth_first(), Config::new().max_memory(1 << 40)] {
        let (model, expansions) = counters(10_000);
        let model = model.eventually("served", |_, state| state[1] + state[2] > 0);
        failure_starts(|| check!(model, config), "Machine violates `served`");
        let expansions = expansions.load(Relaxed);
        assert!(expansions < 10_000, "{expansions}");
    }
}

#[test]
fn a_model_of_ordinary_size_is_searched_once() {
    let (model, expansions) = counters(20);
    // Each thread computes its first states twice.
    let states = check!(model.always("fine", |_, _| true), Config::new().threads(2)).distinct_states;
    let expansions = expansions.load(Relaxed);
    assert!(expansions < states * 3 / 2, "{expansions} expansions of {states} states");
}
