//! The simulator allocates while it holds its locks. So a wait for the allocator's lock must be real, and its wake must
//! need none of those locks.

use crate::support::{checked, run};
use proofmark_sim::Verdict;
use std::alloc::{GlobalAlloc, Layout, System};
use std::cell::Cell;
use std::io::ErrorKind;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::thread;
use std::time::Duration;

/// An allocator that can make a thread wait for [`LOCK`] at each allocation.
struct Contended;

#[global_allocator]
static ALLOCATOR: Contended = Contended;
static LOCK: AtomicU32 = AtomicU32::new(0);
static WAS_STUCK: AtomicBool = AtomicBool::new(false);

thread_local! {
    static MUST_WAIT: Cell<bool> = const { Cell::new(false) };
}

// SAFETY: All memory comes from the system's allocator.
unsafe impl GlobalAlloc for Contended {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        if MUST_WAIT.get() && !WAS_STUCK.load(Ordering::Relaxed) {
            wait();
        }
        // SAFETY: The contract is the same.
        unsafe { System.alloc(layout) }
    }

    unsafe fn dealloc(&self, pointer: *mut u8, layout: Layout) {
        // SAFETY: The contract is the same.
        unsafe { System.dealloc(pointer, layout) }
    }
}

fn wait() {
    let limit = libc::timespec { tv_sec: 20, tv_nsec: 0 };
    // SAFETY: The futex is a static, and the limit is a local variable.
    let result = unsafe { libc::syscall(libc::SYS_futex, LOCK.as_ptr(), libc::FUTEX_WAIT, 0, &raw const limit) };
    if checked(result).is_err_and(|error| error.kind() == ErrorKind::TimedOut) {
        WAS_STUCK.store(true, Ordering::Relaxed);
    }
}

#[test]
fn a_thread_that_waits_for_the_allocator_within_the_simulator_is_woken() {
    let simulation = thread::spawn(|| {
        run(20, None, |_| {
            MUST_WAIT.set(true);
            thread::park_timeout(Duration::from_millis(1));
            MUST_WAIT.set(false);
        })
    });

    // Each wake has a thread of its own, since it may afterwards wait for a lock that the woken thread still holds.
    let mut wakes = Vec::new();
    while !simulation.is_finished() {
        // SAFETY: A wake accesses no memory.
        wakes.push(thread::spawn(|| unsafe { libc::syscall(libc::SYS_futex, LOCK.as_ptr(), libc::FUTEX_WAKE, 1) }));
        thread::sleep(Duration::from_millis(10));
    }
    let woken: i64 = wakes.into_iter().map(|wake| wake.join().unwrap()).sum();

    assert_eq!(simulation.join().unwrap().verdict(), Verdict::Ok);
    assert!(woken > 0 && !WAS_STUCK.load(Ordering::Relaxed));
}
