//! Functions that have no hook, and that only the trap for system calls sees.

use crate::support::{checked, run};
use nix::sys::stat::Mode;
use proofmark_sim::Verdict;
use rustix::time::{ClockId, clock_gettime};
use std::ffi::CString;
use std::fs::{self, File};
use std::os::fd::AsRawFd;
use std::path::Path;
use std::sync::atomic::{AtomicI32, Ordering};
use std::time::{Duration, UNIX_EPOCH};
use std::{mem, ptr, thread};

/// Returns whether the trap works. A report must state its absence, which only old kernels and ARM64 excuse.
fn has_trap() -> bool {
    let has_trap = !run(10, None, |_| {}).to_string().contains("cannot trap system calls");
    // SAFETY: This turns syscall user dispatch off for a thread that does not use it.
    let is_supported = unsafe { libc::prctl(59, 0_usize, 0_usize, 0_usize, 0_usize) } == 0;
    assert_eq!(has_trap, is_supported && cfg!(target_arch = "x86_64"));
    has_trap
}

/// Runs a function with the path and the descriptor of a simulated file, and expects an escape if one is named.
#[track_caller]
fn check(escape: Option<&str>, work: fn(&Path, i32)) {
    if !has_trap() {
        return;
    }
    let report = run(20, None, move |directory| {
        let path = directory.join("file");
        fs::write(&path, "text").unwrap();
        work(&path, File::options().read(true).write(true).open(&path).unwrap().as_raw_fd());
    });
    assert_eq!(report.verdict(), if escape.is_some() { Verdict::Incomplete } else { Verdict::Ok }, "{report}");
    assert!(escape.is_none_or(|call| report.to_string().contains(&format!("a calls `{call}` for /"))), "{report}");
}

#[test]
fn unknown_calls_are_escapes_with_their_names() {
    check(Some("mknodat"), |path, _| _ = nix::unistd::mkfifo(&path.with_extension("fifo"), Mode::S_IRWXU));
    // SAFETY: An empty list needs no buffer.
    check(Some("flistxattr"), |_, file| _ = unsafe { libc::flistxattr(file, ptr::null_mut(), 0) });
    // SAFETY: The call gets no pointer.
    check(Some("readahead"), |_, file| _ = unsafe { libc::syscall(libc::SYS_readahead, file, 0, 1) });
    check(Some("listxattr"), |path, _| {
        let path = CString::new(path.to_str().unwrap()).unwrap();
        // SAFETY: The path ends with a NUL, and an empty list needs no buffer.
        unsafe { libc::listxattr(path.as_ptr(), ptr::null_mut(), 0) };
    });
}

#[test]
fn known_calls_within_the_c_library_are_simulated() {
    unsafe extern "C" {
        fn __read_chk(descriptor: i32, buffer: *mut u8, length: usize, room: usize) -> isize;
    }
    check(None, |path, file| {
        let mut buffer = [0; 4];
        // SAFETY: The buffer has four bytes.
        checked(unsafe { __read_chk(file, buffer.as_mut_ptr(), 4, 4) }).unwrap();
        assert_eq!(&buffer, b"text");
        // SAFETY: The call gets no pointer.
        checked(unsafe { libc::lockf(file, libc::F_TLOCK, 0) }).unwrap();
        assert_eq!(nix::sys::statvfs::statvfs(path).unwrap().block_size(), 4_096);
    });
}

#[test]
fn a_thread_may_block_all_signals() {
    check(None, |path, _| {
        // SAFETY: A set has only numbers.
        let mut set = unsafe { mem::zeroed() };
        // SAFETY: The set is a local variable.
        unsafe { libc::sigfillset(&raw mut set) };
        // SAFETY: The set is a local variable.
        unsafe { libc::pthread_sigmask(libc::SIG_BLOCK, &raw const set, ptr::null_mut()) };

        thread::scope(|scope| _ = scope.spawn(|| nix::sys::statvfs::statvfs(path).unwrap()));
        // SAFETY: The set is a local variable.
        unsafe { libc::pthread_sigmask(libc::SIG_BLOCK, ptr::null(), &raw mut set) };
        // SAFETY: The set is a local variable.
        assert_eq!(unsafe { libc::sigismember(&raw const set, libc::SIGUSR1) }, 1);
    });
}

#[test]
fn a_handler_that_blocks_all_signals_may_make_calls() {
    static PARENT: AtomicI32 = AtomicI32::new(-1);
    extern "C" fn handle(_: i32) {
        PARENT.store(std::os::unix::process::parent_id() as i32, Ordering::Relaxed);
    }
    // SAFETY: Zeros are an action without flags.
    let mut action: libc::sigaction = unsafe { mem::zeroed() };
    action.sa_sigaction = (handle as *const ()).addr();
    // SAFETY: The set is part of a local variable.
    unsafe { libc::sigfillset(&raw mut action.sa_mask) };
    // SAFETY: The handler is async-signal-safe.
    unsafe { libc::sigaction(libc::SIGUSR2, &raw const action, ptr::null_mut()) };
    check(None, |_, _| {
        // SAFETY: The signal has a handler.
        unsafe { libc::raise(libc::SIGUSR2) };
        assert_ne!(PARENT.load(Ordering::Relaxed), -1);
    });
}

#[test]
fn descriptors_cannot_be_reached_by_a_range_or_through_proc() {
    // SAFETY: No real descriptor is in this range.
    check(Some("close_range"), |_, file| _ = unsafe { libc::syscall(libc::SYS_close_range, (1 << 30) - 1, file, 0) });
    let report = run(10, None, |directory| {
        let file = File::create(directory.join("file")).unwrap();
        _ = fs::read(format!("/proc/self/fd/{}", file.as_raw_fd()));
    });
    assert!(report.verdict() == Verdict::Incomplete && report.to_string().contains("a uses /proc/self/fd"), "{report}");
}

#[test]
fn a_clock_of_the_vdso_agrees_with_that_of_the_c_library_inside_and_outside_of_a_run() {
    fn compare() {
        let before = UNIX_EPOCH.elapsed().unwrap();
        let reading = Duration::try_from(clock_gettime(ClockId::Realtime)).unwrap();
        assert!(before <= reading && reading <= UNIX_EPOCH.elapsed().unwrap(), "{before:?}, then {reading:?}");
    }
    compare();
    check(None, |_, _| compare());
    compare();
}
