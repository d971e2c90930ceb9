//! Keeps the locks of `parking_lot` from making runs differ. tokio uses them with its feature `full`.
//!
//! Such a lock goes directly to a waiting thread if it has not done so for a while. The time of the next such handover
//! is in a table of the whole program, at a place that follows from the lock's address. So it depends on earlier runs.

use crate::outside;
use parking_lot_core::{DEFAULT_PARK_TOKEN, DEFAULT_UNPARK_TOKEN, park, unpark_one};
use std::cell::Cell;
use std::time::Duration;

/// Moves all those times into the far future. That lasts until the table grows, which it does with the number of
/// threads. This number must be at least that of the threads which exist.
pub fn postpone_handovers(threads: usize) {
    IS_POSTPONING.set(true);
    outside(|| {
        // The table has at most six places for each thread, and twice as many consecutive keys reach them all.
        for key in 1..=12 * threads {
            let wake = || {
                // SAFETY: No lock has so low an address, and the callback does nothing.
                unsafe { unpark_one(key, |_| DEFAULT_UNPARK_TOKEN) };
            };
            // SAFETY: The same holds here, and the function before the sleep may wake a thread.
            unsafe { park(key, || true, wake, |_, _| {}, DEFAULT_PARK_TOKEN, None) };
        }
    });
    IS_POSTPONING.set(false);
}

/// Returns what all clocks read while this thread postpones the handovers.
pub(super) fn now() -> Option<Duration> {
    IS_POSTPONING.get().then_some(FAR_FUTURE)
}

thread_local! {
    static IS_POSTPONING: Cell<bool> = const { Cell::new(false) };
}

const FAR_FUTURE: Duration = Duration::from_secs(1 << 48);
