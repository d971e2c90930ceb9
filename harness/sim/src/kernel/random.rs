//! Derives the random streams of a host from the seed, the time, and the number of earlier draws at that time.

use proofmark_scenario::Rng;

/// The counters of a host's draws.
#[derive(Clone, Copy, Default)]
pub(crate) struct Randomness {
    /// The draws of the simulator.
    streams: Counter,
    /// The chances for preemption.
    pub(super) chances: Counter,
    /// The program's requests to the system, by their lengths. A library that asks only once in the life of the test
    /// program then changes few other answers.
    entropy: [Counter; LENGTH_CLASSES],
}

/// A counter that starts again in each millisecond.
#[derive(Clone, Copy, Default)]
pub(super) struct Counter {
    time_ms: u64,
    count: u64,
}

impl Randomness {
    pub(super) fn stream(&mut self, seed: u64, host: usize, now_ms: u64) -> Rng {
        Rng::of(seed, &[host as u64, now_ms, self.streams.next_key(now_ms)])
    }

    /// Returns the stream for a request of `length` bytes by a host, or else by the test.
    pub(super) fn entropy(&mut self, seed: u64, host: Option<usize>, now_ms: u64, length: usize) -> Rng {
        let class = length % LENGTH_CLASSES;
        let number = self.entropy[class].increment(now_ms) + 1;
        Rng::of(seed, &[host.unwrap_or(usize::MAX) as u64, now_ms, number, class as u64])
    }
}

impl Counter {
    /// Returns the number of earlier calls at this time.
    pub(super) fn increment(&mut self, now_ms: u64) -> u64 {
        let earlier = if self.time_ms == now_ms { self.count } else { 0 };
        *self = Self { time_ms: now_ms, count: earlier + 1 };
        earlier
    }

    /// Like [`increment`](Self::increment), but counts from 1 at time 0. Saved plans depend on that.
    pub(super) fn next_key(&mut self, now_ms: u64) -> u64 {
        self.increment(now_ms) + u64::from(now_ms == 0)
    }
}

/// A prime, so that the usual lengths, the powers of two up to 128, fall into different classes.
const LENGTH_CLASSES: usize = 17;
