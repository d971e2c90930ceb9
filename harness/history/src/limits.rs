//! Limits of a check, and its progress.

#[cfg(test)]
mod tests;

use proofmark_base::limits::processors;
use std::cell::Cell;
use std::num::NonZeroUsize;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

/// Ends a check early, and counts its progress. The default has no limit and uses all processors.
///
/// Another thread can watch the progress, and [`stop`](Limits::stop) the check, for example if memory runs short.
#[derive(Debug, Default)]
pub struct Limits {
    end: End,
    threads: Option<NonZeroUsize>,
    steps: AtomicU64,
}

/// Looks at the limits from a loop whose turns are too short to read the clock in each.
///
/// One operation can have millions of elements, so each loop that stores or searches something for them polls. The
/// default has no limit.
#[derive(Default)]
pub(crate) struct Poller {
    end: End,
    /// Number of calls of `poll` since the limits were last found to hold.
    calls: Cell<u32>,
}

/// The error of work that a limit has ended. [`Limits::advance`] then returns the reason.
#[derive(Debug)]
pub(crate) struct LimitReached;

/// The conditions that end a check. Clones share the reason.
#[derive(Clone, Debug, Default)]
struct End {
    deadline: Option<Instant>,
    reason: Arc<OnceLock<String>>,
    /// A deadline for tests: the number of looks at the limits that are left.
    #[cfg(test)]
    looks: Option<Arc<AtomicU64>>,
}

impl Limits {
    /// Ends the check after this time, counted from now.
    #[must_use]
    pub fn with_timeout(self, timeout: Duration) -> Self {
        Self { end: End { deadline: Instant::now().checked_add(timeout), ..self.end }, ..self }
    }

    /// Sets the largest number of threads.
    #[must_use]
    pub fn with_threads(self, threads: NonZeroUsize) -> Self {
        Self { threads: Some(threads), ..self }
    }

    /// Returns the largest number of threads.
    pub fn threads(&self) -> usize {
        self.threads.map_or_else(processors, NonZeroUsize::get)
    }

    /// Ends the check as undecided. `reason` is a sentence; the first one counts.
    pub fn stop(&self, reason: &str) {
        self.end.reason.get_or_init(|| reason.to_owned());
    }

    /// Counts steps of work. A checker calls this every few thousand steps.
    ///
    /// # Errors
    /// If the check must end. The error is the reason for [`CheckResult::undecided`](crate::CheckResult::undecided()).
    pub fn advance(&self, steps: u64) -> Result<(), String> {
        self.steps.fetch_add(steps, Ordering::Relaxed);
        self.end.reason().cloned().map_or(Ok(()), Err)
    }

    /// Returns the number of steps so far.
    pub fn steps(&self) -> u64 {
        self.steps.load(Ordering::Relaxed)
    }

    pub(crate) fn poller(&self) -> Poller {
        Poller { end: self.end.clone(), calls: Cell::new(0) }
    }
}

impl Poller {
    /// Counts a turn of a loop. Once this has failed, it always does.
    #[inline]
    pub(crate) fn poll(&self) -> Result<(), LimitReached> {
        if self.calls.get() < POLL_INTERVAL {
            self.calls.set(self.calls.get() + 1);
        } else if self.end.reason().is_some() {
            return Err(LimitReached);
        } else {
            self.calls.set(0);
        }
        Ok(())
    }
}

impl End {
    /// Returns the reason why the check must end, if it must.
    fn reason(&self) -> Option<&String> {
        let is_late = self.deadline.is_some_and(|deadline| Instant::now() >= deadline);
        #[cfg(test)]
        let is_late = is_late || self.looks.as_ref().is_some_and(|left| left.fetch_sub(1, Ordering::Relaxed) == 0);
        if is_late {
            self.reason.get_or_init(|| "The time limit was reached.".to_owned());
        }
        self.reason.get()
    }
}

/// Number of turns of a loop between two looks at the limits.
const POLL_INTERVAL: u32 = 256;
