//! `Weak`, data races and crashes.

use crate::{SEARCHED, fails, only, passes, pin_of};
use proofmark_testing::threads::{Threads, Value};
use std::cell::UnsafeCell;
use std::process;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Mutex, RwLock, Weak};

#[test]
fn a_weak_reference_can_die_between_a_test_and_its_upgrade() {
    let cache = |find: fn(&Weak<()>) -> Option<Arc<()>>| {
        let test = Threads::scheduled(Mutex::<Weak<()>>::default).operation("use", move |cache, _| {
            let mut slot = cache.lock().unwrap();
            let entry = find(&slot).unwrap_or_default();
            *slot = Arc::downgrade(&entry);
            drop(slot);
        });
        only("; use | use;", test)
    };

    let careless = cache(|slot| (slot.strong_count() > 0).then(|| slot.upgrade().expect("the entry has died")));
    fails(careless, &["panics: the entry has died", "fetch_sub"]);
    passes(cache(Weak::upgrade), &[SEARCHED]);
}

#[test]
fn a_write_under_a_read_lock_is_a_data_race() {
    /// A value beside its lock. Safe Rust cannot express a data race.
    struct Guarded {
        lock: RwLock<()>,
        value: UnsafeCell<Value>,
    }
    // SAFETY: Only `write` uses the value. Its bug breaks this promise on purpose, in a child process.
    unsafe impl Sync for Guarded {}

    let guarded = |is_exclusive: bool| {
        let create = || Guarded { lock: RwLock::new(()), value: UnsafeCell::new(Value::new(0)) };
        let test = Threads::scheduled(create).operation("write", move |guarded, call| {
            let _exclusive = is_exclusive.then(|| guarded.lock.write().unwrap());
            let _shared = (!is_exclusive).then(|| guarded.lock.read().unwrap());
            // SAFETY: The write lock excludes other threads. The read lock is the bug.
            unsafe { &mut *guarded.value.get() }.replace(call.number())
        });
        only("; write | write;", test)
    };

    fails(guarded(false), &["has a data race", "pauses while it writes a value"]);
    passes(guarded(true), &[SEARCHED, "`write` returned 0, 1 and 2"]);
}

#[test]
fn a_thread_can_pause_between_its_last_load_and_a_read_of_plain_memory() {
    struct Slot {
        is_full: AtomicBool,
        content: UnsafeCell<u8>,
    }
    // SAFETY: The bug of `peek` breaks this promise on purpose, in a child process whose threads take turns.
    unsafe impl Sync for Slot {}

    let test = Threads::scheduled(|| Slot { is_full: AtomicBool::new(true), content: UnsafeCell::new(7) })
        // SAFETY: The pointer is valid. The race with `clear` is the bug.
        .operation("peek", |slot, _| slot.is_full.load(SeqCst).then(|| unsafe { slot.content.get().read_volatile() }))
        .operation("clear", |slot, _| {
            slot.is_full.store(false, SeqCst);
            // SAFETY: The same holds here.
            unsafe { slot.content.get().write_volatile(0) };
        });
    fails(only("; peek | clear;", test).runs(0), &["is not linearizable", "peek → Some(0)"]);
}

#[test]
fn an_abort_is_reported_with_a_schedule_that_repeats_it() {
    let fragile = |takes_lock: bool| {
        Threads::scheduled(<(Mutex<()>, AtomicBool)>::default).operation("enter", move |object, _| {
            let (lock, is_entered) = &**object;
            let _guard = takes_lock.then(|| lock.lock().unwrap());
            if is_entered.swap(true, SeqCst) {
                eprintln!("entered twice");
                process::abort();
            }
            is_entered.store(false, SeqCst);
        })
    };

    let texts = ["aborts: a thread crashes with SIGABRT", "last output: entered twice", "pauses before store"];
    let report = fails(only("; enter | enter;", fragile(false)), &texts);
    fails(crate::pins::replay(pin_of(&report), fragile(false)), &texts);
    passes(only("; enter | enter;", fragile(true)), &[SEARCHED]);
}
