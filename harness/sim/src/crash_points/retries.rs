//! Repeats an interrupted action after the recovery.
//!
//! The further steps after a crash prefer actions that change the model's state. So they omit one such as a compaction,
//! which is the only one that meets the files that its interrupted attempt has left.

use super::host::{Recording, Trial};
use super::recorder::Place;
use super::search::{Search, Stop};
use proofmark_check::AnyAction;
use proofmark_engine::internal::link::Stage;

impl Search<'_> {
    /// Performs an action right after a recovery, and also after further steps, which may leave it less to write.
    pub(super) fn retry(&self, trial: &Trial, action: &AnyAction) -> Result<(), Stop> {
        let mut working = trial.clone();
        working.incarnation.keeps_working = true;
        working.options.records_points = false;
        let further_steps = self.record(&working)?.actions_until(usize::MAX);

        for mut actions in [Vec::new(), further_steps] {
            actions.push(action.clone());
            let mut retry = trial.clone();
            retry.incarnation.actions = actions;
            self.try_last_point(&self.record(&retry)?)?;
        }
        Ok(())
    }
}

/// Returns the action that a crash interrupts at a point, if that action does not change what may be recovered.
pub(super) fn action_to_retry(recording: &Recording, point: usize) -> Option<&AnyAction> {
    let point = &recording.log.points[point];
    if point.place == Place::Idle {
        return None;
    }
    // A thread may do the work after the action has returned.
    let stage = if recording.log.stages[point.stage] == Stage::Agree { point.stage - 1 } else { point.stage };
    let Stage::Perform(action) = &recording.log.stages[stage] else { return None };
    let allowed = &recording.ended.allowed;
    if allowed[stage] == allowed[stage - 1] { Some(action) } else { None }
}
