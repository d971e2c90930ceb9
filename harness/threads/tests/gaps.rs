//! Promises that the scenarios have not checked, and misplaced options.

use crate::fails;
use crate::histories::{counter, losing_counter};
use loom::sync::atomic::AtomicUsize;
use proofmark_threads::{Threads, Value};
use std::cell::RefCell;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::{Duration, Instant};

/// Asserts that a test fails with these texts and exactly these gaps, and passes with the line that it prints.
#[track_caller]
pub(crate) fn has_gaps<T, H>(test: impl Fn() -> Threads<T, H>, texts: &[&str], gaps: &[&str]) {
    let line = format!("If this is intended, add `.accept({gaps:?})`.");
    fails(test(), &[texts, &[&line]].concat());

    let coverage = test().accept(gaps.iter().copied()).assert_ok();
    assert_eq!(coverage.reservations.len(), gaps.len(), "{coverage}");
    assert!(coverage.reservations.iter().all(|line| coverage.to_string().contains(line)), "{coverage}");
}

#[test]
fn each_gap_of_each_operation_has_its_own_name() {
    let test = || counter().operation("send", |_, _| None::<()>);
    let texts =
        ["is vacuous: `send` returned only None", "also: no thread could run in the middle of `send` under loom"];
    has_gaps(test, &texts, &["failing-operation:send", "uninterrupted-operation:send"]);

    let partly = test().accept(["failing-operation:get", "uninterrupted-operation"]);
    fails(partly, &[r#"`.accept(["failing-operation:send"])`"#]);
}

#[test]
fn a_bug_is_no_gap_and_an_unused_name_is_harmless() {
    let all = || proofmark_threads::internal::KINDS.iter().map(|kind| kind.name);
    fails(losing_counter().accept(all()), &["is not linearizable"]);
    assert_eq!(counter().accept(all()).assert_ok(), counter().assert_ok());
}

#[test]
fn an_operation_must_succeed_in_a_thread() {
    // The final calls find two, but that says nothing about threads.
    let test = || counter().operation("has two", |count, _| count.load(SeqCst) >= 2);
    has_gaps(test, &["`has two` returned only false"], &["failing-operation:has two"]);
    test().max_calls(3).assert_ok();

    let test = || counter().operation("try", |count, _| (count.load(SeqCst) < 100).then_some("busy"));
    has_gaps(|| test().may_fail(Some("busy")), &[r#"returned only Some("busy")"#], &["failing-operation:try"]);
}

#[test]
fn a_lost_update_that_the_explorer_cannot_see_is_a_gap() {
    type Unseen = std::sync::atomic::AtomicUsize;

    fn bump(count: &Unseen) -> usize {
        count.swap(count.load(SeqCst) + 1, SeqCst)
    }

    let under_loom = || {
        Threads::loom(<(AtomicUsize, Unseen)>::default)
            .operation("add", |counts, _| counts.0.fetch_add(1, SeqCst))
            .operation("bump", |counts, _| bump(&counts.1))
            .max_calls(2)
    };
    has_gaps(under_loom, &["in the middle of `bump` under loom"], &["uninterrupted-operation:bump"]);

    // The pause in the drop of the value must not count.
    let under_shuttle = || {
        Threads::shuttle(<(shuttle::sync::atomic::AtomicUsize, Unseen)>::default)
            .operation("add", |counts, _| counts.0.fetch_add(1, SeqCst))
            .operation("bump", |counts, call| (bump(&counts.1), drop(call.value())))
            .max_calls(2)
            .random_scenarios(0, 0)
            .runs(20)
    };
    has_gaps(under_shuttle, &["in the middle of `bump` under shuttle"], &["uninterrupted-operation:bump"]);
}

#[test]
fn a_single_access_that_conflicts_with_no_other_is_no_gap() {
    Threads::loom(<[AtomicUsize; 2]>::default)
        .operation("add", |words, _| words[0].fetch_add(1, SeqCst))
        .operation("limit", |words, _| words[1].load(SeqCst))
        .max_calls(2)
        .assert_ok();
}

#[test]
fn the_luck_of_real_threads_decides_no_gap() {
    let test = Threads::real(|| ())
        .role("idle", 2, |()| ())
        .without_drop()
        .operation("rest", |(), _| ())
        .role("quick", 1, |()| 0)
        .without_drop()
        // Only a final call can be the second one.
        .operation("is second", |calls, _| std::mem::replace(calls, 1) == 1)
        .max_calls(2)
        .random_scenarios(0, 0)
        .runs(1);
    let coverage = test.accept(["one-processor"]).assert_ok();
    assert!(coverage.to_string().contains("`quick.is second` returned false"), "{coverage}");
}

#[test]
fn real_threads_refuse_the_options_that_they_cannot_apply() {
    let test = || Threads::real(|| ()).operation("rest", |_, _| ()).max_calls(2).random_scenarios(0, 0).runs(1);
    let stated = || test().preemptions(2).max_branches(100).accept(["one-processor"]);
    let line = r#"`.accept(["unused-option:preemptions", "unused-option:max_branches"])`"#;
    fails(stated(), &["is incomplete: `preemptions` has no effect on real threads", line]);
    stated().accept(["unused-option"]).assert_ok();
}

#[test]
fn a_second_thread_must_reach_a_guarded_value() {
    let test = |calls| {
        Threads::loom(|| Arc::new((AtomicUsize::new(0), Value::new(0))))
            .role("user", 2, |object| (object.clone(), false))
            .without_drop()
            .operation("enter", |(object, has_entered), _| {
                object.0.fetch_add(1, SeqCst);
                *has_entered = true;
            })
            .when(|(_, has_entered)| !has_entered)
            .operation("read", |(object, _), _| object.1.get())
            .when(|(_, has_entered)| *has_entered)
            .max_calls(calls)
            .preemptions(1)
    };
    has_gaps(|| test(3), &["no second thread used the `Value` of `user.read`"], &["unshared-value:user.read"]);
    test(4).assert_ok();
}

#[test]
fn shuttle_cannot_check_a_write_under_a_lock_or_thread_local_of_std() {
    thread_local!(static SCRATCH: RefCell<()> = const { RefCell::new(()) });

    for pin in ["; locked | locked;", "; borrowed | borrowed;"] {
        let test = || {
            Threads::shuttle(|| shuttle::sync::RwLock::new(Mutex::new(Value::new(0))))
                .operation("locked", |value, call| value.read().unwrap().lock().unwrap().replace(call.number()))
                .operation("borrowed", |value, call| {
                    let _guard = value.read().unwrap();
                    SCRATCH.with_borrow_mut(|()| drop(call.value()));
                })
                .pin(pin)
                .max_calls(0)
                .random_scenarios(0, 0)
                .runs(40)
                .run_timeout(Duration::from_secs(3))
        };
        has_gaps(test, &["is incomplete: a write to a value (", "is not checked for races"], &["unchecked-write"]);
    }
}

#[test]
fn a_slow_call_beside_a_paused_write_loses_no_check() {
    static IS_WRITING: Mutex<bool> = Mutex::new(false);
    const STALL: Duration = Duration::from_millis(1_500);
    static DELAY: Mutex<Duration> = Mutex::new(STALL);

    let test = Threads::shuttle(|| shuttle::sync::Mutex::new(Value::new(0)))
        .operation("write", |value, call| {
            let mut value = value.lock().unwrap();
            *IS_WRITING.lock().unwrap() = true;
            value.replace(call.number());
            *IS_WRITING.lock().unwrap() = false;
        })
        .operation("stall", |_, _| {
            if *IS_WRITING.lock().unwrap() {
                thread::sleep(std::mem::take(&mut DELAY.lock().unwrap()));
            }
        });
    let start = Instant::now();
    test.pin("; write | stall;").max_calls(0).random_scenarios(0, 0).assert_ok();
    assert!(start.elapsed() >= STALL, "no call has run beside a paused write");
}

#[test]
#[should_panic(expected = "`may_fail` must follow an operation, not `role`")]
fn may_fail_cannot_describe_the_implicit_drop() {
    Threads::loom(|| 0).role("user", 1, |_| ()).may_fail(false).assert_ok();
}

#[test]
#[should_panic(expected = "`without_drop` must come after a `role`")]
fn without_drop_needs_a_role() {
    counter().without_drop().assert_ok();
}

#[test]
#[should_panic(expected = "`wait` can have only one `nonblocking_form`")]
fn a_second_nonblocking_form_is_refused() {
    let test = counter().blocking("wait", |_, _| 2);
    test.nonblocking_form(|_, _| Some(1)).nonblocking_form(|_, _| Some(2)).assert_ok();
}
