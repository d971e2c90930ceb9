//! The functions that `harness/threads/instrument/atomics.c` calls around each atomic access.

use crate::scheduler::{AtomicKind, scheduled};

/// The answer to [`proofmark_before_atomic`].
#[repr(C)]
pub(super) enum Answer {
    Unscheduled,
    Scheduled,
    /// The exchange must not write, and must call `proofmark_fail_exchange` if it finds the expected value.
    Fail,
}

#[unsafe(no_mangle)]
pub(super) extern "C" fn proofmark_before_atomic(address: usize, kind: AtomicKind, caller: usize) -> Answer {
    let fails = scheduled(|scheduler| {
        let is_weak = kind == AtomicKind::Exchange && super::is_weak_exchange(caller);
        scheduler.before_atomic(address, kind, is_weak)
    });
    match fails {
        None => Answer::Unscheduled,
        Some(false) => Answer::Scheduled,
        Some(true) => Answer::Fail,
    }
}

#[unsafe(no_mangle)]
extern "C" fn proofmark_after_atomic(address: usize, kind: AtomicKind, old: u64, new: u64) {
    scheduled(|scheduler| scheduler.after_atomic(address, kind, old, new));
}
