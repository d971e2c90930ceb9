//! The lines that crash points add to the explanation in a saved failure.
//!
//! Those about the optional faults that it has needed keep a pin from passing only because the test no longer injects
//! them. Those about its cause let `PROOFMARK_PIN` repeat this failure, and not another one in the same actions.

use super::failure::{Crash, Failure, Next};
use super::faults::{Faults, KINDS, is_lookup};
use crate::kernel::fs::call::CallKind;
use proofmark_engine::internal::environment::{Environment, Pin};
use proofmark_engine::internal::link::{KIND, Link, Replay};
use proofmark_engine::internal::search::name_in_files;
use proofmark_scenario::FaultKind;

/// Returns the lines about the faults.
pub(super) fn needs(failure: &Failure) -> Vec<String> {
    let mut lines = Vec::new();
    for recording in failure.recordings() {
        let (Some(fault), Some(call)) = (recording.trial.options.fault, recording.failed_call()) else { continue };
        lines.push(needs_kind(fault.kind));
        if fault.second_call.is_some() {
            lines.push(needs_kind(FaultKind::FailingDisk));
        }
        if fault.second_call.is_some() || is_lookup(&recording.log.calls[call].call) {
            lines.push(NEEDS_RARE.to_owned());
        }
    }
    let is_rare = |crash: &Crash| matches!(crash.next, Next::FailRepair | Next::RetryChange);
    if failure.differs_after_error() || failure.crashes.iter().any(|it| is_rare(it) || loses_synced_directory(it)) {
        lines.push(NEEDS_RARE.to_owned());
    }
    if failure.crashes.iter().any(|crash| crash.state.is_none()) {
        lines.push(needs_kind(FaultKind::Kill));
    }
    if failure.has_slow_call() {
        lines.push(needs_kind(FaultKind::SlowDisk));
    }
    if failure.has_clock_jump() {
        lines.push(needs_kind(FaultKind::WallClockJump));
    }
    if failure.has_pause() {
        lines.push(needs_kind(FaultKind::PauseClient));
    }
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

/// Returns the failure that `PROOFMARK_PIN` names, if this test can take its steps and injects its faults.
pub(super) fn given(environment: &Environment, link: &Link, faults: &Faults) -> Option<Pin> {
    let pin = environment.pin_if(|saved| saved.kind == KIND && saved.model == name_in_files(&link.name))?;
    let misfit = match link.replay(&pin.saved, &()) {
        Ok(Replay::Stale(reason)) | Err(reason) => Some(reason),
        Ok(_) => unmet_need(pin.saved.explanation.as_deref().unwrap_or_default(), faults),
    };
    if let Some(reason) = misfit {
        pin.does_not_fit(&reason);
        return None;
    }
    Some(pin)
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
    let mut unmet: Vec<_> = KINDS.into_iter().filter(|&kind| !faults.includes(kind)).map(needs_kind).collect();
    if !faults.has_rare {
        unmet.push(NEEDS_RARE.to_owned());
    }
    unmet.into_iter().find(|need| explanation.contains(need))
}

/// Returns whether a crash loses a new directory although that, or a directory in it, has been synced.
fn loses_synced_directory(crash: &Crash) -> bool {
    let calls = &crash.recording.log.calls[..crash.point().calls];
    crash.losses().iter().filter_map(|loss| crash.call_of(loss)).any(|index| {
        let later = || calls.iter().skip(index).filter(|logged| logged.fault.is_none()).map(|logged| &logged.call);
        let lost = &crash.recording.log.calls[index].call;
        later()
            .filter(|made| made.kind == CallKind::CreateDirectory && made.path.starts_with(&lost.path))
            .any(|made| later().any(|call| matches!(call.kind, CallKind::Sync(_)) && call.path == made.path))
    })
}

fn needs_kind(kind: FaultKind) -> String {
    format!("It needs the fault `{kind:?}`.")
}

const CAUSE: &str = "Its cause is ";
const NEEDS_RARE: &str = "It needs `all_faults()`.";
const ADVICE: &str = "Inject its faults again, with `all_faults()` or a shorter list in `without`, or remove the pin.";
