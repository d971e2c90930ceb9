//! A failure: incarnations that each end in a crash, and a last one that fails.

use super::faults::{Fault, PARTS};
use super::host::Recording;
use super::recorder::{Chance, Place, Point};
use crate::kernel::fs::disk::{Disk, Loss};
use proofmark_check::AnyAction;
use proofmark_engine::internal::link::{Path, Rule, Stage, Start, Symptom};
use proofmark_scenario::disk::{CrashStates, FileOutcome, Lost, SECTOR, State};
use std::iter;
use std::sync::Arc;

pub(super) struct Failure {
    /// The crashes, in their order.
    pub(super) crashes: Vec<Crash>,
    /// The incarnation that has a symptom.
    pub(super) last: Arc<Recording>,
}

/// The end of an incarnation at one of its crash points.
#[derive(Clone)]
pub(super) struct Crash {
    pub(super) recording: Arc<Recording>,
    /// The index of the point.
    pub(super) point: usize,
    /// The disk at that point, and the states that a crash may leave of it.
    pub(super) disk: Arc<Disk>,
    pub(super) space: Arc<CrashStates>,
    /// The state of the disk afterwards. It is `None` if only the process is killed, which leaves its changes unsynced.
    pub(super) state: Option<State>,
    pub(super) next: Next,
}

/// The test of the incarnation that follows a crash. Each begins with a comparison of the recovered code.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Next {
    /// Nothing else.
    Compare,
    /// A few steps, and crashes in and after them.
    KeepWorking(Depth),
    /// The interrupted action again, which changes nothing in the model, and a crash after it.
    Retry,
    /// The same for an action that changes the model's state.
    RetryChange,
    /// A crash at each point of the recovery.
    CrashAgain(Depth),
    /// A run for each chance to overtake a thread before the first action.
    Overtake,
    /// A failure of each call of the recovery.
    FailCalls,
    /// A failure of each call of `reopen`, which may have to repair what an interrupted action has left.
    FailRepair,
}

/// The number of second crashes that follow a first one.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Depth {
    /// Many, after a first crash that loses all or nothing.
    Thorough,
    /// A few, after any other. Those are many, and most lead to the same calls in the recovery.
    Brief,
}

impl Next {
    pub(super) fn brief(self) -> Self {
        match self {
            Self::KeepWorking(_) => Self::KeepWorking(Depth::Brief),
            Self::CrashAgain(_) => Self::CrashAgain(Depth::Brief),
            Self::Compare | Self::Retry | Self::RetryChange | Self::Overtake | Self::FailCalls | Self::FailRepair => {
                self
            }
        }
    }
}

impl Failure {
    /// Returns the failure of an incarnation, with the crashes that have led to it.
    pub(super) fn new(last: Arc<Recording>) -> Self {
        let earlier = iter::successors(last.trial.origin.as_ref(), |crash| crash.recording.trial.origin.as_ref());
        let mut crashes: Vec<_> = earlier.cloned().collect();
        crashes.reverse();
        Self { crashes, last }
    }

    pub(super) fn symptom(&self) -> &Symptom {
        &self.last.ended.symptom.as_ref().expect("the last incarnation has failed").1
    }

    /// Returns the index of the last incarnation's stage that has failed.
    pub(super) fn failed_stage(&self) -> usize {
        self.last.ended.symptom.as_ref().map_or(0, |(stage, _)| *stage)
    }

    /// Returns whether it has a crash, a restart or any other fault.
    pub(super) fn has_fault(&self) -> bool {
        !self.crashes.is_empty() || !self.has_only_crashes()
    }

    /// Returns whether it needs no fault: the code was dropped, and opened again on intact files.
    pub(super) fn is_clean_restart(&self) -> bool {
        let [crash] = &self.crashes[..] else { return false };
        crash.point + 1 == crash.recording.log.points.len() && crash.losses().is_empty() && self.has_only_crashes()
    }

    /// Returns whether its only faults are crashes that lose nothing.
    pub(super) fn is_lossless(&self) -> bool {
        self.has_only_crashes() && self.crashes.iter().all(|crash| crash.losses().is_empty())
    }

    /// Returns whether its only faults are crashes that lose nothing, and interrupt nothing.
    pub(super) fn has_only_restarts(&self) -> bool {
        self.is_lossless() && self.crashes.iter().all(|crash| crash.point().place == Place::Idle)
    }

    pub(super) fn has_only_crashes(&self) -> bool {
        !self.has_failed_call() && self.overtaking().is_none() && !self.has_clock_jump() && !self.has_pause()
    }

    /// Returns the call at which a thread was overtaken.
    pub(super) fn overtaking(&self) -> Option<&Chance> {
        self.recordings().find_map(|recording| recording.overtaking())
    }

    /// Returns whether the wall clock was set back in the first crash.
    pub(super) fn has_clock_jump(&self) -> bool {
        self.last.trial.boot.set_back_ms > 0
    }

    pub(super) fn has_pause(&self) -> bool {
        self.recordings().any(|recording| recording.trial.incarnation.pauses)
    }

    /// Returns whether a value is wrong in the same process that has returned an injected error.
    pub(super) fn differs_after_error(&self) -> bool {
        self.symptom().rule == Rule::Agreement && !self.last.ended.errors.is_empty()
    }

    pub(super) fn has_slow_call(&self) -> bool {
        self.recordings().any(|recording| recording.log.has_slow_call)
    }

    pub(super) fn has_failed_call(&self) -> bool {
        self.recordings().any(|recording| recording.failed_call().is_some())
    }

