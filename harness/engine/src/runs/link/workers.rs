//! The runs of a link as work for the [pool].

use super::context::Context;
use super::inbox::Report;
use super::job::{Finished, Job, Monitor};
use super::record::{Cause, Fatal, FatalKind};
use super::{last_words, run, thread_tags};
pub(super) use crate::runs::pool::Control;
use crate::runs::pool::{self, Work};
use std::sync::Arc;
use std::time::Duration;

/// Performs runs, as [`pool::perform`] does.
pub(super) fn perform(
    context: &Arc<Context>,
    jobs: Arc<[Job]>,
    threads: usize,
    step_timeout: Duration,
    control: &mut dyn FnMut(u64) -> Control,
) -> Vec<Finished> {
    // A journal describes one run, since the death of a process does not say which thread has caused it.
    // Runs may rely on that also where no child is started.
    let threads = if context.options.child_process { 1 } else { threads };
    pool::perform(Runs { context: Arc::clone(context), jobs, step_timeout }, threads, step_timeout, control)
}

/// Returns the time that a call gets if its hang would not decide the verdict.
pub(super) fn short_timeout(step_timeout: Duration) -> Duration {
    step_timeout / 20
}

struct Runs {
    context: Arc<Context>,
    jobs: Arc<[Job]>,
    step_timeout: Duration,
}

impl Work for Runs {
    type Monitor = Monitor;
    type Finished = Finished;

    fn jobs(&self) -> usize {
        self.jobs.len()
    }

    fn run(
        &self,
        job: usize,
        worker: usize,
        monitor: &Arc<Monitor>,
        is_cancelled: &(dyn Fn() -> bool + Sync),
    ) -> Result<Finished, String> {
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
        let run = run::run(&self.context, &self.jobs[job], monitor, report, is_cancelled)?;
        Ok(Finished { job, worker, ..run })
    }

    fn ends_search(&self, run: &Finished) -> bool {
        run.record.ends_search()
    }

    fn calls(monitor: &Monitor) -> u64 {
        monitor.calls.get()
    }

    fn steps(monitor: &Monitor) -> u64 {
        monitor.steps.get()
    }

    fn needs_new_threads(&self) -> bool {
        self.context.conditions().needs_new_threads
    }

    fn memory_limit(&self) -> u64 {
        // The code under test is not to blame for the growth of other processes.
        self.context.conditions().memory_limit().whole()
    }

    fn report_growth(&self, monitor: &Monitor, message: String) {
        last_words::report(&self.context, monitor, Fatal { kind: FatalKind::OutOfMemory, message, place: None });
    }

    fn abandon(&self, monitor: &Monitor, call: u64, waited: Duration) -> Option<Finished> {
        let timeout = self.step_timeout;
        let death = monitor.death.get();
        // A simulated machine must not find its locks taken in an ordinary step.
        if death.is_none() && waited <= short_timeout(timeout) {
            return None;
        }
        let inbox = monitor.inbox().clone()?;
        let current = monitor.record.try_lock().ok()?;
        // A failed run only waits for its drop or for a dead task, and shrinking repeats that many times.
        let limit = if current.ends_search() || inbox.has_failed() { short_timeout(timeout) } else { timeout };
        if death.is_none() && (waited <= limit || monitor.calls.get() != call) {
            return None;
        }

        let mut record = current.clone();
        // Shrinking need not ration the runs that end at once and leave little behind.
        record.has_hung = death.is_none_or(|fatal| fatal.kind == FatalKind::OutOfMemory);
        if !record.ends_search() {
            let known = death.cloned().map(Cause::Fatal).or_else(|| inbox.take_caught());
            record.cause = Some(known.unwrap_or(Cause::Hang(timeout)));
        }
        thread_tags::release(&inbox);
        if let Some(journal) = self.context.journal {
            journal.clear();
        }
        Some(Finished { steps: record.requests.len() as u64, record, ..Finished::default() })
    }
}
