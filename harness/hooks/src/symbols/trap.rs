//! Traps the system calls of simulated threads, with the syscall user dispatch of Linux 5.11 on x86-64.
//!
//! The kernel sends `SIGSYS` instead of making a call, whenever a byte of the thread is 1. That byte is `IS_SIMULATED`,
//! so the calls within [`outside`] are free, and those include the originals of all hooks. Two kinds remain:
//!
//! - Calls of the program's own code, as in rustix, are treated like those of the function `syscall`. The signal comes
//!   only at such an instruction, so its handler may do all that an ordinary function may.
//! - Calls of a shared library come from a function without a hook, which may hold the locks of `malloc`. They stay
//!   real unless they have a simulated descriptor or path.

use super::mappings::grow_memory;
use super::raw::{self, Arguments};
use super::{errno, fail, interrupts, keeping_errno, refuse, vdso};
use crate::{Escape, HELD_LOCKS, IS_SIMULATED, outside};
use libc::{c_int, c_long, c_void, ucontext_t};
use std::cell::Cell;
use std::sync::OnceLock;
use std::{mem, ptr};

/// Traps the system calls of this thread while it is simulated, and returns whether that works.
pub(crate) fn trap() -> bool {
    static HANDLER: OnceLock<Option<Handler>> = OnceLock::new();
    let Some(handler) = HANDLER.get_or_init(Handler::install) else { return false };
    let selector = IS_SIMULATED.with(Cell::as_ptr);

    // This also looks up the original of `syscall`, which the handler could not do safely within `malloc`.
    unblock_signal();
    // SAFETY: The key exists, and its destructor ignores the value.
    unsafe { libc::pthread_setspecific(handler.key, selector.cast()) };
    // SAFETY: The selector is a byte that is 0 or 1, and lives as long as the thread.
    unsafe { libc::prctl(SET_SYSCALL_USER_DISPATCH, DISPATCH_ON, handler.restorer, RESTORER_BYTES, selector) == 0 }
}

struct Handler {
    /// The address of glibc's code that returns from a signal. Its system call must not trap.
    restorer: usize,
    /// A key whose destructor is [`release_thread`].
    key: libc::pthread_key_t,
}

impl Handler {
    fn install() -> Option<Self> {
        // SAFETY: Zeros are an action without flags, mask or restorer.
        let mut action: libc::sigaction = unsafe { mem::zeroed() };
        action.sa_sigaction = (handle as *const ()).addr();
        action.sa_flags = libc::SA_SIGINFO | libc::SA_NODEFER;
        // SAFETY: The set is part of a local variable.
        unsafe { libc::sigaddset(&raw mut action.sa_mask, interrupts::SIGNAL) };
        // SAFETY: The handler has the signature that `SA_SIGINFO` demands.
        unsafe { libc::sigaction(libc::SIGSYS, &raw const action, ptr::null_mut()) };
        // SAFETY: This only writes the current action to a local variable.
        unsafe { libc::sigaction(libc::SIGSYS, ptr::null(), &raw mut action) };

        let mut key = 0;
        // SAFETY: The key is a local variable, and the destructor has no precondition.
        if unsafe { libc::pthread_key_create(&raw mut key, Some(release_thread)) } != 0 {
            return None;
        }
        Some(Self { restorer: (action.sa_restorer? as *const ()).addr(), key })
    }
}

/// Ends the trap before glibc frees the unused part of the thread's stack, on which the handler would run.
extern "C" fn release_thread(_: *mut c_void) {
    // SAFETY: The call gets no pointer.
    outside(|| unsafe { libc::prctl(SET_SYSCALL_USER_DISPATCH, DISPATCH_OFF, 0_usize, 0_usize, 0_usize) });
}

/// Makes the call that has trapped, and stores its result.
///
/// # Safety
/// Only the kernel may call it, for `SIGSYS`.
unsafe extern "C" fn handle(_: c_int, info: *const libc::siginfo_t, context: *mut ucontext_t) {
    use libc::{REG_R8, REG_R9, REG_R10, REG_RAX, REG_RDI, REG_RDX, REG_RIP, REG_RSI};
    // SAFETY: The kernel passes a description of the signal.
    if unsafe { (*info).si_code } != SYS_USER_DISPATCH {
        outside(|| std::process::abort());
    }
    // SAFETY: The kernel passes the thread's registers. Its structure is shorter than glibc's, so only fields are used.
    let registers = unsafe { &mut (*context).uc_mcontext.gregs };
    let number = registers[REG_RAX as usize];
    let arguments = [REG_RDI, REG_RSI, REG_RDX, REG_R10, REG_R8, REG_R9].map(|name| registers[name as usize] as usize);
    let address = registers[REG_RIP as usize] as usize;
    let is_of_program = is_in_program(address) || vdso::is_in_stub(address);

    registers[REG_RAX as usize] = keeping_errno(|| {
        // SAFETY: The interrupted code was about to make this call, and the context is that of the kernel.
        let result = unsafe { dispatch(number, arguments, is_of_program, context) };
        if result == -1 { -c_long::from(errno()) } else { result }
    });
}

