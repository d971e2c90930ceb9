//! Memory orderings, spin loops and values.

use crate::fails;
use crate::gaps::has_gaps;
use loom::sync::atomic::{AtomicBool, AtomicUsize, fence};
use proofmark_threads::{Threads, Value};
use std::mem;
use std::sync::Mutex;
use std::sync::atomic::Ordering::{self, Acquire, Relaxed, Release, SeqCst};

/// A spin lock. loom does not see the standard mutex, which stands in for raw memory.
fn spin_lock(lock: Ordering, unlock: Ordering) -> Threads<(AtomicBool, Mutex<Value>)> {
    let create = || (AtomicBool::new(false), Mutex::new(Value::new(0)));
    Threads::loom(create).max_calls(2).operation("replace", move |object, call| {
        while object.0.compare_exchange(false, true, lock, Relaxed).is_err() {
            loom::thread::yield_now();
        }
        let old = object.1.lock().unwrap().replace(call.number());
        object.0.store(false, unlock);
        old
    })
}

#[test]
fn a_value_reveals_a_missing_release_or_acquire() {
    spin_lock(Acquire, Release).assert_ok();
    fails(spin_lock(Acquire, Relaxed), &["has a data race", "replace(1)", "tests/memory.rs"]);
    fails(spin_lock(Relaxed, Release), &["has a data race"]);
}

#[test]
fn a_later_acquire_does_not_hide_a_missing_one() {
    let create = || (AtomicBool::new(false), Mutex::new(Value::new(0)));
    let test = Threads::loom(create).operation("replace", |object, call| {
        if !object.0.swap(true, Relaxed) {
            object.1.lock().unwrap().replace(call.number());
            object.0.swap(false, SeqCst);
        }
    });
    fails(test.max_calls(2), &["has a data race"]);
}

#[test]
fn two_threads_that_spin_for_a_third_leave_a_gap_in_the_bound() {
    let test = || spin_lock(Acquire, Release).max_calls(0).pin("; replace | replace | replace;");
    let texts = ["is incomplete: loom finished only 1 of 2 `preemptions` in 1 scenario", "`preemptions(1)`"];
    has_gaps(test, &texts, &["lowered-preemptions"]);

    let coverage = test().preemptions(1).assert_ok();
    assert!(coverage.to_string().contains("code that follows a bounded spin may be untested"), "{coverage}");
}

/// `.ci/newest` also runs this with a feature of tracing that removes the log.
#[test]
fn each_result_says_if_the_log_of_loom_is_missing() {
    let is_missing = tracing::level_filters::STATIC_MAX_LEVEL < tracing::Level::TRACE;
    let pass = spin_lock(Acquire, Release).assert_ok().to_string();
    let failure = fails(spin_lock(Acquire, Relaxed), &["has a data race"]);
    for text in [pass, failure] {
        assert_eq!(text.contains("loom's log is missing"), is_missing, "{text}");
    }
}

/// Passes a message in four calls. The write returns before the read starts, so the clock of the first pass orders them.
fn message<D: Default + Send + Sync + 'static>(
    ordering: Ordering,
    write: fn(&D),
    read: fn(&D) -> usize,
) -> Threads<Message<D>, (Message<D>, bool)> {
    Threads::loom(Message::<D>::default)
        .role("writer", 1, |message| (message.clone(), false))
        .operation("write", move |(message, is_written), _| {
            write(&message.1);
            *is_written = true;
        })
        .operation("publish", move |(message, _), _| message.0.store(true, ordering))
        .when(|(_, is_written)| *is_written)
        .role("reader", 1, |message| (message.clone(), false))
        .operation("look", |(message, is_seen), _| *is_seen = message.0.load(Acquire))
        .operation("read", move |(message, _), _| read(&message.1))
        .when(|(_, is_seen)| *is_seen)
        .max_calls(0)
        .preemptions(1)
        .pin("; writer#0.write, writer#0.publish | reader#0.look, reader#0.read;")
}

type Message<D> = std::sync::Arc<(AtomicBool, D)>;

#[test]
fn the_second_pass_finds_a_race_that_the_clock_hides() {
    type Data = Mutex<loom::cell::Cell<usize>>;
    let test =
        |ordering| message::<Data>(ordering, |data| data.lock().unwrap().set(7), |data| data.lock().unwrap().get());
    test(Release).assert_ok();
    fails(test(Relaxed), &["has a data race"]);
}

