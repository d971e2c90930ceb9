//! The faults and the causes that crash points add to a saved failure.
//!
//! If the test no longer injects one of those faults, the pin is reported as stale instead of passing. The causes let
//! `PROOFMARK_PIN` reproduce this failure, and not another one with the same actions.

use super::failure::Failure;
use super::faults::{Fault, Faults, KINDS, PARTS};
use super::shrink::{FLAKY, Shrunk};
use proofmark_check::counterexample_file::{CrashRun, Saved};
use proofmark_engine::internal::environment::Pin;
use proofmark_engine::internal::link::{Divergence, Link, test};
use proofmark_scenario::FaultKind;

/// Adds the run of a failure to the contents of its file, with sentences that tell a reader the same.
pub(super) fn add_run(divergence: &mut Divergence, shrunk: &Shrunk, causes: Vec<String>) {
    let faults: Vec<_> = needed_faults(&shrunk.failure).into_iter().map(name).collect();
    divergence.needs = faults.iter().map(|fault| need_line(fault)).collect();
    if shrunk.is_flaky() {
        divergence.needs.push(FLAKY.to_owned());
    }
    divergence.needs.extend(causes.iter().map(|cause| format!("Its cause is {cause:?}.")));

    divergence.run.is_flaky = shrunk.is_flaky();
    divergence.run.crash_points = Some(CrashRun { faults, causes });
}

/// Returns the optional faults of a failure.
fn needed_faults(failure: &Failure) -> Vec<Fault> {
    let mut kinds = Vec::new();
    for recording in failure.recordings() {
        let (Some(fault), Some(_)) = (recording.trial.options.fault, recording.failed_call()) else { continue };
        kinds.push(fault.kind);
        if fault.second_call.is_some() {
            kinds.push(FaultKind::FailingDisk);
        }
    }
    if failure.crashes.iter().any(|crash| crash.state.is_none()) {
        kinds.push(FaultKind::Kill);
    }
    if failure.has_slow_call() {
        kinds.push(FaultKind::SlowDisk);
    }
    if failure.has_clock_jump() {
        kinds.push(FaultKind::WallClockJump);
    }
    if failure.has_pause() {
        kinds.push(FaultKind::PauseClient);
    }

    let mut faults: Vec<_> = kinds.into_iter().map(Fault::Kind).chain(failure.parts_of_faults()).collect();
    faults.dedup();
    faults
}

/// Returns the causes of a saved failure. Older files have none.
pub(super) fn causes(pin: &Pin) -> Vec<String> {
    pin.saved.run.crash_points.as_ref().map_or_default(|run| run.causes.clone())
}

/// The failure that `PROOFMARK_PIN` names.
pub(super) struct Given {
    pub(super) pin: Pin,
}

impl Given {
    /// Returns `None` unless this test can take all steps of the pin, and injects its faults.
    pub(super) fn new(pin: Pin, link: &Link, faults: &Faults) -> Option<Self> {
        let misfit = match link.replay(&pin.saved, &()) {
            Ok(replay) => test::misfit(&replay).map(str::to_owned),
            Err(reason) => Some(reason),
        };
        if let Some(reason) = misfit.or_else(|| unmet_need(&pin.saved, faults)) {
            pin.does_not_fit(&reason);
            return None;
        }
        Some(Self { pin })
    }

    /// Returns whether the test ends, now that the pin has passed with its faults.
    pub(super) fn ends_test(&self) -> bool {
        if self.pin.saved.run.is_flaky {
            self.pin.did_not_recur();
            return false;
        }
        self.pin.passes()
    }
}

/// Returns the reason why one of the pins tests nothing, and advice.
pub(super) fn find_stale(link: &Link, faults: &Faults) -> Option<String> {
    link.pins().find_map(|(file, saved)| {
        let need = unmet_need(&saved, faults)?;
        Some(format!("the pin {} tests nothing. {need}\n{ADVICE}", file.display()))
    })
}

/// Returns a sentence about a fault that a saved failure needs, and that the test does not inject.
fn unmet_need(saved: &Saved, faults: &Faults) -> Option<String> {
    let needed = &saved.run.crash_points.as_ref()?.faults;
    let all = KINDS.map(Fault::Kind).into_iter().chain(PARTS);
    let missing = all.filter(|&fault| !faults.includes(fault)).map(name).find(|fault| needed.contains(fault))?;
    Some(need_line(&missing))
}

/// Returns the name of a fault. Pins store it, so it must not change.
fn name(fault: Fault) -> String {
    match fault {
        Fault::Kind(kind) => format!("{kind:?}"),
        part => format!("{part:?}"),
    }
}

fn need_line(fault: &str) -> String {
    format!("It needs the fault `{fault}`.")
}

const ADVICE: &str = "Inject its faults again, with a shorter list in `without`, or remove the pin.";
