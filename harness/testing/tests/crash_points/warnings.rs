//! The lines that a test prints past the capture of its output.

use proofmark_test_support::reports::this_test;
use std::env;

/// Runs the current test in a process of its own, and requires that it passes and prints this warning.
#[track_caller]
pub(crate) fn warns(warning: &str, test: fn()) {
    if let Some(printed) = printed_by(test) {
        assert!(printed.contains(warning), "{printed}");
    }
}

/// Runs the current test in a process of its own, and requires that it passes. Returns its standard error, except in
/// that process.
#[track_caller]
pub(crate) fn printed_by(test: fn()) -> Option<String> {
    const IS_CHILD: &str = "PROOFMARK_TEST_WARNS";
    if env::var_os(IS_CHILD).is_some() {
        test();
        return None;
    }

    // Each process would read the program's symbols again for the expected panics.
    let output = this_test().env(IS_CHILD, "1").env("RUST_BACKTRACE", "0").output().unwrap();
    let printed = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{}{printed}", String::from_utf8_lossy(&output.stdout));
    Some(printed.into_owned())
}
