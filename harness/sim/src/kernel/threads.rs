//! The threads that the hosts start.
//!
//! They are real, but only the one that has the [world](super::world) runs. The main thread of the run gives it to a
//! thread that can go on, and gets it back when that thread blocks or ends. So the seed decides the order.

pub(crate) mod futex;
pub(crate) mod overtaking;
pub(crate) mod polling;
mod seat;

use crate::kernel::fs::call::Delay;
use crate::kernel::process;
use crate::kernel::world::{self, World};
use proofmark_hooks::{Prologue, outside};
use seat::Seat;
use std::cell::Cell;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

pub(crate) use seat::{is_released, is_secondary};

/// The facts about the threads of all hosts of a run.
#[derive(Default)]
pub(crate) struct Threading {
    pub(crate) disturbance: futex::Disturbance,
    /// Whether any host has started a thread.
    has_started_thread: bool,
    /// Whether a server has done so.
    pub(crate) has_threaded_server: bool,
    /// Whether a process has ended while a thread waited for a mutex. That is a disturbance, or a deadlock.
    pub(crate) may_be_disturbed: bool,
    /// `None` unless threads that poll are put to sleep.
    pub(crate) polling: Option<Arc<polling::Polling>>,
    /// Number of calls since the last sign of progress.
    pub(crate) polls: u64,
    /// Number of turns that threads other than the main thread have had.
    pub(crate) turns: u64,
    /// The delay of the thread that is being overtaken.
    overtaking: Option<Delay>,
    /// The wait of the main thread, while that lets others run because it blocks.
    main_wait: Option<Wait>,
}

/// A thread other than the main thread.
pub(crate) struct Thread {
    /// The ID that the C library has given it.
    id: u64,
    seat: Arc<Seat>,
    /// `None` while it runs.
    wait: Option<Wait>,
}

/// The reason why a thread blocks.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cause {
    Time,
    /// Another thread of its process.
    Thread,
    /// A mutex, which a thread outside of the run may hold.
    Mutex,
    /// Another host, which cannot run while the main thread blocks.
    Network,
    /// It could go on, but lets the other threads run first.
    Preemption,
    /// The thread is held at a change or a sync.
    Overtaken,
    /// The thread has polled for a long time.
    Polling,
}

/// The end of a wait.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Waited {
    Ready,
    TimedOut,
    /// The main thread has waited, and nothing in its process can end that.
    Stuck,
}

/// Times are on the host's clock.
#[derive(Clone)]
struct Wait {
    cause: Cause,
    is_ready: Arc<dyn Fn(&World) -> bool + Send + Sync>,
    deadline_ms: Option<u64>,
    /// The time before which the thread does not get a processor, once that has been drawn.
    start_ms: Option<u64>,
}

/// Starts a thread of a host, which waits for its first turn.
pub(crate) fn spawn(host: usize, create: &mut dyn FnMut(Prologue) -> io::Result<u64>) -> io::Result<()> {
    if !world::with(|world| std::mem::replace(&mut world.threading.has_started_thread, true)) {
        proofmark_hooks::postpone_handovers(seat::count() + OTHER_THREADS);
        polling::watch_thread();
    }
    let seat = Arc::<Seat>::default();
    let its_seat = Arc::clone(&seat);
    let id = create(Box::new(|| its_seat.take()))?;
    let wait = Wait { cause: Cause::Thread, is_ready: Arc::new(|_| true), deadline_ms: None, start_ms: None };
    world::with(|world| {
        world.hosts[host].threads.push(Thread { id, seat, wait: Some(wait) });
        world.threading.has_threaded_server |= host < world.roster.servers;
    });
    Ok(())
}

/// Returns whether the locks of `parking_lot` can be kept from making runs differ.
pub(crate) fn can_postpone_handovers() -> bool {
    proofmark_hooks::postpone_handovers(seat::count() + OTHER_THREADS);
    !proofmark_hooks::has_due_handover()
}

/// Returns whether so many threads have outlived their processes that Linux may soon refuse further ones.
pub(crate) fn has_leaked_many() -> bool {
    LEAKED.load(Ordering::Relaxed) >= MOST_LEAKED
}

/// Waits until no thread of a host has this ID, and returns whether that has happened.
pub(crate) fn join(host: usize, id: u64) -> bool {
    let has_ended = move |world: &World| world.hosts[host].threads.iter().all(|thread| thread.id != id);
    block(host, Cause::Thread, None, has_ended) == Waited::Ready
}

pub(crate) fn sleep(host: usize, time: Duration) {
    block(host, Cause::Time, Some(time), |_| false);
}

