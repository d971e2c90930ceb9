//! Finds out whether a failure comes from the process ID, as with a lock file whose owner seems to be alive.
//!
//! A real restart changes the ID. But many tests put it into their paths, so the code keeps that of the test program
//! until that makes it fail.

use super::failure::Failure;
use super::host::Boot;
use super::recorder::Place;
use super::search::{Search, Stop};

impl Search<'_> {
    /// Returns a new search in which each incarnation has an ID of its own, if that changes a failure.
    pub(super) fn with_new_process_ids(&self, failure: &Failure) -> Option<Self> {
        let has_read_id = failure.recordings().any(|recording| recording.log.has_read_process_id);
        if !has_read_id || failure.crashes.is_empty() || self.boot.process_id.is_some() {
            return None;
        }

        let search = Self { boot: Boot { process_id: Some(FIRST_ID), ..self.boot }, ..self.restarted() };
        let path = failure.path();
        // The last action, or else `create`, is followed by its comparison and the drop.
        match search.record_path(&path).and_then(|run| search.try_run(&run, run.log.stages.len().saturating_sub(3))) {
            Err(Stop::Failed(other)) if other.symptom().details == failure.symptom().details => None,
            Err(Stop::Timeout | Stop::Incomplete(_)) => None,
            Ok(()) | Err(Stop::Failed(_)) => Some(search.restarted()),
        }
    }
}

/// Returns whether a failure with new IDs may only mean that the paths have changed with them.
pub(super) fn may_come_from_paths(failure: &Failure) -> bool {
    let [crash] = &failure.crashes[..] else { return false };
    crash.point().place == Place::Idle && crash.losses().is_empty() && failure.has_only_crashes()
}

/// No real process has an ID above 2²².
const FIRST_ID: i32 = 5_000_001;
