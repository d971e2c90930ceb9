//! The costs of wide models, long runs and large values grow in proportion to their size.
//!
//! Memory is measured for the whole process, so each test with a cap has one of its own.

use super::log::fails_with;
use super::machine::Machine;
use super::process::passes_alone;
use proofmark_testing::driver::Driver;
use proofmark_testing::stateright::Model;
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

/// Returns the path after a label of a report.
fn path_in<'a>(report: &'a str, label: &str) -> &'a str {
    report.lines().find_map(|line| line.strip_prefix(label)).unwrap()
}

fn size_of_file(report: &str, label: &str) -> u64 {
    fs::metadata(path_in(report, label)).unwrap().len()
}

/// Five states with this many actions each.
struct Wide(u32);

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

impl Model for Wide {
    type State = u32;
    type Action = Add;

    fn init_states(&self) -> Vec<u32> {
        vec![0]
    }

    fn actions(&self, _: &u32, actions: &mut Vec<Add>) {
        actions.extend((0..self.0).map(Add));
    }

    fn next_state(&self, count: &u32, Add(addend): Add) -> Option<u32> {
        Some((count + addend % 2) % 5)
    }
}

/// Returns a driver whose code counts up to `modulus`.
fn wide(actions: u32, modulus: u32) -> Driver<Wide, u32> {
    drive!(Wide(actions), capped())
        .create(|_| Ok(0))
        .perform(move |count, Add(addend), _| {
            *count = (*count + addend % 2) % modulus;
            Ok(())
        })
        .agree(|count, model| model.equals("count", *count, |count| *count))
}

#[test]
fn a_state_may_have_ten_thousand_actions() {
    passes_alone(|| {
        let coverage = wide(10_000, 5).assert_ok();
        assert!(coverage.is_complete && coverage.steps < 3 * 50_000, "{coverage}");
        let of_search = COMPARISONS.swap(0, Relaxed);

        // The code fails at its twelfth step, so shrinking tries thousands of runs.
        let wearing_out = drive!(Wide(10_000), capped()).create(|_| Ok(0)).perform(|steps, _, step| {
            *steps += 1;
            step.returns(*steps < 12, |_| true)
        });
        assert!(!fails_with(wearing_out, "Wide diverges").contains("cut short"));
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

/// Counts up to `top`, and may start again.
struct Counter {
    top: u32,
    has_reset: bool,
}

#[derive(Clone, Debug, PartialEq)]
enum Count {
    Tick,
    Reset,
}

impl Model for Counter {
    type State = u32;
    type Action = Count;

    fn init_states(&self) -> Vec<u32> {
        vec![0]
    }

    fn actions(&self, _: &u32, actions: &mut Vec<Count>) {
        actions.push(Count::Tick);
        actions.extend(self.has_reset.then_some(Count::Reset));
    }

    fn next_state(&self, &count: &u32, action: Count) -> Option<u32> {
        match action {
            Count::Tick => (count < self.top).then_some(count + 1),
            Count::Reset => Some(0),
        }
    }
}

static STEPS: AtomicU64 = AtomicU64::new(0);

/// Returns a driver whose code overflows at this count.
fn counter(model: Counter, overflow: u32, config: Config) -> Driver<Counter, u32> {
    drive!(model, config)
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
        let driver = |overflow| counter(Counter { top: TOP, has_reset: false }, overflow, capped()).walk_steps(0);
        let report = fails_with(driver(TOP), "Counter diverges: `count` disagrees with the model after Tick");
        for part in [
            "    1  Tick
",
            "0 -> 1
",
            "10000  Tick
",
            "9999 -> 10000
",
        ] {
            assert!(report.contains(part), "{part}: {report}");
        }
        assert!(report.lines().count() < 300, "{report}");
        assert!(size_of_file(&report, "page: ") < 500 * u64::from(TOP));
        assert!(STEPS.load(Relaxed) < 40 * u64::from(TOP));

        let pin = path_in(&report, "saved as: ");
        assert!(fails_with(driver(TOP).pin_file(pin), "Counter diverges").contains("pinned in"));
        driver(u32::MAX).pin_file(pin).assert_ok();
        assert_within_cap();
    });
}

#[test]
fn a_tour_that_grows_with_the_square_of_the_depth_is_incomplete() {
    let driver = counter(Counter { top: 20_000, has_reset: true }, u32::MAX, Config::new()).walk_steps(100);
    let report = fails_with(driver, "Counter is incomplete: the model is so deep that its tour needs over 100 times");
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
