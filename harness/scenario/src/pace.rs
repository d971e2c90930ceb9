//! The events that move the start and the end of a fault in a test of processes.

use crate::Plan;
use crate::fault::is_zero;
use serde::{Deserialize, Serialize};

/// The events that a fault follows. A number that is 0 has no effect.
///
/// Updates count from the previous start or end of any fault. The times of the plan are upper bounds for them: once
/// enough have succeeded, its clock skips ahead. So faults keep their order, and a stalled system cannot hold them up.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct Pace {
    /// Whether its start and its end wait until the servers that have returned from an outage are ready.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub ready: bool,
    /// Number of updates after which it starts.
    #[serde(skip_serializing_if = "is_zero")]
    pub start_after: u64,
    /// Number of updates after which it ends.
    #[serde(skip_serializing_if = "is_zero")]
    pub end_after: u64,
    /// Number of updates after which it no longer waits for its step, if the servers are ready.
    #[serde(skip_serializing_if = "is_zero")]
    pub step_within: u64,
    /// Whether its step `*` must be a line of its victim that no server has logged before. In a series of such faults,
    /// a line stays new until one of them hits it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub new_step: bool,
    /// The real time since the start of the plan from which the plan ends before this fault.
    #[serde(skip_serializing_if = "is_zero")]
    pub deadline_ms: u64,
}

impl Pace {
    pub(crate) fn is_default(&self) -> bool {
        *self == Self::default()
    }
}

impl Plan {
    /// Returns whether any fault follows events.
    pub fn is_paced(&self) -> bool {
        self.faults.iter().any(|fault| !fault.pace.is_default())
    }

    /// Reduces the plan to the part before a time. That part has no deadlines, so a slower machine repeats all of it.
    pub fn truncate(&mut self, end_ms: u64) {
        *self = self.ending_at(end_ms.min(self.duration_ms));
        for fault in &mut self.faults {
            fault.pace.deadline_ms = 0;
        }
    }
}
