//! Divides the memory among processes that grow at the same time, as the tests of cargo-nextest do.
//!
//! Each of them has found the same memory available, and has taken its limit from that. They cannot talk to each other,
//! but each sees how much the others have taken since. It assumes that they go on to grow as fast as it does, so it
//! claims the same fraction of its limit that it has of the memory in use. These claims add up to one limit.

use super::attainable;
use proofmark_base::limits::{SAFE_PERCENT, safe_share_of};
use proofmark_base::lock;
use std::sync::Mutex;
use std::time::{Duration, Instant};

/// The memory that other processes have taken since a limit was set to [`safe_share`](super::safe_share).
#[derive(Clone, Copy)]
pub(crate) struct Share {
    taken_by_others: u64,
    measured: Option<Instant>,
}

impl Share {
    /// Returns a share whose first update is due at once, since its limit may be old.
    pub(crate) fn new() -> Self {
        Self { taken_by_others: 0, measured: None }
    }

    /// Returns the [`safe_share`](super::safe_share) of this moment. No later update uses an older measurement.
    pub(crate) fn new_limit() -> Option<u64> {
        let measurement = Measurement::now();
        *lock(&LATEST) = Some(measurement);
        measurement.attainable.map(safe_share_of)
    }

    /// Measures the machine's memory again, if that is due and a process of this size may soon have to give way.
    pub(crate) fn update(&mut self, limit: u64, resident: u64) {
        if resident >= least(limit) / 2 && self.measured.is_none_or(|time| time.elapsed() >= MEASURED_EVERY) {
            let Measurement { time, attainable } = Measurement::recent();
            self.measured = Some(time);
            if let Some(attainable) = attainable {
                self.observe(limit, attainable);
            }
        }
    }

    fn observe(&mut self, limit: u64, attainable: u64) {
        let attainable_at_first = (limit / SAFE_PERCENT).saturating_mul(100);
        self.taken_by_others = attainable_at_first.saturating_sub(attainable);
    }

    /// Returns the part of its limit to which a process of this size may grow.
    pub(crate) fn of(self, limit: u64, resident: u64) -> u64 {
        let in_use = u128::from(resident) + u128::from(self.taken_by_others);
        let fair = (u128::from(limit) * u128::from(resident)).checked_div(in_use).map_or(limit, |fair| fair as u64);
        fair.max(least(limit))
    }
}

/// The [`attainable`] memory at one time.
#[derive(Clone, Copy)]
struct Measurement {
    time: Instant,
    attainable: Option<u64>,
}

impl Measurement {
    fn now() -> Self {
        Self { time: Instant::now(), attainable: attainable() }
    }

    /// Returns the latest measurement of this process, or a new one if that is due. So each thread can update its own
    /// copy of a [`Share`] as often as it likes.
    fn recent() -> Self {
        let mut latest = lock(&LATEST);
        latest.take_if(|latest| latest.time.elapsed() >= MEASURED_EVERY);
        *latest.get_or_insert_with(Self::now)
    }
}

/// Returns the size that a process may always have.
fn least(limit: u64) -> u64 {
    SMALL_BYTES.min(limit / 100)
}

static LATEST: Mutex<Option<Measurement>> = Mutex::new(None);

/// Interval between two measurements. Each reads several files, and a short search needs none.
const MEASURED_EVERY: Duration = Duration::from_millis(50);

/// Size up to which a process does not give way, unless that exceeds a hundredth of its limit.
const SMALL_BYTES: u64 = 64 << 20;

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: u64 = 1 << 20;
    const MACHINE: u64 = 16_000 * MIB;

    /// Simulates searches that grow by so many MiB in each interval, and that keep their memory when they end. Half of
    /// a search is a table, which doubles. Returns their final sizes.
    fn final_sizes(speeds: &[u64]) -> Vec<u64> {
        let limit = MACHINE / 100 * SAFE_PERCENT;
        let mut sizes = vec![10 * MIB; speeds.len()];
        let mut next_doubling = vec![20 * MIB; speeds.len()];
        let mut running: Vec<_> = (0..speeds.len()).collect();
        while !running.is_empty() {
            // All searches decide at the same time, so none sees the growth of the others.
            let available = MACHINE.checked_sub(sizes.iter().sum()).expect("the machine has memory left");
            running.retain(|&search| {
                let size = sizes[search];
                let mut share = Share::new();
                share.observe(limit, size + available);

                let mut growth = speeds[search] * MIB;
                if size >= next_doubling[search] {
                    growth += size / 2;
                    next_doubling[search] *= 2;
                }
                let continues = size + growth <= share.of(limit, size);
                if continues {
                    sizes[search] += growth;
                }
                continues
            });
        }
        sizes
    }

    #[test]
    fn searches_that_grow_together_leave_the_machine_memory() {
        for speeds in [&[10; 2][..], &[10; 4], &[50; 16], &[5; 64], &[1, 5, 20, 100]] {
            let total: u64 = final_sizes(speeds).iter().sum();
            assert!((MACHINE / 2..=MACHINE / 100 * 85).contains(&total), "{} MiB for {speeds:?}", total / MIB);
        }
    }

    #[test]
    fn a_single_search_has_its_whole_limit() {
        let mut share = Share::new();
        share.observe(MACHINE / 100 * SAFE_PERCENT, MACHINE);
        assert_eq!(share.of(MACHINE / 100 * SAFE_PERCENT, 100 * MIB), MACHINE / 100 * SAFE_PERCENT);
    }

    #[test]
    fn a_small_search_continues_beside_a_process_that_has_taken_the_whole_limit() {
        let limit = MACHINE / 100 * SAFE_PERCENT;
        let mut share = Share::new();
        share.observe(limit, MACHINE / 10);
        assert_eq!(share.of(limit, 10 * MIB), SMALL_BYTES);
    }
}
