//! The check of a failure's report. The tests of `proofmark-sim` include this file too.

use proofmark_testing::crash_points::CrashTest;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// Requires that a test fails with a report that has these parts in this order, and returns the report.
#[track_caller]
pub(super) fn fails<M, C>(test: CrashTest<M, C>, parts: &[&str]) -> String {
    let panic = catch_unwind(AssertUnwindSafe(|| test.run())).expect_err("the test should fail");
    let report = *panic.downcast::<String>().unwrap();
    let mut rest = report.as_str();
    for part in parts {
        rest = rest.split_once(part).unwrap_or_else(|| panic!("`{part}` is missing in:\n{report}")).1;
    }
    report
}
