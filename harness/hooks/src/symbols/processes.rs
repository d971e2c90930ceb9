//! Clocks, random numbers, threads, signals and other programs.

use super::fence::{lineage, waits};
use super::pointers::{In, Out, Text};
use super::{fail, fairness, keeping_errno, number_of, raw, refusal, refuse, status, system, value};
use crate::scheduler::{Scheduler, WaitResult, scheduled};
use crate::{Escape, Prologue, SYSTEM, outside};
use libc::{c_int, c_long, c_uint, c_void, clockid_t, pthread_attr_t, pthread_t, time_t, timespec, timeval};
use std::sync::atomic::AtomicU32;
use std::time::Duration;
use std::{io, ptr};

type Routine = unsafe extern "C" fn(*mut c_void) -> *mut c_void;

/// The work of a new thread.
struct Start {
    thread: lineage::Thread,
    /// `None` unless the thread is simulated or scheduled.
    prologue: Option<Prologue>,
    routine: Routine,
    argument: *mut c_void,
}

hooks! {
    fn clock_gettime(clock: clockid_t, time: Out<'_, timespec>) -> c_int {
        let now = fairness::now().or_else(|| now(clock))?;
        Some(status(time.set(timespec { tv_sec: now.as_secs() as time_t, tv_nsec: now.subsec_nanos().into() })))
    }

    fn gettimeofday(time: Out<'_, timeval>, _zone: *mut c_void) -> c_int {
        let now = now(libc::CLOCK_REALTIME)?;
        _ = time.set(timeval { tv_sec: now.as_secs() as time_t, tv_usec: now.subsec_micros().into() });
        Some(0)
    }

    fn time(copy: Out<'_, time_t>) -> time_t {
        let seconds = now(libc::CLOCK_REALTIME)?.as_secs() as time_t;
        _ = copy.set(seconds);
        Some(seconds)
    }

    fn clock_nanosleep(clock: clockid_t, flags: c_int, time: In<'_, timespec>, _rest: *mut timespec) -> c_int {
        let start = if flags & libc::TIMER_ABSTIME == 0 { Duration::ZERO } else { now(clock)? };
        pass_time(duration(time.get()?)?.saturating_sub(start)).map(|()| 0)
    }

    fn nanosleep(time: In<'_, timespec>, _rest: *mut timespec) -> c_int {
        pass_time(duration(time.get()?)?).map(|()| 0)
    }

    fn usleep(microseconds: c_uint) -> c_int {
        pass_time(Duration::from_micros(microseconds.into())).map(|()| 0)
    }

    fn sleep(seconds: c_uint) -> c_uint {
        pass_time(Duration::from_secs(seconds.into())).map(|()| 0)
    }

    fn sched_yield() -> c_int {
        if scheduled(Scheduler::yield_now).is_some() {
            return Some(0);
        }
        system()?.yield_now();
        None
    }

    fn getrandom(buffer: *mut u8, length: usize, _flags: c_uint) -> isize {
        // SAFETY: `getrandom` requires room for `length` bytes.
        unsafe { random(buffer, length) }.map(|()| length as isize)
    }

    fn getentropy(buffer: *mut u8, length: usize) -> c_int {
        // SAFETY: `getentropy` requires room for `length` bytes.
        unsafe { random(buffer, length) }.map(|()| 0)
    }

    fn syscall(number: c_long, a: usize, b: usize, c: usize, d: usize, e: usize, f: usize) -> c_long {
        match number {
            libc::SYS_futex if is_wake(b as c_int) => {
                if let Some(woken) = scheduled(|scheduler| scheduler.wake(a, c as u32 as usize)) {
                    // SAFETY: A wake accesses no memory.
                    return Some(woken as c_long + unsafe { raw::call_kernel(number, [a, b, c, d, e, f]) }.max(0));
                }
                let system = SYSTEM.get()?;
                waits::wake_futex(a);
                // The real waiters come first. One of them may wait for an allocator while it holds a lock of the system.
                // SAFETY: A wake accesses no memory.
                let woken = unsafe { raw::call_kernel(number, [a, b, c, d, e, f]) };
                keeping_errno(|| system.wake(a, c as u32 as usize));
                Some(woken)
            }
            // SAFETY: futex(2) requires the same of a wait.
            libc::SYS_futex => unsafe { wait([a, b, c, d, e, f]) },
            // SAFETY: `syscall` requires the arguments of the call with this number.
            _ => unsafe { raw::redirect(number, [a, b, c, d, e, f]) },
        }
    }

    fn pthread_create(
        id: *mut pthread_t, options: *const pthread_attr_t, routine: Routine, data: *mut c_void
    ) -> c_int {
        type Create = unsafe extern "C" fn(*mut pthread_t, *const pthread_attr_t, Routine, *mut c_void) -> c_int;
        static CREATE: Original = Original::new("pthread_create\0");
        // SAFETY: This is the signature of the function.
        let original = unsafe { std::mem::transmute::<*mut c_void, Create>(CREATE.address()?) };

        let create = |prologue| {
            let thread = lineage::current().child();
            let start = Box::into_raw(Box::new(Start { thread, prologue, routine, argument: data }));
            // SAFETY: The ID and the options are the caller's, and `run` gets the box that it requires.
            let error = outside(|| unsafe { original(id, options, run, start.cast()) });
            if error != 0 {
                // SAFETY: No thread has started, so the box is still ours.
                drop(unsafe { Box::from_raw(start) });
                return Err(io::Error::from_raw_os_error(error));
            }
            Ok(())
        };
        // SAFETY: The original has written the ID.
        let mut create_simulated = |prologue| create(Some(prologue)).map(|()| unsafe { id.read() });
        let simulated = scheduled(|scheduler| scheduler.spawn(&mut create_simulated))
            .or_else(|| system()?.spawn(&mut create_simulated));
        Some(simulated.unwrap_or_else(|| create(None)).map_or_else(|error| number_of(&error), |()| 0))
    }

    fn pthread_join(id: pthread_t, _result: *mut *mut c_void) -> c_int {
        scheduled(|scheduler| scheduler.join(id));
        system()?.join(id).err().map(|_| libc::EDEADLK)
    }

    // With the handler of a simulated process, nobody could stop the test. `SIGSYS` belongs to the trap.
    fn sigaction(signal: c_int, new: In<'_, libc::sigaction>, old: *mut libc::sigaction) -> c_int {
        // A trap within a handler that blocks `SIGSYS` would kill the program. Any handler may run on a host's thread.
        if let Some(mut new) = new.get()
            // SAFETY: The set is part of a local variable.
            && unsafe { libc::sigismember(&raw const new.sa_mask, libc::SIGSYS) } == 1
        {
            // SAFETY: The set is part of a local variable.
            unsafe { libc::sigdelset(&raw mut new.sa_mask, libc::SIGSYS) };
            // SAFETY: These are the caller's own arguments, with a smaller mask.
            return Some(unsafe { libc::sigaction(signal, &raw const new, old) });
        }
        let stops = matches!(signal, libc::SIGHUP | libc::SIGINT | libc::SIGQUIT | libc::SIGTERM);
        if !(stops || signal == libc::SIGSYS) || !system()?.is_process() {
            return None;
        }
        // SAFETY: `sigaction` requires that `old` is null or writable, and accepts null as the new action.
        Some(outside(|| unsafe { libc::sigaction(signal, ptr::null(), old) }))
    }

    // Each thread of Rust calls it three times, and this spares those calls the trap.
    fn sigaltstack(_new: *const libc::stack_t, _old: *mut libc::stack_t) -> c_int {
        None
    }

    fn getpid() -> c_int {
        system()?.process_id()
    }

    fn kill(id: c_int, signal: c_int) -> c_int {
        if !system()?.is_process() || u32::try_from(id) == Ok(outside(std::process::id)) {
            return None;
        }
        // A process with a simulated ID is alone on its machine. The signal 0 only asks whether a process exists.
        match system()?.process_id() {
            Some(own) if id > 0 && id != own => Some(fail(libc::ESRCH)),
            own if signal == 0 => own.map(|_| 0),
            _ => refuse(Escape::Program),
        }
    }

    fn fork() -> c_int {
        refuse(Escape::Program)
    }

    fn popen(_command: Text<'_>, _mode: Text<'_>) -> *mut libc::FILE {
        refuse(Escape::Program)
    }

    fn chdir | fchdir(_directory: usize) -> c_int {
        refuse(Escape::Directory)
    }

    fn posix_spawn | posix_spawnp(
        _id: *mut c_int, _path: Text<'_>, _actions: usize, _options: usize, _words: usize, _variables: usize
    ) -> c_int {
        refusal(Escape::Program).map(|error| number_of(&error))
    }
}

