//! The time and the memory that one search or test takes in a process of its own.

use proofmark_check::memory;
use serde::{Deserialize, Serialize};
use std::time::Instant;

/// The measurements of a process.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Cost {
    /// Number of distinct states of a search, or of steps of a test.
    pub count: u64,
    pub seconds: f64,
    /// User and system time of all threads. It is 0 in a suite without the feature `clock`, which needs Unix.
    pub processor_seconds: f64,
    /// The peak of the whole process.
    pub peak_bytes: u64,
}

impl Cost {
    /// Starts the clocks. The returned function reads them, and takes the count.
    pub fn start() -> impl Fn(u64) -> Self {
        let processor_seconds = cfg_select! {
            feature = "clock" => crate::clock::processor_seconds,
            _ => || 0.0,
        };
        let start = Instant::now();
        let processor_start = processor_seconds();
        move |count| Self {
            count,
            seconds: start.elapsed().as_secs_f64(),
            processor_seconds: processor_seconds() - processor_start,
            peak_bytes: memory::high_water(),
        }
    }
}
