//! Deletes the calls and the decisions that a failure does not need, and adds the switches of threads and the output.

use crate::coverage::has_interleaved;
use crate::explorer::{Purpose, RaceCheck};
use crate::failure::{Failure, Kind};
use crate::protocol::{Job, Report};
use crate::scenario::Scenario;
use crate::schedule::Schedule;
use crate::test::Test;
use proofmark_check::shrink::{self, Attempt, shrink};

pub(crate) struct Shrinker<'a> {
    pub test: &'a Test,
    /// A job without scenarios.
    pub job: Job,
    /// Runs a job with one scenario in a child process.
    pub run: &'a dyn Fn(&Job) -> Report,
}

impl Shrinker<'_> {
    /// Returns the smallest scenario that has the failure, and its report.
    pub(crate) fn explain(&self, scenario: &Scenario, failure: Failure) -> (Scenario, Failure) {
        let capabilities = self.test.capabilities();
        let kind = failure.kind;
        let (mut smallest, mut failure) = self.delete_calls(scenario, failure);
        if capabilities.has_schedules {
            failure = self.find_shorter_schedule(&smallest, failure);
            failure = self.delete_decisions(&smallest, failure);
            smallest.schedule.clone_from(&failure.schedule);
        } else {
            failure = self.record(self.job_of(&smallest), failure);
        }
        if kind == Kind::Race && capabilities.race_check == RaceCheck::Cells && self.is_never_interrupted(&smallest) {
            failure.text += "\nloom sees no synchronisation between these calls at all, so this may be a false alarm. ";
            failure.text += self.test.explorer.remedy;
        }
        (smallest, failure)
    }

    fn delete_calls(&self, scenario: &Scenario, mut failure: Failure) -> (Scenario, Failure) {
        let original = failure.clone();
        let mut smallest = scenario.clone();
        let mut calls: Vec<_> = (0..scenario.steps().count()).collect();
        shrink(&mut calls, shrink::Schedule::FromHalves, |calls| {
            // The schedule still fits if only calls outside the threads, or at their ends, are gone.
            let smaller = Scenario { schedule: failure.schedule.clone(), ..scenario.only(&calls) };
            let Some(found) = self.repeat(&self.job_of(&smaller), &original) else { return Attempt::Passes };
            smallest = smaller;
            failure = found;
            Attempt::Fails(calls)
        });
        (smallest, failure)
    }

    /// Searches a scenario as long as a pin. The decisions of a random run depend on each other, and so shrink badly.
    fn find_shorter_schedule(&self, scenario: &Scenario, failure: Failure) -> Failure {
        let length = |failure: &Failure| failure.schedule.as_ref().map_or(0, |schedule| schedule.decisions.len());
        if length(&failure) <= SHORT_SCHEDULE {
            return failure;
        }
        let job = Job { purpose: Purpose::Pin, ..self.job_of(&Scenario { schedule: None, ..scenario.clone() }) };
        self.repeat(&job, &failure).filter(|found| length(found) < length(&failure)).unwrap_or(failure)
    }

    /// Shrinks the schedule of a failure, and traces the result.
    fn delete_decisions(&self, scenario: &Scenario, mut failure: Failure) -> Failure {
        let Some(Schedule { mut decisions }) = failure.schedule.clone() else {
            return self.record(self.job_of(scenario), failure);
        };
        let replay = |decisions: &[_]| {
            let schedule = Some(Schedule { decisions: decisions.to_vec() });
            Job { purpose: Purpose::Replay, ..self.job_of(&Scenario { schedule, ..scenario.clone() }) }
        };
        let found = match (self.run)(&replay(&decisions)).failure {
            Some(found) if found.kind == failure.kind => found,
            Some(Failure { kind: Kind::Incomplete, .. }) => return failure,
            _ => {
                failure.text += "\nThe schedule does not repeat this failure in a new process. The code also \
                                 depends on something else, such as statics, addresses or thread IDs.";
                return failure;
            }
        };

        failure = found;
        shrink(&mut decisions, shrink::Schedule::FromHalves, |decisions| {
            let Some(found) = self.repeat(&replay(&decisions), &failure) else { return Attempt::Passes };
            failure = found;
            Attempt::Fails(decisions)
        });
        self.record(replay(&decisions), failure)
    }

    /// Repeats a failure for its output, and for its switches if the explorer can trace them.
    fn record(&self, job: Job, failure: Failure) -> Failure {
        let job = Job { traced: failure.evidence.execution, records_output: true, ..job };
        self.repeat(&job, &failure).unwrap_or(failure)
    }

    /// Returns the failure of a job, if it is like the original one.
    fn repeat(&self, job: &Job, original: &Failure) -> Option<Failure> {
        let failure = (self.run)(job).failure?;
        // A search that goes on reports several panics, and each must keep its place.
        let is_other_panic = self.test.capabilities().continues_after_bugs
            && failure.kind == Kind::Panic
            && failure.causes != original.causes;
        let is_alike = (failure.kind == original.kind && !is_other_panic) || failure.kind == Kind::Unmodelled;
        is_alike.then_some(failure)
    }

    /// Returns whether a scenario passes apart from races on values, and threads never switch inside its calls.
    fn is_never_interrupted(&self, scenario: &Scenario) -> bool {
        let report = (self.run)(&Job { ignores_races: true, ..self.job_of(scenario) });
        report.failure.is_none() && report.skipped.is_none() && !has_interleaved(&[report])
    }

    fn job_of(&self, scenario: &Scenario) -> Job {
        Job { scenarios: vec![scenario.clone()], ..self.job.clone() }
    }
}

const SHORT_SCHEDULE: usize = 4;
