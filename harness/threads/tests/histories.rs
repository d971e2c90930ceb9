//! Scenarios, linearizability and pins.

use crate::fails;
use loom::sync::Mutex;
use loom::sync::atomic::AtomicUsize;
use proofmark_threads::Threads;
use std::sync::atomic::Ordering::{AcqRel, Acquire, Release};

pub(crate) fn counter() -> Threads<AtomicUsize> {
    Threads::loom(|| AtomicUsize::new(0))
        .operation("add", |counter, _| _ = counter.fetch_add(1, AcqRel))
        .operation("get", |counter, _| counter.load(Acquire))
        .max_calls(2)
}

pub(crate) fn losing_counter() -> Threads<AtomicUsize> {
    counter().operation("bump", |counter, _| _ = counter.swap(counter.load(Acquire) + 1, AcqRel))
}

#[test]
fn the_result_states_its_bounds_and_is_the_same_for_any_number_of_processes() {
    let coverage = counter().max_calls(3).processes(1).assert_ok();
    // Three pairs with two endings each, the pairs after each of two calls, and 2 * 4 ways to run one call beside two.
    assert_eq!(coverage.scenarios, 6 + 6 + 8);
    assert!(coverage.interleavings > coverage.histories);
    assert!(coverage.to_string().contains("with at most 2 preemptions\n  bounds of the small scenarios: `max_calls("));
    assert!(coverage.to_string().contains("also test it with `Threads::scheduled`"), "{coverage}");
    assert_eq!(counter().max_calls(3).processes(3).assert_ok(), coverage);
}

#[test]
fn stated_runs_take_loom_beyond_its_bound() {
    // To see three values, `watch` must be preempted twice, and the other thread once.
    let test = || {
        let watch = |counter: &AtomicUsize| [(); 3].map(|()| counter.fetch_add(0, AcqRel));
        let test = counter().operation("watch", move |counter, _| assert_ne!(watch(counter), [0, 1, 2]));
        test.max_calls(0).pin("; watch | add, add;").preemptions(2)
    };
    let within_bound = test().assert_ok();
    fails(test().runs(10_000), &["panics"]);

    let coverage = test().runs(1).assert_ok();
    assert_eq!(coverage.interleavings, within_bound.interleavings + 2, "each of the two passes has one more");
    assert!(coverage.to_string().contains("and up to 1 run in each pass with one more"), "{coverage}");
}

#[test]
fn a_final_call_reveals_a_lost_update() {
    let texts = [
        "is not linearizable",
        "`get → 1` cannot come next: on one thread it returns 2",
        "| main thread | thread 1",
        r#"scenario: "; add | bump; get""#,
    ];
    let message = fails(losing_counter().processes(1), &texts);
    assert_eq!(fails(losing_counter().processes(4), &[]), message);
}

#[test]
fn a_pin_runs_alone_and_is_shrunk() {
    fails(losing_counter().max_calls(0).pin("add; get, bump | bump; add, get"), &[r#""; bump | bump; get""#]);
    assert_eq!(losing_counter().max_calls(0).pin("; get | bump;").assert_ok().scenarios, 1);
}

#[test]
fn a_wrong_pin_is_refused() {
    fails(counter().pin("add | get"), &["cannot run", "BEFORE; THREAD"]);
    fails(counter().pin("; add | add | add | add;"), &["`max_threads`"]);
}

#[test]
fn a_pin_of_a_missing_operation_is_vacuous_and_hides_no_bug() {
    fails(counter().pin("; add | sub;"), &["is vacuous", "`sub` is none of the calls add, get"]);
    fails(losing_counter().pin("; add | sub;"), &["is not linearizable"]);
}

#[test]
fn the_distinct_results_of_each_operation_are_listed() {
    let result = counter().assert_ok().to_string();
    assert!(result.ends_with("\n  `add` returned ()\n  `get` returned 0 and 1"), "{result}");

    let test = counter().operation("try", |_, call| if call.number() < 8 { Err(call.number()) } else { Ok(()) });
    let result = test.max_calls(0).pin(&format!("; {};", ["try"; 8].join(", "))).assert_ok().to_string();
    assert!(result.ends_with("Err(4), Err(5), Ok(()) and 2 more"), "{result}");
}

/// Some order explains these results, but not one that respects real time.
#[test]
fn a_cached_read_is_not_linearizable() {
    let test = Threads::loom(|| [AtomicUsize::new(0), AtomicUsize::new(0)])
        .operation("set", |flags, _| {
            let [flag, cache] = &**flags;
            if flag.swap(1, AcqRel) == 0 {
                cache.store(1, Release);
            }
        })
        .operation("get", |flags, _| flags[1].load(Acquire));
    fails(test.max_calls(0).pin("; set | set | get;"), &["is not linearizable", "thread 3"]);
}

#[test]
fn a_spurious_failure_must_be_declared_and_needs_contention() {
    let lock = |is_left_locked: bool| {
        Threads::loom(|| AtomicUsize::new(0)).max_calls(2).operation("try", move |users, _| {
            let is_first = users.fetch_add(1, AcqRel) == 0;
            if is_first || !is_left_locked {
                users.fetch_sub(1, AcqRel);
            }
            is_first
        })
    };
    fails(lock(false), &["`try → false` cannot come next"]);
    lock(false).may_fail(false).assert_ok();
    fails(lock(true).may_fail(false), &["; try | try; try"]);
}

#[test]
fn each_condition_skips_calls() {
    let coverage = Threads::loom(|| std::sync::Arc::new(Mutex::new(0)))
        .role("voter", 2, |votes| Some(votes.clone()))
        .without_drop()
        .operation("vote", |votes, _| *votes.take().unwrap().lock().unwrap() += 1)
        .when(Option::is_some)
        .when(|_| true)
        .assert_ok();
    // Only `vote | vote` remains, with two endings.
    assert_eq!(coverage.scenarios, 2);
}
