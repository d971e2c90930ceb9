//! shuttle and real threads.

use crate::fails;
use proofmark_threads::{Threads, Value};
use std::future::poll_fn;
use std::panic::catch_unwind;
use std::sync::atomic::Ordering::SeqCst;
use std::task::{Poll, Waker};
use std::time::Duration;

#[test]
fn shuttle_finds_a_bug_that_needs_a_large_scenario() {
    let test = || {
        Threads::shuttle(|| shuttle::sync::atomic::AtomicUsize::new(0)).runs(20).operation("add", |counter, _| {
            let seen = counter.load(SeqCst);
            if seen < 5 { counter.fetch_add(1, SeqCst) } else { counter.swap(seen + 1, SeqCst) }
        })
    };
    assert!(test().random_scenarios(0, 0).assert_ok().to_string().contains("under shuttle; this is only a sample"));
    fails(test().max_calls(0).seed(1).max_threads(4), &["is not linearizable"]);
}

#[test]
fn shuttle_interleaves_more_with_more_preemptions() {
    let histories = |preemptions| {
        let test = Threads::shuttle(shuttle::sync::atomic::AtomicUsize::default)
            .operation("add", |counter, _| counter.fetch_add(1, SeqCst))
            .pin("; add, add, add, add | add, add, add, add;");
        test.max_calls(0).random_scenarios(0, 0).preemptions(preemptions).assert_ok().histories
    };
    assert!(histories(1) < histories(8));
}

#[test]
fn an_object_without_the_types_of_shuttle_is_vacuous() {
    let test = Threads::shuttle(|| ()).operation("write", |_, call| call.value().replace(0));
    fails(test.runs(10).random_scenarios(0, 0), &["is vacuous", "shuttle 0.9"]);
}

/// The mutex of std stands in for raw memory.
#[test]
fn a_value_that_a_lock_of_shuttle_protects_has_no_race() {
    let test = Threads::shuttle(|| shuttle::sync::RwLock::new(std::sync::Mutex::new(Value::new(0))))
        .operation("read", |value, _| value.read().unwrap().lock().unwrap().get())
        .operation("write", |value, call| value.write().unwrap().lock().unwrap().replace(call.number()));
    assert_eq!(test.max_calls(2).runs(20).random_scenarios(0, 0).assert_ok().scenarios, 6);
}

#[test]
fn shuttle_finds_a_lost_wakeup() {
    let test = Threads::shuttle(<(shuttle::sync::Mutex<bool>, shuttle::sync::Condvar)>::default)
        .operation("open", |gate, _| *gate.0.lock().unwrap() = true)
        .blocking("pass", |gate, _| drop(gate.1.wait_while(gate.0.lock().unwrap(), |is_open| !*is_open)))
        .nonblocking_form(|gate, _| gate.0.lock().unwrap().then_some(()));
    fails(test.runs(20), &["loses a wakeup", "; open | pass;"]);
}

#[test]
fn an_unchecked_result_may_be_wrong_but_a_panic_still_counts() {
    let test = || {
        let test = Threads::shuttle(|| shuttle::sync::atomic::AtomicUsize::new(0)).operation("add", |counter, _| {
            let seen = counter.load(SeqCst);
            counter.store(seen + 1, SeqCst);
            seen
        });
        test.max_calls(2).runs(50).random_scenarios(0, 0)
    };
    fails(test(), &["is not linearizable"]);
    let coverage = test().without_result_check().assert_ok();
    assert!(coverage.to_string().contains("`add` returned 0 and 1; its results were not checked"), "{coverage}");

    let with_check = test().without_result_check().operation("check", |counter, _| {
        let seen = counter.load(SeqCst);
        assert!(counter.load(SeqCst) == seen, "the counter has changed");
    });
    fails(with_check.without_result_check(), &["panics: the counter has changed"]);
}

#[test]
fn real_threads_give_a_sample() {
    let gate = |wakes: bool, delay: Duration| {
        Threads::real(<std::sync::Mutex<(bool, Vec<Waker>)>>::default)
            .operation("open", move |gate, _| {
                // Calls then overlap even on one processor.
                std::thread::sleep(delay);
                let mut gate = gate.lock().unwrap();
                gate.0 = true;
                gate.1.drain(..).filter(|_| wakes).for_each(Waker::wake);
            })
            .future("pass", async |gate, _| {
                poll_fn(|context| {
                    let mut gate = gate.lock().unwrap();
                    gate.1.push(context.waker().clone());
                    if gate.0 { Poll::Ready(()) } else { Poll::Pending }
                })
                .await;
            })
            .max_calls(2)
            .random_scenarios(2, 4)
            .runs(10)
            .accept(["one-processor"])
    };

    // On a busy machine, `pass` may never run during a short delay. The sample then misses the bug.
    let sample = "on real threads; this is only a sample";
    for (wakes, expected) in [(true, sample), (false, "loses a wakeup")] {
        let mut delay = Duration::from_millis(1);
        loop {
            match catch_unwind(|| gate(wakes, delay).assert_ok().to_string()) {
                Ok(summary) if summary.contains(expected) => break,
                Ok(summary) => assert!(summary.contains(sample), "{summary}"),
                Err(panic) => {
                    let message = panic.downcast::<String>().unwrap();
                    assert!(!wakes && message.contains(expected), "{message}");
                    break;
                }
            }
            assert!(delay < Duration::from_secs(1), "no run has said `{expected}`");
            delay *= 4;
        }
    }
}
