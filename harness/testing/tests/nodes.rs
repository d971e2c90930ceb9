//! `Nodes` on small protocols, with and without bugs. No test relies on the exact runs of a seed.

mod backup;
mod catching_up;
mod commitment;
mod contract;
pub(crate) mod files;
mod gaps;
mod lease;
mod membership;
mod mutex;
mod paxos;
mod pins;
#[cfg(target_os = "linux")]
mod sizes;
mod staying_down;
mod verdicts;

use proofmark_test_support::reports::failure_starts;
use proofmark_testing::nodes::{Coverage, Nodes};

/// Requires a pass without a gap.
#[track_caller]
fn passes<N, S>(test: Nodes<N, S>) -> Coverage {
    let coverage = test.steps(STEPS).assert_ok();
    assert!(coverage.reservations.is_empty(), "{coverage}");
    coverage
}

/// Requires a repeatable failure within the default steps, and returns its report.
#[track_caller]
fn violates<N, S>(test: Nodes<N, S>, rule: &str) -> String {
    let report = fails_with(test, &format!("The nodes violate `{rule}`"));
    assert!(!report.contains("The code is flaky"), "{report}");
    report
}

#[track_caller]
fn is_vacuous<N, S>(test: Nodes<N, S>, reason: &str) {
    let report = fails_with(test.steps(2_000), "The `Nodes` test is vacuous: ");
    assert!(report.lines().next().unwrap().contains(reason), "{report}");
}

#[track_caller]
fn is_incomplete<N, S>(test: Nodes<N, S>, reason: &str) {
    let report = fails_with(test, "The `Nodes` test is incomplete: ");
    assert!(report.lines().next().unwrap().contains(reason), "{report}");
}

#[track_caller]
fn fails_with<N, S>(test: Nodes<N, S>, start: &str) -> String {
    failure_starts(|| test.assert_ok(), start)
}

const STEPS: u64 = 25_000;
