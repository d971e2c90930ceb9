//! Follows an interrupted or a failed action with those that may find nothing to do.
//!
//! The further steps after a crash prefer actions that change the model's state. So they omit one such as a compaction,
//! which is the only one that meets the files that its interrupted attempt has left. They also omit a change that the
//! recovered code already shows. After a kill, that change may be unsynced, and a retry may report it as done.
//!
//! A failed action leaves the same doubt, but the code may then show either state, whichever its files have. So both a
//! retry and an action that undoes the failed one may find nothing to change.

use super::failure::{Crash, Next};
use super::faults::Fault;
use super::host::{Recording, Trial};
use super::recorder::{LoggedCall, Place};
use super::search::{Search, Stop};
use super::states::Effort;
use crate::kernel::fs::call::CallKind;
use crate::util::hash;
use proofmark_check::AnyAction;
use proofmark_engine::internal::link::Stage;
use std::sync::Arc;

impl Search<'_> {
    /// Crashes at a point of the tour, and repeats the action that this interrupts.
    pub(super) fn try_retries(&self, run: &Arc<Recording>, point: usize) -> Result<(), Stop> {
        let Some((stage, _)) = interrupted_action(run, point) else { return Ok(()) };
        let allowed = &run.ended.allowed;
        if allowed[stage] == allowed[stage - 1] {
            return self.try_point(run, point, Effort::NONE, Next::Retry).map(drop);
        }

        let has_returned = run.log.points[point].stage > stage;
        if !self.options.faults.includes(Fault::RetryAfterKill) || has_returned {
            return Ok(());
        }
        let kill = Crash { state: None, ..Crash::lossless(run, point, Next::RetryChange) };
        if kill.disk.is_synced() { Ok(()) } else { self.try_crash(&kill) }
    }

    /// Performs an action right after a recovery. One that changes nothing is also performed after further steps, which
    /// may leave it less to write.
    pub(super) fn retry(&self, trial: &Trial, action: &AnyAction) -> Result<(), Stop> {
        let mut prefixes = vec![Vec::new()];
        if !trial.incarnation.retries_change {
            let mut working = trial.clone();
            working.incarnation.keeps_working = true;
            working.options.records_points = false;
            prefixes.push(self.record(&working)?.actions_until(usize::MAX));
        }

        for mut actions in prefixes {
            actions.push(action.clone());
            let mut retry = trial.clone();
            retry.incarnation.actions = actions;
            self.try_last_point(&self.record(&retry)?)?;
        }
        Ok(())
    }

    /// Repeats a run with each way to undo its failed action, and crashes afterwards. `key` is that of the run's test.
    pub(super) fn try_undos(&self, failed: &Recording, key: u64) -> Result<(), Stop> {
        for (number, undo) in failed.ended.undos.iter().enumerate() {
            let mut trial = failed.trial.clone();
            trial.incarnation.actions = failed.actions_until(undo.stage);
            trial.incarnation.actions.extend_from_slice(&undo.actions);
            // A further change could overwrite what the failed action has left.
            trial.incarnation.keeps_working = false;
            let undone = self.try_undo(&trial, hash((key, "undo", number)))?;

            // If the undo has stored nothing, a further change could also write the failed action from a buffer.
            if undone.is_some_and(|undone| undone.unsynced_settling().next().is_some()) {
                trial.incarnation.keeps_working = true;
                self.try_undo(&trial, hash((key, "change after an undo", number)))?;
            }
        }
        Ok(())
    }

    /// Runs a trial, and crashes after its undo and after each later step. Returns `None` after a known failure.
    fn try_undo(&self, trial: &Trial, key: u64) -> Result<Option<Arc<Recording>>, Stop> {
        let undone = match self.record(trial) {
            Err(stop) if self.skips_as_known(key, &stop) => return Ok(None),
            result => result?,
        };

        let Some(&stage) = undone.ended.settling.first() else { return Ok(Some(undone)) };
        // The last point follows the drop, which may write such a buffer too.
        for (index, point) in undone.log.points.iter().enumerate() {
            if point.stage > stage && point.place == Place::Idle {
                self.try_point(&undone, index, Effort::NONE, Next::Compare)?;
            }
        }
        Ok(Some(undone))
    }
}

impl Recording {
    /// Returns the stages of the actions that have repeated or undone a failed one, and have synced nothing.
    pub(super) fn unsynced_settling(&self) -> impl Iterator<Item = usize> {
        let is_sync = |logged: &LoggedCall| matches!(logged.call.kind, CallKind::Sync(_) | CallKind::SyncAll);
        let syncs = move |stage| self.log.calls.iter().any(|logged| logged.stage == stage && is_sync(logged));
        self.ended.settling.iter().copied().filter(move |&stage| !syncs(stage))
    }
}

/// Returns the trial in which the caller repeats the action of a stage, if that has failed and others may follow.
pub(super) fn with_retry(failed: &Recording, stage: usize) -> Option<Trial> {
    let Stage::Perform(action) = failed.log.stages.get(stage)? else { return None };
    let has_continued = failed.log.stages[stage + 1..].iter().any(|stage| matches!(stage, Stage::Perform(_)));
    if !has_continued || !failed.ended.errors.contains(&stage) {
        return None;
    }

    let mut trial = failed.trial.clone();
    trial.incarnation.actions.push(action.clone());
    trial.incarnation.keeps_working = false;
    Some(trial)
}

/// Returns the action that is to be repeated after a crash.
pub(super) fn action_to_retry(crash: &Crash) -> Option<&AnyAction> {
    if !matches!(crash.next, Next::Retry | Next::RetryChange) {
        return None;
    }
    interrupted_action(&crash.recording, crash.point).map(|(_, action)| action)
}

/// Returns the action that a crash interrupts at a point, with the index of its stage.
fn interrupted_action(recording: &Recording, point: usize) -> Option<(usize, &AnyAction)> {
    let point = &recording.log.points[point];
    if point.place == Place::Idle {
        return None;
    }
    // A thread may do the work after the action has returned.
    let stage = if recording.log.stages[point.stage] == Stage::Agree { point.stage - 1 } else { point.stage };
    let Stage::Perform(action) = &recording.log.stages[stage] else { return None };
    Some((stage, action))
}