    /// Returns those of the [`PARTS`] that it has.
    pub(super) fn parts_of_faults(&self) -> Vec<Fault> {
        let mut faults = Vec::new();
        for (index, recording) in self.recordings().enumerate() {
            let made = self.crashes.get(index).map_or(usize::MAX, |crash| crash.point().calls);
            let second_call = recording.trial.options.fault.and_then(|fault| fault.second_call);
            for (call, logged) in recording.log.calls.iter().enumerate().take(made) {
                if logged.fault.is_some() {
                    faults.push(Fault::of_failing(&logged.call));
                }
                if second_call == Some(call) {
                    faults.push(Fault::SecondFailedCall);
                }
            }
        }
        if self.crashes.iter().any(|crash| crash.next == Next::RetryChange) {
            faults.push(Fault::RetryAfterKill);
        }
        if self.settling_action().is_some() {
            faults.push(Fault::RetryOrUndoAfterError);
        }
        PARTS.into_iter().filter(|part| faults.contains(part)).collect()
    }

    /// Returns the stage of an action that has repeated or undone a failed one, if a later crash has left wrong data.
    pub(super) fn settling_action(&self) -> Option<(&Recording, usize)> {
        if self.symptom().rule != Rule::Agreement {
            return None;
        }
        self.crashes.iter().find_map(|crash| {
            // An action that has synced something has not skipped its work, so the loss has another cause.
            let stage = crash.recording.unsynced_settling().find(|&stage| stage < crash.point().stage)?;
            Some((&*crash.recording, stage))
        })
    }

    pub(super) fn recordings(&self) -> impl Iterator<Item = &Arc<Recording>> {
        self.crashes.iter().map(|crash| &crash.recording).chain([&self.last])
    }

    /// Returns the requests of the first incarnation, up to the one with the first fault.
    pub(super) fn path(&self) -> Path {
        let (first, stage) = match self.crashes.first() {
            Some(crash) => (&crash.recording, crash.point().stage),
            None => (&self.last, self.failed_stage()),
        };
        let Start::Create(initial) = &first.trial.incarnation.start else {
            unreachable!("the first incarnation creates the code")
        };
        let stage = first.failed_call().map_or(stage, |call| first.log.calls[call].stage);
        let stage = first.log.stages.iter().take(stage).position(|it| *it == Stage::Pause).unwrap_or(stage);
        Path { initial: initial.clone(), actions: first.actions_until(stage), is_pinned: false }
    }

    /// Returns the requests of all incarnations as one run.
    pub(super) fn joined_path(&self) -> Path {
        let before_crashes = self.crashes.iter().flat_map(|crash| crash.recording.actions_until(crash.point().stage));
        let actions = before_crashes.chain(self.last.actions_until(self.failed_stage())).collect();
        Path { actions, ..self.path() }
    }
}

impl Crash {
    /// Returns the crash at a point that loses nothing.
    pub(super) fn lossless(recording: &Arc<Recording>, point: usize, next: Next) -> Self {
        let disk = Arc::new(recording.log.points[point].disk().restore());
        let space = Arc::new(disk.crash_states());
        let state = Some(space.nothing_lost());
        Self { recording: Arc::clone(recording), point, disk, space, state, next }
    }

    /// Returns another crash at the same point.
    pub(super) fn with(&self, state: Option<State>, next: Next) -> Self {
        let Self { recording, point, disk, space, .. } = self;
        let recording = Arc::clone(recording);
        Self { recording, point: *point, disk: Arc::clone(disk), space: Arc::clone(space), state, next }
    }

    pub(super) fn point(&self) -> &Point {
        &self.recording.log.points[self.point]
    }

    /// Returns whether the code has aborted or exited at this point.
    pub(super) fn follows_death(&self) -> bool {
        self.recording.log.has_died && self.point + 1 == self.recording.log.points.len()
    }

    pub(super) fn losses(&self) -> Vec<Loss> {
        self.state.as_ref().map_or_else(Vec::new, |state| self.disk.losses(&self.space, state))
    }

    /// Returns whether it keeps only a part of what a write has put into one sector, as when the file ends there.
    pub(super) fn tears_sector(&self) -> bool {
        let Some(state) = &self.state else { return false };
        if self.space.tears_sector(state) {
            return true;
        }

        let losses = self.space.losses(state);
        let ends_in_write = |file: &FileOutcome| {
            losses.iter().filter(|loss| loss.file == file.file && !loss.is_whole).any(|loss| {
                matches!(&loss.what, Lost::Bytes(ranges) if ranges.iter().any(|range| range.start == file.length))
            })
        };
        self.space.outcome(state).files.iter().any(|file| !file.length.is_multiple_of(SECTOR) && ends_in_write(file))
    }

    /// Returns the index of the call that has made a lost change, unless an earlier incarnation has made it.
    pub(super) fn call_of(&self, loss: &Loss) -> Option<usize> {
        let calls = &self.recording.log.calls[..self.point().calls];
        calls.partition_point(|call| call.stamp_before < loss.stamp).checked_sub(1)
    }
}

impl Recording {
    /// Returns the actions up to and including a stage.
    pub(super) fn actions_until(&self, stage: usize) -> Vec<AnyAction> {
        let action = |stage: &Stage| if let Stage::Perform(action) = stage { Some(action.clone()) } else { None };
        self.log.stages.iter().take(stage.saturating_add(1)).filter_map(action).collect()
    }

    /// Returns the call at which a thread was overtaken.
    pub(super) fn overtaking(&self) -> Option<&Chance> {
        self.log.chances.get(self.trial.options.overtaking?)
    }

    /// Returns the index of the first call with a fault.
    pub(super) fn failed_call(&self) -> Option<usize> {
        self.log.calls.iter().position(|call| call.fault.is_some())
    }
}
