//! Fits the runs of a campaign into its time.

use crate::Test;
use crate::record::Record;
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
}

impl Budget {
    /// `fixed` is the duration of the plans, if the user has chosen it.
    pub(super) fn new(test: &Test, total: Option<Duration>, fixed: Option<Duration>) -> Self {
        let timeout = Duration::from_millis(test.nemesis.timeout_ms);
        Self {
            total: total.unwrap_or(Duration::MAX),
            can_cut: fixed.is_none(),
            min_faults: fixed.unwrap_or(timeout * MIN_FAULT_TIMEOUTS),
            start: Duration::ZERO,
            end: test.recovery.min(timeout * RECOVERY_TIMEOUTS) + test.quiet + CHECK_TIME,
        }
    }

    /// Adapts the estimates to the needs of a run that was ok, and took this time.
    pub(super) fn learn(&mut self, record: &Record, time: Duration) {
        self.start = self.start.max(record.faults_start);
        self.end = self.end.max(time.saturating_sub(record.faults_end) * 5 / 4);
        if !self.can_cut {
            // A plan that waits for events may take more or less time than its duration.
            self.min_faults = record.faults_end.saturating_sub(record.faults_start);
        }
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
const RECOVERY_TIMEOUTS: u32 = 4;
const CHECK_TIME: Duration = Duration::from_secs(1);
