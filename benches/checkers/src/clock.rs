//! The processor time of this process: the user and system time of all its threads.

use rustix::time::{ClockId, clock_gettime};

/// Returns the seconds of processor time since the process started.
pub fn processor_seconds() -> f64 {
    let time = clock_gettime(ClockId::ProcessCPUTime);
    time.tv_sec as f64 + time.tv_nsec as f64 / 1e9
}

/// Returns the result of some work, and the seconds of processor time that all threads spent meanwhile.
pub fn timed<T>(work: impl FnOnce() -> T) -> (T, f64) {
    let start = processor_seconds();
    let result = work();
    (result, processor_seconds() - start)
}
