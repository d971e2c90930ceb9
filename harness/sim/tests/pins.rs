//! Pinned plans, after a change has shifted the timing of their runs.

use crate::faults::A;
use crate::{TIMEOUT, add_idle_client, forever, plan, sleep};
use proofmark_scenario::{Nemesis, saved};
use proofmark_sim::{Plan, Simulation, Verdict, fs};
use std::cell::Cell;

/// Returns a test whose pin crashes a server at 5 ms. The server relies on an unsynced file, which it writes after
/// `startup_ms` in the runs of some seeds.
fn pinned(startup_ms: u64, writes: fn(u64) -> bool) -> Simulation {
    let simulation = crate::simulate(move |cluster| {
        let has_written = Cell::new(false);
        cluster.server("a", async move || {
            assert_eq!(fs::try_exists("/file").await?, has_written.get(), "the file is lost");
            sleep(startup_ms).await;
            if writes(proofmark_sim::plan().seed) {
                fs::blocking::write("/file", "")?;
                has_written.set(true);
            }
            forever().await
        });
        add_idle_client(cluster);
    });
    let mut pin = plan(3, &[("crash", 5, 6, A)]);
    pin.duration_ms = 6;
    simulation.timeout(TIMEOUT).seeds(0).pin(&pin.to_json())
}

#[test]
fn the_saved_run_comes_first() {
    let report = pinned(0, |_| true).run();
    assert_eq!(report.plan().unwrap().seed, 3);
    assert!(!report.to_string().contains("pinned plan"), "{report}");
}

#[test]
fn a_pin_catches_a_bug_that_few_seeds_show() {
    let simulation = pinned(0, |seed| seed.is_multiple_of(100));
    let report = simulation.run();
    assert_eq!(report.rule(), Some("panic"), "{report}");
    assert!(report.to_string().contains("the pinned plan of seed 3, with the seed 100. "), "{report}");

    let report = simulation.pin_seeds(10).run();
    assert!(report.verdict() == Verdict::Ok && report.to_string().contains("runs: 11,"), "{report}");
}

#[test]
fn a_pin_catches_its_bug_in_a_slower_program_and_the_failure_replays() {
    let simulation = pinned(60, |_| true);
    let report = simulation.run();
    assert!(report.to_string().contains(" and a delay of "), "{report}");

    let saved = Plan::from_json(&report.plan().unwrap().to_json()).unwrap();
    let replayed = simulation.replay(&saved).unwrap();
    assert_eq!(replayed.rule(), Some("panic"), "{replayed}");
    assert_eq!(replayed.to_string().lines().next(), report.to_string().lines().next());
}

#[test]
fn variations_are_valid_and_keep_the_lengths_of_faults() {
    let servers = ["a", "b", "c"].map(String::from);
    let clients = ["x", "y"].map(String::from);
    let nemesis = Nemesis::new(&servers, &clients);
    let longest = Plan::new(u64::MAX, 24 * 60 * 60 * 1_000, Vec::new());
    let lengths = |plan: &Plan| plan.faults.iter().map(|fault| fault.end_ms - fault.start_ms).collect::<Vec<_>>();

    for pin in (0..20).map(|seed| nemesis.plan(seed)).chain([longest]) {
        for index in 0..20 {
            let variation = saved::variation(&pin, index, 10);
            assert_eq!(variation.validate(&servers, &clients), Ok(()));
            assert_ne!(variation.seed, pin.seed);
            assert_eq!(lengths(&variation), lengths(&pin));
        }
    }
}
