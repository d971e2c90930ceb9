//! Performs a round of runs on several threads, and detects those that hang or allocate without limit.
//!
//! The result is that of performing them in order, up to the first failure. The threads are not scoped, since one that
//! hangs must be left behind.

use proofmark_base::lock;
use proofmark_check::internal::MemoryLimit;
use proofmark_check::memory;
use proofmark_check::text::bytes;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};
use std::sync::mpsc::{self, Sender};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::{Duration, Instant};

/// The runs of one round.
pub trait Work: Send + Sync + 'static {
    /// The part of a worker that the supervising thread reads.
    type Monitor: Default + Send + Sync;
    /// A run that has ended.
    type Finished: Send;

    /// Returns the number of runs.
    fn jobs(&self) -> usize;

    /// Performs one of them, which may end early once it is cancelled.
    ///
    /// # Errors
    /// If anything but the code under test fails.
    fn run(
        &self,
        job: usize,
        worker: usize,
        monitor: &Arc<Self::Monitor>,
        is_cancelled: &(dyn Fn() -> bool + Sync),
    ) -> Result<Self::Finished, String>;

    /// Returns whether no further run should follow this one.
    fn ends_search(&self, run: &Self::Finished) -> bool;

    /// Returns the number of a worker's calls of the code.
    fn calls(monitor: &Self::Monitor) -> u64;

    /// Returns the number of a worker's steps.
    fn steps(monitor: &Self::Monitor) -> u64;

    /// Returns whether each run needs a thread of its own.
    fn needs_new_threads(&self) -> bool {
        false
    }

    /// Returns the resident memory at which the runs must end.
    fn memory_limit(&self) -> u64;

    /// Reports a run that allocates without limit. The process ends afterwards.
    fn report_growth(&self, monitor: &Self::Monitor, message: String);

    /// Returns the result of a worker's run, if its call with this number is to be given up after this time.
    fn abandon(&self, monitor: &Self::Monitor, call: u64, waited: Duration) -> Option<Self::Finished>;
}

/// The supervisor's answer to the progress of a round.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Control {
    /// Lets the runs go on.
    Continue,
    /// Ends each run after its current step, which may still fail or hang.
    Stop,
    /// Also abandons the steps that do not end soon.
    Interrupt,
}

/// Performs runs, and returns those up to the first failure. `control` gets the number of steps several times a second.
///
/// # Panics
/// If anything but the code panics.
pub fn perform<W: Work>(
    work: W,
    threads: usize,
    step_timeout: Duration,
    control: &mut dyn FnMut(u64) -> Control,
) -> Vec<W::Finished> {
    let threads = threads.min(work.jobs());
    let round = Arc::new(Round {
        results: (0..work.jobs()).map(|_| Mutex::new(None)).collect(),
        work,
        workers: (0..threads).map(|_| Worker::default()).collect(),
        next: AtomicUsize::new(0),
        first_failure: AtomicUsize::new(usize::MAX),
        is_stopped: AtomicBool::new(false),
    });
    supervise(&round, step_timeout, control);
    // A thread that was left behind may still wake up.
    round.is_stopped.store(true, Relaxed);

    let relevant = round.results.iter().take(round.first_failure.load(Relaxed).saturating_add(1));
    let results = relevant.filter_map(|result| lock(result).take());
    results.map(|result| result.unwrap_or_else(|text| panic!("outside the code under test: {text}"))).collect()
}

/// Returns the limit at which runs must end, given that of their test.
pub fn memory_limit(of_test: MemoryLimit) -> MemoryLimit {
    of_test.at_least(memory::resident() + MIN_ALLOWANCE)
}

/// The place for the result of a job.
type Slot<F> = Mutex<Option<Result<F, String>>>;

struct Round<W: Work> {
    work: W,
    results: Vec<Slot<W::Finished>>,
    workers: Vec<Worker<W::Monitor>>,
    /// The index of the next job.
    next: AtomicUsize,
    /// The lowest index of a failed job. Later jobs are cancelled, and earlier ones finish.
    first_failure: AtomicUsize,
    is_stopped: AtomicBool,
}

#[derive(Default)]
struct Worker<M> {
    monitor: Arc<M>,
    /// The index of the current job.
    job: AtomicUsize,
}

/// A worker that the supervisor waits for.
struct Watched {
    worker: usize,
    /// The number of its current call, and the time for which that has been seen.
    call: u64,
    waited: Duration,
    /// The resident memory of the process when that call was first seen.
    memory_before: u64,
}

