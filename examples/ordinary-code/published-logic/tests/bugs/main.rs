//! Tests with default settings find published bugs, and pass with the fixed versions.

mod delay_queue;
mod index_map;
mod queue;
mod state_machine;

use proofmark_testing::driver::Driver;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// Requires that the code diverges, and returns the report.
fn report<M, C>(driver: Driver<M, C>) -> String {
    let payload = catch_unwind(AssertUnwindSafe(|| driver.assert_ok())).expect_err("the test has passed");
    let report = *payload.downcast::<String>().unwrap();
    assert!(report.contains(" diverges: "), "{report}");
    report
}

/// Returns the file in which a report's failure is saved.
fn pin_of(report: &str) -> &str {
    report.lines().find_map(|line| line.strip_prefix("saved as: ")).unwrap()
}
