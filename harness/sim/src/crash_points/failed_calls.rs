//! Lets a call fail, and tests what the code does afterwards.

use super::failure::{Depth, Next};
use super::faults::{FailedCall, Fault, Faults};
use super::host::{Recording, Trial};
use super::passes::Target;
use super::recorder::{LoggedCall, Place, only_reads};
use super::retries::with_retry;
use super::search::{Search, Stop};
use super::states::Effort;
use crate::util::hash;
use proofmark_engine::internal::link::Stage;
use proofmark_scenario::FaultKind;
use std::sync::Arc;

impl Search<'_> {
    /// Repeats an incarnation with each fault of one call. `prefix` is a hash of all that has led to the call's stage.
    pub(super) fn fail_call(&self, original: &Recording, call: usize, prefix: u64) -> Result<(), Stop> {
        let logged = &original.log.calls[call];
        let is_skipped = logged.stage == 0 && original.trial.options.skips_open;
        if logged.is_of_comparison || is_skipped || is_poll(logged, &original.log.calls[..call]) {
            return Ok(());
        }

        for fault in self.options.faults.of_call(call, &logged.call) {
            let key = hash(("call", prefix, fault));
            if self.has_passed(key) {
                continue;
            }

            let mut trial = original.trial.clone();
            trial.incarnation.actions = original.actions_until(logged.stage);
            trial.incarnation.keeps_working = !matches!(original.log.stages[logged.stage], Stage::Drop);
            let Some(failed) = self.try_fault(trial, fault, key)? else { continue };
            if let Some(retry) = with_retry(&failed, logged.stage) {
                self.try_fault(retry, fault, hash((key, "retry")))?;
            }
            if self.options.faults.includes(Fault::SecondFailedCall) {
                for second in handling_calls(&self.options.faults, &failed, call, logged.stage) {
                    let both = FailedCall { second_call: Some(second), ..fault };
                    self.try_fault(failed.trial.clone(), both, hash((key, second)))?;
                }
            }

            self.note_passed(key, |tally| tally.coverage.failed_calls += usize::from(failed.failed_call().is_some()));
        }
        Ok(())
    }

    /// Repeats a recovery with each fault of each call in `reopen`. Further steps and a crash follow.
    pub(super) fn fail_repair(&self, recovery: &Recording) -> Result<(), Stop> {
        let calls = &recovery.log.calls;
        for (call, logged) in calls.iter().enumerate().take_while(|(_, logged)| logged.stage == 0) {
            if is_poll(logged, &calls[..call]) {
                continue;
            }
            for fault in self.options.faults.of_call(call, &logged.call) {
                let mut trial = recovery.trial.clone();
                trial.incarnation.keeps_working = true;
                trial.options.fault = Some(fault);
                match self.record(&trial) {
                    Err(stop) if self.skips_as_known(hash(("repair", trial.incarnation.seed, fault)), &stop) => {}
                    result => self.try_last_point(&result?)?,
                }
            }
        }
        Ok(())
    }

    /// Returns the effort for a sync that comes before or after a failed call.
    pub(super) fn few_tears(&self) -> Effort {
        let share = self.options.states_per_point.div_ceil(16);
        Effort { limit: share, has_single_losses: false, sample: share }
    }

    /// Runs a trial with a fault, and crashes at each later point. Returns `None` if it ends with a known failure.
    fn try_fault(&self, mut trial: Trial, fault: FailedCall, key: u64) -> Result<Option<Arc<Recording>>, Stop> {
        trial.options.fault = Some(fault);
        let failed = match self.record(&trial) {
            Err(stop) if self.skips_as_known(key, &stop) => return Ok(None),
            result => result?,
        };

        // After an error, a write may go to the only intact copy. That shows only if the write is torn.
        let tears = self.few_tears();
        let last_fault = fault.second_call.unwrap_or(fault.call);
        for (index, point) in failed.log.points.iter().enumerate().filter(|(_, point)| point.calls > last_fault) {
            let (effort, next) = match point.place {
                Place::BeforeReturn => continue,
                Place::Idle => (Effort::NONE, Next::KeepWorking(Depth::Brief)),
                Place::BeforeChange => (Effort::NONE, Next::Compare),
                Place::BeforeSync => (tears, Next::Compare),
            };
            self.try_point(&failed, index, effort, next)?;
        }
        self.try_undos(&failed, key)?;
        Ok(Some(failed))
    }
}

/// Returns the calls of a run that may fail, from a stage on.
pub(super) fn targets(run: &Recording, first_stage: usize) -> Vec<Target> {
    let calls = &run.log.calls;
    let is_due = |&call: &usize| calls[call].stage >= first_stage && !calls[call].is_of_comparison;
    (0..calls.len()).filter(is_due).map(Target::Call).collect()
}

/// Returns the indices of the first calls that succeed after a failed one in the same stage, and may fail too.
fn handling_calls(faults: &Faults, failed: &Recording, call: usize, stage: usize) -> impl Iterator<Item = usize> {
    let later = failed.log.calls.iter().enumerate().skip(call + 1).take_while(move |(_, logged)| logged.stage == stage);
    let can_fail = |logged: &LoggedCall| {
        logged.fault.is_none() && !logged.is_of_comparison && faults.hits(FaultKind::FailingDisk, &logged.call)
    };
    later.filter(move |(_, logged)| can_fail(logged)).map(|(index, _)| index).take(MAX_HANDLING_CALLS)
}

/// Returns whether a call repeats a read that its stage has often made since the last change.
fn is_poll(logged: &LoggedCall, earlier: &[LoggedCall]) -> bool {
    let reads = earlier.iter().rev().take_while(|other| other.stage == logged.stage && only_reads(&other.call));
    let mut equal = reads.filter(|other| other.call.kind == logged.call.kind && other.call.path == logged.call.path);
    equal.nth(MAX_EQUAL_READS).is_some()
}

const MAX_HANDLING_CALLS: usize = 3;
const MAX_EQUAL_READS: usize = 16;