#[test]
fn the_second_pass_finds_a_result_that_nobody_wrote() {
    let test = |ordering| message::<AtomicUsize>(ordering, |data| data.store(7, Relaxed), |data| data.load(Relaxed));
    test(Release).assert_ok();
    fails(test(Relaxed), &["no order of the calls can explain `reader#0.read → 0`"]);
}

/// Both loads may miss the other thread's store, which no single order explains.
#[test]
fn stale_reads_are_allowed() {
    let mut test = Threads::loom(|| [AtomicBool::new(false), AtomicBool::new(false)]);
    for index in 0..2 {
        test = test.operation(&format!("set {index}"), move |flags, _| flags[index].store(true, Release));
        test = test.operation(&format!("get {index}"), move |flags, _| flags[index].load(Acquire));
    }
    test.max_calls(0).pin("; set 0, get 1 | set 1, get 0;").assert_ok();
}

#[test]
fn the_second_pass_finds_a_value_that_only_a_final_call_shows() {
    let test = |ordering| {
        message(
            ordering,
            |data: &[AtomicUsize; 2]| data[0].store(7, Relaxed),
            |data| {
                data[1].store(100 + data[0].load(Relaxed), Relaxed);
                0
            },
        )
        .operation("show copy", |(message, _), _| message.1[1].load(Relaxed))
        .pin("; writer#0.write, writer#0.publish | reader#0.look, reader#0.read; reader#0.show copy")
    };
    test(Release).assert_ok();
    fails(test(Relaxed), &["no order of the calls can explain the final ones"]);
}

/// Each thread sets a flag and reads the other's. The wakeup is lost only if both reads are stale.
#[test]
fn a_wakeup_that_stale_reads_lose_is_found() {
    #[derive(Default)]
    struct Flags {
        is_set: [AtomicBool; 2],
        /// Number of reads that have missed the other flag, which loom does not see.
        misses: std::sync::atomic::AtomicUsize,
    }

    let test = |is_broken: bool| {
        Threads::loom(Flags::default)
            .operation("set", |flags, call| flags.is_set[call.handle()].store(true, Relaxed))
            .operation("get", |flags, call| {
                let is_set = flags.is_set[1 - call.handle()].load(Relaxed);
                flags.misses.fetch_add(usize::from(!is_set), SeqCst);
                is_set
            })
            .future("wait", async move |flags, _| {
                if !is_broken || flags.misses.load(SeqCst) == 2 {
                    std::future::pending::<()>().await;
                }
            })
            .max_calls(0)
            .preemptions(1)
            .pin("; set, get | set, get, wait;")
    };
    // A future that never finishes on one thread rightly waits.
    test(false).assert_ok();
    fails(test(true), &["loses a wakeup: `wait` could continue"]);
}

#[test]
fn a_failure_that_depends_on_seq_cst_loads_has_a_warning() {
    let dekker = |has_fence: bool| {
        let mut test = Threads::loom(|| [AtomicBool::new(false), AtomicBool::new(false)]);
        for index in 0..2 {
            test = test.operation(&format!("enter {index}"), move |flags, _| {
                flags[index].store(true, SeqCst);
                if has_fence {
                    fence(SeqCst);
                }
                !flags[1 - index].load(SeqCst)
            });
            test = test.may_fail(false);
        }
        test.max_calls(0).pin("; enter 0 | enter 1;")
    };
    fails(dekker(false), &["it may be a false alarm"]);
    dekker(true).assert_ok();
}

#[test]
fn a_failure_that_depends_on_an_unordered_store_has_a_warning() {
    let counter = |reset: fn(&AtomicUsize)| {
        Threads::loom(|| AtomicUsize::new(0))
            .operation("reset", move |counter, _| reset(counter))
            .operation("add", |counter, _| counter.fetch_add(1, SeqCst))
            .max_calls(2)
    };
    let advice = ["`swap` instead of `store`, it may be a false alarm", "test the code with `Threads::scheduled`"];
    fails(counter(|counter| counter.store(10, SeqCst)), &advice);
    counter(|counter| _ = counter.swap(10, SeqCst)).assert_ok();
}

#[test]
fn leaks_are_found() {
    let test = || Threads::loom(|| AtomicUsize::new(0));
    fails(
        test().operation("forget", |_, call| mem::forget(call.value())),
        &["leaks", "never drops the value 1", "`call.number()`"],
    );
    fails(test().operation("forget", |_, _| mem::forget(loom::sync::Arc::new(0))), &["leaks: Arc leaked"]);
}
