//! Passes the taint from a thread to those that it wakes.
//!
//! Each waiting thread has a slot, in which a waker leaves its fence before the real wake. Allocators wait for futexes
//! too, so those waits and wakes neither lock nor allocate.

use super::{IS_UNOBSERVED, State, lineage, tick, unobserved};
use crate::symbols::{keeping_errno, system};
use libc::{c_int, c_long};
use std::fs;
use std::sync::atomic::{AtomicU32, AtomicUsize, Ordering::SeqCst};

/// Makes the call that waits for a futex.
pub(crate) fn wait_for_futex(futex: &AtomicU32, expected: u32, call: impl FnOnce() -> c_long) -> c_long {
    wait(futex.as_ptr().addr(), call, |_| is_notification(expected, futex.load(SeqCst)))
}

/// Makes the call that waits for an epoll.
pub(crate) fn wait_for_epoll(epoll: c_int, call: impl FnOnce() -> c_long) -> c_long {
    wait((epoll as usize) << TAG_BITS | EPOLL, call, |events| events > 0)
}

/// Makes a real call that waits for a futex. If a host makes it, none of its own threads can end the wait.
pub(crate) fn wait_outside(expected: u32, call: impl FnOnce() -> c_long) -> c_long {
    let fence = if expected != CONTENDED_MUTEX && is_host() { State::current() } else { None };
    let Some(fence) = fence else { return call() };
    fence.waiting_hosts.fetch_add(1, SeqCst);
    let result = call();
    fence.waiting_hosts.fetch_sub(1, SeqCst);
    result
}

/// Notes that this thread is about to wake a futex.
pub(crate) fn wake_futex(address: usize) {
    if let Some(fence) = taint_to_pass() {
        mark(fence, |awaited| awaited == address);
    }
}

/// Notes that this thread is about to write to a real `eventfd`, as it does to wake a runtime.
pub(super) fn wake_epolls(descriptor: c_int) {
    let Some(fence) = taint_to_pass() else { return };
    let watches = |epoll: usize| {
        let text = unobserved(|| fs::read_to_string(format!("/proc/self/fdinfo/{epoll}")).ok()).unwrap_or_default();
        let mut watched = text.lines().filter_map(|line| line.strip_prefix("tfd:")?.split_whitespace().next());
        watched.any(|number| number.parse() == Ok(descriptor))
    };
    mark(fence, |awaited| awaited & TAG == EPOLL && watches(awaited >> TAG_BITS));
}

/// Returns the fence for which this thread works, as a host or as a tainted thread.
pub(super) fn taint_to_pass() -> Option<usize> {
    let thread = lineage::current();
    if IS_UNOBSERVED.get() {
        None
    } else if !thread.is_trusted() {
        thread.taint
    } else if is_host() {
        thread.fence
    } else {
        None
    }
}

fn is_host() -> bool {
    system().is_some_and(crate::Processes::is_process)
}

fn wait(awaited: usize, call: impl FnOnce() -> c_long, brings_work: impl FnOnce(c_long) -> bool) -> c_long {
    if lineage::current().is_trusted() || IS_UNOBSERVED.get() {
        return call();
    }
    let claim =
        |slot: &AtomicUsize| slot.load(SeqCst) == FREE && slot.compare_exchange(FREE, awaited, SeqCst, SeqCst).is_ok();
    let Some(index) = SLOTS.iter().position(claim) else { return call() };
    USED_SLOTS.fetch_max(index + 1, SeqCst);

    let result = call();
    let left = SLOTS[index].swap(FREE, SeqCst);
    if brings_work(result) {
        if left & TAG == FENCE {
            keeping_errno(|| lineage::taint(left >> TAG_BITS));
        } else if result >= 0 {
            lineage::update(|thread| thread.last_wake = tick());
        }
    }
    result
}

fn mark(fence: usize, is_woken: impl Fn(usize) -> bool) {
    for slot in &SLOTS[..USED_SLOTS.load(SeqCst)] {
        let awaited = slot.load(SeqCst);
        if awaited != FREE && is_woken(awaited) {
            _ = slot.compare_exchange(awaited, fence << TAG_BITS | FENCE, SeqCst, SeqCst);
        }
    }
}

/// Tells a notification from the release of a lock, such as that of the standard output, which brings no work.
///
/// The standard library raises the value for `unpark` and for a `Condvar`, but not for a `Mutex` or a `Once`.
/// `parking_lot` changes it from 1 to 0 for all of them, so its locks count as notifications, as the write lock of an
/// `RwLock` does.
fn is_notification(expected: u32, found: u32) -> bool {
    (1..=MAX_NOTIFICATIONS).contains(&found.wrapping_sub(expected)) || (expected == 1 && found == 0)
}

/// Each is [`FREE`], the address of a futex, or a number with a tag in the bits that such an address does not use.
static SLOTS: [AtomicUsize; 4_096] = [const { AtomicUsize::new(FREE) }; 4_096];
/// Number of slots that have ever been claimed.
static USED_SLOTS: AtomicUsize = AtomicUsize::new(0);

const FREE: usize = 0;
const TAG_BITS: u32 = 2;
const TAG: usize = (1 << TAG_BITS) - 1;
const EPOLL: usize = 1;
const FENCE: usize = 2;
/// A larger step is a change of the flags of an `RwLock`.
const MAX_NOTIFICATIONS: u32 = 1 << 24;
/// The value at which a thread waits for a `Mutex` of the standard library.
const CONTENDED_MUTEX: u32 = 2;