/// Blocks the current thread until a condition holds. Times are rounded up to milliseconds.
pub(crate) fn block(
    host: usize,
    cause: Cause,
    timeout: Option<Duration>,
    is_ready: impl Fn(&World) -> bool + Send + Sync + 'static,
) -> Waited {
    let timeout_ms = timeout.and_then(|it| u64::try_from(it.as_nanos().div_ceil(1_000_000)).ok());
    let deadline_ms =
        timeout_ms.filter(|&it| it <= LONGEST_WAIT_MS).map(|it| world::with(|world| world.clock_ms(host)) + it);
    let wait = Wait { cause, is_ready: Arc::new(is_ready), deadline_ms, start_ms: None };
    YIELDS.set(0);
    let mut real_wait_ms = 0;
    loop {
        // A thread that has been released has no world.
        match world::try_with(|world| wait.outcome(world, host)) {
            Some(Some(outcome)) => return outcome,
            Some(None) if is_secondary() => seat::pass(wait.clone()),
            Some(None) if cause == Cause::Network => return Waited::Stuck,
            Some(None) if run_during(host, &wait) || overtaking::end_instant() || run_ahead(host, deadline_ms) => {}
            Some(None) if real_wait_ms < MAX_REAL_WAIT_MS && may_await_outside_lock(host) => {
                outside(|| std::thread::sleep(Duration::from_millis(1)));
                real_wait_ms += 1;
            }
            Some(None) | None => return Waited::Stuck,
        }
    }
}

/// Like [`run_next`], while the main thread waits.
fn run_during(host: usize, wait: &Wait) -> bool {
    world::peek(|world| world.threading.main_wait = Some(wait.clone()));
    let has_run = run_next(host, false);
    world::peek(|world| world.threading.main_wait = None);
    has_run
}

/// Returns the waits of a host's threads other than the current one. That of the main thread is `None` if it has only
/// given way.
fn other_waits(world: &World, host: usize) -> impl Iterator<Item = Option<&Wait>> {
    let of_main = is_secondary().then_some(world.threading.main_wait.as_ref());
    world.hosts[host].threads.iter().filter_map(|thread| thread.wait.as_ref()).map(Some).chain(of_main)
}

/// Returns whether a thread of a running process waits for a mutex, which a thread outside of the run may soon release.
/// The main thread must then give it a turn, so it must not block in the C library.
fn may_await_outside_lock(host: usize) -> bool {
    world::with(|world| {
        !world.is_dropping && world.hosts[host].threads.iter().any(|thread| thread.waits_for(Cause::Mutex))
    })
}

/// Lets the seed choose again among the threads that can go on. The main thread continues when the chosen one blocks.
pub(crate) fn give_way(host: usize) {
    if !is_secondary() {
        run_next(host, false);
    } else if world::with(|world| !ready(world, host).is_empty()) {
        seat::pass(Wait { cause: Cause::Preemption, is_ready: Arc::new(|_| true), deadline_ms: None, start_ms: None });
    }
}

/// Lets a thread sleep that keeps yielding. A few calls prove nothing: a lock makes them while any thread holds it.
pub(crate) fn note_yield(host: usize) {
    if YIELDS.replace(YIELDS.get() + 1) >= MOST_YIELDS {
        polling::sleep(host, Duration::from_millis(1));
    }
}

/// Notes that a call of an ended process fails, and stops a thread for good that only repeats such calls.
pub(crate) fn note_failure() {
    if is_secondary() && FAILURES.replace(FAILURES.get() + 1) >= MOST_FAILURES {
        stop();
    }
}

/// Stops a thread of an ended process for good.
pub(crate) fn stop() -> ! {
    while !is_released() {
        seat::pass(Wait { cause: Cause::Time, is_ready: Arc::new(|_| false), deadline_ms: None, start_ms: None });
    }
    seat::wait_for_ever()
}

/// Stops the running thread for good. It keeps the world, so no other thread of its run gets a turn either.
pub(crate) fn abandon_all() -> ! {
    let others: usize = world::with(|world| world.hosts.iter().map(|host| host.threads.len()).sum());
    LEAKED.fetch_add(1 + others, Ordering::Relaxed);
    seat::wait_for_ever()
}

/// Runs the threads of a host until they all block, and returns whether there were any.
pub(crate) fn run_all(host: usize) -> bool {
    std::iter::from_fn(|| run_next(host, true).then_some(())).count() > 0
}

/// Like [`run_all`], but no thread starts late, since no time passes.
#[cfg(feature = "crash-points")]
pub(crate) fn run_until_blocked(host: usize) {
    while run_next(host, false) {}
}

/// Lets the threads of a process whose `main` has returned finish their work. They can no longer use the network.
pub(crate) fn finish_all(host: usize) {
    let waits_for_network = world::with(|world| {
        let threads = &mut world.hosts[host].threads;
        threads.extract_if(.., |thread| thread.waits_for(Cause::Network)).collect::<Vec<_>>()
    });
    run_last_turns(host);
    world::with(|world| world.hosts[host].threads.extend(waits_for_network));
}

/// Lets the threads of an ended process run, so that they notice it and return. Nothing can kill a thread safely, so
/// those that do not return are released, and stay blocked.
pub(crate) fn end_all(host: usize) {
    run_last_turns(host);
    for thread in world::with(|world| std::mem::take(&mut world.hosts[host].threads)) {
        world::with(|world| world.threading.may_be_disturbed |= thread.waits_for(Cause::Mutex));
        LEAKED.fetch_add(1, Ordering::Relaxed);
        thread.seat.release();
    }
}

