//! Assertions about the report of a failing test.

use proofmark_testing::threads::Threads;
use std::panic::{self, AssertUnwindSafe};

/// Runs a test, and asserts that one finding of its report has this verdict and all these details.
pub fn assert_finds<T, H>(test: Threads<T, H>, verdict: &str, details: &[&str]) {
    let panic = panic::catch_unwind(AssertUnwindSafe(|| test.assert_ok())).expect_err("the bug was missed");
    let report = panic.downcast_ref::<String>().expect("a report is a text");

    let shows_bug = |finding: &str| {
        let headline = finding.lines().next().unwrap_or_default();
        headline.contains(verdict) && details.iter().all(|detail| finding.contains(detail))
    };
    assert!(report.split("\n\nIt also ").any(shows_bug), "no finding has the verdict `{verdict}` and {details:?}");
}
