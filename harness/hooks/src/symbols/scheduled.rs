//! The threads of the scheduler, and their crashes.

use crate::scheduler::assign;
use libc::{c_int, c_void};
use std::mem::{self, MaybeUninit};
use std::sync::atomic::{AtomicI32, Ordering::SeqCst};
use std::time::Duration;
use std::{io, ptr, thread};

pub use super::{fail_weak_exchanges, find_weak_exchanges};

type Work = Box<dyn FnOnce() + Send>;

/// Starts a detached thread. This is about twice as fast as std, which maps a signal stack for each thread. A panic
/// that unwinds out of `work` aborts the process.
pub fn start_thread(stack_bytes: usize, work: Work) -> io::Result<()> {
    let mut options = MaybeUninit::uninit();
    let mut id = MaybeUninit::uninit();
    let work = Box::into_raw(Box::new(work));
    // SAFETY: The options are a local variable, which this initialises.
    unsafe { libc::pthread_attr_init(options.as_mut_ptr()) };
    // SAFETY: The options are initialised.
    unsafe { libc::pthread_attr_setstacksize(options.as_mut_ptr(), stack_bytes) };
    // SAFETY: The options are initialised.
    unsafe { libc::pthread_attr_setdetachstate(options.as_mut_ptr(), libc::PTHREAD_CREATE_DETACHED) };
    // SAFETY: The ID is writable, the options are initialised, and `run` gets the box that it requires.
    let error = unsafe { libc::pthread_create(id.as_mut_ptr(), options.as_ptr(), run, work.cast()) };
    // SAFETY: The options are initialised, and are not used again.
    unsafe { libc::pthread_attr_destroy(options.as_mut_ptr()) };

    if error != 0 {
        // SAFETY: No thread has started, so the box is still ours.
        drop(unsafe { Box::from_raw(work) });
        return Err(io::Error::from_raw_os_error(error));
    }
    Ok(())
}

extern "C" fn run(work: *mut c_void) -> *mut c_void {
    // SAFETY: Only `start_thread` names this function, and it has given up this box.
    let work = unsafe { Box::from_raw(work.cast::<Work>()) };
    work();
    ptr::null_mut()
}

/// Keeps this thread and those that it starts on its current processor, and lets each run until it blocks. Threads
/// that take turns then switch several times as fast. It has no effect where the kernel refuses it.
pub fn stay_on_processor() {
    // SAFETY: The function has no precondition.
    let Ok(processor @ ..CPU_SET_SIZE) = usize::try_from(unsafe { libc::sched_getcpu() }) else { return };
    // SAFETY: Zeros are the empty set.
    let mut processors: libc::cpu_set_t = unsafe { mem::zeroed() };
    // SAFETY: The set has room for this number.
    unsafe { libc::CPU_SET(processor, &mut processors) };
    // SAFETY: The set is a local variable of this size.
    unsafe { libc::sched_setaffinity(0, size_of_val(&processors), &raw const processors) };

    let priority = libc::sched_param { sched_priority: 0 };
    // SAFETY: The priority is a local variable.
    unsafe { libc::sched_setscheduler(0, libc::SCHED_BATCH, &raw const priority) };
}

/// Makes a thread that crashes wait for a moment before the process dies, so that another can report the [`crash`].
pub fn catch_crashes() {
    // SAFETY: Zeros are an action without flags, mask or restorer.
    let mut action: libc::sigaction = unsafe { mem::zeroed() };
    action.sa_sigaction = (handle_crash as *const ()).addr();
    action.sa_flags = libc::SA_RESETHAND | libc::SA_ONSTACK;
    for (signal, _) in CRASHES {
        // SAFETY: The handler has the signature that an action without `SA_SIGINFO` demands.
        unsafe { libc::sigaction(signal, &raw const action, ptr::null_mut()) };
    }
}

/// Returns the name of the signal with which a thread has crashed.
pub fn crash() -> Option<&'static str> {
    let received = CRASH.load(SeqCst);
    CRASHES.iter().find(|(signal, _)| *signal == received).map(|(_, name)| *name)
}

extern "C" fn handle_crash(signal: c_int) {
    assign(None);
    CRASH.store(signal, SeqCst);
    // The report never comes if this thread holds a lock that it needs, such as that of `malloc`.
    thread::sleep(REPORT_TIME);
    // SAFETY: The function has no precondition. The default action ends the process when this handler returns.
    unsafe { libc::raise(signal) };
}

static CRASH: AtomicI32 = AtomicI32::new(0);

const CRASHES: [(c_int, &str); 4] =
    [(libc::SIGABRT, "SIGABRT"), (libc::SIGBUS, "SIGBUS"), (libc::SIGILL, "SIGILL"), (libc::SIGSEGV, "SIGSEGV")];
const REPORT_TIME: Duration = Duration::from_secs(5);
const CPU_SET_SIZE: usize = libc::CPU_SETSIZE as usize;
