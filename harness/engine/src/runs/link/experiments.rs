//! Performs a round of the search, and repeats runs to find out whether they are to blame for what has happened.
//!
//! A run may fail because of an earlier one on its thread, and may pass although it makes another thread panic.

pub(super) mod scheduling;

use super::conditions::{LONG_WAIT, SHORT_WAIT};
use super::context::Context;
use super::job::{Finished, Job};
use super::map::Hop;
use super::plan::Plan;
use super::thread_tags::{self, Stray};
use super::workers::{self, Control};
use crate::report::gaps::{Gap, HELD_BACK_TASKS, THREAD_LOCAL_STATE};
use crate::report::steps::plain;
use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

/// Like [`workers::perform`], with the options of the link. `recent` keeps the last jobs of earlier rounds, whose
/// threads may still panic.
pub(super) fn perform(
    context: &Arc<Context>,
    jobs: Vec<Job>,
    recent: &mut Vec<Job>,
    control: &mut dyn FnMut(u64) -> Control,
) -> Vec<Finished> {
    let threads = context.options.threads;
    let strays_before = context.conditions().judged_strays;
    let mut round = Round { context, jobs: jobs.into(), control };
    let mut runs = round.perform(Arc::clone(&round.jobs), threads);
    // Such a machine has a new thread for each run, and watches the code's threads itself.
    if context.machine.schedules_threads() {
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
    let strays = thread_tags::strays_since(strays_before);
    if !strays.is_empty() {
        let witness = runs.iter().find(|run| run.strays > strays_before).map_or(round.jobs.len(), |run| run.job);
        let jobs = [&recent[..], &round.jobs].concat().into();
        let mut suspects = Round { context, jobs, control: &mut *round.control };
        if let Some(failed) = strays.iter().find_map(|stray| suspects.investigate(stray, recent.len() + witness)) {
            runs.push(failed);
            return runs;
        }
    }

    let last_runs = &runs[runs.len().saturating_sub(RECENT_JOBS)..];
    recent.extend(last_runs.iter().map(|run| without_map(&round.jobs[run.job], run)));
    recent.drain(..recent.len().saturating_sub(RECENT_JOBS));
    runs
}

/// Returns a gap for each rule that the search has relaxed after a failure, to see whether that was its only cause.
pub(super) fn relaxed_rules(context: &Context) -> Vec<Gap> {
    let code = &context.code;
    let mut gaps = Vec::new();
    if context.conditions().needs_new_threads {
        let reason = "each run got a new thread, since the thread-local state of one run made the next one fail";
        gaps.push(THREAD_LOCAL_STATE.gap(reason));
    }
    if code.runtime.is_some() && !code.yields() {
        let reason = "background tasks ran only while an action waited, since the model allows their work only then";
        gaps.push(HELD_BACK_TASKS.gap(reason));
    }
    gaps
}

/// Returns a job that repeats a run. The search would have to copy its map if the job referred to that.
fn without_map(job: &Job, run: &Finished) -> Job {
    if !matches!(job.plan, Plan::Explore { .. } | Plan::Walk { map: Some(_), .. }) {
        return job.clone();
    }
    let hops = run.record.visits.iter().filter_map(|visit| Some(Hop { key: visit.key, request: visit.chosen? }));
    let route: Vec<_> = hops.collect();
    Job { plan: Plan::Explore { length: route.len(), route, map: Arc::default() }, ..*job }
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

    /// Returns a run that causes a stray panic, or else notes the panic if its thread is the code's own. The job
    /// `witness` was the first to end after a stray, so the search starts there.
    fn investigate(&mut self, stray: &Stray, witness: usize) -> Option<Finished> {
        let Context { code, label, .. } = &**self.context;
        if code.panics.accepts(&stray.text) || !self.context.conditions().investigated.insert(stray.place.clone()) {
            return None;
        }

        self.context.conditions().adopted = Some(stray.place.clone());
        let mut suspects: Vec<_> = (0..self.jobs.len()).collect();
        suspects.sort_by_key(|job| job.abs_diff(witness));
        for wait in [SHORT_WAIT, LONG_WAIT] {
            let start = Instant::now();
            for (tried, &job) in suspects.iter().enumerate() {
                if (tried >= MIN_SUSPECTS && start.elapsed() > MAX_TIME) || (self.control)(0) == Control::Interrupt {
                    break;
                }
                self.context.conditions().wait_for_threads = wait;
                if self.failure_of(&[job]).is_some()
                    && let Some(failed) = self.convict(job, &stray.place)
                {
                    return Some(failed);
                }
            }
        }
        self.context.conditions().wait_for_threads = Duration::ZERO;
        self.context.conditions().adopted = None;

        if !stray.tag_if_ended().is_some_and(|tag| code.panics.adopt(tag, &stray.text)) {
            let text = plain(&stray.text);
            eprintln!("note: no step of {} reproduces this panic, so it may be another test's: {text}", label.name);
        }
        None
    }

    /// Returns the failure of a job if the panic comes in each of its repetitions, and in none of the longer pauses
    /// between them. If another test panics at random times, each trial agrees with a chance of at most a quarter.
    fn convict(&mut self, job: usize, place: &str) -> Option<Finished> {
        self.context.conditions().wait_for_threads = LONG_WAIT;
        for trial in 0..PANIC_TRIALS {
            let start = Instant::now();
            self.failure_of(&[job])?;

            let count = thread_tags::stray_count();
            // Pauses of equal length could keep step with a timer.
            thread::sleep(3 * start.elapsed() + trial * PAUSE_INCREMENT);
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
        workers::perform(self.context, jobs, threads, self.context.options.step_timeout, self.control)
    }
}

/// Number of times that each experiment must have the same result.
const THREAD_TRIALS: usize = 3;
const PANIC_TRIALS: u32 = 10;
const PAUSE_INCREMENT: Duration = Duration::from_millis(3);

const RECENT_JOBS: usize = 64;
/// Limits on each of the two searches for the cause of a stray.
const MIN_SUSPECTS: usize = 8;
const MAX_TIME: Duration = Duration::from_secs(1);
