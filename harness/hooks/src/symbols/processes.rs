//! Clocks, random numbers, threads, signals and other programs.

use super::{fairness, number_of, raw, refuse, system, value};
use crate::{Escape, Prologue, SYSTEM, outside};
use libc::{c_char, c_int, c_long, c_uint, c_void, clockid_t, pthread_attr_t, pthread_t, time_t, timespec, timeval};
use std::sync::atomic::AtomicU32;
use std::time::Duration;
use std::{io, ptr};

type Routine = unsafe extern "C" fn(*mut c_void) -> *mut c_void;

/// The exit code of Rust's test programs.
const FAILED_TEST: c_int = 101;

/// The work of a simulated thread.
struct Start {
    prologue: Prologue,
    routine: Routine,
    argument: *mut c_void,
}

hooks! {
    fn clock_gettime(clock: clockid_t, time: *mut timespec) -> c_int {
        let now = fairness::now().or_else(|| now(clock))?;
        time.write(timespec { tv_sec: now.as_secs() as time_t, tv_nsec: now.subsec_nanos().into() });
        Some(0)
    }

    fn gettimeofday(time: *mut timeval, _zone: *mut c_void) -> c_int {
        let now = now(libc::CLOCK_REALTIME).filter(|_| !time.is_null())?;
        time.write(timeval { tv_sec: now.as_secs() as time_t, tv_usec: now.subsec_micros().into() });
        Some(0)
    }

    fn time(copy: *mut time_t) -> time_t {
        let seconds = now(libc::CLOCK_REALTIME)?.as_secs() as time_t;
        if !copy.is_null() {
            copy.write(seconds);
        }
        Some(seconds)
    }

    fn clock_nanosleep(clock: clockid_t, flags: c_int, time: *const timespec, _rest: *mut timespec) -> c_int {
        let start = if flags & libc::TIMER_ABSTIME == 0 { Duration::ZERO } else { now(clock)? };
        system()?.sleep(duration(time)?.saturating_sub(start)).map(|()| 0)
    }

    fn nanosleep(time: *const timespec, _rest: *mut timespec) -> c_int {
        system()?.sleep(duration(time)?).map(|()| 0)
    }

    fn usleep(microseconds: c_uint) -> c_int {
        system()?.sleep(Duration::from_micros(microseconds.into())).map(|()| 0)
    }

    fn sleep(seconds: c_uint) -> c_uint {
        system()?.sleep(Duration::from_secs(seconds.into())).map(|()| 0)
    }

    fn sched_yield() -> c_int {
        system()?.yield_now();
        None
    }

    fn getrandom(buffer: *mut u8, length: usize, _flags: c_uint) -> isize {
        random(buffer, length).map(|()| length as isize)
    }

    fn getentropy(buffer: *mut u8, length: usize) -> c_int {
        random(buffer, length).map(|()| 0)
    }

    fn syscall(number: c_long, a: usize, b: usize, c: usize, d: usize, e: usize, f: usize) -> c_long {
        match number {
            libc::SYS_futex => futex(a, b as c_int, c as u32, ptr::with_exposed_provenance(d)),
            _ => raw::redirect(number, [a, b, c, d, e, f]),
        }
    }

    fn pthread_create(
        id: *mut pthread_t, options: *const pthread_attr_t, routine: Routine, data: *mut c_void
    ) -> c_int {
        let mut create = |prologue| {
            let start = Box::into_raw(Box::new(Start { prologue, routine, argument: data }));
            match outside(|| pthread_create(id, options, run, start.cast())) {
                0 => Ok(id.read()),
                error => {
                    drop(Box::from_raw(start));
                    Err(io::Error::from_raw_os_error(error))
                }
            }
        };
        Some(system()?.spawn(&mut create)?.map_or_else(|error| number_of(&error), |()| 0))
    }

    fn pthread_join(id: pthread_t, _result: *mut *mut c_void) -> c_int {
        system()?.join(id).err().map(|_| libc::EDEADLK)
    }

    fn exit(code: c_int) -> () {
        let message = system()?.exit(code)?;
        outside(|| libc::write(libc::STDERR_FILENO, message.as_ptr().cast(), message.len()));
        libc::_exit(FAILED_TEST)
    }

    // With the handler of a simulated process, nobody could stop the test.
    fn sigaction(signal: c_int, _new: *const libc::sigaction, old: *mut libc::sigaction) -> c_int {
        let stops = matches!(signal, libc::SIGHUP | libc::SIGINT | libc::SIGQUIT | libc::SIGTERM);
        (stops && system()?.is_process()).then(|| outside(|| sigaction(signal, ptr::null(), old)))
    }

    fn fork() -> c_int {
        refuse(Escape::Program)
    }

    fn popen(_command: *const c_char, _mode: *const c_char) -> *mut libc::FILE {
        refuse(Escape::Program)
    }

    fn chdir | fchdir(_directory: usize) -> c_int {
        refuse(Escape::Directory)
    }

    fn posix_spawn | posix_spawnp(
        _id: *mut c_int, _path: *const c_char, _actions: usize, _options: usize, _words: usize, _variables: usize
    ) -> c_int {
        system()?.refuse(Escape::Program).map(|error| number_of(&error))
    }
}