/// Reads a clock, unless it measures the time of a processor.
fn now(clock: clockid_t) -> Option<Duration> {
    let is_wall_clock = match clock {
        libc::CLOCK_REALTIME | libc::CLOCK_REALTIME_COARSE | libc::CLOCK_TAI => true,
        libc::CLOCK_MONOTONIC | libc::CLOCK_MONOTONIC_COARSE | libc::CLOCK_MONOTONIC_RAW | libc::CLOCK_BOOTTIME => {
            false
        }
        _ => return None,
    };
    scheduled(|scheduler| scheduler.now(is_wall_clock)).or_else(|| system()?.now(is_wall_clock))
}

fn pass_time(time: Duration) -> Option<()> {
    scheduled(|scheduler| scheduler.sleep(time)).or_else(|| system()?.sleep(time))
}

/// Returns `None` for an invalid time.
pub(super) fn duration(time: timespec) -> Option<Duration> {
    Duration::from_secs(time.tv_sec.try_into().ok()?).checked_add(Duration::from_nanos(time.tv_nsec.try_into().ok()?))
}

/// Fills a buffer with random bytes.
///
/// # Safety
/// `buffer` must have room for `length` bytes that nobody else uses.
unsafe fn random(buffer: *mut u8, length: usize) -> Option<()> {
    // Libraries test the call with an empty buffer, once in the life of a program.
    if length == 0 || (system().is_none() && scheduled(|_| ()).is_none()) {
        return None;
    }
    // SAFETY: The buffer has this much room.
    unsafe { buffer.write_bytes(0, length) };
    // SAFETY: The bytes are now initialised, and nobody else uses them.
    let bytes = unsafe { std::slice::from_raw_parts_mut(buffer, length) };
    scheduled(|scheduler| scheduler.random(bytes)).or_else(|| system()?.random(bytes))
}

