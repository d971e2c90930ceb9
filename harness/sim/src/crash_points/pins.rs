//! Keeps a pin from passing only because the test no longer injects its faults.
//!
//! The explanation in a saved failure has a line for each optional fault that it has needed.

use super::failure::{Crash, Failure, Next};
use super::faults::{Faults, KINDS, is_lookup};
use crate::kernel::fs::call::CallKind;
use proofmark_engine::internal::link::Link;
use proofmark_scenario::FaultKind;

/// Returns those lines.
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

/// Returns the reason why one of the pins tests nothing, and advice.
pub(super) fn find_stale(link: &Link, faults: &Faults) -> Option<String> {
    let mut unmet: Vec<_> = KINDS.into_iter().filter(|&kind| !faults.includes(kind)).map(needs_kind).collect();
    if !faults.has_rare {
        unmet.push(NEEDS_RARE.to_owned());
    }

    link.pin_explanations().find_map(|(file, explanation)| {
        let need = unmet.iter().find(|need| explanation.contains(*need))?;
        Some(format!("the pin {} tests nothing. {need}\n{ADVICE}", file.display()))
    })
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

const NEEDS_RARE: &str = "It needs `all_faults()`.";
const ADVICE: &str = "Inject its faults again, with `all_faults()` or a shorter list in `without`, or remove the pin.";
