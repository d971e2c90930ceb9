//! Each test has a ready model, and requires a defect that ../DEFECTS.md describes.

mod of_fjall;
mod of_okaywal;
mod of_persy;
mod of_queue_file;
mod of_redb;
mod of_rusty_leveldb;

use proofmark_testing::sim::FaultKind;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// Requires that a test finds a divergence, and that its report has all these parts.
#[track_caller]
fn assert_finds<T>(test: impl FnOnce() -> T, parts: &[&str]) {
    let Err(panic) = catch_unwind(AssertUnwindSafe(test)) else { panic!("the test has found nothing") };
    let report = panic.downcast::<String>().unwrap();
    for part in ["diverges"].iter().chain(parts) {
        assert!(report.contains(part), "`{part}` is missing in:\n{report}");
    }
}

/// No defect needs these faults, so the tests spend their time on the others.
const UNNEEDED: [FaultKind; 4] =
    [FaultKind::DiscardingSync, FaultKind::SlowDisk, FaultKind::WallClockJump, FaultKind::PauseClient];