/// Makes a call from within the handler, and returns its result as `syscall` does.
///
/// # Safety
/// The arguments must be valid for the call, and the context must be that of the running handler.
unsafe fn dispatch(number: c_long, arguments: Arguments, is_of_program: bool, context: *mut ucontext_t) -> c_long {
    let [first, second, third, fourth, fifth, sixth] = arguments;
    // SAFETY: The arguments are valid for the call.
    let call = || unsafe { libc::syscall(number, first, second, third, fourth, fifth, sixth) };

    match number {
        // A child cannot return through this handler. `pthread_create`, `fork` and `posix_spawn` have hooks.
        libc::SYS_clone | libc::SYS_clone3 | libc::SYS_fork | libc::SYS_vfork => {
            refuse(Escape::Program).unwrap_or_else(|| fail(libc::ENOSYS))
        }
        // The return from the handler sets the mask and the alternate stack to those in the context.
        libc::SYS_rt_sigprocmask => outside(|| {
            let result = call();
            let mask = context.wrapping_byte_add(mem::offset_of!(ucontext_t, uc_sigmask)).cast::<u64>();
            // Interruptions are blocked only within this handler.
            let blocked = unblock_signal() & !(1 << (interrupts::SIGNAL - 1));
            // SAFETY: The kernel's context has a mask of 64 bits there.
            unsafe { mask.write(blocked) };
            result
        }),
        libc::SYS_sigaltstack => outside(|| {
            let result = call();
            let stack = context.wrapping_byte_add(mem::offset_of!(ucontext_t, uc_stack)).cast();
            // SAFETY: The kernel's context has a `stack_t` there.
            unsafe { libc::sigaltstack(ptr::null(), stack) };
            result
        }),
        _ if is_of_program => call(),
        // These are the calls of `malloc`.
        libc::SYS_mmap if fourth as c_int & libc::MAP_ANONYMOUS != 0 && !grow_memory(0, second) => -1,
        libc::SYS_mremap if !grow_memory(second, third) => -1,
        libc::SYS_munmap if !grow_memory(second, 0) => -1,
        libc::SYS_brk => {
            // SAFETY: The address 0 changes nothing.
            let end = unsafe { raw::call_kernel(number, [0; 6]) };
            // This call fails by returning the old end of the heap.
            if first == 0 || !grow_memory(end as usize, first) {
                return end;
            }
            // SAFETY: The arguments are valid for the call.
            unsafe { raw::call_kernel(number, arguments) }
        }
        _ => {
            // SAFETY: The arguments are valid for the call.
            if !unsafe { raw::concerns_simulation(number, &arguments) } {
                // SAFETY: The same holds here.
                return unsafe { raw::call_kernel(number, arguments) };
            }
            // The library may hold a lock of its own, so the thread must not be preempted.
            let held = HELD_LOCKS.replace(HELD_LOCKS.get() + 1);
            let result = call();
            HELD_LOCKS.set(held);
            result
        }
    }
}

/// Unblocks `SIGSYS`, since a trap would otherwise kill the program. Returns the thread's new mask.
fn unblock_signal() -> u64 {
    let signal = 1_u64 << (libc::SIGSYS - 1);
    let mut former = 0_u64;
    let new = (&raw const signal).expose_provenance();
    let old = (&raw mut former).expose_provenance();
    // SAFETY: Both masks are local variables of the given size.
    unsafe {
        raw::call_kernel(libc::SYS_rt_sigprocmask, [libc::SIG_UNBLOCK as usize, new, old, size_of::<u64>(), 0, 0])
    };
    former & !signal
}

pub(super) fn is_in_program(address: usize) -> bool {
    // The linker defines both. Only their addresses are used.
    unsafe extern "C" {
        static __executable_start: u8;
        static etext: u8;
    }
    ((&raw const __executable_start).addr()..=(&raw const etext).addr()).contains(&address)
}

const SET_SYSCALL_USER_DISPATCH: c_int = 59;
const DISPATCH_OFF: usize = 0;
const DISPATCH_ON: usize = 1;
/// The `si_code` of a call that has trapped.
const SYS_USER_DISPATCH: c_int = 2;
/// The restorer is `mov $15, %rax; syscall`, which is padded to this size.
const RESTORER_BYTES: usize = 16;
