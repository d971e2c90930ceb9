//! Reports of several bugs, and results that are not checked.

use crate::{add_atomically, add_in_two_steps, briefly, counter, fails, passes};
use proofmark_testing::threads::Threads;
use std::sync::Mutex;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

#[test]
fn the_search_goes_on_after_a_wrong_result_and_reports_a_panic_first() {
    let report = fails(with_check(counter(add_in_two_steps)), &["add `without_result_check()`"]);
    let (first, second) = report.split_once("It also is not linearizable").expect(&report);
    assert!(first.lines().next().unwrap().contains("panics: the counter has changed"), "{report}");
    assert!(second.contains("; add | add;"), "{report}");
    assert!(first.contains("\npage: ") && second.contains("\npage: "), "{report}");
}

#[test]
fn the_search_goes_on_after_a_deadlock() {
    let lock_both = |locks: &[Mutex<()>; 2], order: [usize; 2]| drop(order.map(|index| locks[index].lock().unwrap()));
    let test = Threads::scheduled(<[Mutex<()>; 2]>::default)
        .operation("pay", move |locks, _| lock_both(locks, [0, 1]))
        .operation("refund", move |locks, _| lock_both(locks, [1, 0]))
        .operation("audit", |locks, _| drop(locks[0].try_lock().expect("the account is busy")));
    let report = fails(briefly(test), &["It also deadlocks", "; pay | refund;"]);
    assert!(report.lines().next().unwrap().contains("panics: the account is busy"), "{report}");
}

#[test]
fn a_timeout_keeps_the_wrong_results_of_the_scenario_that_it_ends() {
    let endless = |add| {
        let test = briefly(counter(add)).max_calls(0).pin("; add, add, add, add | add, add, add, add;");
        test.runs(usize::MAX).time_limit(Duration::from_secs(3)).run_timeout(Duration::from_secs(2))
    };
    fails(endless(add_in_two_steps), &["is not linearizable", "pauses before store"]);
    fails(
        endless(add_atomically),
        &["is incomplete: the search has reached its `time_limit`", "of that scenario showed no bug"],
    );
}

#[test]
fn a_wrong_result_passes_only_without_its_check() {
    fails(briefly(counter(add_in_two_steps)), &["is not linearizable"]);
    let test = briefly(counter(add_in_two_steps).without_result_check());
    passes(test, &["`add` returned 0 and 1; its results were not checked"]);
}

#[test]
fn a_panic_counts_without_the_check_of_results() {
    let test = with_check(counter(add_in_two_steps).without_result_check()).without_result_check();
    let report = fails(test, &["panics: the counter has changed"]);
    assert!(!report.contains("is not linearizable"), "{report}");
}

#[test]
fn the_results_of_other_operations_are_still_checked() {
    let test = Threads::scheduled(<[AtomicUsize; 2]>::default)
        .operation("count a miss", |counters, _| add_in_two_steps(&counters[0]))
        .without_result_check()
        .operation("new ID", |counters, _| add_in_two_steps(&counters[1]));
    let report = fails(briefly(test), &["is not linearizable", "; new ID | new ID;"]);
    assert!(!report.contains("It also"), "{report}");
}

/// Adds an operation that can panic. Its scenarios come after the one with only `add`.
fn with_check(test: Threads<AtomicUsize>) -> Threads<AtomicUsize> {
    briefly(test).operation("check", |counter, _| {
        let first = counter.load(SeqCst);
        assert!(counter.load(SeqCst) == first, "the counter has changed");
    })
}
