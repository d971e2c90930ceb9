//! What the checker and all tools share. It knows no model, no tool and no Stateright.
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! | Job | Modules |
//! | --- | --- |
//! | use the machine | [`limits`], [`parallel`] |
//! | judge a test | [`Verdict`], [`exit`], [`gaps`], [`monitors`], [`linearizability`] |
//! | explain a failure | [`shrink`], [`failure_file`], [`repeat`], [`symbols`], [`quotes`], [`output`], [`text`] |
//! | catch the panics of users' code | [`panic_hook`], [`panics`], [`panic_text`] |
//! | talk to the user during a run | [`progress`], [`terminal`], [`variables`] |
//! | run a test in a child process | [`process`] |
//!
//! Users' profiles optimise the checker and the tools by name, but not this crate. So no loop that runs for each state
//! belongs here.

#![forbid(unsafe_code)]

pub mod exit;
pub mod failure_file;
pub mod gaps;
pub mod limits;
pub mod linearizability;
pub mod monitors;
pub mod output;
pub mod panic_hook;
pub mod panic_text;
pub mod panics;
pub mod parallel;
pub mod process;
pub mod progress;
pub mod quotes;
mod reminder;
pub mod repeat;
pub mod shrink;
pub mod symbols;
pub mod terminal;
pub mod text;
pub mod variables;
mod verdict;

pub use reminder::Reminder;
pub use verdict::Verdict;

use std::sync::{Mutex, MutexGuard, PoisonError};

/// Locks a mutex, even if a thread has panicked with it. The tools catch panics, and must still report them.
#[inline]
pub fn lock<T: ?Sized>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Stores a closure of a test. A second one would silently drop the checks of the first.
///
/// # Panics
/// If the test has called this method before.
#[track_caller]
pub fn set_once<T>(slot: &mut Option<T>, method: &str, value: T) {
    assert!(slot.is_none(), "a test can have only one {method}");
    *slot = Some(value);
}
