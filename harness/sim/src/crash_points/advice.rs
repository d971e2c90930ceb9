//! Says what would have prevented a failure, and which setting applies if the code does not promise to survive it.

use super::failure::{Crash, Failure};
use super::faults::Fault;
use super::host::{DOWNTIME_MS, Recording};
use super::recorder::{FIRST_ACTION, Place, RecorderOptions};
use super::report::{Numbers, stage_name};
use super::search::Search;
use super::shrink::Shrunk;
use crate::kernel::fs::call::CallKind;
use proofmark_base::symbols::short_name;
use proofmark_engine::internal::link::{Pace, Rule, Stage};
use proofmark_scenario::FaultKind;

/// Returns sentences about a failure.
pub(super) fn advise(search: &Search<'_>, shrunk: &Shrunk, numbers: &Numbers) -> Vec<String> {
    let failure = &shrunk.failure;
    let mut lines = Vec::new();

    let failed = failure.recordings().enumerate().find_map(|(index, it)| Some((index, it, it.failed_call()?)));
    if let Some((index, recording, call)) = failed {
        lines.extend(callers(search, recording, call, numbers.of(index, call)));
    } else if failure.has_clock_jump() {
        lines.push(CLOCK_JUMP.to_owned());
    } else if needs_downtime(search, failure) {
        lines.push(DOWNTIME.to_owned());
    } else if let Some(index) = failure.crashes.iter().rposition(|crash| !crash.losses().is_empty()) {
        lines.extend(about_loss(search, shrunk, index, numbers));
    } else if failure.is_clean_restart() {
        lines.push(CLEAN_RESTART.to_owned());
    } else if !failure.crashes.is_empty() {
        lines.push(
            "Nothing is lost, so no sync would help. Killing the process would cause the same failure.".to_owned(),
        );
    }

    if let Some((recording, stage)) = failure.settling_action() {
        let action = stage_name(recording, stage);
        lines.push(format!("{action} has succeeded, and repeats or undoes an action that has failed. {SETTLING}"));
    }
    if search.pace == Pace::Hurried {
        lines.push("In this run, background tasks ran only while a call waited, and so fell behind.".to_owned());
    }
    if failure.overtaking().is_some() {
        lines.push(OVERTAKEN.to_owned());
    }
    if failure.symptom().rule != Rule::Agreement && failure.crashes.iter().any(|crash| crash.recording.log.has_died) {
        lines.push(AFTER_DEATH.to_owned());
    }
    lines.extend(settings(search, failure).into_iter().map(str::to_owned));
    lines
}

/// Returns whether the recovered code disagrees only because time has passed since the crash.
fn needs_downtime(search: &Search<'_>, failure: &Failure) -> bool {
    let loses_nothing = failure.crashes.iter().all(|crash| crash.losses().is_empty());
    if failure.crashes.is_empty() || !loses_nothing || failure.symptom().rule != Rule::Agreement {
        return false;
    }

    let passes = |downtime_ms| {
        let mut trial = failure.last.trial.clone();
        trial.boot.clock_ms = trial.boot.clock_ms - DOWNTIME_MS + downtime_ms;
        search.hosts.record(&search.link, &trial).ended.symptom.is_none()
    };
    // The time also decides the order of threads and listings, so one pair of runs may differ by chance.
    (1..=PAIRS_OF_RUNS).all(|extra_ms| passes(extra_ms) && !passes(DOWNTIME_MS + extra_ms))
}

