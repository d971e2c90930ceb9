//! Limits of a check, and its progress.

use std::num::NonZeroUsize;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

/// Ends a check early, and counts its progress. The default has no limit and uses all processors.
///
/// Another thread can watch the progress, and [`stop`](Limits::stop) the check, for example if memory runs short.
#[derive(Debug, Default)]
pub struct Limits {
    deadline: Option<Instant>,
    threads: Option<NonZeroUsize>,
    stopped: OnceLock<String>,
    steps: AtomicU64,
}

impl Limits {
    /// Ends the check after this time, counted from now.
    #[must_use]
    pub fn with_timeout(self, timeout: Duration) -> Self {
        Self { deadline: Instant::now().checked_add(timeout), ..self }
    }

    /// Sets the largest number of threads.
    #[must_use]
    pub fn with_threads(self, threads: NonZeroUsize) -> Self {
        Self { threads: Some(threads), ..self }
    }

    /// Returns the largest number of threads.
    pub fn threads(&self) -> usize {
        self.threads.or_else(|| std::thread::available_parallelism().ok()).map_or(1, NonZeroUsize::get)
    }

    /// Ends the check as undecided. `reason` is a sentence; the first one counts.
    pub fn stop(&self, reason: &str) {
        self.stopped.get_or_init(|| reason.to_owned());
    }

    /// Counts steps of work. A checker calls this every few thousand steps.
    ///
    /// # Errors
    /// If the check must end. The error is the reason for [`CheckResult::undecided`](crate::CheckResult::undecided()).
    pub fn advance(&self, steps: u64) -> Result<(), String> {
        self.steps.fetch_add(steps, Ordering::Relaxed);
        if self.deadline.is_some_and(|deadline| Instant::now() >= deadline) {
            self.stop("The time limit was reached.");
        }
        self.stopped.get().cloned().map_or(Ok(()), Err)
    }

    /// Returns the number of steps so far.
    pub fn steps(&self) -> u64 {
        self.steps.load(Ordering::Relaxed)
    }
}
