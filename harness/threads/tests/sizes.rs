//! Tests of ten times the default sizes, under a cap on the memory of their child processes.

use crate::fails;
use proofmark_threads::Threads;
use shuttle::sync::Mutex;
use shuttle::sync::atomic::AtomicUsize;
use std::hint::black_box;
use std::sync::atomic::Ordering::SeqCst;

#[test]
fn many_runs_take_little_memory() {
    let coverage = counter().random_scenarios(1, 8).runs(2_000).assert_ok();
    assert_eq!(coverage.interleavings, 2_000);
}

#[test]
fn a_long_scenario_takes_little_memory() {
    assert_eq!(counter().random_scenarios(2, 80).runs(10).assert_ok().scenarios, 2);
}

#[test]
fn the_report_of_a_long_scenario_is_short() {
    let test = counter().operation("bump", |count, _| count.swap(count.load(SeqCst) + 1, SeqCst));
    let report = fails(test.random_scenarios(1, 80).runs(10), &["is not linearizable"]);
    assert!(report.lines().count() < 50, "{report}");
}

/// Its calls have about 2^80 orders, in each of which one might block.
#[test]
fn a_long_scenario_of_blocking_calls_takes_little_memory() {
    let add = |count: &Mutex<usize>| {
        let mut count = count.lock().unwrap();
        *count += 1;
        *count
    };
    let test = Threads::shuttle(Mutex::default)
        .blocking("add", move |count, _| add(count))
        .nonblocking_form(move |count, _| Some(add(count)));
    assert_eq!(capped(test).max_threads(2).random_scenarios(1, 80).runs(4).assert_ok().scenarios, 1);
}

#[test]
fn a_leak_in_short_explorations_reaches_the_limit() {
    let test = counter().operation("leak", |count, _| {
        black_box(vec![1_u8; 4 << 20]).leak();
        count.load(SeqCst)
    });
    fails(test.random_scenarios(9, 4).runs(1).max_memory(60 << 20), &["is incomplete", "(`max_memory`)"]);
}

fn counter() -> Threads<AtomicUsize> {
    capped(Threads::shuttle(AtomicUsize::default)).operation("add", |count, _| count.fetch_add(1, SeqCst))
}

fn capped<T>(test: Threads<T>) -> Threads<T> {
    test.max_calls(0).max_memory(100 << 20)
}
