//! The defaults for the threads and the memory of a tool.

use std::num::NonZero;
use std::thread;

/// Returns the number of threads that use all processors.
pub fn processors() -> usize {
    thread::available_parallelism().map_or(1, NonZero::get)
}

/// Returns the part of so many bytes that a tool may use, so that it ends as *incomplete* before the kernel kills it.
pub fn safe_share_of(bytes: u64) -> u64 {
    bytes / 100 * SAFE_PERCENT
}

/// The percentage that [`safe_share_of`] returns.
pub const SAFE_PERCENT: u64 = 80;
