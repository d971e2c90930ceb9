//! Lets a thread sleep that polls, in a test of crash points. Otherwise the thread that it waits for would never run.
//!
//! A thread polls if it makes many calls in a row that change nothing. That is repeatable. A loop without calls, as on
//! an atomic, shows only by its processor time. The first of those must last far longer than a step of an ordinary
//! test, so that such a test stays repeatable.

use super::{Cause, block, is_released, other_waits, stop};
use crate::kernel::world::{self, World};
use proofmark_hooks::{allocates_with_malloc, holds_real_lock, interrupt_after};
use std::cell::Cell;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

/// The knowledge about polling that all runs of a test share.
pub(crate) struct Polling {
    /// Whether the allocator is known to be idle when a thread is interrupted or reads a clock.
    can_allocate: bool,
    /// Whether a thread has been in a loop without calls.
    pub(crate) has_spun: AtomicBool,
    /// Whether the latest such thread could not be put to sleep.
    pub(crate) is_starving: AtomicBool,
}

impl Default for Polling {
    fn default() -> Self {
        Self { can_allocate: allocates_with_malloc(), has_spun: false.into(), is_starving: false.into() }
    }
}

impl Polling {
    fn time_slice(&self) -> Duration {
        if self.has_spun.load(Ordering::Relaxed) { SHORT_SLICE } else { LONG_SLICE }
    }
}

/// Starts to interrupt the current thread, if its run looks for polling.
pub(super) fn watch_thread() {
    if let Some(Some(slice)) = world::peek(|world| Some(world.threading.polling.as_ref()?.time_slice())) {
        SLICE.set(slice);
        interrupt_after(slice);
    }
}

/// Counts a call that may be a poll.
pub(crate) fn note_call() {
    count_call(false);
}

/// Counts a reading of the monotonic clock, which an allocator may make.
pub(crate) fn note_reading() {
    count_call(true);
}

fn count_call(may_be_allocator: bool) {
    let poller = world::peek(|world| {
        let can_allocate = world.threading.polling.as_ref()?.can_allocate;
        world.threading.polls += 1;
        if let Some(host) = world.current {
            world.hosts[host].clock.is_polled = world.threading.polls >= MAX_POLLS;
        }
        if world.threading.polls < MAX_POLLS || holds_real_lock() {
            return None;
        }
        let host = host_with_work(world)?;
        if may_be_allocator && !can_allocate { None } else { Some(host) }
    });
    if let Some(Some(host)) = poller {
        pause(host, PAUSE_AFTER_CALLS);
    }
}

/// Lets the current thread sleep if it has made no call in its time slice, and returns the next slice.
pub(crate) fn interrupt() -> Duration {
    // The simulator's own code uses the world all the time, so it is never taken for such a loop.
    if world::take_use() || thread::panicking() {
        return SLICE.get();
    }

    let spinner = world::peek(|world| {
        let polling = world.threading.polling.as_ref()?;
        let host = host_with_work(world)?;
        let can_sleep = polling.can_allocate && !holds_real_lock();
        polling.has_spun.store(true, Ordering::Relaxed);
        polling.is_starving.store(!can_sleep, Ordering::Relaxed);
        SLICE.set(polling.time_slice());
        if can_sleep { Some(host) } else { None }
    });
    if let Some(Some(host)) = spinner {
        pause(host, PAUSE_AFTER_SLICE);
    }
    SLICE.get()
}

/// Sleeps as a thread that could go on. It does so at once if it can overtake another.
pub(super) fn sleep(host: usize, time: Duration) {
    let was_overtaking = world::with(|world| {
        world.threading.polls = 0;
        world.threading.overtaking.is_some()
    });
    block(host, Cause::Polling, Some(time), move |world| world.threading.overtaking.is_some() && !was_overtaking);
}

fn pause(host: usize, time: Duration) {
    sleep(host, time);
    if is_released() {
        stop();
    }
}

/// Returns the running host, if another of its threads could run now or later.
fn host_with_work(world: &World) -> Option<usize> {
    let host = world.current?;
    let has_work = other_waits(world, host).any(|wait| {
        wait.is_none_or(|wait| wait.cause == Cause::Overtaken || wait.deadline_ms.is_some() || (wait.is_ready)(world))
    });
    has_work.then_some(host)
}

thread_local! {
    /// The processor time between two interruptions of this thread.
    static SLICE: Cell<Duration> = const { Cell::new(LONG_SLICE) };
}

const MAX_POLLS: u64 = 1_000;
const LONG_SLICE: Duration = Duration::from_millis(100);
const SHORT_SLICE: Duration = Duration::from_millis(1);
/// Each pause is about as long as the polling would take on a real machine. Linux rounds a slice up to its tick.
const PAUSE_AFTER_CALLS: Duration = Duration::from_millis(1);
const PAUSE_AFTER_SLICE: Duration = Duration::from_millis(10);
