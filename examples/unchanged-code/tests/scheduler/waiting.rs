//! Timed waits, spurious and lost wakeups, and deadlocks.

use crate::{SEARCHED, fails, only, passes};
use proofmark_testing::threads::Threads;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Condvar, Mutex, MutexGuard};
use std::time::{Duration, Instant};

#[test]
fn a_timed_wait_expires() {
    let ignoring =
        room(|freed, is_busy| Some(freed.wait_timeout_while(is_busy, TIMEOUT, |is_busy| *is_busy).unwrap().0));
    fails(ignoring, &["panics: the room is busy", "its timer expires"]);

    let heeding = room(|freed, is_busy| {
        let start = Instant::now();
        let (is_busy, wait) = freed.wait_timeout_while(is_busy, TIMEOUT, |is_busy| *is_busy).unwrap();
        if wait.timed_out() {
            assert!(start.elapsed() >= TIMEOUT, "the wait has expired early");
            return None;
        }
        Some(is_busy)
    });
    passes(heeding.may_fail(false), &[SEARCHED, "`visit` returned false and true"]);
}

#[test]
fn a_call_that_gives_up_as_soon_as_it_waits_needs_no_preemption_for_that() {
    let test = Threads::scheduled(<(Mutex<bool>, Condvar)>::default)
        .operation("pass", |gate, _| {
            let (is_open, opened) = &**gate;
            let wait = opened.wait_timeout_while(is_open.lock().unwrap(), TIMEOUT, |is_open| !*is_open).unwrap().1;
            assert!(!(wait.timed_out() && *is_open.lock().unwrap()), "the gate has opened too late");
        })
        .operation("open", |gate, _| {
            let (is_open, opened) = &**gate;
            *is_open.lock().unwrap() = true;
            opened.notify_all();
        });
    fails(only("; pass | open;", test).preemptions(1).runs(0), &["panics: the gate has opened too late"]);
}

#[test]
fn a_wait_wakes_spuriously() {
    let with_if = room(|freed, is_busy| Some(if *is_busy { freed.wait(is_busy).unwrap() } else { is_busy }));
    fails(with_if, &["panics: the room is busy", "wakes spuriously"]);

    let with_while = room(|freed, is_busy| Some(freed.wait_while(is_busy, |is_busy| *is_busy).unwrap()));
    passes(with_while, &[SEARCHED, "`visit` returned true"]);
}

#[test]
fn a_notification_without_the_lock_is_lost() {
    #[derive(Default)]
    struct Gate {
        is_open: AtomicBool,
        lock: Mutex<()>,
        opened: Condvar,
    }

    let gate = |takes_lock: bool| {
        let test = Threads::scheduled(Gate::default)
            .operation("open", move |gate, _| {
                let _guard = takes_lock.then(|| gate.lock.lock().unwrap());
                gate.is_open.store(true, SeqCst);
                gate.opened.notify_all();
            })
            .blocking("pass", |gate, _| {
                drop(gate.opened.wait_while(gate.lock.lock().unwrap(), |()| !gate.is_open.load(SeqCst)));
            })
            .nonblocking_form(|gate, _| gate.is_open.load(SeqCst).then_some(()));
        only("; open | pass;", test)
    };

    fails(gate(false), &["loses a wakeup: `pass` could continue, but waits for ever", "waits for a"]);
    passes(gate(true), &[SEARCHED]);
}

#[test]
fn opposite_orders_of_locks_deadlock() {
    let lock_both = |locks: &[Mutex<()>; 2], order: [usize; 2]| drop(order.map(|index| locks[index].lock().unwrap()));
    let accounts = |order_of_refund| {
        let test = Threads::scheduled(<[Mutex<()>; 2]>::default)
            .operation("pay", move |locks, _| lock_both(locks, [0, 1]))
            .operation("refund", move |locks, _| lock_both(locks, order_of_refund));
        only("; pay | refund;", test)
    };

    let texts = ["deadlocks: all threads are blocked", "pay starts (unfinished)", "refund starts (unfinished)"];
    fails(accounts([1, 0]), &texts);
    passes(accounts([0, 1]), &[SEARCHED]);
}

/// Waits until the room is free, or gives up.
type Wait = for<'a> fn(&Condvar, MutexGuard<'a, bool>) -> Option<MutexGuard<'a, bool>>;

/// Returns a test of a room for one thread. With only two visits, no third one can overtake a thread that is woken.
fn room(wait: Wait) -> Threads<(Mutex<bool>, Condvar)> {
    let test = Threads::scheduled(<(Mutex<bool>, Condvar)>::default).operation("visit", move |room, _| {
        let (lock, freed) = &**room;
        let Some(mut is_busy) = wait(freed, lock.lock().unwrap()) else { return false };
        assert!(!*is_busy, "the room is busy");
        *is_busy = true;
        drop(is_busy);

        *lock.lock().unwrap() = false;
        freed.notify_one();
        true
    });
    only("; visit | visit;", test)
}

const TIMEOUT: Duration = Duration::from_secs(1_000);
