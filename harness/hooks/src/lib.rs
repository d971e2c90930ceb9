//! Redirects the calls of the C library that simulated or scheduled threads make. It is a part of `proofmark-sim` and
//! `proofmark-threads`.
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! A function that a program defines itself takes precedence over that of a shared library. So the module `symbols`
//! defines those through which Rust and C programs reach clocks, random numbers, threads, files and sockets. Each turns
//! its arguments into safe values and asks the scheduler or the [`System`], or else calls the original. Only that
//! module is unsafe.
#![doc(hidden)]

mod errno;
#[cfg(not(all(
    feature = "symbols",
    target_os = "linux",
    target_env = "gnu",
    target_arch = "x86_64",
    not(target_feature = "crt-static"),
)))]
mod no_weak_exchanges;
mod scheduler;
mod system;

cfg_select! {
    all(
        feature = "symbols",
        target_os = "linux",
        target_env = "gnu",
        any(target_arch = "x86_64", target_arch = "aarch64"),
        not(target_feature = "crt-static"),
    ) => {
        #[expect(unsafe_code, reason = "see the documentation of the crate")]
        mod symbols;
        pub use symbols::fairness::{has_due_handover, postpone_handovers, reserve_lock_table};
        pub use symbols::{allocates_with_malloc, interrupt_after, mappings::create_memory_file};
        use symbols::{fence, scheduled, trap};
        /// Whether this build redirects any calls.
        pub const IS_AVAILABLE: bool = true;
    }
    _ => {
        mod no_fence;
        mod unscheduled;
        use no_fence as fence;
        use unscheduled as scheduled;
        /// Returns false, since the hosts of this build have no threads.
        pub fn has_due_handover() -> bool {
            false
        }
        /// Returns false, since this build cannot tell.
        pub fn allocates_with_malloc() -> bool {
            false
        }
        /// Does nothing, since this build cannot interrupt a thread.
        pub fn interrupt_after(_time: std::time::Duration) {}
        fn trap() -> bool {
            false
        }
        /// Fails, since this build maps no files.
        pub fn create_memory_file() -> std::io::Result<(std::fs::File, i32)> {
            Err(std::io::ErrorKind::Unsupported.into())
        }
        /// Does nothing, since the hosts of this build have no threads.
        pub fn postpone_handovers(_threads: usize) {}
        /// Does nothing, for the same reason.
        pub fn reserve_lock_table() {}
        /// Whether this build redirects any calls.
        pub const IS_AVAILABLE: bool = false;
    }
}

pub use errno::Errno;
pub use fence::Fence;
pub use scheduler::*;
pub use system::*;

use std::cell::Cell;
use std::sync::OnceLock;

/// The lowest simulated descriptor. Real ones stay far below it.
pub const FIRST_DESCRIPTOR: i32 = 1 << 30;

/// Redirects the calls of this thread from now on. All threads must name the same system. Returns whether that
/// includes the system calls which bypass the hooks.
pub fn enter(system: &'static dyn System) -> bool {
    SYSTEM.get_or_init(|| system);
    let traps = outside(trap);
    IS_SIMULATED.set(true);
    traps
}

/// Runs a function whose calls are real.
pub fn outside<R>(function: impl FnOnce() -> R) -> R {
    struct Restore(bool);
    impl Drop for Restore {
        fn drop(&mut self) {
            IS_SIMULATED.set(self.0);
        }
    }
    let _restore = Restore(IS_SIMULATED.replace(false));
    function()
}

/// Returns whether this thread holds a pthread lock. Another thread would wait for that in real time.
pub fn holds_real_lock() -> bool {
    HELD_LOCKS.get() > 0
}

static SYSTEM: OnceLock<&'static dyn System> = OnceLock::new();

thread_local! {
    /// Whether calls are redirected. Without a destructor, allocators, signal handlers and the kernel can read it.
    static IS_SIMULATED: Cell<bool> = const { Cell::new(false) };
    /// The number of pthread locks that the thread has taken while it was simulated, and still holds.
    static HELD_LOCKS: Cell<usize> = const { Cell::new(0) };
}
