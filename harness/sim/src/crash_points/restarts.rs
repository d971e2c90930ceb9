//! Ends the code between two actions, and opens it again on files that have lost nothing.

use super::failure::{Crash, Depth, Next};
use super::host::Recording;
use super::passes::Target;
use super::recorder::Place;
use super::search::{Search, Stop};
use crate::util::hash;
use std::sync::Arc;

impl Search<'_> {
    /// Tries a crash that loses nothing.
    pub(super) fn restart(&self, run: &Arc<Recording>, point: usize, next: Next) -> Result<(), Stop> {
        self.try_crash(&Crash::lossless(run, point, next))
    }

    /// Ends the code at an idle point, once by a crash and once by its drop, and lets the next incarnation work.
    ///
    /// A drop may do work that no action does. These tests are cheap, so slow code gets them after many actions too.
    pub(super) fn restart_after_action(&self, run: &Arc<Recording>, point: usize, prefix: u64) -> Result<(), Stop> {
        let key = hash(("restart", prefix));
        if self.has_passed(key) {
            return Ok(());
        }
        let next = Next::KeepWorking(Depth::Brief);
        self.restart(run, point, next)?;

        let mut trial = run.trial.clone();
        trial.incarnation.actions = run.actions_until(run.log.points[point].stage);
        match self.record(&trial) {
            Ok(dropped) => self.restart(&dropped, dropped.log.points.len() - 1, next)?,
            Err(stop) if self.skips_as_known(key, &stop) => {}
            Err(stop) => return Err(stop),
        }
        self.note_passed(key, |_| {});
        Ok(())
    }
}

/// Returns the point that follows the drop, whichever stage is the first with faults.
pub(super) fn end_of_run(run: &Recording, _first_stage: usize) -> Vec<Target> {
    vec![Target::End(run.log.points.len() - 1)]
}

/// Returns the idle points of a run, from a stage on.
pub(super) fn between_actions(run: &Recording, first_stage: usize) -> Vec<Target> {
    let points = &run.log.points;
    let is_due = |&point: &usize| points[point].stage >= first_stage && points[point].place == Place::Idle;
    (0..points.len()).filter(is_due).map(Target::Restart).collect()
}
