//! Returns freed memory to the system on a thread of its own.
//!
//! mimalloc does that a second after the memory was freed, inside an allocation of any thread. That is usually the
//! node's, and after a checkpoint or a large deletion, gigabytes then pause it for a tenth of a second. So this thread
//! comes first.

use std::time::Duration;
use std::{hint, io, thread};

/// Starts the thread. It runs until the process ends.
pub(super) fn start() -> io::Result<()> {
    let run = || {
        loop {
            thread::sleep(PERIOD);
            return_freed_memory();
        }
    };
    thread::Builder::new().name("allocator".to_owned()).spawn(run).map(drop)
}

/// Asks for more memory than any machine has. mimalloc returns all freed memory before it refuses, and its function for
/// only that is unsafe. Other allocators just refuse.
pub(crate) fn return_freed_memory() {
    let mut buffer = Vec::<u8>::new();
    let _ = buffer.try_reserve_exact(usize::MAX / 4);
    hint::black_box(buffer);
}

/// The time between two returns. It is well below mimalloc's delay, so that a late thread still comes first.
const PERIOD: Duration = Duration::from_millis(500);
