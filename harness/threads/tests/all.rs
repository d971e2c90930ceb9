//! Tests of every feature and verdict, on small objects with and without bugs.

mod advice;
mod explorers;
mod files;
mod gaps;
mod histories;
#[path = "../../check/tests/imports.rs"]
mod imports;
mod memory;
mod processes;
mod sizes;
mod specifications;
mod verdicts;
mod waiting;

use proofmark_test_support::reports::{assert_has, failure};
use proofmark_threads::Threads;

/// Runs a test that must fail with all these texts, and returns its message.
#[track_caller]
fn fails<T, H>(test: Threads<T, H>, texts: &[&str]) -> String {
    assert_has(failure(|| test.assert_ok()), texts)
}
