//! Notices panics and hangs, and repeats runs that other threads have disturbed.

use crate::kernel::failure::{Failure, Moment, PanicDetails};
use crate::kernel::shared::Shared;
use crate::kernel::world;
use proofmark_base::panic_hook::{Hook, Recorder, Reliance, catch_with};
use proofmark_base::panic_text::{message_of, place_of};
use proofmark_scenario::run::Rule;
use std::backtrace::Backtrace;
use std::cell::{Cell, RefCell};
use std::panic::{self, AssertUnwindSafe, PanicHookInfo};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::channel;
use std::sync::{Once, RwLock};
use std::thread;
use std::time::Duration;

/// The simulated time of a run, for another thread.
#[derive(Default)]
pub(crate) struct Heartbeat(AtomicU64);

impl Heartbeat {
    pub(crate) fn beat(&self, now_ms: u64) {
        self.0.store(now_ms, Ordering::Relaxed);
    }

    /// Allows more time until the next beat, since checks may take long.
    pub(crate) fn start_checks(&self) {
        self.0.fetch_or(CHECKING, Ordering::Relaxed);
    }
}

/// Runs a function on a new thread, so that no thread-local state of another run is left.
///
/// The error is the time of the heartbeat if that has stood still for `limit`, or if a host has aborted or exited.
/// The thread is then abandoned.
pub(crate) fn watch<R: Send + 'static>(
    limit: Duration,
    shared: &Shared,
    function: impl FnOnce() -> R + Send + 'static,
) -> Result<R, u64> {
    let _reliance = Reliance::begin();
    let (sender, receiver) = channel();
    let on_death = sender.clone();
    _ = shared.on_death.set(Box::new(move || _ = on_death.send(None)));
    let work = move || _ = sender.send(Some(panic::catch_unwind(AssertUnwindSafe(function))));
    new_thread().spawn(work).expect("cannot start a thread for a run");

    let interval = (limit / 2).min(MAX_INTERVAL);
    let mut before = None;
    let mut stillness = Duration::ZERO;
    loop {
        match receiver.recv_timeout(interval) {
            Ok(Some(result)) => return Ok(result.unwrap_or_else(|panic| panic::resume_unwind(panic))),
            Ok(None) => return Err(shared.heartbeat.0.load(Ordering::Relaxed) & !CHECKING),
            Err(_) => {}
        }
        let beat = shared.heartbeat.0.load(Ordering::Relaxed);
        stillness = if before.replace(beat) == Some(beat) { stillness + interval } else { Duration::ZERO };

        let allowed = if shared.escape.get().is_some() {
            // The verdict is known, and the host may repeat the refused call for ever.
            interval
        } else {
            // The interval in which the heartbeat stopped is not counted.
            limit.saturating_mul(if beat & CHECKING == 0 { 1 } else { LIMITS_FOR_CHECKS }).saturating_sub(interval)
        };
        if stillness >= allowed {
            return Err(beat & !CHECKING);
        }
    }
}

/// Returns the settings for the main thread of a run.
pub(crate) fn new_thread() -> thread::Builder {
    thread::Builder::new().stack_size(STACK_BYTES)
}

/// Whether a thread outside of a run has decided its order.
pub(crate) enum Disturbed {
    No,
    Perhaps,
    Yes,
}

/// Makes a run. If other threads have disturbed it, it makes it again while no other run is under way.
pub(crate) fn undisturbed<R>(attempt: impl Fn() -> R, disturbed: impl Fn(&R) -> Disturbed) -> R {
    static RUNS: RwLock<()> = RwLock::new(());
    static STARTED: AtomicU64 = AtomicU64::new(0);
    static ENDED: AtomicU64 = AtomicU64::new(0);
    proofmark_hooks::reserve_lock_table();

    let alone = || {
        let _alone = RUNS.write();
        attempt()
    };
    let with_others = || {
        let _shared = RUNS.read();
        let ended_before = ENDED.load(Ordering::SeqCst);
        STARTED.fetch_add(1, Ordering::SeqCst);
        let run = attempt();
        let has_overlapped = STARTED.load(Ordering::SeqCst) > ended_before + 1;
        ENDED.fetch_add(1, Ordering::SeqCst);
        if has_overlapped && ARE_RUNS_SERIAL.load(Ordering::Relaxed) { None } else { Some(run) }
    };
    let mut run = if ARE_RUNS_SERIAL.load(Ordering::Relaxed) { alone() } else { with_others().unwrap_or_else(alone) };

    for repetition in 0..REPETITIONS {
        if matches!((disturbed(&run), repetition), (Disturbed::Yes, _) | (Disturbed::Perhaps, 0)) {
            run = alone();
        }
    }
    run
}