fn is_wake(operation: c_int) -> bool {
    matches!(operation & libc::FUTEX_CMD_MASK, libc::FUTEX_WAKE | libc::FUTEX_WAKE_BITSET)
}

/// Waits for a futex. Returns `None` for any other operation.
///
/// # Safety
/// The arguments must be those that futex(2) requires.
unsafe fn wait(arguments: raw::Arguments) -> Option<c_long> {
    let [address, operation, expected, time, ..] = arguments;
    let operation = operation as c_int;
    let expected = expected as u32;
    if !matches!(operation & libc::FUTEX_CMD_MASK, libc::FUTEX_WAIT | libc::FUTEX_WAIT_BITSET) {
        return None;
    }

    // SAFETY: This is a wait, so the address is that of an atomic number.
    let futex = unsafe { AtomicU32::from_ptr(ptr::with_exposed_provenance_mut(address)) };
    // SAFETY: This is a wait, so the time is null or readable.
    let time = unsafe { ptr::with_exposed_provenance::<timespec>(time).as_ref() }.copied().and_then(duration);
    if let Some(result) = scheduled(|scheduler| schedule_wait(scheduler, futex, operation, expected, time)) {
        return Some(result);
    }

    // SAFETY: These are the caller's own arguments.
    let real = || unsafe { raw::call_kernel(libc::SYS_futex, arguments) };
    Some(waits::wait_for_futex(futex, expected, || {
        simulate_wait(futex, operation, expected, time).unwrap_or_else(|| waits::wait_outside(expected, real))
    }))
}

fn schedule_wait(
    scheduler: &dyn Scheduler,
    futex: &AtomicU32,
    operation: c_int,
    expected: u32,
    time: Option<Duration>,
) -> c_long {
    let timeout = time.and_then(|time| timeout(operation, time, |is_wall_clock| Some(scheduler.now(is_wall_clock))));
    match scheduler.wait(futex, expected, timeout) {
        WaitResult::Woken => 0,
        WaitResult::Changed => fail(libc::EAGAIN),
        WaitResult::Expired => fail(libc::ETIMEDOUT),
    }
}

fn simulate_wait(futex: &AtomicU32, operation: c_int, expected: u32, time: Option<Duration>) -> Option<c_long> {
    let system = system()?;
    let timeout = match time {
        Some(time) => Some(timeout(operation, time, |is_wall_clock| system.now(is_wall_clock))?),
        None => None,
    };
    Some(value(system.wait(futex, expected, timeout)?.map(|()| 0)))
}

/// Returns the length of a timed wait for a futex. One of the two operations takes a deadline instead.
fn timeout(operation: c_int, time: Duration, now: impl FnOnce(bool) -> Option<Duration>) -> Option<Duration> {
    if operation & libc::FUTEX_CMD_MASK != libc::FUTEX_WAIT_BITSET {
        return Some(time);
    }
    Some(time.saturating_sub(now(operation & libc::FUTEX_CLOCK_REALTIME != 0)?))
}

/// Runs a new thread.
///
/// # Safety
/// `start` must be a `Box<Start>` that nobody else owns.
unsafe extern "C" fn run(start: *mut c_void) -> *mut c_void {
    // SAFETY: `pthread_create` has given up this box.
    let Start { thread, prologue, routine, argument } = *unsafe { Box::from_raw(start.cast::<Start>()) };
    thread.install();
    if let Some(prologue) = prologue {
        prologue();
    }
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
