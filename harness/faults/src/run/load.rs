//! Keeps a busy machine from using up the time limits of a run.
//!
//! The time in which a node or a client waits for a processor does not count towards a limit. Any of them may be the one
//! that the others need, so the longest wait decides.

use super::{Runner, Stop};
use crate::client::TICK;
use crate::process::Threads;
use crate::record::{BUSY, Delays};
use proofmark_base::lock;
use proofmark_scenario::run::Phase;
use std::collections::BTreeMap;
use std::thread::sleep;
use std::time::{Duration, Instant};

/// The measurements of a run. Its times count from the start of the run.
#[derive(Default)]
pub(super) struct Load {
    pub(super) delays: Delays,
    /// The latest reading of each host.
    threads: BTreeMap<String, Threads>,
    /// The time of that reading, unless the measurements have paused since.
    read_at: Option<Duration>,
    next_reading: Duration,
}

/// Measures the time that counts towards a limit.
pub(super) struct Stopwatch {
    last_tick: Instant,
    /// The run's total delay at the start.
    earlier_delay: Duration,
    /// The time that has not counted. It never exceeds `max_extension`.
    extension: Duration,
    max_extension: Duration,
}

impl Runner<'_> {
    /// Reads the times of all threads, if that is due.
    pub(super) fn measure_load(&mut self) {
        let nemesis = &self.test.nemesis;
        let load = &mut self.load;
        // During the faults, only the rule of progress has a time limit.
        let has_faults = self.has_started && lock(self.clients).session.phase() == Phase::Faults;
        if has_faults && nemesis.abilities.progress_ms.is_none() {
            load.read_at = None;
            return;
        }
        let now = self.site.started.elapsed();
        if now < load.next_reading {
            return;
        }

        let nodes = nemesis.servers.iter().map(|name| (name, self.cluster.process(name).map(|it| it.tree())));
        let trees_of_clients = lock(self.clients).trees.clone();
        let interval = load.read_at.replace(now).map(|before| now.saturating_sub(before));
        let mut delays = Vec::new();
        for (host, tree) in nodes.chain(nemesis.clients.iter().zip(trees_of_clients)) {
            let reading = tree.map_or_default(Threads::of);
            let threads = load.threads.entry(host.clone()).or_default();
            delays.push((threads.advance(reading, interval.unwrap_or_default()), host));
        }
        if let (Some(_), Some((delay, host))) = (interval, delays.into_iter().max()) {
            load.delays.add(now, host, delay);
            lock(self.clients).delay = load.delays.total();
        }

        let cost = self.site.started.elapsed().saturating_sub(now);
        load.next_reading = now + (cost * INTERVAL_IN_READINGS).clamp(MIN_INTERVAL, MAX_INTERVAL);
    }

    /// Sleeps for a tick of the phases without faults. Ends the run if they cannot get any more time.
    pub(super) fn pass_time(&mut self, stopwatch: &mut Stopwatch) -> Result<(), Stop> {
        let time = stopwatch.tick(&self.load.delays);
        if stopwatch.extension == stopwatch.max_extension {
            let period = self.faults_end.unwrap_or_default()..self.site.started.elapsed();
            let delay = self.load.delays.describe(&period);
            return Err(Stop::Starved(format!("The recovery could not be judged: {delay}. {BUSY}")));
        }
        lock(self.clients).session.pass(time);
        Ok(())
    }

    /// Returns a note if the last recovery got much more time than its limit says.
    pub(super) fn remark_on_load(&self, now: Duration) -> Option<String> {
        let period = self.faults_end?..now;
        if self.load.delays.within(&period) <= self.test.recovery / 4 {
            return None;
        }
        let delay = self.load.delays.describe(&period);
        Some(format!("The machine was busy: {delay} after the faults. That time did not count towards `recovery`."))
    }
}

impl Stopwatch {
    pub(super) fn start(limit: Duration, delays: &Delays) -> Self {
        Self {
            last_tick: Instant::now(),
            earlier_delay: delays.total(),
            extension: Duration::ZERO,
            max_extension: limit.saturating_mul(EXTENSION_IN_LIMITS).max(EXTENSION_OF_SHORT_LIMITS),
        }
    }

    /// Sleeps for a tick, and returns the time since the last one that counts.
    pub(super) fn tick(&mut self, delays: &Delays) -> Duration {
        sleep(TICK);
        let before = std::mem::replace(&mut self.last_tick, Instant::now());
        // While this program is suspended, as by Ctrl-Z, the clients stand still, and the system cannot recover.
        self.count(self.last_tick.duration_since(before).min(LONGEST_TICK), delays)
    }

    /// A delay is known only afterwards, so it is taken off the following ticks.
    fn count(&mut self, time: Duration, delays: &Delays) -> Duration {
        let due = delays.total().saturating_sub(self.earlier_delay).min(self.max_extension);
        let granted = due.saturating_sub(self.extension).min(time);
        self.extension += granted;
        time.saturating_sub(granted)
    }
}

/// A limit is extended by at most this multiple of itself, or by the following time if that is longer.
const EXTENSION_IN_LIMITS: u32 = 4;
const EXTENSION_OF_SHORT_LIMITS: Duration = Duration::from_secs(20);
/// The most that one turn of a wait counts towards its limit.
const LONGEST_TICK: Duration = Duration::from_secs(1);
/// The readings take one in so many seconds, as far as the following intervals allow.
const INTERVAL_IN_READINGS: u32 = 50;
const MIN_INTERVAL: Duration = Duration::from_millis(100);
const MAX_INTERVAL: Duration = Duration::from_millis(500);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_limit_is_extended_by_the_delays_since_its_start_but_not_for_ever() {
        let seconds = Duration::from_secs;
        let mut delays = Delays::default();
        delays.add(seconds(9), "n1", seconds(9));
        let mut stopwatch = Stopwatch::start(seconds(10), &delays);

        let counted = [0, 15, 0, 10, 10, 10, 10].map(|delay| {
            delays.add(seconds(99), "n1", seconds(delay));
            stopwatch.count(seconds(10), &delays).as_secs()
        });
        assert_eq!(counted, [10, 0, 5, 0, 0, 5, 10]);
    }
}