/// Lets only one run be under way from now on, and repeats those that overlap now.
pub(crate) fn serialise_runs() {
    ARE_RUNS_SERIAL.store(true, Ordering::Relaxed);
}

static ARE_RUNS_SERIAL: AtomicBool = AtomicBool::new(false);

/// A panic, with its host.
pub(crate) type Panic = (Option<usize>, Failure);

thread_local! {
    static IS_CATCHING: Cell<bool> = const { Cell::new(false) };
    static FIRST_PANIC: RefCell<Option<Panic>> = const { RefCell::new(None) };
}

/// Runs a function, and turns the first panic on this thread into a failure. This includes the panics of spawned tasks,
/// which tokio would hide.
pub(crate) fn catch(hosts: &[String], function: impl FnOnce() -> Result<(), Failure>) -> Result<(), Failure> {
    install_hook();
    IS_CATCHING.set(true);
    let result = panic::catch_unwind(AssertUnwindSafe(function));
    IS_CATCHING.set(false);
    if let Some((host, mut failure)) = FIRST_PANIC.take() {
        failure.moment = host.map(|host| Moment::now(host).into());
        failure.explanation[0].insert_str(0, host.map_or("The test", |host| &hosts[host]));
        if host.is_some_and(|host| world::with(|world| world.hosts[host].has_disk_error))
            && let Some(panic) = &mut failure.panic
        {
            panic.follows_disk_error = true;
            failure.explanation.push(AFTER_DISK_ERROR.to_owned());
        }
        if ["block_in_place", "from within a runtime"].iter().any(|text| failure.explanation[0].contains(text)) {
            failure.explanation.push(NEEDS_RUNTIME.to_owned());
        }
        return Err(failure);
    }
    result.unwrap_or_else(|_| {
        Err(Failure::new(Rule::Panic, "The run panicked, and another hook took the message.".into()))
    })
}

/// Runs a function, and neither prints nor reports its panics.
pub(crate) fn ignore_panics(function: impl FnOnce()) {
    let earlier = FIRST_PANIC.take();
    _ = catch_with(&IS_CATCHING, true, function);
    FIRST_PANIC.set(earlier);
}

/// Keeps the panics of a thread that a host has started, instead of printing them.
pub(crate) fn catch_on_this_thread() {
    IS_CATCHING.set(true);
}

/// Sets the first panic that this thread knows of, and returns the former one.
pub(crate) fn replace_panic(panic: Option<Panic>) -> Option<Panic> {
    FIRST_PANIC.replace(panic)
}

/// Returns whether the function in [`catch`] has seen a panic, and should return.
pub(crate) fn has_panicked() -> bool {
    FIRST_PANIC.try_with(|panic| panic.borrow().is_some()).unwrap_or(true)
}

/// Makes sure that the panics of hosts are recorded.
pub(crate) fn install_hook() {
    static RECORDER: Recorder = Recorder::new(record);
    // With crash points, the driver's recorder must stay in front of this one.
    static ONCE: Once = Once::new();
    ONCE.call_once(|| proofmark_hooks::outside(|| RECORDER.install()));
}

fn record(panic: &PanicHookInfo<'_>, previous: &Hook) {
    if !IS_CATCHING.get() {
        previous(panic);
    } else if !has_panicked() {
        let place = place_of(panic);
        let text = format!(" panicked at {place}: {}", message_of(panic.payload()));
        let failure = Failure {
            origin: place.into(),
            panic: Some(PanicDetails { backtrace: Backtrace::capture(), follows_disk_error: false }.into()),
            ..Failure::new(Rule::Panic, text)
        };
        FIRST_PANIC.set(Some((world::current_host(), failure)));
    }
}

/// The number of times that a disturbed run is repeated.
const REPETITIONS: usize = 3;
/// The longest time between two looks at a heartbeat.
const MAX_INTERVAL: Duration = Duration::from_millis(500);
const CHECKING: u64 = 1 << 63;
/// The multiple of the limit that checks may take.
const LIMITS_FOR_CHECKS: u32 = 10;
const AFTER_DISK_ERROR: &str = "Its disk had reported an error. If the program is meant to stop then, return the error \
                                from the server's function, or add \
                                `.without([FaultKind::FailingDisk, FaultKind::FullDisk])`.";
const NEEDS_RUNTIME: &str = "A host's runtime has one thread. Call a program that needs its own runtime in \
                             `spawn_blocking`, and let it start that there.";
/// That of a main thread on Linux. Unoptimised futures need much.
const STACK_BYTES: usize = 8 << 20;
