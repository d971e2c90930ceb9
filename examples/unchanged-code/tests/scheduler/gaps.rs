//! Clocks that stand still, and operations that the scheduler does not interrupt.

use crate::{add_atomically, briefly, counter, fails, passes};
use proofmark_testing::threads::Threads;
use std::sync::Mutex;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::SeqCst;
use std::time::{Duration, Instant};
use std::{mem, thread};

#[test]
fn a_stale_time_shows_only_with_an_operation_that_sleeps() {
    let limiter = |locks_first: bool| {
        briefly(Threads::scheduled(|| Mutex::new(Instant::now()))).operation("refill", move |last_refill, _| {
            let early = Instant::now();
            let mut last_refill = last_refill.lock().unwrap();
            let now = if locks_first { Instant::now() } else { early };
            assert!(mem::replace(&mut *last_refill, now) <= now, "time runs backwards");
        })
    };
    let reason = "is vacuous: no time passed on the clock that is read by `refill`";
    fails(limiter(false), &[reason, r#"`.accept(["stopped-clock"])`"#]);
    passes(limiter(false).accept(["stopped-clock"]), &["accepted: no time passed"]);

    let with_time = |locks_first| {
        limiter(locks_first).max_calls(3).preemptions(2).operation("sleep", |_, _| {
            static TURN: Mutex<()> = Mutex::new(());
            let _turn = TURN.lock();
            thread::sleep(Duration::from_secs(1));
        })
    };
    fails(with_time(false), &["panics: time runs backwards", "  panics at ["]);
    let summary = passes(with_time(true), &[]);
    assert!(!summary.contains("no time passed"), "{summary}");
}

#[test]
fn the_microseconds_that_frequent_reads_add_do_not_close_the_gap() {
    let test = counter(|counter| {
        for _ in 0..50 {
            let _now = Instant::now();
        }
        add_atomically(counter)
    });
    fails(briefly(test), &["no time passed on the clock that is read by `add`"]);
}

#[test]
fn a_clock_that_only_the_constructor_or_a_contended_lock_reads_is_no_gap() {
    let test = Threads::scheduled(|| (Instant::now(), Mutex::new(0))).operation("add", |object, _| {
        let mut count = object.1.try_lock().unwrap_or_else(|_| {
            let _waiting_since = Instant::now();
            object.1.lock().unwrap()
        });
        *count += 1;
        *count
    });
    passes(briefly(test), &["no time passed, but the code or a library reads the clock"]);
}

#[test]
fn a_single_access_is_no_gap_even_if_no_thread_runs_before_it() {
    let test = Threads::scheduled(<[AtomicUsize; 2]>::default)
        .operation("add", |words, _| words[0].fetch_add(1, SeqCst))
        .operation("limit", |words, _| words[1].load(SeqCst));
    // Without `runs`, there is no random interleaving, and the systematic search switches only at conflicts.
    passes(briefly(test).runs(0).preemptions(2), &["`limit` returned 0"]);
}

#[test]
fn an_operation_without_any_visible_access_is_a_gap() {
    let test = || briefly(counter(add_atomically)).operation("raise", |counter, _| counter.fetch_max(7, SeqCst));
    let reason = "is vacuous: no thread could run in the middle of `raise` under the scheduler";
    fails(test(), &[reason, r#"`.accept(["uninterrupted-operation:raise"])`"#]);
    passes(test().accept(["uninterrupted-operation:raise"]), &["accepted: no thread could run"]);
}
