//! The clients of the lock service in a run. The simulator and the cluster of processes let them take the same turns.

pub(crate) mod history;
pub(crate) mod trace;

use crate::workload::{below, pick};
use proofmark_conform::sim::SimRng;
use proofmark_impl::locks::client::{LockOptions, Mode};
use std::time::Duration;

/// One request for a lock, and what its client does with it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Turn {
    pub(crate) lock: &'static str,
    pub(crate) options: LockOptions,
    /// The time before the request.
    pub(crate) think: Duration,
    /// The time for which the client keeps the lock.
    pub(crate) hold: Duration,
    pub(crate) mishap: Option<Mishap>,
}

/// A fault of a holder.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mishap {
    /// It is paused beyond its lease, between a look at its guard and its write.
    Pause,
    /// It crashes, and comes back with a new session.
    Crash,
    /// It is cut off from the cluster, and keeps working. Only the simulator has this.
    Isolation,
}

impl Turn {
    /// Draws a turn. In real time, most are short, so that a run has enough of them.
    pub(crate) fn draw(rng: &mut SimRng, is_real_time: bool) -> Self {
        let mut options = LockOptions::default();
        options.mode = pick(rng, &[Mode::Exclusive, Mode::Exclusive, Mode::Shared]);
        options.wait = pick(rng, &[None, None, None, Some(Duration::ZERO), Some(Duration::from_millis(60))]);
        options.lock_delay = pick(rng, &[Duration::ZERO, Duration::ZERO, LOCK_DELAY]);
        let mishap = rng
            .per_mille(if is_real_time { 60 } else { 120 })
            .then(|| pick(rng, &[Mishap::Pause, Mishap::Crash, Mishap::Isolation]));
        let lock = pick(rng, &LOCKS);
        let longest = if is_real_time { [20, pick(rng, &[20, 20, 20, 200])] } else { [60, 150] };
        let [think, hold] = longest.map(|millis| below(rng, Duration::from_millis(millis)));
        Self { lock, options, think, hold, mishap }
    }

    /// Returns a turn after the faults, which must succeed. A client has finished once it has had each lock.
    pub(crate) fn last(lock: &'static str) -> Self {
        Self { lock, options: LockOptions::default(), think: Duration::ZERO, hold: Duration::ZERO, mishap: None }
    }
}

pub(crate) const LOCKS: [&str; 2] = ["a", "b"];
pub(crate) const CLIENTS: usize = 4;
pub(crate) const LEASE: Duration = Duration::from_millis(600);
pub(crate) const GRACE: Duration = Duration::from_millis(1_500);
/// The length of a pause or an isolation: long enough for another client to get the lock and write.
pub(crate) const ABSENCE: Duration = Duration::from_millis(1_400);
const LOCK_DELAY: Duration = Duration::from_millis(500);
