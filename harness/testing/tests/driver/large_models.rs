//! Walks through models that are too wide or too deep for a tour.

use super::log::{fails_with, steps};
use crate::machine::Machine;
use proofmark_testing::driver::Driver;
use proofmark_testing::{Config, drive};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

/// Returns the driver of a sum. The code is wrong once that reaches a limit.
fn sum(model: Machine<u64, u64>, limit: u64) -> Driver<Machine<u64, u64>, u64> {
    drive!(model).create(|_| Ok(0)).perform(move |sum, addend, step| {
        *sum += addend;
        step.returns(limit.min(*sum), |model| *model.after)
    })
}

#[test]
fn a_walk_computes_only_its_own_steps() {
    static CALLS: AtomicU64 = AtomicU64::new(0);
    let calls_for = |steps| {
        let model = Machine::new(
            |_| (1..=50).collect(),
            |sum, addend| {
                CALLS.fetch_add(1, Relaxed);
                Some(sum + addend)
            },
        );
        assert_eq!(sum(model, u64::MAX).max_transitions(10).sample(steps).assert_ok().steps, steps);
        CALLS.swap(0, Relaxed)
    };
    assert_eq!(calls_for(600) - calls_for(100), 500);
}

#[test]
fn a_walk_keeps_only_its_latest_states() {
    static LIVE: AtomicU64 = AtomicU64::new(0);
    #[derive(Debug, PartialEq, Hash)]
    struct Counted(u64);

    impl Counted {
        fn new(count: u64) -> Self {
            LIVE.fetch_add(1, Relaxed);
            Self(count)
        }
    }

    impl Default for Counted {
        fn default() -> Self {
            Self::new(0)
        }
    }

    impl Clone for Counted {
        fn clone(&self) -> Self {
            Self::new(self.0)
        }
    }

    impl Drop for Counted {
        fn drop(&mut self) {
            LIVE.fetch_sub(1, Relaxed);
        }
    }

    drive!(Machine::new(|_| vec![()], |state: &Counted, ()| Some(Counted::new(state.0 + 1))))
        .create(|_| Ok(()))
        .perform(|(), (), step| step.allows(LIVE.load(Relaxed), |&live, _| live < 10))
        .max_transitions(1)
        .threads(1)
        .sample(500)
        .assert_ok();
}

#[test]
fn a_shallow_bug_shows_before_an_endless_model_is_searched() {
    static LARGEST: AtomicU64 = AtomicU64::new(0);
    let model = Machine::new(
        |_| vec![1],
        |&sum, addend| {
            LARGEST.fetch_max(sum, Relaxed);
            Some(sum + addend)
        },
    );
    assert_eq!(steps(&fails_with(sum(model, 3), "Machine diverges")).len(), 4);
    assert!(LARGEST.load(Relaxed) <= 1_000);
}

/// Memory is measured for the whole process, so the test needs one of its own.
#[test]
fn an_endless_log_keeps_the_memory_limit() {
    const LIMIT: usize = 100 << 20;
    let append = |log: &Vec<u32>, record| {
        assert!(2 * log.len().pow(2) < LIMIT, "the logs up to this one exceed the limit");
        Some([log, &[record][..]].concat())
    };
    drive!(Machine::new(|_| vec![7], append), Config::new().max_memory(LIMIT as u64))
        .create(|_| Ok(0))
        .perform(|length, _, step| {
            *length += 1;
            step.returns(*length, |model| model.after.len())
        })
        .sample(2_000)
        .child_process()
        .assert_ok();
}

#[test]
fn a_small_model_keeps_its_tour_if_other_tests_hold_the_memory() {
    const LIMIT: usize = 64 << 20;
    let _held = std::hint::black_box(vec![1_u8; LIMIT / 2]);
    let model = Machine::new(|_| vec![1], |sum: &u64, addend: u64| Some(sum + addend)).within(|&sum| sum <= 50);
    drive!(model, Config::new().max_memory(LIMIT as u64))
        .create(|_| Ok(()))
        .perform(|(), _, step| step.returns(true, |_| true))
        .walk_steps(0)
        .child_process()
        .assert_ok();
}

#[test]
fn early_walks_count_towards_the_steps() {
    static STEPS: AtomicU64 = AtomicU64::new(0);
    let counted = |model: Machine<u64, u64>| {
        drive!(model).create(|_| Ok(())).perform(|(), _, step| {
            STEPS.fetch_add(1, Relaxed);
            step.returns(true, |_| true)
        })
    };
    let endless = || Machine::new(|_| vec![1], |sum: &u64, addend: u64| Some(sum + addend));

    let sample = counted(endless()).sample(40).assert_ok();
    assert_eq!((sample.steps, sample.actions.values().sum(), STEPS.swap(0, Relaxed)), (40, 40, 40));
    let toured = counted(endless().within(|&sum| sum <= 1_100)).walk_steps(100).assert_ok();
    assert_eq!((toured.steps, STEPS.swap(0, Relaxed), toured.is_complete), (1_200, 1_200, true));
}

#[test]
fn early_walks_count_towards_the_timeout() {
    const TIMEOUT: Duration = Duration::from_millis(300);
    static RUNS: AtomicU64 = AtomicU64::new(0);
    // Ten steps leave a single one to the early walks, and its run uses up the time.
    let driver = drive!(Machine::new(|_| vec![1], |sum: &u64, addend: u64| Some(sum + addend)))
        .create(|_| {
            RUNS.fetch_add(1, Relaxed);
            std::thread::sleep(TIMEOUT);
            Ok(0)
        })
        .perform(|sum, addend, step| {
            *sum += addend;
            step.returns(*sum, |model| *model.after)
        })
        .max_transitions(2_000)
        .walk_steps(10)
        .time_limit(TIMEOUT);
    fails_with(driver, "Machine is incomplete: the runs reached their `time_limit`");
    assert!(RUNS.load(Relaxed) <= 1);
}

#[test]
fn only_one_check_of_the_model_goes_up_to_max_states() {
    static CHECKS: AtomicU64 = AtomicU64::new(0);
    let model =
        Machine::new(|_| vec![1], |sum: &u64, addend: u64| Some(sum + addend)).always("invariant", |_, &sum| {
            CHECKS.fetch_add(u64::from(sum == 20_000), Relaxed);
            true
        });
    drive!(model, Config::new().max_states(30_000).threads(1))
        .create(|_| Ok(()))
        .perform(|(), _, step| step.returns(true, |_| true))
        .sample(40)
        .assert_ok();
    assert_eq!(CHECKS.load(Relaxed), 1);
}

#[test]
fn a_deep_model_still_gets_its_tour() {
    let model = Machine::new(|_| vec![1], |sum, addend| Some(sum + addend)).within(|&sum| sum <= 1_100);
    let coverage = sum(model, u64::MAX).walk_steps(0).assert_ok();
    assert_eq!((coverage.taken, coverage.steps, coverage.is_complete), (1_100, 1_100, true));
}
