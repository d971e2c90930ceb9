//! Tests of every feature and verdict, on small objects with and without bugs.

mod advice;
mod explorers;
mod files;
mod gaps;
mod histories;
mod memory;
mod processes;
mod sizes;
mod specifications;
mod verdicts;
mod waiting;

use proofmark_threads::Threads;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// Runs a test that must fail with all these texts, and returns its message.
#[track_caller]
fn fails<T, H>(test: Threads<T, H>, texts: &[&str]) -> String {
    let panic = catch_unwind(AssertUnwindSafe(|| test.assert_ok())).expect_err("the test passes");
    let message = *panic.downcast::<String>().unwrap();
    for text in texts {
        assert!(message.contains(text), "`{text}` is missing from: {message}");
    }
    message
}
