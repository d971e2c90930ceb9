//! Performs a round of runs on several threads, and detects those that hang or allocate without limit.
//!
//! The result is that of performing them in order, up to the first failure. The threads are not scoped, since one that
//! hangs must be left behind.

use super::inbox::Report;
use super::record::{Cause, Fatal};
use super::run::{self, Context, Finished, Job, Monitor};
use super::{last_words, thread_tags};
use proofmark_check::memory;
use proofmark_check::text::bytes;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};
use std::sync::mpsc::{self, Sender};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

/// The supervisor's answer to the progress of a round.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Control {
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
pub(super) fn perform(
    context: &Arc<Context>,
    jobs: Arc<[Job]>,
    threads: usize,
    step_timeout: Duration,
    control: &mut dyn FnMut(u64) -> Control,
) -> Vec<Finished> {
    // A journal describes one run, since the death of a process does not say which thread has caused it.
    let threads = if context.journal().is_some() { 1 } else { threads.min(jobs.len()) };
    let round = Arc::new(Round {
        context: Arc::clone(context),
        results: jobs.iter().map(|_| Mutex::new(None)).collect(),
        jobs,
        workers: (0..threads).map(|_| Worker::default()).collect(),
        next: AtomicUsize::new(0),
        first_failure: AtomicUsize::new(usize::MAX),
        is_stopped: AtomicBool::new(false),
    });
    supervise(&round, step_timeout, control);
    // A thread that was left behind may still wake up.
    round.is_stopped.store(true, Relaxed);

    let relevant = round.results.iter().take(round.first_failure.load(Relaxed).saturating_add(1));
    let results = relevant.filter_map(|result| result.lock().unwrap_or_else(PoisonError::into_inner).take());
    results.map(|result| result.unwrap_or_else(|text| panic!("outside the code under test: {text}"))).collect()
}

/// Returns the time that a call gets if its hang would not decide the verdict.
pub(super) fn short_timeout(step_timeout: Duration) -> Duration {
    step_timeout / 20
}

struct Round {
    context: Arc<Context>,
    jobs: Arc<[Job]>,
    results: Vec<Mutex<Option<Result<Finished, String>>>>,
    workers: Vec<Worker>,
    /// The index of the next job.
    next: AtomicUsize,
    /// The lowest index of a failed job. Later jobs are cancelled, and earlier ones finish.
    first_failure: AtomicUsize,
    is_stopped: AtomicBool,
}

#[derive(Default)]
struct Worker {
    monitor: Arc<Monitor>,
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

fn supervise(round: &Arc<Round>, step_timeout: Duration, control: &mut dyn FnMut(u64) -> Control) {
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

        let answer = control(round.workers.iter().map(|worker| worker.monitor.steps.load(Relaxed)).sum());
        if answer != Control::Continue {
            round.is_stopped.store(true, Relaxed);
        }
        let resident = memory::resident();
        for watched in &mut watched {
            let call = round.workers[watched.worker].monitor.calls.load(Relaxed);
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
            !(is_abandoned || round.report_hang(watched, step_timeout))
        });
    }
}

fn spawn(round: Arc<Round>, worker: usize, ended: Sender<usize>) {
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

impl Round {
    fn work(&self, worker: usize) {
        let Worker { monitor, job } = &self.workers[worker];
        let report: Arc<Report> = {
            let context = Arc::clone(&self.context);
            // The monitor owns this closure through its inbox.
            let monitor = Arc::downgrade(monitor);
            Arc::new(move |fatal| {
                if let Some(monitor) = monitor.upgrade() {
                    last_words::report(&context, &monitor, fatal);
                }
            })
        };
        let needs_new_threads = self.context.conditions().needs_new_threads;

        loop {
            let index = self.next.fetch_add(1, Relaxed);
            let is_cancelled = || index >= self.first_failure.load(Relaxed) || self.is_stopped.load(Relaxed);
            if index >= self.jobs.len() || is_cancelled() {
                return;
            }
            job.store(index, Relaxed);

            let perform = || {
                let result = run::run(&self.context, &self.jobs[index], monitor, &report, &is_cancelled);
                self.finish(index, result.map(|run| Finished { job: index, worker, ..run }));
            };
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
        let limit = self.context.memory_limit();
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
            let fatal = Fatal { verb: "allocates without limit".to_owned(), message };
            last_words::report(&self.context, &self.workers[watched.worker].monitor, fatal);
            std::process::abort();
        }
    }

    /// Ends the run of a worker if its call of the code has taken too long or has died, and returns whether it has.
    fn report_hang(&self, watched: &Watched, timeout: Duration) -> bool {
        let Worker { monitor, job } = &self.workers[watched.worker];
        let death = monitor.death.get();
        // A simulated machine must not find its locks taken in an ordinary step.
        if death.is_none() && watched.waited <= short_timeout(timeout) {
            return false;
        }
        let Some(inbox) = monitor.inbox().clone() else { return false };
        let Ok(current) = monitor.record.try_lock() else { return false };
        // A failed run only waits for its drop or for a dead task, and shrinking repeats that many times.
        let limit = if current.ends_search() || inbox.has_failed() { short_timeout(timeout) } else { timeout };
        if death.is_none() && (watched.waited <= limit || monitor.calls.load(Relaxed) != watched.call) {
            return false;
        }

        let mut record = current.clone();
        // Shrinking need not ration the runs that end at once and leave little behind.
        record.has_hung = death.is_none_or(Fatal::is_out_of_memory);
        if !record.ends_search() {
            let known = death.cloned().map(Cause::Fatal).or_else(|| inbox.take_caught());
            record.cause = Some(known.unwrap_or(Cause::Hang(timeout)));
        }
        thread_tags::release(&inbox);
        if let Some(journal) = self.context.journal() {
            journal.clear();
        }
        self.finish(
            job.load(Relaxed),
            Ok(Finished { steps: record.requests.len() as u64, record, ..Finished::default() }),
        );
        true
    }

    /// Stores the result of a job. A hang and the end of its run may both arrive.
    fn finish(&self, index: usize, result: Result<Finished, String>) {
        let has_failed = result.as_ref().map_or(true, |run| run.record.ends_search());
        let mut stored = self.results[index].lock().unwrap_or_else(PoisonError::into_inner);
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
const NO_THREAD: &str = "cannot start a thread for the runs; set fewer `threads`";
