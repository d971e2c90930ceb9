//! Says what would have prevented a failure, and which setting applies if the code does not promise to survive it.

use super::failure::{Crash, Failure};
use super::host::Recording;
use super::recorder::{Orders, Place};
use super::report::{Numbers, stage_name};
use super::search::Search;
use super::shrink::Shrunk;
use proofmark_disk::{Lost, SECTOR, State};
use proofmark_testing::internal::link::{Rule, Stage};
use std::collections::BTreeMap;

/// Returns sentences about a failure.
pub(super) fn advise(search: &Search<'_>, shrunk: &Shrunk, numbers: &Numbers) -> Vec<String> {
    let failure = &shrunk.failure;
    let mut lines = Vec::new();

    let failed = failure.recordings().enumerate().find_map(|(index, it)| Some((index, it, it.failed_call()?)));
    if let Some((index, recording, call)) = failed {
        lines.extend(callers(search, recording, call, numbers.of(index, call)));
    } else if let Some(index) = failure.crashes.iter().rposition(|crash| !crash.losses().is_empty()) {
        lines.extend(about_loss(search, shrunk, index, numbers));
    } else if !failure.crashes.is_empty() {
        lines.push("Nothing is lost, so no sync would help, and a kill of the process would do the same.".to_owned());
    }

    lines.extend(settings(search, failure).into_iter().map(str::to_owned));
    lines
}

/// Explains the first change that a crash loses. After shrinking, the failure needs each of its losses.
fn about_loss(search: &Search<'_>, shrunk: &Shrunk, index: usize, numbers: &Numbers) -> Vec<String> {
    let crash = &shrunk.failure.crashes[index];
    let loss = &crash.losses()[0];
    let target = loss.path.display();
    let Some(call) = crash.call_of(loss) else {
        return vec![format!("The killed process had not synced that. A sync of {target} in `reopen` would keep it.")];
    };

    let number = numbers.of(index, call);
    let point = crash.point();
    let last_call = numbers.last_before(index, point.calls);
    let is_whole = crash.state.as_ref().is_some_and(|state| crash.space.losses(state)[0].is_whole);
    let is_earliest = shrunk.is_earliest && index == 0;
    let sync = format!("A sync of {target} after call {number}");
    let sentence = if has_just_returned(crash) && (is_earliest || is_whole) {
        let action = stage_name(&crash.recording, point.stage - 1);
        format!("{sync}, before {action} returns, would prevent this loss.")
    } else if last_call == number || !is_earliest && !is_whole {
        format!("A crash can tear call {number} before any sync. The recovery must detect and repair that.")
    } else if is_earliest {
        format!("{sync}, before call {last_call}, would prevent this loss.")
    } else {
        format!("{sync} would keep its change.")
    };

    let mut lines = vec![sentence];
    lines.extend(callers(search, &crash.recording, call, number));
    lines
}

/// Returns whether a crash keeps some of the bytes that one write has changed in a sector, and loses others.
fn tears_sector(crash: &Crash) -> bool {
    let lost_bytes = |state: &State| {
        let mut counts = BTreeMap::<_, u64>::new();
        for loss in crash.space.losses(state) {
            let Lost::Bytes(ranges) = loss.what else { continue };
            for range in ranges {
                for start in (range.start / SECTOR..range.end.div_ceil(SECTOR)).map(|sector| sector * SECTOR) {
                    *counts.entry((loss.stamp, start)).or_default() +=
                        range.end.min(start + SECTOR) - range.start.max(start);
                }
            }
        }
        counts
    };

    let Some(state) = &crash.state else { return false };
    let changed = lost_bytes(&crash.space.all_lost());
    lost_bytes(state).iter().any(|(sector, lost)| changed.get(sector).is_some_and(|changed| lost < changed))
}

/// Returns the settings that would allow a failure.
fn settings(search: &Search<'_>, failure: &Failure) -> Vec<&'static str> {
    let mut lines = Vec::new();
    let first = failure.crashes.first();
    if !search.options.skips_creation && first.is_some_and(|crash| crash.point().stage <= 1) {
        lines.push("If the code need not survive a fault while it is created, add `skip_creation()`.");
    }

    if !search.options.atomic_sectors && failure.crashes.iter().any(tears_sector) {
        lines.push("If the code may rely on a disk that never tears a sector, add `atomic_sectors(true)`.");
    }

    let has_continued = |crash: &Crash| {
        let first_error = crash.recording.ended.errors.first().map_or(usize::MAX, |stage| stage + 1);
        let mut later = crash.recording.log.stages[..=crash.point().stage].iter().skip(first_error);
        later.any(|stage| matches!(stage, Stage::Perform(_)))
    };
    if failure.crashes.iter().any(has_continued) {
        lines.push("If callers must open the code again after an error, add `stop_after_errors()`.");
    }

    let has_failed_call = failure.recordings().any(|recording| recording.failed_call().is_some());
    if failure.symptom().rule == Rule::Agreement
        && !has_failed_call
        && !search.link.recovery().is_customised()
        && let Some(last) = failure.crashes.last().filter(|crash| has_just_returned(crash))
        && failure.crashes.len() == 1
    {
        lines.push("If only some actions make the data durable, select them with `durable`.");
        if last.losses().is_empty() {
            lines.push("If the model has state that a restart forgets, select its action for that with `restart`.");
        }
    }
    lines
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
    trial.orders = Orders { records_points: false, records_backtraces: true, ..trial.orders };
    let repeated = search.hosts.record(&search.link, &trial);

    let same =
        repeated.log.calls.get(call).filter(|it| it.call.to_string() == recording.log.calls[call].call.to_string());
    let Some(backtrace) = same.and_then(|logged| logged.backtrace.as_ref()) else { return Vec::new() };
    let mut lines: Vec<_> =
        frames_of_code(&backtrace.to_string()).into_iter().map(|frame| format!("  {frame}")).collect();
    if !lines.is_empty() {
        lines.insert(0, format!("Call {number} is made in:"));
    }
    lines
}

/// Returns the innermost frames of a backtrace that belong neither to proofmark nor to the libraries below the code.
fn frames_of_code(backtrace: &str) -> Vec<String> {
    let mut frames = Vec::new();
    let mut lines = backtrace.lines().map(str::trim).peekable();
    while let Some(line) = lines.next() {
        let place = lines.next_if(|next| next.starts_with("at "));
        let function = line.split_once(": ").map_or(line, |(_, function)| function);
        let root = function.trim_start_matches(['<', '&']);
        if root.starts_with("proofmark_testing") || frames.len() == MAX_FRAMES {
            break;
        }

        let is_below = LIBRARIES.iter().any(|library| root.starts_with(library))
            || place.is_some_and(|place| place.starts_with("at /rustc/"));
        if !is_below && function.contains("::") {
            frames.push(place.map_or_else(|| function.to_owned(), |place| format!("{function} {place}")));
        }
    }
    frames
}

const LIBRARIES: [&str; 6] = ["proofmark_sim::", "proofmark_hooks::", "std::", "core::", "alloc::", "tokio::"];
const MAX_FRAMES: usize = 5;
