//! Shrinks a plan, with one cluster or several.
//!
//! The shrinker asks about one candidate at a time. To look ahead, it is replayed with the answers so far, and told that
//! all other candidates pass. Those run side by side, and a failure cancels the ones that are no longer asked about.

use super::pool::{Executor, Jobs, Pool};
use super::triage::{comparable_rule, depends_on_load};
use crate::record::seconds;
use crate::run::Run;
use proofmark_scenario::Plan;
use std::thread;
use std::time::Duration;

/// The results of the candidates so far.
struct Answers {
    attempts: usize,
    failed: Vec<Plan>,
    /// An entry for each run that has not shown the failure.
    passed: Vec<Plan>,
}

/// Returns the run with the smallest plan that was seen to break the same rule, which may be this one.
///
/// Timing is not repeated, so each candidate gets up to `attempts` runs. Shrinking ends at the first interruption.
pub fn shrink(run: Run, attempts: u64, jobs: Jobs, executor: &dyn Executor) -> Run {
    if run.report.rule().is_none() {
        return run;
    }
    let smallest = thread::scope(|scope| smallest(&run, attempts, Pool::new(scope, executor, jobs), executor));
    let Some(smallest) = smallest else { return run };
    if jobs == Jobs::ONE || !depends_on_load(&smallest.report) {
        return smallest;
    }

    executor.progress("shrinking: repeating the smallest plan alone");
    let repeats = (0..attempts).take_while(|_| !executor.is_interrupted());
    let mut repeats = repeats.filter_map(|_| executor.run(&smallest.plan, executor).ok());
    repeats.find(|repeat| repeat.report.rule() == run.report.rule()).unwrap_or_else(|| {
        executor.progress("shrinking: it did not fail in isolation; starting over with one cluster at a time");
        shrink(run, attempts, Jobs::ONE, executor)
    })
}

/// Returns the run of the smallest candidate that has broken the same rule.
fn smallest(original: &Run, attempts: u64, mut pool: Pool<'_, '_>, executor: &dyn Executor) -> Option<Run> {
    let mut answers = Answers { attempts: attempts as usize, failed: Vec::new(), passed: Vec::new() };
    let mut open = answers.open_candidates(&original.plan);
    let mut smallest: Option<Run> = None;
    while !open.is_empty() && !executor.is_interrupted() {
        let needs_run = |plan: &&Plan| {
            let running = pool.jobs().filter(|job| !job.is_cancelled() && job.plan == **plan).count();
            running < answers.attempts_left(plan)
        };
        if pool.has_room()
            && let Some(plan) = open.iter().find(needs_run)
        {
            pool.start(label(plan, &original.plan), plan.clone());
            // Only the smallest plan is confirmed alone.
            pool.deny_second_chances();
        }

        let Some(finished) = pool.poll().filter(|finished| !finished.job.is_cancelled()) else { continue };
        executor.progress(&format!("{}: the result is `{}`", finished.job.label, finished.outcome()));
        match finished.result {
            Ok(run) if comparable_rule(&run) == comparable_rule(original) => {
                answers.failed.push(finished.job.plan.clone());
                smallest = [run].into_iter().chain(smallest).min_by_key(|run| size(&run.plan));
            }
            // A candidate with which a user's command fails does not show the violation.
            _ => answers.passed.push(finished.job.plan.clone()),
        }

        open = answers.open_candidates(&original.plan);
        for job in pool.jobs().filter(|job| !open.contains(&job.plan)) {
            job.cancel();
        }
    }
    smallest
}

impl Answers {
    /// Returns the undecided candidates, in the order in which the shrinker asks about them if they all pass.
    fn open_candidates(&self, original: &Plan) -> Vec<Plan> {
        let mut open = Vec::new();
        original.clone().shrink_coarsely(|candidate| {
            let has_failed = self.failed.contains(candidate);
            if !has_failed && self.attempts_left(candidate) > 0 && !open.contains(candidate) {
                open.push(candidate.clone());
            }
            has_failed
        });
        open
    }

    fn attempts_left(&self, candidate: &Plan) -> usize {
        self.attempts.saturating_sub(self.passed.iter().filter(|plan| *plan == candidate).count())
    }
}

/// Returns the start of the messages about a candidate.
fn label(candidate: &Plan, original: &Plan) -> String {
    let size = format!("shrinking: {} of {} faults", candidate.faults.len(), original.faults.len());
    if candidate.is_paced() {
        return size;
    }
    format!("{size} in {}", seconds(Duration::from_millis(candidate.duration_ms)))
}

fn size(plan: &Plan) -> (usize, usize, u64) {
    let hosts = plan.faults.iter().map(|fault| fault.hosts.len() + fault.peers.len()).sum();
    (plan.faults.len(), hosts, plan.duration_ms)
}
