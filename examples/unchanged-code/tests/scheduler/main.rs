//! Tests of the scheduler, on small objects with and without bugs. Run them with `cargo test-threads`.

mod exchanges;
mod findings;
mod gaps;
#[cfg(feature = "lock-table")]
mod lock_table;
mod memory;
mod object_threads;
mod pins;
mod searches;
mod setup;
#[cfg(feature = "sim")]
mod simulator;
mod spinning;
mod table;
mod thread_locals;
mod waiting;

use proofmark_testing::threads::Threads;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::SeqCst;

/// Runs a test that must fail with all these texts, and returns its report.
#[track_caller]
fn fails<T, H>(test: Threads<T, H>, texts: &[&str]) -> String {
    let panic = catch_unwind(AssertUnwindSafe(|| test.assert_ok())).expect_err("the test passes");
    let report = *panic.downcast::<String>().unwrap();
    assert_contains(&report, texts);
    report
}

/// Runs a test that must pass with all these texts, and returns its summary.
#[track_caller]
fn passes<T, H>(test: Threads<T, H>, texts: &[&str]) -> String {
    let summary = test.assert_ok().to_string();
    assert_contains(&summary, texts);
    summary
}

#[track_caller]
fn assert_contains(report: &str, texts: &[&str]) {
    for text in texts {
        assert!(report.contains(text), "`{text}` is missing from: {report}");
    }
}

/// Limits a test to one scenario, which is searched up to two preemptions.
fn only<T, H>(pin: &str, test: Threads<T, H>) -> Threads<T, H> {
    briefly(test).max_calls(0).pin(pin).preemptions(2)
}

/// Limits a test to the scenarios of two calls, and to few runs of each.
fn briefly<T, H>(test: Threads<T, H>) -> Threads<T, H> {
    test.max_calls(2).random_scenarios(0, 0).runs(4)
}

/// Returns the first scenario of a report, with its schedule.
#[track_caller]
fn pin_of(report: &str) -> &str {
    let (_, rest) = report.split_once("\nscenario: \"").unwrap_or_else(|| panic!("there is no pin in: {report}"));
    rest.split_once('"').unwrap().0
}

/// Returns a test of a counter with the operation `add`.
fn counter(add: fn(&AtomicUsize) -> usize) -> Threads<AtomicUsize> {
    Threads::scheduled(AtomicUsize::default).operation("add", move |counter, _| add(counter))
}

fn add_atomically(counter: &AtomicUsize) -> usize {
    counter.load(SeqCst);
    counter.fetch_add(1, SeqCst)
}

fn add_in_two_steps(counter: &AtomicUsize) -> usize {
    let old = counter.load(SeqCst);
    counter.store(old + 1, SeqCst);
    old
}

/// The summary of a test that `only` has limited.
const SEARCHED: &str = "systematic search in 1 scenario: all interleavings with at most 2 preemptions";
