//! The ways in which a program ends itself. A host thereby ends only its simulated process.
//!
//! Rust's `exit` first stores the address of the thread's `errno` in a private static. Any other thread that exits or
//! returns from `main` then calls `pause` for ever. So that static must be cleared, or the tests could never end.
//!
//! That cannot be tested in advance, since a failed test would itself lock the exit. Instead, the hook of `pause`
//! notices if the main thread is locked out all the same, and fails the program with the reason.

use super::pointers::Text;
use super::system;
use crate::{Exit, outside};
use libc::{c_int, c_uint};
use std::io::{self, Write};
use std::os::unix::fs::FileExt;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};
use std::time::Duration;
use std::{ptr, thread};

hooks! {
    fn abort() -> ! {
        end_process(Exit::Abort)
    }

    // The C library's own call of `abort` would bypass the hook.
    fn __assert_fail(condition: Text<'_>, _file: Text<'_>, _line: c_uint, _function: Text<'_>) -> ! {
        end_process(Exit::Assertion(condition.get()?))
    }

    fn exit(code: c_int) -> ! {
        if system()?.is_process() {
            HAS_EXITED.store(true, SeqCst);
            outside(unlock_exit);
        }
        end_process(Exit::Code(Some(code)))
    }

    // Signal handlers and the children of `fork` call it, where `dlsym` is unsafe. `syscall` is usually known by then.
    fn _exit | _Exit(code: c_int) -> () {
        end_process(Exit::Code(Some(code)));
        // SAFETY: The call takes only a number.
        unsafe { libc::syscall(libc::SYS_exit_group, code) };
        Some(())
    }

    fn pause() -> c_int {
        if system().is_some_and(crate::Processes::is_process) {
            // The hosts of two runs may exit at once, and the first may not have reached its hook yet.
            while !HAS_EXITED.load(SeqCst) {
                outside(|| thread::sleep(Duration::from_millis(10)));
            }
            end_process(Exit::Code(None));
        }
        if HAS_EXITED.load(SeqCst) && thread::current().name() == Some("main") {
            _ = io::stderr().write_all(CANNOT_EXIT.as_bytes());
            // SAFETY: The function has no precondition.
            unsafe { _exit(FAILED_TEST) };
        }
        None
    }
}

/// Returns only if the caller is no host.
fn end_process(exit: Exit<'_>) -> Option<!> {
    system()?.end_process(exit);
    None
}

/// Clears the static with which Rust has reserved the exit for this thread, if exactly one has its value.
fn unlock_exit() {
    // The linker defines both. The program's statics that start as zeros lie between them.
    unsafe extern "C" {
        static __bss_start: u8;
        static _end: u8;
    }
    const WORD: usize = size_of::<usize>();
    let start = (&raw const __bss_start).addr().next_multiple_of(WORD);
    let end = (&raw const _end).addr() / WORD * WORD;

    // SAFETY: The function has no precondition.
    let errno = unsafe { libc::__errno_location() }.addr();
    // The kernel makes the copy, so that it is no data race with the owners of the other statics.
    let mut copy = vec![0; end - start];
    let memory = std::fs::File::open("/proc/self/mem");
    if memory.and_then(|memory| memory.read_exact_at(&mut copy, start as u64)).is_err() {
        return;
    }
    let mut found = copy.as_chunks::<WORD>().0.iter().enumerate().filter(|(_, word)| **word == errno.to_ne_bytes());
    let (Some((index, _)), None) = (found.next(), found.next()) else { return };

    // SAFETY: The word is an aligned static, which holds an address of a thread that never runs again. Rust accesses
    // it only atomically.
    let owner = unsafe { AtomicUsize::from_ptr(ptr::with_exposed_provenance_mut(start + index * WORD)) };
    _ = owner.compare_exchange(errno, 0, SeqCst, SeqCst);
}

/// Whether any host has called `exit`.
static HAS_EXITED: AtomicBool = AtomicBool::new(false);

/// The exit code of Rust's test programs.
const FAILED_TEST: c_int = 101;
const CANNOT_EXIT: &str = "error: simulated code has called `process::exit`, after which this build of Rust cannot end \
                           the tests normally. Let the code call `process::abort` or return an error.\n";
