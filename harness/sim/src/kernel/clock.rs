//! The clocks of a host.

use super::random::Counter;
use crate::faults::schedule::{Injection, Schedule};
use proofmark_scenario::FaultKind;
use std::time::Duration;

/// The ways in which a host's time differs from the true one, which the methods take as `now_ms`.
#[derive(Clone, Copy, Default)]
pub(crate) struct Clock {
    /// The time that faults have added since the start of the run.
    lead_ms: u64,
    /// The time by which the wall clock was set back before the run.
    pub(crate) set_back_ms: u64,
    /// The true time that the host has reached by blocking its main thread. Other hosts cannot run meanwhile, so it
    /// runs ahead, and then stands still until they have caught up.
    busy_until_ms: u64,
    /// The time that readings have added to the monotonic clock. It never decreases, or a sleep would seem too short.
    reading_ns: u64,
    /// The time of the monotonic clock to which a busy wait has last advanced it.
    busy_wait_ms: Option<u64>,
    /// Whether the host is known to poll, so that even the first millisecond of a busy wait needs few readings.
    pub(super) is_polled: bool,
    monotonic_readings: Counter,
    wall_readings: Counter,
}

impl Clock {
    /// Returns the true time that the host has reached.
    pub(super) fn reached_ms(&self, now_ms: u64) -> u64 {
        now_ms.max(self.busy_until_ms)
    }

    /// Returns the time that the monotonic clock has measured since the start of the run.
    pub(super) fn elapsed_ms(&self, now_ms: u64) -> u64 {
        self.reached_ms(now_ms) + self.lead_ms
    }

    /// Returns the time since 1970 on the wall clock.
    pub(crate) fn wall_time(&self, now_ms: u64, faults: &Schedule, host: usize) -> Duration {
        let jumps = faults.server_faults(FaultKind::WallClockJump, host).map(|jump| &faults.plan.faults[jump.index]);
        let start = START.saturating_sub(Duration::from_millis(self.set_back_ms));
        jumps.fold(start + Duration::from_millis(self.elapsed_ms(now_ms)), |time, jump| {
            let amount = Duration::from_millis(jump.amount_ms);
            if jump.backward { time.saturating_sub(amount) } else { time + amount }
        })
    }

    /// Reads the wall clock. As on a real machine, two readings are seldom equal.
    pub(super) fn read_wall(&mut self, now_ms: u64, faults: &Schedule, host: usize) -> Duration {
        let earlier = self.wall_readings.increment(self.elapsed_ms(now_ms));
        let time = self.wall_time(now_ms, faults, host) + Duration::from_micros(earlier.min(999));
        self.end_busy_wait(now_ms, faults, earlier);
        time
    }

    /// Reads the monotonic clock. With `is_distinct`, that takes a nanosecond, since code may order events by it.
    pub(super) fn read_monotonic(&mut self, now_ms: u64, faults: &Schedule, is_distinct: bool) -> Duration {
        let elapsed_ms = self.elapsed_ms(now_ms);
        let earlier = self.monotonic_readings.increment(elapsed_ms);
        if is_distinct && earlier < MAX_DISTINCT_READINGS {
            self.reading_ns += 1;
        }
        self.end_busy_wait(now_ms, faults, earlier);
        UPTIME + Duration::from_millis(elapsed_ms) + Duration::from_nanos(self.reading_ns)
    }

    /// Lets the monotonic clock reach a time, before that of the other hosts.
    pub(super) fn run_ahead(&mut self, elapsed_ms: u64) {
        self.busy_until_ms = self.busy_until_ms.max(elapsed_ms.saturating_sub(self.lead_ms));
    }

    /// Applies the active faults of a running server.
    pub(crate) fn skew(&mut self, now_ms: u64, faults: &mut Schedule, host: usize) {
        self.lead_ms += faults.server_fault(FaultKind::ClockJump, host).map_or(0, Injection::fire);
        if let Some(drift) = faults.server_fault(FaultKind::ClockDrift, host)
            && (now_ms - drift.start_ms + 1).is_multiple_of(100)
        {
            drift.fire();
            self.lead_ms += 1;
        }

        let jumps: Vec<_> = faults.server_faults(FaultKind::WallClockJump, host).map(|jump| jump.index).collect();
        for index in jumps {
            faults.injections[index].fire();
        }
    }

    /// Lets a millisecond pass after many readings in it, so that a loop which waits for a clock ends.
    fn end_busy_wait(&mut self, now_ms: u64, faults: &Schedule, readings: u64) {
        let elapsed_ms = self.elapsed_ms(now_ms);
        let is_waiting = self.is_polled || (self.busy_wait_ms == Some(elapsed_ms) && faults.plan.skips_idle_time);
        if readings >= if is_waiting { READINGS_IN_A_BUSY_WAIT } else { READINGS_IN_A_MILLISECOND } {
            self.run_ahead(elapsed_ms + 1);
            self.busy_wait_ms = Some(elapsed_ms + 1);
        }
    }
}

/// The wall clock at the start of a run: 1 January 2025.
#[expect(clippy::duration_suboptimal_units, reason = "Unix time is given in seconds")]
pub(crate) const START: Duration = Duration::from_secs(1_735_689_600);
/// The monotonic clock at the start of a run.
pub(super) const UPTIME: Duration = Duration::from_hours(24);
const READINGS_IN_A_MILLISECOND: u64 = 100_000;
/// The readings in each further millisecond of such a loop.
const READINGS_IN_A_BUSY_WAIT: u64 = 1_000;
/// Limit for each millisecond, so that a busy loop makes the clock at most 1 % fast.
const MAX_DISTINCT_READINGS: u64 = 10_000;
