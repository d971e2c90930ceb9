//! The lines that crash points add to the explanation in a saved failure.
//!
//! One kind of line names an optional fault that the failure needs. If the test no longer injects that fault, the pin
//! is reported as stale instead of passing. The other kind names the failure's cause, so that `PROOFMARK_PIN`
//! reproduces this failure and not another one with the same actions.
//!
//! Pins are matched against the text of these lines, so it must not change.

use super::failure::Failure;
use super::faults::{Fault, Faults, KINDS, PARTS};
use super::shrink::FLAKY;
use proofmark_engine::internal::environment::Pin;
use proofmark_engine::internal::link::{Link, Replay, test};
use proofmark_scenario::FaultKind;

/// Returns the lines about the faults.
pub(super) fn needs(failure: &Failure) -> Vec<String> {
    let mut lines = Vec::new();
    for recording in failure.recordings() {
        let (Some(fault), Some(_)) = (recording.trial.options.fault, recording.failed_call()) else { continue };
        lines.push(need_line(fault.kind));
        if fault.second_call.is_some() {
            lines.push(need_line(FaultKind::FailingDisk));
        }
    }
    if failure.crashes.iter().any(|crash| crash.state.is_none()) {
        lines.push(need_line(FaultKind::Kill));
    }
    if failure.has_slow_call() {
        lines.push(need_line(FaultKind::SlowDisk));
    }
    if failure.has_clock_jump() {
        lines.push(need_line(FaultKind::WallClockJump));
    }
    if failure.has_pause() {
        lines.push(need_line(FaultKind::PauseClient));
    }
    lines.extend(failure.parts_of_faults().into_iter().map(need_line));
    lines.dedup();
    lines
}

pub(super) fn cause_line(cause: &str) -> String {
    format!("{CAUSE}{cause:?}.")
}

/// Returns the lines about the cause of a saved failure. Older files have none.
pub(super) fn cause_lines(pin: &Pin) -> Vec<String> {
    let lines = pin.saved.explanation.iter().flat_map(|text| text.lines());
    lines.filter(|line| line.starts_with(CAUSE)).map(str::to_owned).collect()
}

/// The failure that `PROOFMARK_PIN` names.
pub(super) struct Given {
    pub(super) pin: Pin,
    was_flaky: bool,
}

impl Given {
    /// Returns `None` unless this test can take all steps of the pin, and injects its faults.
    pub(super) fn new(pin: Pin, link: &Link, faults: &Faults) -> Option<Self> {
        let replay = link.replay(&pin.saved, &());
        let misfit = match &replay {
            Ok(replay) => test::misfit(replay).map(str::to_owned),
            Err(reason) => Some(reason.clone()),
        };
        let explanation = pin.saved.explanation.as_deref().unwrap_or_default();
        if let Some(reason) = misfit.or_else(|| unmet_need(explanation, faults)) {
            pin.does_not_fit(&reason);
            return None;
        }
        let was_flaky = explanation.contains(FLAKY) || matches!(replay, Ok(Replay::Passes { was_flaky: true, .. }));
        Some(Self { pin, was_flaky })
    }

    /// Returns whether the test ends, now that the pin has passed with its faults.
    pub(super) fn ends_test(&self) -> bool {
        if self.was_flaky {
            self.pin.did_not_recur();
            return false;
        }
        self.pin.passes()
    }
}

/// Returns the reason why one of the pins tests nothing, and advice.
pub(super) fn find_stale(link: &Link, faults: &Faults) -> Option<String> {
    link.pin_explanations().find_map(|(file, explanation)| {
        let need = unmet_need(&explanation, faults)?;
        Some(format!("the pin {} tests nothing. {need}\n{ADVICE}", file.display()))
    })
}

/// Returns the line of an explanation that names a fault which the test does not inject.
fn unmet_need(explanation: &str, faults: &Faults) -> Option<String> {
    let all = KINDS.map(Fault::Kind).into_iter().chain(PARTS);
    all.filter(|&fault| !faults.includes(fault)).map(need_line).find(|need| explanation.contains(need))
}

fn need_line(fault: impl Into<Fault>) -> String {
    match fault.into() {
        Fault::Kind(kind) => format!("It needs the fault `{kind:?}`."),
        part => format!("It needs the fault `{part:?}`."),
    }
}

const CAUSE: &str = "Its cause is ";
const ADVICE: &str = "Inject its faults again, with a shorter list in `without`, or remove the pin.";
