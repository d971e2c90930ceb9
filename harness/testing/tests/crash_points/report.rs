//! The check of a failure's report. The tests of `proofmark-sim` include this file too.

use proofmark_testing::crash_points::CrashTest;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// Requires that the report of a test's first failure has these parts in this order, and returns the report.
#[track_caller]
pub(super) fn fails<M, C>(test: CrashTest<M, C>, parts: &[&str]) -> String {
    reports(test.max_failures(1), parts)
}

/// Like [`fails`], but lets the test search for further failures.
#[track_caller]
pub(super) fn reports<M, C>(test: CrashTest<M, C>, parts: &[&str]) -> String {
    let panic = catch_unwind(AssertUnwindSafe(|| test.assert_ok())).expect_err("the test should fail");
    let report = *panic.downcast::<String>().unwrap();
    let mut rest = report.as_str();
    for part in parts {
        rest = rest.split_once(part).unwrap_or_else(|| panic!("`{part}` is missing in:\n{report}")).1;
    }
    report
}
