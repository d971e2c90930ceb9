//! Finds out whether wrong data needs its losses and other faults, by repeating its actions and crashes without them.
//!
//! Otherwise a cause such as "`Put` and a restart" would also accept a missing sync or an ignored error. The crashes are
//! also moved between the actions, or else it would accept an action that is not atomic.

use super::causes::{cause_of_error, causes};
use super::failure::{Crash, Failure};
use super::host::{Boot, Recording};
use super::recorder::Place;
use super::search::{Search, Stop, allowed};
use proofmark_engine::internal::link::{Stage, Start};
use std::sync::Arc;

/// The time of a repeated crash.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Moment {
    Unchanged,
    /// Before the action that the crash or a failed call has hit.
    Earlier,
    /// After that action.
    Later,
}

impl Search<'_> {
    /// Returns the [`causes`] of a failure, and those of the same wrong value after crashes that lose nothing.
    pub(super) fn all_causes(&self, failure: &Failure) -> Vec<String> {
        let mut all = causes(failure);
        if all.is_empty() || failure.has_only_restarts() || cause_of_error(failure).is_some() {
            return all;
        }

        // A limit must not turn a known failure into a new one.
        let search = Self { deadline: None, memory_limit: None, ..self.restarted() };
        for moment in [Moment::Unchanged, Moment::Earlier, Moment::Later] {
            if moment == Moment::Unchanged && failure.is_lossless() {
                continue;
            }
            if let Err(Stop::Failed(lossless)) = search.repeat_without_losses(failure, moment)
                && lossless.symptom().summary == failure.symptom().summary
            {
                all.extend(causes(&lossless));
            }
        }
        all
    }

    fn repeat_without_losses(&self, failure: &Failure, moment: Moment) -> Result<(), Stop> {
        let mut previous = None;
        for crash in &failure.crashes {
            let recording = self.repeat_incarnation(&crash.recording, crash.point().stage, previous)?;
            let Some(point) = point_at(moment, crash, &recording) else { return Ok(()) };
            if allowed(&recording, point).is_none() {
                return Ok(());
            }
            previous = Some(Crash::lossless(&recording, point, crash.next));
        }
        self.repeat_incarnation(&failure.last, failure.failed_stage(), previous).map(drop)
    }

    /// Repeats the actions up to a stage without faults, after a crash that has lost nothing or on an empty disk.
    fn repeat_incarnation(
        &self,
        original: &Arc<Recording>,
        last_stage: usize,
        origin: Option<Crash>,
    ) -> Result<Arc<Recording>, Stop> {
        let mut trial = original.trial.clone();
        let has_fault = trial.options.fault.is_some() || trial.options.overtaking.is_some() || trial.incarnation.pauses;
        if origin.is_none() && !has_fault {
            return Ok(Arc::clone(original));
        }

        trial.options.fault = None;
        trial.options.overtaking = None;
        trial.incarnation.pauses = false;
        trial.incarnation.random_steps = 0;
        trial.incarnation.keeps_working = false;
        trial.incarnation.actions = original.actions_until(last_stage);
        if let Some(crash) = &origin {
            let states = allowed(&crash.recording, crash.point).expect("the model says what the crash may leave");
            let point = crash.point();
            trial.incarnation.start = Start::Reopen(Arc::clone(states));
            trial.disk = Some(Arc::new(crash.disk.after_crash(&crash.space, &crash.space.nothing_lost())));
            trial.boot = Boot { set_back_ms: 0, ..crash.recording.trial.boot.after_crash(point.clock_ms) };
        }
        trial.origin = origin;
        self.record(&trial)
    }
}

/// Returns the point at which a repeated incarnation crashes. Nothing is earlier than the opening.
fn point_at(moment: Moment, crash: &Crash, repeated: &Recording) -> Option<usize> {
    let same = corresponding_point(crash, repeated)?;
    let points = &repeated.log.points;
    let failed_stage = crash.recording.failed_call().map(|call| crash.recording.log.calls[call].stage);
    let in_failed_action = failed_stage.and_then(|stage| points.iter().position(|point| point.stage >= stage));
    let first_fault = in_failed_action.map_or(same, |point| point.min(same));

    let is_idle = |&point: &usize| points[point].place == Place::Idle;
    let later = (first_fault..points.len()).find(is_idle);
    match moment {
        Moment::Unchanged => Some(same),
        Moment::Earlier => (0..=first_fault).rfind(is_idle).or(later),
        Moment::Later => later,
    }
}

/// Returns the point of a repeated incarnation that has the same stage as a crash, and the same position in that.
fn corresponding_point(crash: &Crash, repeated: &Recording) -> Option<usize> {
    let log = &crash.recording.log;
    let point = crash.point();
    let pauses = log.stages[..=point.stage].iter().filter(|stage| **stage == Stage::Pause).count();
    let stage = point.stage - pauses;

    let points = &repeated.log.points;
    let last = points.iter().rposition(|other| other.stage <= stage)?;
    if point.place == Place::Idle || log.stages[point.stage] == Stage::Pause {
        return Some(last);
    }
    let first = points.iter().position(|other| other.stage == stage)?;
    let position = log.points[..crash.point].iter().filter(|other| other.stage == point.stage).count();
    Some(last.min(first + position))
}