/// Says where a sync would have kept the first file or directory of which a crash loses something.
fn about_loss(search: &Search<'_>, shrunk: &Shrunk, index: usize, numbers: &Numbers) -> Vec<String> {
    let crash = &shrunk.failure.crashes[index];
    let point = crash.point();
    let losses = crash.losses();
    let loss = losses.iter().rfind(|loss| loss.number == losses[0].number).expect("the crash has a loss");
    let Some(call) = crash.call_of(loss) else {
        let target = loss.path.display();
        return vec![format!("The killed process had not synced that. A sync of {target} in `reopen` would keep it.")];
    };

    let target = if loss.is_name { loss.path.display() } else { crash.recording.log.calls[call].call.path.display() };
    let number = numbers.of(index, call);
    let last_call = numbers.last_before(index, point.calls);
    // Unless the earlier points have passed, a crash before the new sync might fail in the same way.
    let is_earliest = shrunk.is_earliest && index == 0;
    let sync = format!("sync of {target} after call {number}");
    let sentence = if has_just_returned(crash) && (is_earliest || loss.is_whole) {
        let action = stage_name(&crash.recording, point.stage - 1);
        format!("A {sync}, before {action} returns, would prevent this loss.")
    } else if last_call == number {
        format!("A crash can tear call {number} before any sync. The recovery must detect and repair that.")
    } else if is_earliest {
        format!("A {sync}, before call {last_call}, would prevent this loss.")
    } else {
        format!("The recovery must detect this loss. If only later calls make it harmful, a {sync} would prevent it.")
    };

    let mut lines = vec![sentence];
    lines.extend(callers(search, &crash.recording, call, number));
    lines
}

/// Returns the settings that would allow a failure.
fn settings(search: &Search<'_>, failure: &Failure) -> Vec<&'static str> {
    let mut lines = Vec::new();
    let first = failure.crashes.first();
    if !search.options.skips_creation && first.is_some_and(|crash| crash.point().stage < FIRST_ACTION) {
        lines.push("If the code may assume that its creation is complete and synced, add `skip_creation()`.");
    }

    if first.is_some_and(loses_first_directory) {
        lines.push("If the test makes that directory for the code, let it sync the parent, or add `skip_creation()`.");
    }
    if failure.recordings().filter_map(|it| it.trial.options.fault).any(|it| it.kind == FaultKind::DiscardingSync) {
        lines.push(
            "If the code may rely on a failed sync to keep its data, add `without([FaultKind::DiscardingSync])`.",
        );
    }
    if failure.has_slow_call() {
        lines.push("If the code or the test may rely on a fast disk, add `without([FaultKind::SlowDisk])`.");
    }

    lines.extend(failure.parts_of_faults().into_iter().filter_map(exclusion));
    if failure.has_pause() {
        lines.push(
            "If the model does not allow for expiry or other timed work, add `without([FaultKind::PauseClient])`.",
        );
    }

    if !search.options.atomic_sectors && failure.crashes.iter().any(Crash::tears_sector) {
        lines.push("If the code may rely on a disk that never tears a sector, add `atomic_sectors(true)`.");
    }

    let has_continued = |crash: &Crash| {
        let first_error = crash.recording.ended.errors.first().map_or(usize::MAX, |stage| stage + 1);
        let mut later = crash.recording.log.stages[..=crash.point().stage].iter().skip(first_error);
        later.any(|stage| matches!(stage, Stage::Perform(_)))
    };
    if failure.differs_after_error() || failure.crashes.iter().any(has_continued) {
        lines.push("If callers must open the code again after an error, add `stop_after_errors()`.");
    }

    if failure.symptom().rule == Rule::Agreement
        && failure.has_only_crashes()
        && !search.link.recovery().is_customised()
        && let Some(last) = failure.crashes.last().filter(|crash| crash.point().place == Place::Idle)
        && failure.crashes.len() == 1
    {
        lines.push("If only some actions make the data durable, select them with `durable`.");
        if last.losses().is_empty() {
            lines.push("If the model has state that a restart forgets, select its action for that with `restart`.");
        }
    }
    lines
}

/// Returns the advice that excludes only a part of a kind of fault.
fn exclusion(part: Fault) -> Option<&'static str> {
    Some(match part {
        Fault::Kind(_) => return None,
        Fault::FailingStat => "If the code may assume that `stat` never fails, add `without([Fault::FailingStat])`.",
        Fault::FailingListing => {
            "If the code may assume that no listing fails, add `without([Fault::FailingListing])`."
        }
        Fault::SecondFailedCall => {
            "If the code may assume that only one call fails, add `without([Fault::SecondFailedCall])`."
        }
        Fault::RetryAfterKill => {
            "If a retry may rely on the unsynced data of a killed process, add `without([Fault::RetryAfterKill])`."
        }
        Fault::RetryOrUndoAfterError => {
            "If a retry or an undo may leave a failed action in doubt, add `without([Fault::RetryOrUndoAfterError])`."
        }
    })
}

