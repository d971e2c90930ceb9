//! The order in which requests for a key are granted.

use std::time::Duration;

/// The order in which requests for a key are granted. No waiter starves, unless the limit is never reached.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Fairness {
    /// First come, first served. A release hands the key to the first waiter, so the key is idle until that one runs.
    #[default]
    Strict,
    /// A release only wakes the first waiter, and later requests may take the key ahead of it. Once a waiter has been
    /// in the queue for this long, no later request overtakes it. A waiting upgrade is never overtaken.
    Eventual(Duration),
}

impl Fairness {
    /// Eventual fairness with a limit of half a millisecond.
    pub const EVENTUAL: Self = Self::Eventual(Duration::from_micros(500));
}
