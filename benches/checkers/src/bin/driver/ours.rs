//! The test with `drive!`.

use crate::cases::{Case, Mode};
use crate::counters::{Action, Counters, EXPANSIONS, Values};
use crate::peer;
use proofmark_bench_checkers::clock::timed;
use proofmark_bench_checkers::cost::Cost;
use proofmark_testing::driver::{Coverage, Driver};
use proofmark_testing::stateright::Model;
use proofmark_testing::{Config, drive, drive_state_machine};
use proptest_state_machine::ReferenceStateMachine;
use serde::{Deserialize, Serialize};
use std::hint::black_box;
use std::sync::atomic::Ordering;

#[derive(Serialize, Deserialize)]
pub struct Run {
    pub cost: Cost,
    /// Number of distinct transitions that the code took.
    pub taken: u64,
    /// An estimate of the processor time in the model's own methods.
    pub model_seconds: f64,
}

/// Measures a whole test: the graph, the model's check, the planning and the runs. It panics unless the code conforms.
pub fn run(case: &'static Case, threads: usize) -> Run {
    let finish = Cost::start();
    let coverage =
        if case.mode == Mode::Generated { run_generated(case, threads) } else { driver(case, threads).assert_ok() };
    let cost = finish(coverage.steps);
    let expansions = EXPANSIONS.load(Ordering::Relaxed);
    Run { cost, taken: coverage.taken, model_seconds: model_seconds(case.model, expansions) }
}

fn run_generated(case: &'static Case, threads: usize) -> Coverage {
    peer::set_case(case);
    drive_state_machine!(peer::Test, Config::new().threads(threads))
        .create(|initial| Ok(**initial))
        .perform(|values, action, _| {
            *values = black_box(action.apply(*values));
            Ok(())
        })
        .agree(move |values, model| {
            assert!(case.model.is_within_limits(values));
            model.equals("values", *values, |state| **state)
        })
        .walk_steps(peer::STEPS.into())
        .assert_ok()
}

fn driver(case: &Case, threads: usize) -> Driver<Counters, Values> {
    let mode = case.mode;
    let first_compared = usize::from(mode == Mode::Unobserved);
    let driver = drive!(case.model, Config::new().threads(threads))
        .create(|initial| Ok(*initial))
        .perform(move |values, &action, _| {
            *values = perform(*values, action, mode);
            Ok(())
        })
        .agree(move |values, model| {
            model.equals("values", &values[first_compared..], |state| &state[first_compared..])
        });

    match mode {
        Mode::Tour | Mode::Generated => driver,
        Mode::Choice => driver.may_choose(
            |&requested, &other| matches!(requested, Action::Increment(counter) if other == Action::Reset(counter)),
        ),
        Mode::Internal => driver.internal(|&action| action == Action::Reset(0)),
        Mode::Unobserved => driver.internal(|&action| action == Action::Reset(0)).accept(["unseen-internal:Reset"]),
        Mode::Sample => driver.sample(SAMPLE_STEPS),
    }
}

/// Performs an action as the code does.
fn perform(values: Values, action: Action, mode: Mode) -> Values {
    // This holds for at most one counter of a state, so nearly all states stay reachable.
    let deviates = |counter| values[counter] > 0 && values.iter().sum::<u32>() as usize % values.len() == counter;
    match (mode, action) {
        (Mode::Choice, Action::Increment(counter)) if deviates(counter) => Action::Reset(counter).apply(values),
        (Mode::Internal | Mode::Unobserved, Action::Increment(counter)) if deviates(counter) => {
            Action::Reset(0).apply(action.apply(values))
        }
        _ => action.apply(values),
    }
}

/// Returns the time that the model alone takes to expand and check this many states. Reading a clock around each of its
/// calls would cost more than the call.
fn model_seconds(model: Counters, expansions: u64) -> f64 {
    let mut actions = Vec::new();
    let ((), seconds) = timed(|| {
        for _ in 0..expansions {
            // All actions are enabled in this state.
            let state = black_box([1; _]);
            black_box(model.is_within_limits(&state));
            model.actions(&state, &mut actions);
            for action in actions.drain(..) {
                black_box(model.next_state(&state, action));
            }
        }
    });
    seconds
}

const SAMPLE_STEPS: u64 = 200_000;
