//! The costs of wide models, long runs and large values grow in proportion to their size.
//!
//! Memory is measured for the whole process, so each test with a cap has one of its own.

use super::log::fails_with;
use super::process::passes_alone;
use crate::machine::Machine;
use proofmark_test_support::reports::{assert_has, line_of};
use proofmark_testing::driver::Driver;
use proofmark_testing::{Config, drive};
use std::fs;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// Returns the limit of a test, which its reports must keep too.
fn capped() -> Config {
    Config::new().max_memory(CAP)
}

#[track_caller]
fn assert_within_cap() {
    let Ok(status) = fs::read_to_string("/proc/self/status") else { return };
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")?.trim().strip_suffix(" kB")).unwrap();
    assert!(peak.parse::<u64>().unwrap() << 10 < CAP, "the process grew to {peak} kB");
}

fn size_of_file(report: &str, label: &str) -> u64 {
    fs::metadata(line_of(report, label)).unwrap().len()
}

/// Returns five states with ten thousand actions each.
fn wide() -> Machine<u32, Add> {
    Machine::new(|_| (0..10_000).map(Add).collect(), |count: &u32, Add(addend)| Some((count + addend % 2) % 5))
}

/// An action that counts its comparisons.
#[derive(Clone, Debug)]
struct Add(u32);

static COMPARISONS: AtomicU64 = AtomicU64::new(0);

impl PartialEq for Add {
    fn eq(&self, other: &Self) -> bool {
        COMPARISONS.fetch_add(1, Relaxed);
        self.0 == other.0
    }
}

#[test]
fn a_state_may_have_ten_thousand_actions() {
    passes_alone(|| {
        let coverage = drive!(wide(), capped())
            .create(|_| Ok(0))
            .perform(|count, Add(addend), _| {
                *count = (*count + addend % 2) % 5;
                Ok(())
            })
            .agree(|count, model| model.equals("count", *count, |count| *count))
            .assert_ok();
        assert!(coverage.is_complete && coverage.steps < 3 * 50_000, "{coverage}");
        let of_search = COMPARISONS.swap(0, Relaxed);

        // The code fails at its twelfth step, so shrinking tries thousands of runs.
        let wearing_out = drive!(wide(), capped()).create(|_| Ok(0)).perform(|steps, _, step| {
            *steps += 1;
            step.returns(*steps < 12, |_| true)
        });
        assert!(!fails_with(wearing_out, "Machine diverges").contains("cut short"));
        assert!(COMPARISONS.load(Relaxed) < 2 * of_search);
        assert_within_cap();
    });
}

#[test]
fn each_action_of_a_wide_state_can_be_drawn_and_replayed() {
    let driver = || {
        let model =
            Machine::new(|()| (0..100).map(Ok).chain([Err(())]).collect(), |(): &(), _: Result<u8, ()>| Some(()));
        drive!(model).create(|()| Ok(())).walk_steps(2_000)
    };
    // Walks draw the kind first.
    let coverage = driver().perform(|(), _, step| step.returns(true, |_| true)).assert_ok();
    assert!(coverage.taken == 101 && coverage.actions["Err"] > 200, "{:?}", coverage.actions);

    let picky = driver().perform(|(), action, step| step.returns(*action == Ok(77), |_| false));
    assert_eq!(super::log::steps(&fails_with(picky, "Machine diverges")), ["Ok(77); the code returns true"]);
}

#[derive(Clone, Debug, PartialEq)]
enum Count {
    Tick,
    Reset,
}

static STEPS: AtomicU64 = AtomicU64::new(0);

/// Returns the driver of a model that counts up to `top`. The code overflows at the other count.
fn counter(top: u32, actions: &'static [Count], overflow: u32, config: Config) -> Driver<Machine<u32, Count>, u32> {
    let next = move |&count: &u32, action| match action {
        Count::Tick => (count < top).then_some(count + 1),
        Count::Reset => Some(0),
    };
    drive!(Machine::new(|_| actions.to_vec(), next), config)
        .create(|_| Ok(0))
        .perform(move |count, action, _| {
            STEPS.fetch_add(1, Relaxed);
            *count = if *action == Count::Reset { 0 } else { (*count + 1) % overflow };
            Ok(())
        })
        .agree(|count, model| model.equals("count", *count, |count| *count))
}

#[test]
fn the_report_of_a_long_run_has_its_first_and_last_steps() {
    const TOP: u32 = 10_000;
    passes_alone(|| {
        let driver = |overflow| counter(TOP, &[Count::Tick], overflow, capped()).walk_steps(0);
        let report = fails_with(driver(TOP), "Machine diverges: `count` disagrees with the model after Tick");
        assert_has(&report, &["    1  Tick\n", "0 -> 1\n", "10000  Tick\n", "9999 -> 10000\n"]);
        assert!(report.lines().count() < 300, "{report}");
        assert!(size_of_file(&report, "page: ") < 500 * u64::from(TOP));
        assert!(STEPS.load(Relaxed) < 40 * u64::from(TOP));

        let pin = line_of(&report, "saved as: ");
        assert!(fails_with(driver(TOP).pin_file(pin), "Machine diverges").contains("pinned in"));
        driver(u32::MAX).pin_file(pin).assert_ok();
        assert_within_cap();
    });
}

#[test]
fn a_tour_that_grows_with_the_square_of_the_depth_is_incomplete() {
    let driver = counter(20_000, &[Count::Tick, Count::Reset], u32::MAX, Config::new()).walk_steps(100);
    let report = fails_with(driver, "Machine is incomplete: the model is so deep that its tour needs over 100 times");
    let steps = report.split_once("transitions, in ").and_then(|(_, rest)| rest.split_once(' ')?.0.parse::<u64>().ok());
    assert!(steps.is_some_and(|steps| steps < 500), "{report}");
}

#[test]
fn a_long_run_does_not_keep_all_its_large_states() {
    passes_alone(|| {
        // The states would have 40 MB of text.
        let model = Machine::new(|_| vec![()], |text: &String, ()| Some(format!("{text}{}", "x".repeat(20))));
        let driver = drive!(model, capped()).create(|_| Ok(())).max_transitions(10).sample(20_000);
        let driver = driver.perform(|(), (), step| step.returns(false, |model| model.after.len() == 40_000));
        let report = fails_with(driver, "Machine diverges");
        assert!(size_of_file(&report, "saved as: ") < 10 << 20);
        assert_within_cap();
    });
}

#[test]
fn a_large_value_gets_a_short_report() {
    const BYTES: usize = 10_000;
    passes_alone(|| {
        // An action replaces the value, and returns the old one.
        let model = Machine::new(|_| vec![vec![1_u8; BYTES], vec![2; BYTES]], |_: &Vec<u8>, value| Some(value));
        let driver = drive!(model, capped()).create(|_| Ok(Vec::new())).perform(|stored, value, step| {
            let old = if stored.is_empty() { Vec::new() } else { vec![3; BYTES] };
            stored.clone_from(value);
            step.returns(old, |model| model.before.clone())
        });
        let report = fails_with(driver, "Machine diverges: the result of [");
        assert!(report.len() < 10_000 && report.contains("and 9,995 more"), "{report}");
        assert!(size_of_file(&report, "page: ") < 2 << 20);
        assert_within_cap();
    });
}

const CAP: u64 = 256 << 20;
