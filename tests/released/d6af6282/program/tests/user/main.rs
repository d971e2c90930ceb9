//! Uses each tool that runs in `cargo test`. Commit d6af6282 wrote the files in `pins`.

mod crash_points;
mod drivers;
mod models;
#[path = "../../src/queue.rs"]
mod queue;
mod simulation;
mod threads;

use std::panic::{AssertUnwindSafe, catch_unwind};

/// Asserts that a test fails with a message that contains each of these texts.
#[track_caller]
fn assert_fails<T>(test: impl FnOnce() -> T, texts: &[&str]) {
    let Err(panic) = catch_unwind(AssertUnwindSafe(test)) else { panic!("the test passes instead of {texts:?}") };
    let message = panic.downcast::<String>().unwrap();
    assert!(texts.iter().all(|text| message.contains(text)), "expected {texts:?} in: {message}");
}
