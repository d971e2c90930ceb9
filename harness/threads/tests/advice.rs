//! Correct objects that an explorer cannot run as they are. Each report names the cause and the remedy.

use crate::fails;
use crate::histories::counter;
use loom::sync::atomic::AtomicUsize;
use loom::sync::{Condvar, Mutex, RwLock};
use proofmark_threads::{Threads, Value};
use std::cell::{Cell, RefCell};
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

#[test]
fn a_fair_semaphore_reserves_a_permit_for_a_cancelled_waiter() {
    #[derive(Default)]
    struct Semaphore {
        permits: usize,
        waiters: usize,
    }

    struct Waiter<'a>(&'a Mutex<Semaphore>);

    impl Drop for Waiter<'_> {
        fn drop(&mut self) {
            self.0.lock().unwrap().waiters -= 1;
        }
    }

    fn try_acquire(semaphore: &mut Semaphore) -> bool {
        let is_free = semaphore.permits > semaphore.waiters;
        semaphore.permits -= usize::from(is_free);
        is_free
    }

    fn acquire_or_queue(semaphore: &Mutex<Semaphore>) -> Option<Waiter<'_>> {
        let mut state = semaphore.lock().unwrap();
        if try_acquire(&mut state) {
            return None;
        }
        state.waiters += 1;
        Some(Waiter(semaphore))
    }

    let test = || {
        Threads::loom(Mutex::<Semaphore>::default)
            .operation("release", |semaphore, _| semaphore.lock().unwrap().permits += 1)
            .future("acquire", async |semaphore, _| {
                // The pin polls only once.
                if let Some(_waiter) = acquire_or_queue(semaphore) {
                    std::future::pending::<()>().await;
                }
            })
            .operation("try", |semaphore, _| try_acquire(&mut semaphore.lock().unwrap()))
            .max_calls(0)
            .pin("; release, try | acquire:cancel;")
    };
    fails(test(), &["overlaps the waiting `acquire:cancel`", "add `.may_fail(false)` after `try`"]);
    test().may_fail(false).assert_ok();
}

#[test]
fn a_timed_wait_never_expires() {
    type Gate = (Mutex<bool>, Condvar);

    fn wait(gate: &Gate) -> bool {
        let is_open = gate.0.lock().unwrap();
        *is_open || *gate.1.wait_timeout(is_open, Duration::ZERO).unwrap().0
    }

    let gate = |notifies: bool| {
        Threads::loom(Gate::default).max_calls(2).operation("open", move |gate, _| {
            *gate.0.lock().unwrap() = true;
            if notifies {
                gate.1.notify_all();
            }
        })
    };
    let texts = ["is incomplete: a thread is in `wait_timeout`", "`blocking`"];
    fails(gate(true).operation("wait", |gate, _| wait(gate)), &texts);

    let blocking = |notifies| {
        let test = gate(notifies).blocking("wait", |gate, _| wait(gate));
        test.nonblocking_form(|gate, _| gate.0.lock().unwrap().then_some(true))
    };
    blocking(true).assert_ok();
    fails(blocking(false), &["loses a wakeup", "relies on that timeout"]);

    let test = Threads::shuttle(<(shuttle::sync::Mutex<()>, shuttle::sync::Condvar)>::default)
        .operation("wait", |gate, _| drop(gate.1.wait_timeout(gate.0.lock().unwrap(), Duration::ZERO)));
    fails(test.pin("; wait;"), &["No timed wait expires under shuttle"]);
}