fn run_last_turns(host: usize) {
    let turns = LAST_TURNS * world::with(|world| world.hosts[host].threads.len());
    _ = (0..turns).all(|_| run_next(host, false) || run_ahead(host, None));
}

/// Runs a random thread that can go on, and returns whether there was one. With `may_be_late`, a thread that another
/// has woken sometimes starts only in the next millisecond, so that a fault can come first.
///
/// No thread is left preempted, since it may hold a lock that all hosts share.
fn run_next(host: usize, may_be_late: bool) -> bool {
    let has_run = run_turn(host, may_be_late);
    while world::with(|world| world.hosts[host].threads.iter().any(|thread| thread.waits_for(Cause::Preemption))) {
        run_turn(host, may_be_late);
    }
    has_run
}

/// Runs a random thread until it blocks, ends or is preempted.
fn run_turn(host: usize, may_be_late: bool) -> bool {
    let next = world::with(|world| {
        loop {
            let now_ms = world.clock_ms(host);
            let ready = ready(world, host);
            ready.first()?;
            let mut rng = world.rng(host);
            let is_late = may_be_late && world.hosts[host].exit.is_none() && rng.one_in(4);
            let thread = &mut world.hosts[host].threads[*rng.pick(&ready)?];
            let wait = thread.wait.take()?;
            if !is_late || !matches!(wait.cause, Cause::Thread | Cause::Mutex) || wait.start_ms.is_some() {
                return Some(Arc::clone(&thread.seat));
            }
            thread.wait = Some(Wait { start_ms: Some(now_ms + 1), ..wait });
        }
    });
    let Some(seat) = next else { return false };
    let wait = seat.run();
    world::with(|world| {
        world.threading.polls = 0;
        world.threading.turns += 1;
        let threads = &mut world.hosts[host].threads;
        threads.retain(|thread| thread.wait.is_some() || wait.is_some());
        threads.iter_mut().filter(|thread| thread.wait.is_none()).for_each(|thread| thread.wait.clone_from(&wait));
    });
    true
}

/// Returns the indices of the waiting threads that can go on.
pub(crate) fn ready(world: &World, host: usize) -> Vec<usize> {
    let now_ms = world.clock_ms(host);
    let can_run = |thread: &Thread| thread.next_ms(world, host).is_some_and(|time_ms| time_ms <= now_ms);
    let threads = world.hosts[host].threads.iter().enumerate();
    threads.filter_map(|(index, thread)| can_run(thread).then_some(index)).collect()
}

/// Advances the clock of a host whose main thread blocks to the next time at which a thread can go on. Returns whether
/// there is one. A timeout of the network does not count, since an answer might have come first.
fn run_ahead(host: usize, deadline_ms: Option<u64>) -> bool {
    let has_advanced = world::with(|world| {
        let local = world.hosts[host].threads.iter().filter(|thread| !thread.waits_for(Cause::Network));
        let next_ms = local.filter_map(|thread| thread.next_ms(world, host)).chain(deadline_ms).min();
        next_ms.inspect(|&next_ms| world.hosts[host].clock.run_ahead(next_ms)).is_some()
    });
    process::catch_up(host);
    has_advanced
}

impl Thread {
    fn waits_for(&self, cause: Cause) -> bool {
        self.wait.as_ref().is_some_and(|wait| wait.cause == cause)
    }

    /// Returns the time at which it can go on, as far as that is known.
    fn next_ms(&self, world: &World, host: usize) -> Option<u64> {
        let wait = self.wait.as_ref()?;
        if wait.outcome(world, host).is_some() { Some(wait.start_ms.unwrap_or(0)) } else { wait.deadline_ms }
    }
}

impl Wait {
    fn outcome(&self, world: &World, host: usize) -> Option<Waited> {
        let is_over = self.deadline_ms.is_some_and(|deadline_ms| deadline_ms <= world.clock_ms(host));
        (self.is_ready)(world).then_some(Waited::Ready).or(is_over.then_some(Waited::TimedOut))
    }
}

/// The number of released or abandoned threads that have not returned.
static LEAKED: AtomicUsize = AtomicUsize::new(0);

thread_local! {
    /// The number of yields since the thread has last blocked.
    static YIELDS: Cell<u32> = const { Cell::new(0) };
    static FAILURES: Cell<u32> = const { Cell::new(0) };
}

/// Each thread has four of the 65,530 mappings that Linux allows by default.
const MOST_LEAKED: usize = 12_000;
/// An estimate of the number of threads that no host has started.
const OTHER_THREADS: usize = 64;
const MOST_YIELDS: u32 = 10_000;
const MOST_FAILURES: u32 = 10_000;
/// The number of turns for each thread of an ended process.
const LAST_TURNS: usize = 32;
/// Real time after which the wait for a mutex counts as a deadlock.
const MAX_REAL_WAIT_MS: u32 = 10_000;
/// A longer wait has no end.
const LONGEST_WAIT_MS: u64 = 1 << 40;
