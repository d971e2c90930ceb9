//! Interrupts a simulated thread that has used some processor time, since a loop without calls reaches no hook.
//!
//! The signal is passed on only in the program's own code and outside of the [trap](super::trap). So the thread is not
//! within the C library's `malloc`, and the system may allocate if that is the global allocator.

use super::trap::is_in_program;
use super::{keeping_errno, system};
use crate::outside;
use libc::{c_int, timer_t, timespec, ucontext_t};
use std::cell::OnceCell;
use std::hint::black_box;
use std::sync::Once;
use std::time::Duration;
use std::{mem, ptr};

/// A timer on the processor time of the thread that owns it.
struct Timer(timer_t);

thread_local! {
    static TIMER: OnceCell<Option<Timer>> = const { OnceCell::new() };
}

/// Calls [`interrupt`](crate::Processes::interrupt) on this thread once that has used this much processor time.
pub fn interrupt_after(time: Duration) {
    outside(|| {
        _ = TIMER.try_with(|timer| {
            if let Some(timer) = timer.get_or_init(Timer::new) {
                timer.set(time);
            }
        });
    });
}

/// Returns whether the global allocator is known to be the `malloc` of a shared library, which is never interrupted.
pub fn allocates_with_malloc() -> bool {
    // glibc hands out the block that the thread has just freed, unless its cache for that size was full.
    let reuses_block = || {
        let probe = black_box(Box::new([0_u8; PROBE_BYTES]));
        let freed = probe.as_ptr().addr();
        drop(probe);

        // SAFETY: The function has no precondition.
        let block = black_box(unsafe { libc::malloc(PROBE_BYTES) });
        // SAFETY: The block is null or comes from `malloc`, and only its address is used afterwards.
        unsafe { libc::free(block) };
        block.addr() == freed
    };
    if is_in_program((libc::malloc as *const ()).addr()) {
        return false;
    }

    // A free block that is slightly too large is handed out whole, and returns to another cache. This uses those up.
    let mut held = Vec::new();
    while held.len() < MAX_PROBES {
        if reuses_block() {
            return true;
        }
        held.push(black_box(Box::new([0_u8; PROBE_BYTES])));
    }
    false
}

impl Timer {
    fn new() -> Option<Self> {
        static HANDLER: Once = Once::new();
        HANDLER.call_once(install_handler);

        // SAFETY: Zeros are an event without a value.
        let mut event: libc::sigevent = unsafe { mem::zeroed() };
        event.sigev_notify = libc::SIGEV_THREAD_ID;
        event.sigev_signo = SIGNAL;
        // SAFETY: The call has no arguments.
        event.sigev_notify_thread_id = unsafe { libc::syscall(libc::SYS_gettid) } as c_int;

        let mut id = ptr::null_mut();
        // SAFETY: Both pointers are those of local variables.
        let result = unsafe { libc::timer_create(libc::CLOCK_THREAD_CPUTIME_ID, &raw mut event, &raw mut id) };
        if result == 0 { Some(Self(id)) } else { None }
    }

    /// Lets it expire once.
    fn set(&self, time: Duration) {
        let setting = libc::itimerspec {
            it_interval: timespec { tv_sec: 0, tv_nsec: 0 },
            it_value: timespec { tv_sec: time.as_secs() as libc::time_t, tv_nsec: time.subsec_nanos().into() },
        };
        // SAFETY: The timer exists, and the setting is a local variable.
        unsafe { libc::timer_settime(self.0, 0, &raw const setting, ptr::null_mut()) };
    }
}

impl Drop for Timer {
    fn drop(&mut self) {
        // SAFETY: The timer exists, and is not used again.
        outside(|| unsafe { libc::timer_delete(self.0) });
    }
}

fn install_handler() {
    // SAFETY: Zeros are an action without flags, mask or restorer.
    let mut action: libc::sigaction = unsafe { mem::zeroed() };
    action.sa_sigaction = (handle as *const ()).addr();
    action.sa_flags = libc::SA_SIGINFO | libc::SA_RESTART;
    // SAFETY: The handler has the signature that `SA_SIGINFO` demands.
    unsafe { libc::sigaction(SIGNAL, &raw const action, ptr::null_mut()) };
}

/// Tells the system of an interruption, and asks for the next.
///
/// # Safety
/// Only the kernel may call it, for a signal.
unsafe extern "C" fn handle(_: c_int, _: *const libc::siginfo_t, context: *const ucontext_t) {
    // SAFETY: The kernel passes the thread's registers.
    let address = unsafe { (*context).uc_mcontext.gregs[libc::REG_RIP as usize] } as usize;
    keeping_errno(|| match system() {
        Some(system) if is_in_program(address) => interrupt_after(system.interrupt()),
        _ => interrupt_after(RETRY),
    });
}

/// A real-time signal. Libraries take theirs from either end of that range.
pub(super) const SIGNAL: c_int = 53;
const RETRY: Duration = Duration::from_millis(1);
const PROBE_BYTES: usize = 200;
const MAX_PROBES: usize = 1_000;
