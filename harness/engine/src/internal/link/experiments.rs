//! Performs a round of the search, and repeats runs to find out whether they are to blame for what has happened.
//!
//! A run may fail because of an earlier one on its thread, and may pass although it makes another thread panic.

use super::run::{Context, Finished, Job};
use super::thread_tags::{self, Stray};
use super::workers::{self, Control};
use crate::internal::steps::plain;
use std::io::{self, Write as _};
use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

/// Like [`workers::perform`], with the options of the link.
pub(super) fn perform(
    context: &Arc<Context>,
    jobs: Vec<Job>,
    control: &mut dyn FnMut(u64) -> Control,
) -> Vec<Finished> {
    let threads = context.link.options.threads;
    let strays_before = context.conditions().judged_strays;
    let mut round = Round { context, jobs: jobs.into(), control };
    let mut runs = round.perform(Arc::clone(&round.jobs), threads);
    // A simulated machine has a new thread for each run, and watches the code's threads itself.
    if context.link.code.machine.is_some() {
        return runs;
    }

    if round.fails_by_thread_locals(&runs) {
        context.conditions().needs_new_threads = true;
        runs = round.perform(Arc::clone(&round.jobs), threads);
    }
    if runs.last().is_some_and(|run| run.record.ends_search()) {
        return runs;
    }

    context.conditions().judged_strays = thread_tags::stray_count();
    let witness = runs.iter().find(|run| run.strays > strays_before).map_or(round.jobs.len(), |run| run.job);
    for stray in thread_tags::strays_since(strays_before) {
        if let Some(failed) = round.investigate(&stray, witness) {
            runs.push(failed);
            break;
        }
    }
    runs
}

struct Round<'a> {
    context: &'a Arc<Context>,
    jobs: Arc<[Job]>,
    control: &'a mut dyn FnMut(u64) -> Control,
}

impl Round<'_> {
    /// Returns whether the last run fails whenever it follows the others of its thread, and never on a new thread.
    fn fails_by_thread_locals(&mut self, runs: &[Finished]) -> bool {
        let Some(last) = runs.last().filter(|run| run.record.ends_search()) else { return false };
        let of_thread: Vec<_> = runs.iter().filter(|run| run.worker == last.worker).map(|run| run.job).collect();
        if of_thread.len() == 1 || last.record.has_hung || self.context.conditions().needs_new_threads {
            return false;
        }
        (0..THREAD_TRIALS).all(|_| self.failure_of(&[last.job]).is_none() && self.failure_of(&of_thread).is_some())
    }

    /// Returns a run that causes a stray panic, or else prints a warning. The job `witness` was the first to end after
    /// a stray, so the search starts there.
    fn investigate(&mut self, stray: &Stray, witness: usize) -> Option<Finished> {
        let link = &self.context.link;
        if link.code.panics.accepts(&stray.text) || !self.context.conditions().investigated.insert(stray.place.clone())
        {
            return None;
        }

        self.context.conditions().adopted = Some(stray.place.clone());
        let mut suspects: Vec<_> = (0..self.jobs.len()).collect();
        suspects.sort_by_key(|job| job.abs_diff(witness));
        let start = Instant::now();
        for (tried, job) in suspects.into_iter().enumerate() {
            if (tried >= MIN_SUSPECTS && start.elapsed() > MAX_TIME) || (self.control)(0) == Control::Interrupt {
                break;
            }
            if let Some(failed) = self.convict(job, &stray.place) {
                return Some(failed);
            }
        }
        self.context.conditions().adopted = None;

        // libtest would drop the text of `eprintln!` if the test passes.
        let line = format!("warning: a thread has panicked, but no step of {} repeats that", link.name);
        let _ = writeln!(io::stderr(), "{line}: {}", plain(&stray.text));
        None
    }

    /// Returns the failure of a job if the panic comes in each of its repetitions, and in none of the longer pauses
    /// between them. Another test's panics would do that by chance less than once in a million times.
    fn convict(&mut self, job: usize, place: &str) -> Option<Finished> {
        for trial in 0..PANIC_TRIALS {
            let start = Instant::now();
            self.failure_of(&[job])?;

            let count = thread_tags::stray_count();
            // Pauses of equal length could keep step with a timer.
            thread::sleep(start.elapsed() + trial * PAUSE_INCREMENT);
            if thread_tags::strays_since(count).iter().any(|stray| stray.place == place) {
                return None;
            }
        }
        self.failure_of(&[job])
    }

    /// Performs some of the jobs on one new thread, and returns the run that fails.
    fn failure_of(&mut self, jobs: &[usize]) -> Option<Finished> {
        let jobs = jobs.iter().map(|&job| self.jobs[job].clone()).collect();
        self.perform(jobs, 1).pop().filter(|run| run.record.ends_search())
    }

    fn perform(&mut self, jobs: Arc<[Job]>, threads: usize) -> Vec<Finished> {
        workers::perform(self.context, jobs, threads, self.context.link.options.step_timeout, self.control)
    }
}

/// Number of times that each experiment must have the same result.
const THREAD_TRIALS: usize = 3;
const PANIC_TRIALS: u32 = 10;
const PAUSE_INCREMENT: Duration = Duration::from_millis(3);

/// Limits on the search for the cause of one stray.
const MIN_SUSPECTS: usize = 8;
const MAX_TIME: Duration = Duration::from_secs(2);
