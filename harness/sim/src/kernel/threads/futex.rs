//! Futexes, on which all locks and channels of Rust wait.
//!
//! Some belong to the whole test program, such as the lock of the standard output. A thread cannot tell whether it
//! waits for one of its run, so it assumes that. If another thread then wakes it, the order of the run has depended on
//! real time. The run is *disturbed*, and is repeated.

use super::seat::{self, Seat};
use super::{Cause, Waited, block, is_released};
use crate::kernel::world;
use proofmark_hooks::{Outcome, outside};
use std::cell::Cell;
use std::collections::BTreeMap;
use std::hint::black_box;
use std::io::{self, ErrorKind};
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicUsize, Ordering};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// The mark of a run, which says whether it is disturbed.
pub(crate) type Disturbance = Arc<AtomicBool>;

struct Waiter {
    owner: Owner,
    /// Whether it only waits for a lock, which gives it no work.
    is_for_mutex: bool,
    is_woken: AtomicBool,
    /// Ends a wait in real time.
    woken: Condvar,
}

enum Owner {
    /// A thread of a host. The main thread has no seat.
    Run(Disturbance, Option<Arc<Seat>>),
    /// A thread that waits in real time.
    Real(Option<Outsider>),
}

/// A thread to which a host must not give work.
#[derive(Clone, Copy)]
pub(crate) enum Outsider {
    Released,
    OfSetup,
}

/// The threads that a call has woken.
#[derive(Default)]
pub(crate) struct Woken {
    /// The number of those that belong to the caller's run.
    pub(crate) own_threads: usize,
    pub(crate) outsider: Option<Outsider>,
}

type Waiters = BTreeMap<usize, Vec<Arc<Waiter>>>;

/// The waiters at each address, the oldest first.
static WAITERS: Mutex<Waiters> = Mutex::new(BTreeMap::new());

/// Waits as a thread of a host. Returns `None` if only a thread outside of the run can end the wait.
pub(crate) fn wait(host: usize, futex: &AtomicU32, expected: u32, timeout: Option<Duration>) -> Outcome<()> {
    let (run, is_alone) =
        world::with(|world| (Arc::clone(&world.threading.disturbance), world.hosts[host].threads.is_empty()));
    if (is_alone && timeout.is_none() && expected == CONTENDED_MUTEX) || is_of_allocator(futex) {
        return None;
    }
    let Some(waiter) = register(futex, expected, Owner::Run(Arc::clone(&run), seat::current())) else {
        return Some(Err(ErrorKind::WouldBlock.into()));
    };
    let its_waiter = Arc::clone(&waiter);
    let cause = if waiter.is_for_mutex { Cause::Mutex } else { Cause::Thread };
    let outcome = block(host, cause, timeout, move |_| its_waiter.is_woken.load(Ordering::Acquire));
    if is_released() {
        return Some(await_wake(futex, &waiter, None));
    }
    remove(futex, &waiter);
    match outcome {
        Waited::Ready => Some(Ok(())),
        Waited::TimedOut => Some(Err(ErrorKind::TimedOut.into())),
        Waited::Stuck => {
            run.store(true, Ordering::Relaxed);
            None
        }
    }
}

/// Waits in real time, as an outsider or as the test itself.
pub(crate) fn wait_really(
    outsider: Option<Outsider>,
    futex: &AtomicU32,
    expected: u32,
    timeout: Option<Duration>,
) -> Outcome<()> {
    if is_of_allocator(futex) {
        return None;
    }
    let Some(waiter) = register(futex, expected, Owner::Real(outsider)) else {
        return Some(Err(ErrorKind::WouldBlock.into()));
    };
    Some(await_wake(futex, &waiter, timeout))
}

