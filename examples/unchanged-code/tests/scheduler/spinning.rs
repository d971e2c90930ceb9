//! Spin loops, which tell the scheduler nothing.

use crate::{SEARCHED, add_in_two_steps, fails, only, passes};
use proofmark_testing::threads::Threads;
use std::hint::spin_loop;
use std::sync::Mutex;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::{mem, thread};

#[test]
fn a_spin_lock_must_test_and_set_in_one_step() {
    let separate = |is_locked: &AtomicBool| {
        while is_locked.load(SeqCst) {
            spin_loop();
        }
        is_locked.store(true, SeqCst);
    };
    fails(locked_counter(separate), &["is not linearizable"]);
    passes(locked_counter(lock), &[SEARCHED, "`add` returned 0 and 1", "a thread spins in 1 scenario"]);
}

#[test]
fn a_write_after_repeated_reads_can_be_preempted() {
    let test = crate::counter(|counter| {
        for _ in 0..5 {
            counter.load(SeqCst);
        }
        add_in_two_steps(counter)
    });
    // Without `runs`, no random interleaving can find it.
    fails(only("; add | add;", test).runs(0), &["is not linearizable", "pauses before store"]);
}

#[test]
fn the_code_after_a_bounded_spin_is_tested() {
    fails(locked_counter(|is_locked| assert!(try_lock(is_locked), "the spin has ended")), &["panics: the spin has"]);

    let with_slow_path = |is_locked: &AtomicBool| {
        if !try_lock(is_locked) {
            lock(is_locked);
        }
    };
    passes(locked_counter(with_slow_path), &[SEARCHED]);
}

/// Each thread raises its flag, and waits until the other's is down. One of them must give way.
#[test]
fn threads_that_spin_for_each_other_are_a_livelock() {
    let flags = |gives_way: bool| {
        let test = Threads::scheduled(<[AtomicBool; 2]>::default).operation("enter", move |flags, call| {
            let own = &flags[call.handle()];
            let other = &flags[1 - call.handle()];
            own.store(true, SeqCst);
            while other.load(SeqCst) {
                if gives_way && call.handle() == 1 {
                    own.store(false, SeqCst);
                    while other.load(SeqCst) {
                        spin_loop();
                    }
                    own.store(true, SeqCst);
                }
            }
            own.store(false, SeqCst);
        });
        only("; enter | enter;", test).max_branches(1_000)
    };

    fails(flags(false), &["is incomplete", "This is a livelock", "spins at [", "\nscenario: "]);
    passes(flags(true), &[SEARCHED]);
}

/// One thread polls a flag under a lock that the other needs to clear it. Only an unfair scheduler never lets it.
#[test]
fn a_loop_that_yields_while_it_holds_a_lock_is_no_livelock() {
    let test = Threads::scheduled(Mutex::<bool>::default).operation("enter", |is_taken, _| {
        loop {
            let mut is_taken = is_taken.lock().unwrap();
            if !mem::replace(&mut *is_taken, true) {
                break;
            }
            thread::yield_now();
        }
        *is_taken.lock().unwrap() = false;
    });
    passes(only("; enter | enter;", test), &[SEARCHED, "a thread spins in 1 scenario"]);
}

/// Returns a test of a counter that only this lock protects.
fn locked_counter(lock: fn(&AtomicBool)) -> Threads<(AtomicBool, AtomicUsize)> {
    let test = Threads::scheduled(<(AtomicBool, AtomicUsize)>::default).operation("add", move |object, _| {
        let (is_locked, counter) = &**object;
        lock(is_locked);
        let old = add_in_two_steps(counter);
        is_locked.store(false, SeqCst);
        old
    });
    only("; add | add;", test)
}

fn lock(is_locked: &AtomicBool) {
    while is_locked.swap(true, SeqCst) {
        spin_loop();
    }
}

fn try_lock(is_locked: &AtomicBool) -> bool {
    (0..40).any(|_| !is_locked.swap(true, SeqCst))
}
