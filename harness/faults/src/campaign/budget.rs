//! Fits the runs of a campaign into its time.

use crate::config::Test;
use crate::record::{Record, span};
use proofmark_scenario::Plan;
use std::time::Duration;

/// The time of a campaign, and estimates of what a run needs. All moments count from the start of the campaign.
pub(super) struct Budget {
    pub(super) total: Duration,
    /// Whether a run may skip the rest of its plan. It may not if the user has chosen the plan or its duration.
    pub(super) can_cut: bool,
    /// The shortest phase with faults that is worth a run.
    pub(super) min_faults: Duration,
    /// The longest time before the faults.
    start: Duration,
    /// The time that is reserved for the recovery, the final requests and the checks.
    end: Duration,
    /// The first guess of that time.
    guessed_end: Duration,
    /// The longest time that they have taken.
    longest_end: Duration,
}

impl Budget {
    /// `plan` is the plan of all runs, if the user has given one.
    pub(super) fn new(test: &Test, total: Option<Duration>, plan: Option<&Plan>) -> Self {
        let plan = plan.or(test.fixed_plan.as_ref());
        let length = match plan {
            // The duration of such a plan is only a distant upper bound.
            Some(plan) if plan.is_paced() => None,
            Some(plan) => Some(Duration::from_millis(plan.duration_ms)),
            None => test.duration,
        };

        let timeout = Duration::from_millis(test.nemesis.timeout_ms);
        let recovery = (timeout * RECOVERY_TIMEOUTS).max(total.unwrap_or_default() / 100 * RECOVERY_PERCENT);
        let guessed_end = test.recovery.min(recovery) + test.quiet + CHECK_TIME;
        Self {
            total: total.unwrap_or(Duration::MAX),
            can_cut: plan.is_none() && length.is_none(),
            min_faults: length.unwrap_or(timeout * MIN_FAULT_TIMEOUTS),
            start: Duration::ZERO,
            end: guessed_end,
            guessed_end,
            longest_end: Duration::ZERO,
        }
    }

    /// Adapts the estimates to the needs of a run that was ok, and took this time.
    pub(super) fn learn(&mut self, record: &Record, time: Duration) {
        self.start = self.start.max(record.faults_start);
        self.longest_end = self.longest_end.max(time.saturating_sub(record.faults_end));
        let ample_end = (self.longest_end * 3 + CHECK_TIME).max(self.total / 100 * RECOVERY_PERCENT);
        self.end = self.guessed_end.min(ample_end).max(self.longest_end * 5 / 4);

        // A plan that waits for events may take more or less time than its duration.
        let faults = record.faults_end.saturating_sub(record.faults_start);
        self.min_faults = if self.can_cut { self.min_faults.min(faults) } else { faults };
    }

    /// Returns whether a cancelled run had been recovering for far longer than the others.
    pub(super) fn is_overdue(&self, record: &Record) -> bool {
        let Some((last_request, _)) = record.history.operations().last().map(span) else { return false };
        last_request.saturating_sub(record.faults_end) > (self.longest_end * 2).max(self.guessed_end / 2)
    }

    pub(super) fn shortest_run(&self) -> Duration {
        self.start + self.min_faults + self.end
    }

    /// Returns the moment at which all faults must end.
    pub(super) fn end_of_faults(&self) -> Duration {
        self.total.saturating_sub(self.end)
    }

    /// Returns whether a run that starts now can end in time.
    pub(super) fn allows_run(&self, now: Duration) -> bool {
        now + self.shortest_run() <= self.total
    }
}

const MIN_FAULT_TIMEOUTS: u32 = 8;
/// The first guesses of the times for the recovery and the checks.
const RECOVERY_TIMEOUTS: u32 = 7;
const CHECK_TIME: Duration = Duration::from_secs(1);
/// The share of a long campaign that is reserved for the last recoveries.
const RECOVERY_PERCENT: u32 = 3;
