//! The lock-free visited set and the work stealing of the depth-first search, compiled against loom.
//!
//! This file supplies what their sources import from the rest of `proofmark-check`.

#[path = "../../src/search/depth_first/exchange.rs"]
mod exchange;
#[path = "../../src/search/visited/shared.rs"]
mod shared;
mod stealing;
mod visited;

mod runtime {
    pub(crate) mod sync {
        pub(crate) use loom::sync::atomic::{AtomicBool, AtomicU32, AtomicU64};
        pub(crate) use loom::sync::{Condvar, Mutex, MutexGuard};
        pub(crate) use loom::thread::yield_now;
    }
}

mod identity {
    #[derive(Clone, Copy)]
    pub(crate) struct Print {
        pub(crate) low: u64,
        pub(crate) high: u64,
    }
}

/// Returns the last slot for every fingerprint, so that all insertions compete, and probes wrap around.
fn home_among(slots: usize, _: u64) -> usize {
    slots - 1
}

/// Returns the number of calls in a scenario. With four, a third thread takes part.
fn max_calls() -> usize {
    if proofmark_test_support::is_deep() { 4 } else { 3 }
}
