//! Only unsafe code can share a value wrongly, so these tests forge a second reference from its ID.

mod id_generator;

use crate::builder::Threads;
use crate::explorer::{PAUSE, REAL};
use crate::value::{self, Call, Value};
use proofmark_base::lock;
use shuttle::sync::RwLock;
use std::mem::ManuallyDrop;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Mutex;
use std::time::Instant;

fn write(value: &Value, call: &Call) -> usize {
    ManuallyDrop::new(Value { id: value.id }).replace(call.number())
}

fn assert_race<T>(test: Threads<T>, expected: &str) {
    let panic = catch_unwind(AssertUnwindSafe(|| test.assert_ok())).expect_err("the test passes");
    let message = panic.downcast::<String>().unwrap();
    assert!(message.contains("has a data race") && message.contains(expected), "{message}");
}

#[test]
fn shuttle_finds_a_writer_that_excludes_nobody() {
    let test = || {
        Threads::shuttle(|| RwLock::new(Value::new(0)))
            .operation("read", |value, _| value.read().unwrap().get())
            .operation("write", |value, call| write(&value.read().unwrap(), call))
    };
    assert_race(test().pin("; write | write;"), "another writes it");
    assert_race(test().pin("; write | read;"), "another reads it");
}

#[test]
fn a_lock_of_std_around_one_write_hides_no_race_of_another() {
    let test = Threads::shuttle(|| (Mutex::new(Value::new(0)), Value::new(0)))
        .operation("locked", |values, call| values.0.lock().unwrap().replace(call.number()))
        .operation("unlocked", |values, call| write(&values.1, call));
    let test = test.accept(["unchecked-write"]).runs(20);
    assert_race(test.pin("; locked | locked;").pin("; unlocked | unlocked;"), "another writes it");
}

#[test]
#[should_panic(expected = "dropped twice")]
fn shuttle_finds_overlapping_assignments() {
    let id = |value| ManuallyDrop::<Value>::new(value).id;
    let test = Threads::shuttle(move || Mutex::new(id(Value::new(0))))
        .operation("assign", move |cell, call| {
            let old = Value { id: *lock(cell) };
            drop(old);
            *lock(cell) = id(call.value());
        })
        .operation("free", |cell, _| drop(Value { id: *lock(cell) }));
    test.pin("; assign | assign; free").max_calls(0).random_scenarios(0, 0).assert_ok();
}

#[test]
fn real_threads_find_a_writer_that_excludes_nobody() {
    // If a busy machine hides the race in the pin, over a hundred scenarios follow.
    let test = Threads::real(|| Value::new(0)).operation("write", |value, call| write(value, call));
    assert_race(test.pin("; write | write;"), "another writes it");
}

/// A sleep never ends early, so the machine's speed cannot fail this test.
#[test]
fn a_reader_waits_for_a_writer_that_enters_after_it() {
    const READS: u32 = 100;

    value::reset(&REAL);
    let value = Value::new(0);
    value::pause_writes(true);
    let start = Instant::now();
    for _ in 0..READS {
        value.get();
    }
    assert!(start.elapsed() >= READS * PAUSE);
}
