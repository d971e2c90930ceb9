//! The random decisions of the simulator. The clients' requests have their own, which the cluster of processes shares.

use proofmark_core::Wait;
use proofmark_scenario::Rng;
use std::time::Duration;

/// The purpose of a stream of random numbers.
#[derive(Clone, Copy)]
pub(super) enum Stream {
    Settings,
    Timing,
    Targets,
    /// Each fault has its own, so deleting one that had no effect leaves the run as it was.
    Fault,
    Shards,
    Tuning,
    Placement,
    /// The times at which the disk of a node with shards is full.
    FullDisk,
    Stragglers,
}

impl Stream {
    pub(super) fn of(self, seed: u64, key: u64) -> Rng {
        Rng::of(seed, &[self as u64, key])
    }
}

/// Draws that the simulator adds to those of [`Rng`].
pub(super) trait Draw {
    /// Returns true with a probability of `times` per mille.
    fn per_mille(&mut self, times: u64) -> bool;

    /// Returns a time below a limit.
    fn time_below(&mut self, limit: Duration) -> Duration;

    /// Returns a time within the bounds of a wait.
    fn wait(&mut self, wait: Wait) -> Duration;

    /// Returns an item of a list that is not empty.
    fn one_of<T: Copy>(&mut self, items: &[T]) -> T;
}

impl Draw for Rng {
    fn per_mille(&mut self, times: u64) -> bool {
        self.below(1_000) < times
    }

    fn time_below(&mut self, limit: Duration) -> Duration {
        Duration::from_nanos(self.below(limit.as_nanos() as u64))
    }

    fn wait(&mut self, wait: Wait) -> Duration {
        wait.least + self.time_below(wait.most.saturating_sub(wait.least))
    }

    fn one_of<T: Copy>(&mut self, items: &[T]) -> T {
        *self.pick(items).expect("the list has an item")
    }
}
