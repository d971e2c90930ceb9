//! Measures processor time for the benchmarks of histories.

use rustix::time::{ClockId, clock_gettime};
use std::time::Duration;

/// Returns the result of some work, and the seconds of processor time that all threads spent meanwhile.
///
/// # Panics
/// If the clock is negative.
pub fn timed<T>(work: impl FnOnce() -> T) -> (T, f64) {
    let now = || Duration::try_from(clock_gettime(ClockId::ProcessCPUTime)).expect("processor time is positive");
    let (start, result) = (now(), work());
    (result, now().saturating_sub(start).as_secs_f64())
}
