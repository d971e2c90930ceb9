//! The interface to the scheduler of `proofmark-threads`, which runs real threads one at a time.
//!
//! The scheduler and the simulator share the hooks for clocks, random numbers, threads and futexes. A thread belongs to
//! at most one of the two, so a program can have both.

use crate::Prologue;
use std::cell::Cell;
use std::io;
use std::sync::atomic::AtomicU32;
use std::time::Duration;

pub use crate::scheduled::{
    catch_crashes, crash, fail_weak_exchanges, find_weak_exchanges, start_thread, stay_on_processor,
};

/// Receives the calls of visible threads. A thread is hidden while it is in one of these methods.
pub trait Scheduler: Sync {
    /// Precedes an atomic access. Returns whether it is to fail spuriously, which requires `is_weak`.
    fn before_atomic(&self, address: usize, kind: AtomicKind, is_weak: bool) -> bool;
    /// Follows an atomic access, with the values before and after it.
    fn after_atomic(&self, address: usize, kind: AtomicKind, old: u64, new: u64);
    /// Waits for a wake of a futex, if that has the expected value.
    fn wait(&self, futex: &AtomicU32, expected: u32, timeout: Option<Duration>) -> WaitResult;
    /// Wakes at most `count` of the threads that wait for a futex, and returns their number.
    fn wake(&self, address: usize, count: usize) -> usize;
    /// Starts a thread with a function that returns its `pthread_t`. The thread first runs the prologue.
    fn spawn(&self, create: &mut dyn FnMut(Prologue) -> io::Result<u64>) -> io::Result<()>;
    /// Waits until the thread with this `pthread_t` has finished.
    fn join(&self, id: u64);
    /// Lets this much time pass.
    fn sleep(&self, time: Duration);
    /// Handles `sched_yield`.
    fn yield_now(&self);
    /// Reads the wall clock or the monotonic one.
    fn now(&self, is_wall_clock: bool) -> Duration;
    /// Fills a buffer with random bytes.
    fn random(&self, bytes: &mut [u8]);
}

/// The kind of an atomic access. The numbers are those of `harness/threads/instrument/atomics.c`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(C)]
pub enum AtomicKind {
    /// `load`
    Load,
    /// `store`
    Store,
    /// `swap`
    Swap,
    /// `fetch_add`
    Add,
    /// `fetch_sub`
    Sub,
    /// `fetch_and`
    And,
    /// `fetch_or`
    Or,
    /// `fetch_xor`
    Xor,
    /// `fetch_nand`
    Nand,
    /// A `compare_exchange` that has succeeded, or is yet to run.
    Exchange,
    /// A `compare_exchange` that has failed.
    FailedExchange,
}

/// The end of a wait for a futex.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WaitResult {
    /// The thread was woken, maybe spuriously.
    Woken,
    /// The futex had another value.
    Changed,
    /// The timeout has expired.
    Expired,
}

/// Restores the visibility of a thread when it is dropped.
#[must_use]
pub struct Visibility {
    was_visible: bool,
}

/// Assigns this thread to a scheduler, or to none. The thread is hidden until [`set_visible`] is called.
pub fn assign(scheduler: Option<&'static dyn Scheduler>) {
    SCHEDULER.set(scheduler);
    IS_VISIBLE.set(false);
}

/// Sets whether the scheduler of this thread, if it has one, receives its calls.
pub fn set_visible(is_visible: bool) -> Visibility {
    Visibility { was_visible: IS_VISIBLE.replace(is_visible) }
}

impl Drop for Visibility {
    fn drop(&mut self) {
        IS_VISIBLE.set(self.was_visible);
    }
}

/// Calls the scheduler, if this thread is visible to one. This function must not use any atomic, since those call it.
#[inline]
pub fn scheduled<R>(call: impl FnOnce(&'static dyn Scheduler) -> R) -> Option<R> {
    if !IS_VISIBLE.get() {
        return None;
    }
    let scheduler = SCHEDULER.get()?;
    let _hidden = set_visible(false);
    Some(call(scheduler))
}

thread_local! {
    // Neither has a destructor, so the destructors of other thread-locals can be scheduled.
    static SCHEDULER: Cell<Option<&'static dyn Scheduler>> = const { Cell::new(None) };
    static IS_VISIBLE: Cell<bool> = const { Cell::new(false) };
}
