//! Tests the coordinator of two-phase commit with its log: against a model, at every crash point, and by scenarios.

mod addresses;
mod conformance;
#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod crashes;
mod database;
mod outcomes;
mod scenarios;

use proofmark_impl::Planted;
use proofmark_impl::coordinator::Bug;
use std::panic::catch_unwind;

/// Checks that a test finds a bug, and that its report has all these parts.
#[track_caller]
fn assert_killed(bug: Bug, test: fn(Planted<Bug>), evidence: &[&str]) {
    let Err(panic) = catch_unwind(|| test(Planted::some(bug))) else { panic!("{bug:?} survives") };
    let report = panic.downcast::<String>().unwrap();
    assert!(evidence.iter().all(|part| report.contains(part)), "{bug:?} must show {evidence:?}:\n{report}");
}
