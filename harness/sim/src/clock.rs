//! The clocks of a host.

use crate::FaultKind;
use crate::world::World;
use std::time::Duration;

/// The ways in which a host's time differs from the true one.
#[derive(Clone, Copy, Default)]
pub(crate) struct Clock {
    /// The time that faults have added since the start of the run.
    lead_ms: u64,
    /// The true time that the host has reached by blocking its main thread. Other hosts cannot run meanwhile, so it
    /// runs ahead, and then stands still until they have caught up.
    busy_until_ms: u64,
    /// The time of the latest reading, and the numbers of readings of the monotonic and the wall clock at that time.
    readings: (u64, [u64; 2]),
}

impl World {
    /// Returns the true time that a host has reached.
    pub(crate) fn reached_ms(&self, host: usize) -> u64 {
        self.now_ms.max(self.hosts[host].clock.busy_until_ms)
    }

    /// Returns the time that a host's monotonic clock has measured since the start of the run.
    pub(crate) fn clock_ms(&self, host: usize) -> u64 {
        self.reached_ms(host) + self.hosts[host].clock.lead_ms
    }

    /// Returns the time since 1970 on a host's wall clock.
    pub(crate) fn wall_clock(&self, host: usize) -> Duration {
        let jumps = self.server_faults(FaultKind::WallClockJump, host).map(|fault| &self.plan.faults[fault.index]);
        jumps.fold(START + Duration::from_millis(self.clock_ms(host)), |time, fault| {
            let amount = Duration::from_millis(fault.amount_ms);
            if fault.backward { time.saturating_sub(amount) } else { time + amount }
        })
    }

    /// Reads a clock of a host, or else that of the test.
    ///
    /// As on a real machine, two readings of the wall clock seldom are equal, and a loop that waits for a clock ends.
    pub(crate) fn read_clock(&mut self, host: Option<usize>, is_wall_clock: bool) -> Duration {
        let Some(host) = host else {
            return Duration::from_millis(self.now_ms) + self.test_lead + if is_wall_clock { START } else { UPTIME };
        };
        let clock_ms = self.clock_ms(host);
        let clock = &mut self.hosts[host].clock;
        let mut counts = if clock.readings.0 == clock_ms { clock.readings.1 } else { [0; 2] };
        let earlier = counts[usize::from(is_wall_clock)];
        counts[usize::from(is_wall_clock)] += 1;
        clock.readings = (clock_ms, counts);
        let time = if is_wall_clock {
            self.wall_clock(host) + Duration::from_micros(earlier.min(999))
        } else if self.options.is_alone {
            // No time passes in its syncs, but code may order events by this clock.
            UPTIME + Duration::from_millis(clock_ms) + Duration::from_nanos(earlier)
        } else {
            UPTIME + Duration::from_millis(clock_ms)
        };
        if earlier == READINGS_IN_A_MILLISECOND {
            self.run_ahead(host, clock_ms + 1);
        }
        time
    }

    /// Lets a host's clock reach a time, before that of the other hosts.
    pub(crate) fn run_ahead(&mut self, host: usize, clock_ms: u64) {
        let clock = &mut self.hosts[host].clock;
        clock.busy_until_ms = clock.busy_until_ms.max(clock_ms.saturating_sub(clock.lead_ms));
    }

    /// Applies the active faults to the clocks of a running server.
    pub(crate) fn skew_clock(&mut self, host: usize) {
        let now_ms = self.now_ms;
        let mut gain_ms = self.server_fault(FaultKind::ClockJump, host).map_or(0, crate::world::Injection::fire);
        if let Some(fault) = self.server_fault(FaultKind::ClockDrift, host)
            && (now_ms - fault.start_ms + 1).is_multiple_of(100)
        {
            fault.has_fired = true;
            gain_ms += 1;
        }
        self.hosts[host].clock.lead_ms += gain_ms;
        for index in self.server_faults(FaultKind::WallClockJump, host).map(|it| it.index).collect::<Vec<_>>() {
            self.faults[index].has_fired = true;
        }
    }
}

/// The wall clock at the start of a run: 1 January 2025.
pub(crate) const START: Duration = Duration::from_hours(482_136);
/// The monotonic clock at the start of a run.
const UPTIME: Duration = Duration::from_hours(24);
const READINGS_IN_A_MILLISECOND: u64 = 100_000;