/// Returns whether a crash after `create` loses a directory that was made there.
fn loses_first_directory(crash: &Crash) -> bool {
    let makes_directory = |call: usize| {
        let logged = &crash.recording.log.calls[call];
        logged.stage == 0 && logged.call.kind == CallKind::CreateDirectory
    };
    crash.point().stage >= FIRST_ACTION
        && crash.losses().iter().filter_map(|loss| crash.call_of(loss)).any(makes_directory)
}

fn has_just_returned(crash: &Crash) -> bool {
    let previous = crash.recording.log.points[..crash.point].last();
    previous.is_some_and(|point| point.place == Place::BeforeReturn)
}

/// Repeats an incarnation, and returns lines with the functions of the code that have made one of its calls.
fn callers(search: &Search<'_>, recording: &Recording, call: usize, number: usize) -> Vec<String> {
    if recording.ended.symptom.as_ref().is_some_and(|(_, symptom)| symptom.rule == Rule::NoHang) {
        return Vec::new();
    }
    let mut trial = recording.trial.clone();
    trial.options = RecorderOptions { records_points: false, records_backtraces: true, ..trial.options };
    let repeated = search.hosts.record(&search.link, &trial);

    let same =
        repeated.log.calls.get(call).filter(|it| it.call.to_string() == recording.log.calls[call].call.to_string());
    let Some(backtrace) = same.and_then(|logged| logged.backtrace.as_ref()) else { return Vec::new() };
    let mut lines: Vec<_> =
        frames_of_code(&backtrace.to_string()).into_iter().map(|frame| format!("  {frame}")).collect();
    if !lines.is_empty() {
        let is_store = matches!(recording.log.calls[call].call.kind, CallKind::Store(_));
        let relation = if is_store { "is first noticed" } else { "is made" };
        lines.insert(0, format!("Call {number} {relation} in:"));
    }
    lines
}

/// Returns the innermost frames of a backtrace that belong neither to proofmark nor to the libraries below the code.
fn frames_of_code(backtrace: &str) -> Vec<String> {
    let mut frames = Vec::new();
    let mut lines = backtrace.lines().map(str::trim).peekable();
    while let Some(line) = lines.next() {
        let place = lines.next_if(|next| next.starts_with("at "));
        let function = short_name(line.split_once(": ").map_or(line, |(_, function)| function));
        let root = function.trim_start_matches('<');
        if root.starts_with("proofmark_engine") || frames.len() == MAX_FRAMES {
            break;
        }

        let is_below = LIBRARIES.iter().any(|library| root.starts_with(library))
            || place.is_some_and(|place| place.starts_with("at /rustc/"));
        if !is_below && function.contains("::") {
            frames.push(place.map_or_else(|| function.clone(), |place| format!("{function} {place}")));
        }
    }
    frames
}

const CLEAN_RESTART: &str = "No fault is needed. `reopen` must use the same path as `create`, and `drop` must not remove \
                             the files, as that of a temporary directory does.";
const CLOCK_JUMP: &str =
    "If the code may rely on a wall clock that never goes back, add `without([FaultKind::WallClockJump])`.";
const DOWNTIME: &str = "A restart takes a second, and the code passes if it takes less. If something expires \
    meanwhile, give it a much longer lifetime in the test, or let it expire in the model's `restart`.";
const PAIRS_OF_RUNS: u64 = 5;
const SETTLING: &str = "The code must store that result even if it finds nothing to change, since its files may \
                        differ from its memory after an error. It may also refuse the request.";
const OVERTAKEN: &str = "A thread that relies on the overtaken call must wait until that call has returned.";
const AFTER_DEATH: &str = "An abort or an exit runs no destructors. If the code then holds a lock or an entry in a \
                           `static`, let it panic in this test instead.";
const LIBRARIES: [&str; 6] = ["proofmark_sim::", "proofmark_hooks::", "std::", "core::", "alloc::", "tokio::"];
const MAX_FRAMES: usize = 5;
