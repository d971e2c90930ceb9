//! The clock that a node reads instead of the real one.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, LazyLock};
use std::time::{Duration, Instant};

/// The clock of one node. It never goes back, not even in a restart. Its clones show the same time.
///
/// The clocks of different nodes [start at different times](crate::nodes::Nodes::max_offset).
#[derive(Clone, Debug)]
pub struct Clock {
    nanos: Arc<AtomicU64>,
}

impl Clock {
    /// Returns the time on this clock.
    pub fn now(&self) -> Duration {
        Duration::from_nanos(self.nanos())
    }

    /// Returns the same time for code that needs an `Instant`.
    pub fn instant(&self) -> Instant {
        *ORIGIN + self.now()
    }

    /// Converts an `Instant`, such as a deadline of that code, to a time on this clock.
    pub fn time_of(&self, instant: Instant) -> Duration {
        instant.saturating_duration_since(*ORIGIN)
    }

    pub(crate) fn new(nanos: u64) -> Self {
        Self { nanos: Arc::new(AtomicU64::new(nanos)) }
    }

    pub(crate) fn nanos(&self) -> u64 {
        self.nanos.load(Relaxed)
    }

    pub(crate) fn advance(&self, nanos: u64) {
        self.nanos.store(self.nanos().saturating_add(nanos), Relaxed);
    }
}

/// Converts a duration, of which more than 584 years count as that many.
pub(crate) fn nanos(duration: Duration) -> u64 {
    u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)
}

/// Nanoseconds between two ticks.
pub(crate) const TICK: u64 = 1_000_000;
/// The latest time at which a clock starts: 1,000 days, in nanoseconds.
pub(crate) const MAX_START: u64 = 1_000 * 24 * 3_600 * 1_000_000_000;

static ORIGIN: LazyLock<Instant> = LazyLock::new(Instant::now);
