//! The test to which each thread of the program belongs, and whether it may have work from a host.

use super::{State, tick};
use crate::symbols::pointers::Text;
use crate::{SYSTEM, outside};
use libc::{c_int, pid_t, pthread_t};
use std::cell::Cell;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::time::Duration;

/// The facts of a thread. Fences are given by their indices.
#[derive(Clone, Copy)]
pub(crate) struct Thread {
    pub(super) role: Role,
    /// The ID of the test's thread from which it descends, if there is one.
    pub(super) test: Option<pid_t>,
    /// The fence of the runs that it starts or belongs to.
    pub(super) fence: Option<usize>,
    /// The fence of the last host from which it has got work.
    pub(super) taint: Option<usize>,
    /// The fence of the last host that has waited for one of its changes.
    pub(super) awaited_by: Option<usize>,
    /// The tick of its start. It has that of its parent, unless the parent is trusted.
    start: u64,
    /// The tick at which another thread has last ended its wait for work.
    pub(super) last_wake: u64,
    /// The time of its start since 1970, on the clock that file systems use.
    pub(super) start_time: Duration,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    Main,
    ChildOfMain,
    /// A child of the main thread that is named like a function, as libtest names its threads.
    Test,
    /// A thread that has started a simulation.
    Caller,
    /// The main thread of a run, or a thread of a host.
    Run,
    Other,
}

/// The taint of the tasks that a test's own thread polls.
#[derive(Clone, Copy)]
struct TaintOfTasks {
    fence: usize,
    is_in_task: fn() -> bool,
}

hooks! {
    fn pthread_setname_np(id: pthread_t, name: Text<'_>) -> c_int {
        let fits_path = |byte: &u8| !byte.is_ascii() || byte.is_ascii_alphanumeric() || b"_:#".contains(byte);
        let is_path = name.get()?.to_bytes().iter().all(fits_path);
        // SAFETY: The function has no precondition.
        if is_path && current().role == Role::ChildOfMain && id == unsafe { libc::pthread_self() } {
            // SAFETY: The function has no precondition.
            let test = Some(unsafe { libc::gettid() });
            THREAD.set(Thread { role: Role::Test, test, ..current() });
        }
        None
    }
}

impl Thread {
    /// Returns the facts of a thread that this one is about to start.
    pub(crate) fn child(self) -> Self {
        let role = if self.role == Role::Main { Role::ChildOfMain } else { Role::Other };
        let child = Self { role, start_time: file_time(), ..self };
        if !self.is_trusted() {
            return child;
        }
        let now = tick();
        // A thread that the setup of a run starts is older than its hosts.
        let start = if self.role == Role::Run { 0 } else { now };
        Self { taint: None, start, last_wake: now, ..child }
    }

    /// Makes these the facts of the calling thread, which has just started.
    pub(crate) fn install(self) {
        THREAD.set(self);
        if let Some(fence) = self.taint {
            taint(fence);
        }
    }

    pub(super) fn is_trusted(self) -> bool {
        match self.role {
            Role::Main | Role::Caller | Role::Run => true,
            Role::Test => !IS_ONE_TEST.load(SeqCst),
            Role::ChildOfMain | Role::Other => false,
        }
    }

    /// Returns whether its changes count as work from the hosts of a fence.
    pub(super) fn works_for(self, fence: &State) -> bool {
        // The thread of another test may only have waited for a lock that a host held.
        self.taint == Some(fence.index)
            && (self.awaited_by == self.taint || !other_test(self.test, fence).is_some_and(is_running))
    }

    /// Returns whether it could have got work from the hosts of a fence without a wake.
    pub(super) fn is_suspect(self, fence: &State) -> bool {
        if self.start > fence.start {
            return false;
        }
        match other_test(self.test, fence) {
            None => self.last_wake < fence.end.load(SeqCst),
            // Only a global pool outlives its test. If it has been woken since, it does not poll.
            Some(test) => self.last_wake < fence.start && !is_running(test),
        }
    }
}

pub(crate) fn current() -> Thread {
    match TAINT_OF_TASKS.get() {
        Some(taint) if (taint.is_in_task)() => Thread { role: Role::Other, taint: Some(taint.fence), ..THREAD.get() },
        _ => THREAD.get(),
    }
}

pub(super) fn update(change: impl FnOnce(&mut Thread)) {
    let mut thread = THREAD.get();
    change(&mut thread);
    THREAD.set(thread);
}

/// Notes that this thread has created a fence, and returns its test.
pub(super) fn begin_test(fence: usize) -> Option<pid_t> {
    let thread = THREAD.get();
    IS_ONE_TEST.fetch_or(thread.test.is_none(), SeqCst);
    THREAD.set(Thread { role: Role::Caller, fence: Some(fence), ..thread });
    thread.test
}

/// Notes that this thread has got work from a host.
pub(super) fn taint(fence: usize) {
    update(|thread| thread.taint = Some(fence));
    // Its direct system calls then reach the hooks too. They stay real, since it belongs to no run.
    if let Some(&system) = SYSTEM.get()
        && crate::symbols::system().is_none()
    {
        crate::enter(system);
    }
}

pub(super) fn taint_tasks(fence: usize, is_in_task: fn() -> bool) {
    TAINT_OF_TASKS.set(Some(TaintOfTasks { fence, is_in_task }));
}

/// Returns a test if it is known to differ from that of a fence.
pub(super) fn other_test(test: Option<pid_t>, fence: &State) -> Option<pid_t> {
    if test == fence.test || fence.test.is_none() { None } else { test }
}

fn is_running(test: pid_t) -> bool {
    Path::new(&format!("/proc/self/task/{test}")).exists()
}

fn file_time() -> Duration {
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: The time is a local variable.
    outside(|| unsafe { libc::clock_gettime(libc::CLOCK_REALTIME_COARSE, &raw mut time) });
    crate::symbols::processes::duration(time).unwrap_or_default()
}

/// Whether a simulation has begun outside of a test's thread. The program then does not use libtest.
static IS_ONE_TEST: AtomicBool = AtomicBool::new(false);

thread_local! {
    static TAINT_OF_TASKS: Cell<Option<TaintOfTasks>> = const { Cell::new(None) };
    static THREAD: Cell<Thread> = const {
        Cell::new(Thread {
            role: Role::Main,
            test: None,
            fence: None,
            taint: None,
            awaited_by: None,
            start: 0,
            last_wake: 0,
            start_time: Duration::ZERO,
        })
    };
}