#[test]
fn threads_share_the_thread_locals_of_std() {
    thread_local! {
        static SCRATCH: RefCell<()> = const { RefCell::new(()) };
        static CALLER: Cell<usize> = const { Cell::new(0) };
    }

    let test = Threads::shuttle(|| shuttle::sync::atomic::AtomicUsize::new(0))
        .operation("next", |count, _| SCRATCH.with_borrow_mut(|()| count.fetch_add(1, SeqCst)));
    fails(test.runs(20).pin("; next | next;"), &["use the explorer's `thread_local!`"]);

    let test = counter().operation("next", |count, call| {
        CALLER.with(|caller| {
            caller.set(call.number());
            count.fetch_add(1, SeqCst);
            caller.get()
        })
    });
    fails(test.pin("; next | next;"), &["pauses while it uses a thread-local"]);
}

#[test]
fn results_are_compared_by_their_text() {
    #[derive(Debug)]
    #[expect(dead_code, reason = "only `Debug` reads the field")]
    struct Reply {
        is_contended: bool,
    }

    let test = counter().operation("look", |count, _| Reply { is_contended: count.load(SeqCst) != count.load(SeqCst) });
    fails(test.pin("; add | look;"), &["by their `Debug` text, not by `==`"]);
}

#[test]
fn the_closures_have_no_runtime() {
    let message_of_tokio = "there is no reactor running, must be called from the context of a Tokio 1.x runtime";
    let test = counter().operation::<()>("sleep", move |_, _| panic!("{message_of_tokio}"));
    fails(test.pin("; sleep;"), &["cannot run", "even under `#[tokio::test]`"]);
}

#[test]
fn the_channel_of_loom_needs_its_receiver() {
    let create = || {
        let (sender, receiver) = loom::sync::mpsc::channel();
        (sender, Some(receiver))
    };
    let test = || {
        Threads::loom(create)
            .role("sender", 2, |(sender, _)| sender.clone())
            .operation("send", |sender, call| sender.send(call.number()).is_ok())
            .role("receiver", 1, |(_, receiver)| receiver.take().unwrap())
            .max_calls(2)
    };
    fails(test(), &["is incomplete: loom's channel", "`without_drop`"]);
    test().without_drop().assert_ok();
}

#[test]
fn a_thread_of_the_object_counts_towards_the_limit_of_loom() {
    let create = || {
        loom::thread::spawn(|| ());
        AtomicUsize::new(0)
    };
    let test = || Threads::loom(create).operation("next", |count, _| count.fetch_add(1, SeqCst)).max_calls(2);
    fails(test().pin("; next | next | next;"), &["is incomplete", "set `max_threads(2)`"]);
    test().max_threads(2).assert_ok();
}

#[test]
fn loom_cannot_give_a_thread_two_read_locks() {
    let test =
        Threads::loom(|| RwLock::new(0)).operation("sum", |lock, _| *lock.read().unwrap() + *lock.read().unwrap());
    fails(test, &["is incomplete", "two read locks"]);
}

#[test]
fn a_race_in_an_object_without_the_types_of_loom_names_the_flag() {
    let test = Threads::loom(|| std::sync::Mutex::new(Value::new(0)))
        .operation("write", |value, call| value.lock().unwrap().replace(call.number()));
    fails(test.max_calls(2), &["loom sees no synchronisation", "--cfg loom"]);
}

#[test]
fn a_race_at_the_drop_of_a_value_names_the_arc_of_std() {
    let test = Threads::loom(|| Mutex::new(Some(std::sync::Arc::new(Value::new(0)))))
        .operation("read", |cell, _| {
            let snapshot = cell.lock().unwrap().clone();
            snapshot.map(|value| value.get())
        })
        .operation("clear", |cell, _| *cell.lock().unwrap() = None);
    let message = fails(test.pin("; read | clear;"), &["has a data race", "use loom's `Arc`"]);
    assert!(!message.contains("--cfg loom"), "{message}");
}

#[test]
fn a_wait_for_the_next_notification_must_be_split() {
    let test = counter().future("next", async |count, _| {
        if count.load(SeqCst) == count.load(SeqCst) {
            std::future::pending::<()>().await;
        }
    });
    fails(test.pin("; next | add;"), &["on one thread it waits", "an operation that registers"]);
}