/// Reads a clock, unless it measures the time of a processor.
fn now(clock: clockid_t) -> Option<Duration> {
    match clock {
        libc::CLOCK_REALTIME | libc::CLOCK_REALTIME_COARSE | libc::CLOCK_TAI => system()?.now(true),
        libc::CLOCK_MONOTONIC | libc::CLOCK_MONOTONIC_COARSE | libc::CLOCK_MONOTONIC_RAW | libc::CLOCK_BOOTTIME => {
            system()?.now(false)
        }
        _ => None,
    }
}

/// Returns `None` for a null pointer and for an invalid time.
unsafe fn duration(time: *const timespec) -> Option<Duration> {
    // SAFETY: The caller has given a time or a null pointer.
    let time = unsafe { time.as_ref() }?;
    Duration::from_secs(time.tv_sec.try_into().ok()?).checked_add(Duration::from_nanos(time.tv_nsec.try_into().ok()?))
}

unsafe fn random(buffer: *mut u8, length: usize) -> Option<()> {
    // Libraries test the call with an empty buffer, once in the life of a program.
    let system = system().filter(|_| length > 0)?;
    // SAFETY: The caller has given this many bytes, which are initialised before they are borrowed.
    system.random(unsafe {
        buffer.write_bytes(0, length);
        std::slice::from_raw_parts_mut(buffer, length)
    })
}

unsafe fn futex(address: usize, operation: c_int, number: u32, time: *const timespec) -> Option<c_long> {
    let start = match operation & libc::FUTEX_CMD_MASK {
        libc::FUTEX_WAKE | libc::FUTEX_WAKE_BITSET => {
            SYSTEM.get()?.wake(address, number as usize);
            return None;
        }
        libc::FUTEX_WAIT_BITSET if !time.is_null() => system()?.now(operation & libc::FUTEX_CLOCK_REALTIME != 0)?,
        libc::FUTEX_WAIT | libc::FUTEX_WAIT_BITSET => Duration::ZERO,
        _ => return None,
    };
    // SAFETY: A futex is an atomic number that lives while a thread waits for it, and so does the time.
    let (futex, time) = unsafe { (AtomicU32::from_ptr(ptr::with_exposed_provenance_mut(address)), duration(time)) };
    Some(value(system()?.wait(futex, number, time.map(|time| time.saturating_sub(start)))?.map(|()| 0)))
}

unsafe extern "C" fn run(start: *mut c_void) -> *mut c_void {
    // SAFETY: `pthread_create` has given up this box.
    let Start { prologue, routine, argument } = *unsafe { Box::from_raw(start.cast::<Start>()) };
    prologue();
    // SAFETY: The caller of `pthread_create` has asked for this call.
    unsafe { routine(argument) }
}

/// The function `system` has the name of one of ours.
mod shell {
    use super::refuse;

    hooks! {
        fn system(_command: *const libc::c_char) -> libc::c_int {
            refuse(crate::Escape::Program)
        }
    }
}
