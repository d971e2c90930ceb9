//! The operating system that the hooks of the C library reach.

mod descriptors;
mod escape;
mod events;
mod exits;
mod files;
mod mappings;
mod names;
mod paths;
mod sockets;

pub(crate) use descriptors::Table;
pub(crate) use escape::note_large_file;
pub(crate) use events::has_events;
pub(crate) use exits::Memory;

use crate::kernel::threads::futex::{self, Outsider};
use crate::kernel::threads::{self, polling};
use crate::kernel::{preemption, world};
use proofmark_hooks::{Escape, Fence, Outcome, Processes, Prologue, System, outside};
use std::cell::Cell;
use std::io;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;

/// The state of the system is that of the [world](super::world).
struct Kernel;

/// The code that makes a call.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Caller {
    /// The setup, an invariant or a destructor of theirs. Only its clocks and random numbers are simulated.
    Test,
    Process(usize),
    /// A destructor or a thread of a process that has ended. It must have no effect.
    Ending(usize),
    /// Such a thread, once the run has gone on without it.
    Released,
}

/// Redirects the calls of the current thread.
pub(crate) fn enter() {
    Fence::admit_thread();
    SEES_RAW_CALLS.store(proofmark_hooks::enter(&Kernel), Ordering::Relaxed);
}

/// Returns whether the system calls that bypass the C library have been redirected too.
pub(crate) fn sees_raw_calls() -> bool {
    SEES_RAW_CALLS.load(Ordering::Relaxed)
}

static SEES_RAW_CALLS: AtomicBool = AtomicBool::new(true);

thread_local! {
    /// Whether a setup has started this thread. All its calls are real.
    static IS_OF_SETUP: Cell<bool> = const { Cell::new(false) };
}

fn enter_from_setup() {
    IS_OF_SETUP.set(true);
    proofmark_hooks::enter(&Kernel);
}

impl System for Kernel {}

impl Processes for Kernel {
    fn process_id(&self) -> Option<i32> {
        world::peek(|world| {
            world.shared.has_read_process_id.store(true, Ordering::Relaxed);
            world.hosts[world.current?].process_id
        })?
    }

    fn interrupt(&self) -> Duration {
        polling::interrupt()
    }

    fn now(&self, is_wall_clock: bool) -> Option<Duration> {
        if is_wall_clock {
            preemption::switch_threads();
        } else {
            polling::note_reading();
        }
        world::peek(|world| world.read_clock(world.current, is_wall_clock))
    }

    fn random(&self, bytes: &mut [u8]) -> Option<()> {
        let mut rng = world::peek(|world| world.entropy(bytes.len()))?;
        for part in bytes.chunks_mut(8) {
            part.copy_from_slice(&rng.next_u64().to_le_bytes()[..part.len()]);
        }
        Some(())
    }

    fn sleep(&self, time: Duration) -> Option<()> {
        match Caller::current()? {
            Caller::Test => {
                outside(|| std::thread::sleep(time));
                world::with(|world| world.test.lead += time);
            }
            Caller::Process(host) | Caller::Ending(host) => threads::sleep(host, time),
            Caller::Released => {}
        }
        if threads::is_released() {
            threads::stop();
        }
        Some(())
    }

    fn yield_now(&self) {
        match Caller::current() {
            Some(Caller::Process(host) | Caller::Ending(host)) => threads::note_yield(host),
            Some(Caller::Released) => threads::note_failure(),
            Some(Caller::Test) | None => {}
        }
    }

    fn spawn(&self, create: &mut dyn FnMut(Prologue) -> io::Result<u64>) -> Outcome<()> {
        match Caller::current()? {
            Caller::Test => Some(create(Box::new(enter_from_setup)).map(drop)),
            Caller::Process(_) if threads::has_leaked_many() => {
                escape::note(escape::MANY_THREADS);
                Some(Err(io::ErrorKind::WouldBlock.into()))
            }
            Caller::Process(host) | Caller::Ending(host) => {
                Some(threads::spawn(host, create).inspect(|()| preemption::switch_threads_finely()))
            }
            Caller::Released => threads::stop(),
        }
    }

    fn join(&self, id: u64) -> io::Result<()> {
        match Caller::current() {
            // A real process would not have run this destructor.
            Some(Caller::Ending(host)) if !threads::join(host, id) => return Err(io::ErrorKind::Deadlock.into()),
            Some(Caller::Process(host)) => _ = threads::join(host, id),
            _ => {}
        }
        Ok(())
    }

    fn wait(&self, futex: &AtomicU32, expected: u32, timeout: Option<Duration>) -> Outcome<()> {
        if IS_OF_SETUP.get() {
            return futex::wait_really(Some(Outsider::OfSetup), futex, expected, timeout);
        }
        match Caller::current()? {
            Caller::Process(host) | Caller::Ending(host) => futex::wait(host, futex, expected, timeout),
            Caller::Test => Some(futex::wait_really(None, futex, expected, timeout)?.inspect_err(|error| {
                let waited = timeout.filter(|_| error.kind() == io::ErrorKind::TimedOut);
                world::with(|world| world.test.lead += waited.unwrap_or_default());
            })),
            // Its timeouts never come.
            Caller::Released => futex::wait_really(Some(Outsider::Released), futex, expected, None),
        }
    }

    fn wake(&self, address: usize, count: usize) {
        let woken = futex::wake(address, count);
        match woken.outsider {
            Some(Outsider::Released) => escape::note(escape::OLD_THREAD),
            Some(Outsider::OfSetup) => escape::note(escape::THREAD_OF_SETUP),
            None if woken.own_threads > 0 => preemption::switch_threads_finely(),
            None => {}
        }
    }

    fn is_process(&self) -> bool {
        Caller::current().is_some_and(|caller| caller != Caller::Test)
    }

    fn refuse(&self, escape: Escape<'_>) -> Option<io::Error> {
        escape::refuse(escape)
    }
}

impl Caller {
    /// Returns `None` for the simulator itself, and for a thread that belongs to no run.
    fn current() -> Option<Self> {
        if threads::is_released() {
            return Some(Self::Released);
        }
        world::peek(|world| match world.current {
            None => Self::Test,
            Some(host) if world.is_dropping => Self::Ending(host),
            Some(host) => Self::Process(host),
        })
    }
}

/// Returns the host whose running process makes a call, or `None` if the call is real.
fn host() -> Outcome<usize> {
    match Caller::current()? {
        Caller::Test => None,
        Caller::Process(host) => Some(Ok(host)),
        Caller::Ending(_) | Caller::Released => {
            threads::note_failure();
            Some(Err(io::Error::other("the process has ended")))
        }
    }
}
