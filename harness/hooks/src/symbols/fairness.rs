//! Keeps the locks of `parking_lot` 0.12 from making runs differ. tokio uses them with its feature `full`.
//!
//! Such a lock goes directly to a waiting thread if it has not done so for a while. The time of the next such handover
//! is in a table of the whole program, at a place that follows from the lock's address. So it depends on earlier runs.

use crate::outside;
use parking_lot_core::{DEFAULT_PARK_TOKEN, DEFAULT_UNPARK_TOKEN, park, unpark_one};
use std::cell::Cell;
use std::ops::RangeInclusive;
use std::sync::{Once, RwLock, mpsc};
use std::time::Duration;
use std::{iter, thread};

/// Grows the table in advance, once. A growth during a run would bring the handovers back, in all parallel runs. The
/// caller must not belong to a run.
pub fn reserve_lock_table() {
    static GROWN: Once = Once::new();
    GROWN.call_once(|| {
        limit_arenas();

        // The table counts the living threads that have tried to park, and it never shrinks. Unlike a barrier, the gate
        // also opens if a thread cannot start.
        let gate = &RwLock::new(());
        thread::scope(|scope| {
            let _closed = gate.write();
            let (uncounted, all_counted) = mpsc::channel::<()>();
            for uncounted in iter::repeat_n(uncounted, RESERVED_THREADS) {
                let started = thread::Builder::new().stack_size(STACK_BYTES).spawn_scoped(scope, move || {
                    // SAFETY: No lock has so low an address, and the callbacks do nothing. The thread does not sleep.
                    unsafe { park(1, || false, || {}, |_, _| {}, DEFAULT_PARK_TOKEN, None) };
                    drop(uncounted);
                    drop(gate.read());
                });
                started.expect("cannot start a thread");
            }
            _ = all_counted.recv();
        });
    });
}

/// Keeps those threads from using up an address space that `ulimit -v` has limited. `malloc` would reserve 64 MiB for
/// each, up to eight times for each processor.
fn limit_arenas() {
    let mut limit = libc::rlimit { rlim_cur: libc::RLIM_INFINITY, rlim_max: libc::RLIM_INFINITY };
    // SAFETY: This only writes to a local variable.
    unsafe { libc::getrlimit(libc::RLIMIT_AS, &raw mut limit) };
    if let Ok(gibibytes) = i32::try_from(limit.rlim_cur >> 30) {
        // SAFETY: The call has only numbers as arguments.
        unsafe { libc::mallopt(libc::M_ARENA_MAX, gibibytes.max(1)) };
    }
}

/// Moves all those times into the far future. That lasts until the table grows, which it does with the number of
/// threads. This number must be at least that of the threads which exist.
pub fn postpone_handovers(threads: usize) {
    // The table has at most six places for each thread, and twice as many consecutive keys reach them all.
    renew_handovers(1..=12 * threads.max(RESERVED_THREADS), FAR_FUTURE);
}

/// Returns whether a lock of `parking_lot` could go directly to a waiting thread, because a sample of other keys finds
/// a place whose time is not in the far future. This tests the effect of [`postpone_handovers`].
pub fn has_due_handover() -> bool {
    renew_handovers(SAMPLE_KEYS, FAR_FUTURE / 2)
}

/// Parks and wakes this thread with each key, while all clocks read `time`. Returns whether any handover was due.
fn renew_handovers(keys: RangeInclusive<usize>, time: Duration) -> bool {
    let mut was_due = false;
    PRETENDED_TIME.set(Some(time));
    outside(|| {
        for key in keys {
            let wake = || {
                // SAFETY: No lock has so low an address, and the callback does nothing.
                was_due |= unsafe { unpark_one(key, |_| DEFAULT_UNPARK_TOKEN) }.be_fair;
            };
            // SAFETY: The same holds here, and the function before the sleep may wake a thread.
            unsafe { park(key, || true, wake, |_, _| {}, DEFAULT_PARK_TOKEN, None) };
        }
    });
    PRETENDED_TIME.set(None);
    was_due
}

/// Returns what all clocks read while this thread renews the handovers.
pub(super) fn now() -> Option<Duration> {
    PRETENDED_TIME.get()
}

thread_local! {
    static PRETENDED_TIME: Cell<Option<Duration>> = const { Cell::new(None) };
}

/// These addresses lie in the first page, which is never mapped.
const SAMPLE_KEYS: RangeInclusive<usize> = 3_072..=4_095;
/// The table then has 256 places, and grows again at 86 threads.
const RESERVED_THREADS: usize = 64;
const STACK_BYTES: usize = 256 << 10;
const FAR_FUTURE: Duration = Duration::from_secs(1 << 48);
