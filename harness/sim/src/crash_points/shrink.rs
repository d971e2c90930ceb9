//! Shrinks a failure: first its actions, and then what each crash loses.

use super::causes::{cause_of_error, causes};
use super::failure::Failure;
use super::passes::Pass;
use super::recorder::FIRST_ACTION;
use super::search::{Search, Stop};
use proofmark_check::shrink::{self, Attempt, Schedule};
use proofmark_engine::internal::link::{Path, Rule};
use std::time::Instant;

pub(super) struct Shrunk {
    pub(super) failure: Failure,
    /// Whether the crash points before its first crash have passed, each with a sample of its own.
    pub(super) is_earliest: bool,
    /// Whether it has failed again on the same files.
    pub(super) is_repeatable: bool,
    /// Sentences about its shrinking and its repetition.
    pub(super) remarks: Vec<&'static str>,
}

/// Shrinks a failure, and leaves the search without a deadline.
pub(super) fn shrink(search: &mut Search<'_>, failure: Failure) -> Shrunk {
    let mut shrunk = Shrunk { failure, is_earliest: false, is_repeatable: false, remarks: Vec::new() };
    search.deadline = None;
    // Each hang takes long, and leaves a thread behind.
    if shrunk.failure.symptom().rule == Rule::NoHang {
        return shrunk;
    }
    if search.record(&shrunk.failure.last.trial).is_ok() {
        shrunk.remarks.push(FLAKY);
        return shrunk;
    }
    shrunk.is_repeatable = true;

    // In a search by rounds, a costly pass may be the first to meet what a single crash shows.
    let needs_one_crash = shrunk.failure.crashes.len() == 1 && shrunk.failure.has_only_crashes();
    if needs_one_crash && shrunk.failure.failed_stage() < FIRST_ACTION && search.pass != Pass::CleanRestarts {
        search.pass = Pass::Crashes;
    }

    start_part(search);
    let mut has_finished = shrunk.delete_actions(search);
    if search.is_in_rounds && shrunk.try_single_crash(search) {
        start_part(search);
        has_finished = shrunk.delete_actions(search);
    }
    if !has_finished {
        shrunk.remarks.push("Shrinking was cut short, so fewer actions may fail too.");
    }

    start_part(search);
    if matches!(search.pass, Pass::Crashes | Pass::LaterSteps) && shrunk.failure.has_fault() {
        search.samples_each_point = true;
        let result = search.record_path(&shrunk.failure.path()).and_then(|run| search.try_run(&run, 0));
        if let Err(Stop::Failed(earliest)) = result {
            shrunk.failure = earliest;
            shrunk.is_earliest = true;
        }
    }

    start_part(search);
    let mut index = 0;
    while index < shrunk.failure.crashes.len() {
        while shrunk.lose_less(search, index) {}
        index += 1;
    }
    search.samples_each_point = false;
    search.deadline = None;
    shrunk
}

/// Sets the deadline for one part of the shrinking.
pub(super) fn start_part(search: &mut Search<'_>) {
    search.deadline = Some(Instant::now() + search.time_to_shrink);
}

impl Shrunk {
    /// Returns whether it has passed when it was repeated. A hang is never repeated.
    pub(super) fn is_flaky(&self) -> bool {
        !self.is_repeatable && self.failure.symptom().rule != Rule::NoHang
    }

    /// Deletes actions while a fault in the last one, or in the drop, still fails. Returns whether it has finished.
    fn delete_actions(&mut self, search: &Search<'_>) -> bool {
        let mut actions = self.failure.path().actions;
        shrink::shrink(&mut actions, Schedule::FromHalves, |actions| {
            let path = Path { actions, ..self.failure.path() };
            // A failure that needs no fault must not be replaced by one that does.
            let result = if self.failure.has_fault() {
                search.try_last_action(&path)
            } else {
                search.record_path(&path).map(drop)
            };
            match result {
                Err(Stop::Failed(failure)) if self.is_like(&failure) && !is_reported(search, &failure) => {
                    self.failure = failure;
                    Attempt::Fails(self.failure.path().actions)
                }
                Ok(()) | Err(Stop::Failed(_)) => Attempt::Passes,
                Err(Stop::Timeout | Stop::Incomplete(_)) => Attempt::Stop,
            }
        })
    }

    /// Replaces the failure by one of a single crash in the same actions, if that shares a cause. Returns whether it has.
    fn try_single_crash(&mut self, search: &mut Search<'_>) -> bool {
        let pass = search.pass;
        if self.failure.crashes.is_empty() || matches!(pass, Pass::CleanRestarts | Pass::Crashes) {
            return false;
        }

        // The bug may be in the steps after the first fault. But a pin cannot mix listed and generated actions.
        let path = if search.link.has_generator() { self.failure.path() } else { self.failure.joined_path() };
        start_part(search);
        search.pass = Pass::Crashes;
        if let Err(Stop::Failed(single)) = search.record_path(&path).and_then(|run| search.try_run(&run, 0)) {
            let own_causes = search.all_causes(&self.failure);
            if causes(&single).iter().any(|cause| own_causes.contains(cause)) {
                self.failure = single;
                return true;
            }
        }
        search.pass = pass;
        false
    }

    /// Lets one of the crashes lose less if that still fails, and returns whether it does.
    fn lose_less(&mut self, search: &Search<'_>, index: usize) -> bool {
        let crash = self.failure.crashes[index].clone();
        let Some(state) = &crash.state else { return false };
        if !search.options.faults.includes(proofmark_scenario::FaultKind::TornWrite) {
            return false;
        }

        for smaller in crash.space.smaller(state) {
            match search.try_crash(&crash.with(Some(smaller), crash.next)) {
                Err(Stop::Failed(failure)) if self.is_like(&failure) => {
                    self.failure = failure;
                    return true;
                }
                Ok(()) | Err(Stop::Failed(_)) => {}
                Err(Stop::Timeout | Stop::Incomplete(_)) => break,
            }
        }
        false
    }

    fn is_like(&self, other: &Failure) -> bool {
        self.failure.symptom().rule == other.symptom().rule
    }
}

/// Returns whether a failure is the error of the long walk, which has no fault and so passes the search's filter.
fn is_reported(search: &Search<'_>, failure: &Failure) -> bool {
    !failure.has_fault() && search.filter.has_reported(failure, cause_of_error(failure).as_slice())
}

pub(super) const FLAKY: &str = "It did not fail again on the same files. If instances of the code share a `static`, \
                                such as a table of open paths, set `threads(1)`.";
