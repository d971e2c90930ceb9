//! The time and memory of a test.

use proofmark_bench_checkers::clock::processor_seconds;
use proofmark_check::memory;
use serde::{Deserialize, Serialize};
use std::time::Instant;

#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct Cost {
    pub steps: u64,
    pub seconds: f64,
    /// User and system time of all threads.
    pub processor_seconds: f64,
    /// The peak of the whole process.
    pub peak_bytes: u64,
}

impl Cost {
    /// Measures a test, which returns its number of steps.
    pub fn of(test: impl FnOnce() -> u64) -> Self {
        let start = Instant::now();
        let processor_start = processor_seconds();
        let steps = test();
        Self {
            steps,
            seconds: start.elapsed().as_secs_f64(),
            processor_seconds: processor_seconds() - processor_start,
            peak_bytes: memory::high_water(),
        }
    }
}