/// Wakes the oldest waiters of the current run, and all others.
pub(crate) fn wake(address: usize, count: usize) -> Woken {
    // This is then the lock of the waiters, or that of an allocator.
    if HAS_WAITERS.get() {
        return Woken::default();
    }
    let own = world::peek(|world| Arc::clone(&world.threading.disturbance));
    let mut woken = Woken::default();
    with_waiters(|waiters| {
        for waiter in waiters.get(&address).into_iter().flatten().filter(|it| !it.is_woken.load(Ordering::Acquire)) {
            let outsider = match &waiter.owner {
                Owner::Real(outsider) => *outsider,
                Owner::Run(_, Some(seat)) if seat.is_released() => Some(Outsider::Released),
                Owner::Run(run, _) => {
                    if own.as_ref().is_none_or(|own| !Arc::ptr_eq(own, run)) {
                        run.store(true, Ordering::Relaxed);
                    } else if woken.own_threads == count {
                        continue;
                    } else {
                        woken.own_threads += 1;
                    }
                    None
                }
            };
            if !waiter.is_for_mutex {
                woken.outsider = woken.outsider.or(outsider);
            }
            waiter.is_woken.store(true, Ordering::Release);
            waiter.woken.notify_one();
        }
    });
    woken
}

/// Returns whether a futex is known to be a lock of the global allocator. A wait for that must be real, since a simulated
/// one allocates.
fn is_of_allocator(futex: &AtomicU32) -> bool {
    static KNOWN: AtomicUsize = AtomicUsize::new(0);
    let address = futex.as_ptr().addr();
    if IS_ALLOCATING.get() {
        KNOWN.store(address, Ordering::Relaxed);
        return true;
    }

    // If the allocator's lock is held, this allocation waits for it, and so comes back to this function.
    if KNOWN.load(Ordering::Relaxed) != address {
        IS_ALLOCATING.set(true);
        drop(black_box(Box::new(0_u8)));
        IS_ALLOCATING.set(false);
    }
    KNOWN.load(Ordering::Relaxed) == address
}

fn await_wake(futex: &AtomicU32, waiter: &Arc<Waiter>, timeout: Option<Duration>) -> io::Result<()> {
    let is_waiting = |_: &mut Waiters| !waiter.is_woken.load(Ordering::Acquire);
    with_waiters(|waiters| {
        drop(waiter.woken.wait_timeout_while(waiters, timeout.unwrap_or(Duration::MAX), is_waiting));
    });
    remove(futex, waiter);
    if waiter.is_woken.load(Ordering::Acquire) { Ok(()) } else { Err(ErrorKind::TimedOut.into()) }
}

/// Returns `None` if the futex has another value. Whoever changes that takes the lock afterwards, to wake its waiters.
fn register(futex: &AtomicU32, expected: u32, owner: Owner) -> Option<Arc<Waiter>> {
    let is_for_mutex = expected == CONTENDED_MUTEX;
    let waiter = Arc::new(Waiter { owner, is_for_mutex, is_woken: AtomicBool::new(false), woken: Condvar::new() });
    with_waiters(|mut waiters| {
        if futex.load(Ordering::SeqCst) != expected {
            return None;
        }
        waiters.entry(futex.as_ptr().addr()).or_default().push(Arc::clone(&waiter));
        Some(waiter)
    })
}

fn remove(futex: &AtomicU32, waiter: &Arc<Waiter>) {
    with_waiters(|mut waiters| {
        let address = futex.as_ptr().addr();
        let others = waiters.entry(address).or_default();
        others.retain(|other| !Arc::ptr_eq(other, waiter));
        if others.is_empty() {
            waiters.remove(&address);
        }
    });
}

fn with_waiters<R>(function: impl FnOnce(MutexGuard<'_, Waiters>) -> R) -> R {
    HAS_WAITERS.set(true);
    let result = outside(|| function(WAITERS.lock().unwrap_or_else(PoisonError::into_inner)));
    HAS_WAITERS.set(false);
    result
}

thread_local! {
    static IS_ALLOCATING: Cell<bool> = const { Cell::new(false) };
    static HAS_WAITERS: Cell<bool> = const { Cell::new(false) };
}

/// The value at which a thread waits for a `Mutex` of the standard library.
const CONTENDED_MUTEX: u32 = 2;