fn supervise<W: Work>(round: &Arc<Round<W>>, step_timeout: Duration, control: &mut dyn FnMut(u64) -> Control) {
    let (sender, ended) = mpsc::channel();
    let mut watched = Vec::new();
    for worker in 0..round.workers.len() {
        spawn(Arc::clone(round), worker, sender.clone());
        watched.push(Watched { worker, call: 0, waited: Duration::ZERO, memory_before: u64::MAX });
    }

    while !watched.is_empty() {
        let start = Instant::now();
        if let Ok(worker) = ended.recv_timeout(TICK) {
            watched.retain(|watched| watched.worker != worker);
            continue;
        }
        // Time in which the whole process stood still, as in a debugger, does not count.
        let elapsed = start.elapsed().min(2 * TICK);

        let answer = control(round.workers.iter().map(|worker| W::steps(&worker.monitor)).sum());
        if answer != Control::Continue {
            round.is_stopped.store(true, Relaxed);
        }
        let resident = memory::resident();
        for watched in &mut watched {
            let call = W::calls(&round.workers[watched.worker].monitor);
            if call == watched.call {
                watched.waited += elapsed;
            } else {
                *watched = Watched { call, waited: Duration::ZERO, memory_before: resident, ..*watched };
            }
        }

        if let Some(longest) = watched.iter().max_by_key(|watched| watched.waited) {
            round.check_memory(longest, resident, step_timeout);
        }
        watched.retain(|watched| {
            let is_abandoned = answer == Control::Interrupt && watched.waited > GRACE;
            !(is_abandoned || round.report_hang(watched))
        });
    }
}

fn spawn<W: Work>(round: Arc<Round<W>>, worker: usize, ended: Sender<usize>) {
    let spawned = new_thread().spawn(move || {
        round.work(worker);
        // The search copies the map if a job still refers to it.
        drop(round);
        let _ = ended.send(worker);
    });
    spawned.expect(NO_THREAD);
}

fn new_thread() -> thread::Builder {
    thread::Builder::new().name("proofmark-run".to_owned()).stack_size(STACK_BYTES)
}

impl<W: Work> Round<W> {
    fn work(&self, worker: usize) {
        let Worker { monitor, job } = &self.workers[worker];
        let needs_new_threads = self.work.needs_new_threads();

        loop {
            let index = self.next.fetch_add(1, Relaxed);
            let is_cancelled = || index >= self.first_failure.load(Relaxed) || self.is_stopped.load(Relaxed);
            if index >= self.results.len() || is_cancelled() {
                return;
            }
            job.store(index, Relaxed);

            let perform = || self.finish(index, self.work.run(index, worker, monitor, &is_cancelled));
            if needs_new_threads {
                thread::scope(|scope| match new_thread().spawn_scoped(scope, perform) {
                    // Unlike the scope, this also waits for the drop of the thread-locals.
                    Ok(thread) => drop(thread.join()),
                    Err(error) => self.finish(index, Err(format!("{NO_THREAD}: {error}"))),
                });
            } else {
                perform();
            }
        }
    }

    /// Ends the process if a call allocates without limit, since nothing else can stop its thread.
    fn check_memory(&self, watched: &Watched, resident: u64, timeout: Duration) {
        let limit = self.work.memory_limit();
        let growth = resident.saturating_sub(watched.memory_before);
        // The search stops at the limit, so only a call that does not return gets this far.
        let margin = (limit / 8).max(MIN_MARGIN);
        let is_beyond_limit = growth > margin && resident.saturating_sub(limit) > margin;
        if is_beyond_limit || (watched.waited > timeout && growth > MAX_GROWTH_OF_HANG) {
            let message = format!(
                "The process grew by {} in this call, to {}. If it needs that, raise `max_memory` and `step_timeout`.",
                bytes(growth),
                bytes(resident)
            );
            self.work.report_growth(&self.workers[watched.worker].monitor, message);
            std::process::abort();
        }
    }

    /// Ends the run of a worker if its call of the code has taken too long or has died, and returns whether it has.
    fn report_hang(&self, watched: &Watched) -> bool {
        let Worker { monitor, job } = &self.workers[watched.worker];
        let index = job.load(Relaxed);
        let Some(run) = self.work.abandon(monitor, watched.call, watched.waited) else { return false };
        self.finish(index, Ok(run));
        true
    }

    /// Stores the result of a job. A hang and the end of its run may both arrive.
    fn finish(&self, index: usize, result: Result<W::Finished, String>) {
        let has_failed = result.as_ref().map_or(true, |run| self.work.ends_search(run));
        let mut stored = lock(&self.results[index]);
        // Only a failure replaces a result, so that cancelling the later jobs always has a visible reason.
        if stored.is_none() || (has_failed && index < self.first_failure.load(Relaxed)) {
            *stored = Some(result);
        }
        if has_failed {
            self.first_failure.fetch_min(index, Relaxed);
        }
    }
}

/// Time between two looks at the workers.
const TICK: Duration = Duration::from_millis(25);
/// Time that a step gets to end after an interruption.
const GRACE: Duration = Duration::from_secs(1);
/// The stack of a main thread on Linux.
const STACK_BYTES: usize = 8 << 20;
/// Growth of the process during one call that other tests of the program may well cause.
const MIN_MARGIN: u64 = 256 << 20;
/// Growth of the process during a hang, beyond which its thread cannot be left behind.
const MAX_GROWTH_OF_HANG: u64 = 1 << 30;
/// Memory that the runs get even if the model's states or other tests have used up the limit.
const MIN_ALLOWANCE: u64 = 256 << 20;
const NO_THREAD: &str = "cannot start a thread for the runs; set fewer `threads`";
