//! The events of a failure, as text.

use super::failure::{Crash, Failure};
use super::host::Recording;
use super::recorder::{Chance, LoggedCall, Place, only_reads};
use crate::kernel::fs::call::{Access, CallFault};
use proofmark_check::internal::debug_line;
use proofmark_check::text::{abridge, duration, plural};
use proofmark_engine::internal::link::{Rule, Stage, Start, Symptom};
use std::time::Duration;

/// The numbers by which a report names calls. They rise through all incarnations, and skip the reads that succeed.
pub(super) struct Numbers(Vec<Vec<usize>>);

impl Numbers {
    pub(super) fn new(failure: &Failure) -> Self {
        let mut last = 0;
        let mut numbers = Vec::new();
        for (index, recording) in failure.recordings().enumerate() {
            let made = failure.crashes.get(index).map_or(usize::MAX, |crash| crash.point().calls);
            let number = |call| {
                last += usize::from(is_listed(call));
                last
            };
            numbers.push(recording.log.calls.iter().take(made).map(number).collect());
        }
        Self(numbers)
    }

    pub(super) fn of(&self, incarnation: usize, call: usize) -> usize {
        self.last_before(incarnation, call + 1)
    }

    /// Returns the number of the last call among the first ones of an incarnation.
    pub(super) fn last_before(&self, incarnation: usize, calls: usize) -> usize {
        self.0[incarnation].iter().take(calls).next_back().copied().unwrap_or(0)
    }
}

/// Returns a clause such as ``after a crash, the code panics in `reopen` ``.
pub(super) fn headline(failure: &Failure) -> String {
    let mut causes = Vec::new();
    if failure.has_slow_call() {
        causes.push("a slow call".to_owned());
    } else if failure.overtaking().is_some() {
        causes.push("a switch of threads".to_owned());
    }
    if failure.has_failed_call() {
        let has_second =
            failure.recordings().filter_map(|it| it.trial.options.fault).any(|it| it.second_call.is_some());
        causes.push(if has_second { "2 failed calls" } else { "a failed call" }.to_owned());
    }
    if failure.has_clock_jump() {
        causes.push("a jump of the clock".to_owned());
    }
    if failure.has_pause() {
        causes.push("a pause of the caller".to_owned());
    }
    match failure.crashes.len() {
        0 => {}
        1 if failure.is_clean_restart() => causes.push("a clean restart".to_owned()),
        1 => causes.push("a crash".to_owned()),
        crashes => causes.push(format!("{crashes} crashes")),
    }
    let faults =
        if causes.is_empty() { "without a fault".to_owned() } else { format!("after {}", causes.join(" and ")) };

    let stage = failure.failed_stage();
    let place = match failure.last.log.stages.get(stage) {
        Some(Stage::Agree) if failure.symptom().rule != Rule::Agreement => {
            format!("in `agree`, once {} has returned", stage_name(&failure.last, stage - 1))
        }
        Some(Stage::Agree) => format!("once {} has returned", stage_name(&failure.last, stage - 1)),
        _ => format!("in {}", stage_name(&failure.last, stage)),
    };
    format!("{faults}, {} {place}", failure.symptom().summary)
}

/// Returns the lines of a report that follow its headline.
pub(super) fn symptom_and_events(failure: &Failure) -> Vec<String> {
    let details = failure.symptom().details.iter();
    let mut lines: Vec<_> = details.map(|line| format!("  {}", abridge(line, Symptom::MAX_CHARACTERS))).collect();
    lines.push("The actions, with their calls of files:".to_owned());
    lines.extend(events(failure, &Numbers::new(failure)));
    lines
}

/// Returns the actions and the crashes, with the calls that matter.
fn events(failure: &Failure, numbers: &Numbers) -> Vec<String> {
    let mut lines = Vec::new();
    for (index, recording) in failure.recordings().enumerate() {
        let crash = failure.crashes.get(index);
        let last_stage = crash.map_or(failure.failed_stage(), |crash| crash.point().stage);
        let calls = &recording.log.calls[..crash.map_or(recording.log.calls.len(), |crash| crash.point().calls)];

        let mut notable: Vec<_> = (0..calls.len()).filter(|&call| calls[call].fault.is_some()).collect();
        if let Some(crash) = crash {
            notable.extend(crash.losses().iter().take(MAX_LOSSES).filter_map(|loss| crash.call_of(loss)));
        }
        // The calls of earlier actions are synced or have survived.
        let first_stage = match index {
            0 => notable
                .iter()
                .map(|&call| calls[call].stage)
                .chain(recording.overtaking().map(|chance| chance.stage))
                .chain(recording.log.stages.iter().position(|stage| *stage == Stage::Pause))
                .fold(last_stage.saturating_sub(1), usize::min),
            _ => 0,
        };

        for stage in 0..=last_stage {
            let is_shown =
                |&call: &usize| stage >= first_stage && calls[call].stage == stage && is_listed(&calls[call]);
            let shown: Vec<_> = (0..calls.len()).filter(is_shown).collect();
            let overtaking = recording.overtaking().filter(|chance| chance.stage == stage);
            if !shown.is_empty()
                || overtaking.is_some()
                || !matches!(recording.log.stages.get(stage), Some(Stage::Agree))
            {
                let remark = if recording.ended.errors.contains(&stage) { ", which fails" } else { "" };
                lines.push(format!("  {}{remark}", stage_name(recording, stage)));
            }

            let line = |call| call_line(numbers.of(index, call), &calls[call]);
            let earlier = shown.partition_point(|&call| overtaking.is_none_or(|chance| call < chance.calls));
            add_calls(&mut lines, &shown[..earlier], &notable, line);
            lines.extend(overtaking.map(overtaking_line));
            add_calls(&mut lines, &shown[earlier..], &notable, line);
        }
        if let Some(crash) = crash
            && !failure.is_clean_restart()
        {
            add_crash(&mut lines, crash, |call| numbers.of(index, call));
        }
        if index == 0 && failure.has_clock_jump() {
            let time = Duration::from_millis(failure.last.trial.boot.set_back_ms);
            lines.push(format!("The wall clock is set back by {}.", duration(time.as_secs_f64())));
        }
    }
    lines
}

pub(super) fn stage_name(recording: &Recording, stage: usize) -> String {
    match (recording.log.stages.get(stage), &recording.trial.incarnation.start) {
        (Some(Stage::Perform(action)), _) => abridge(&debug_line(action), MAX_CHARACTERS),
        (Some(Stage::Agree), _) => "`agree`, or a thread of the code".to_owned(),
        (Some(Stage::Pause), _) => "the pause".to_owned(),
        (Some(Stage::Drop), _) => "`drop`".to_owned(),
        (Some(Stage::Open) | None, Start::Create(_)) => "`create`".to_owned(),
        (Some(Stage::Open) | None, Start::Reopen(_)) => "`reopen`".to_owned(),
    }
}

/// Adds the calls of a stage: the first, the last and the notable ones.
fn add_calls(lines: &mut Vec<String>, calls: &[usize], notable: &[usize], line: impl Fn(usize) -> String) {
    let mut omitted = 0;
    for (position, call) in calls.iter().enumerate() {
        if position >= CALLS_AT_EACH_END && position + CALLS_AT_EACH_END < calls.len() && !notable.contains(call) {
            omitted += 1;
            continue;
        }
        if omitted > 0 {
            lines.push(format!("         and {}", plural(std::mem::take(&mut omitted), "other call", "other calls")));
        }
        lines.push(line(*call));
    }
}

fn overtaking_line(chance: &Chance) -> String {
    let call = match chance.access {
        Access::Change => "is about to change",
        Access::Sync => "begins to sync",
    };
    format!("         a thread {call} {}, and the others overtake it", chance.path.display())
}

fn call_line(number: usize, logged: &LoggedCall) -> String {
    let fault = match logged.fault {
        None => String::new(),
        Some(CallFault::Io) => ": fails with EIO".to_owned(),
        Some(CallFault::NoSpace) => ": fails with ENOSPC".to_owned(),
        Some(CallFault::ShortWrite(bytes)) => format!(": writes only {}", plural(bytes as usize, "byte", "bytes")),
        Some(CallFault::DiscardingSync) => ": fails with EIO, and discards the data".to_owned(),
    };
    format!("{number:>7}  {}{fault}", logged.call)
}

fn add_crash(lines: &mut Vec<String>, crash: &Crash, number: impl Fn(usize) -> usize) {
    let point = crash.point();
    let time = match point.place {
        Place::BeforeChange | Place::BeforeSync => format!("before `{}`", crash.recording.log.calls[point.calls].call),
        Place::BeforeReturn => "before it returns".to_owned(),
        Place::Idle if crash.follows_death() => "after the code has ended its process".to_owned(),
        Place::Idle if crash.recording.log.stages[point.stage] == Stage::Pause => "after the pause".to_owned(),
        Place::Idle => "after it has returned".to_owned(),
    };

    let losses = crash.losses();
    let loses_cache = crash.state.is_some() && point.disk.has_unwritten_pages();
    lines.push(match crash.state {
        None => format!("The process is killed {time}. Its changes stay unsynced."),
        Some(_) if losses.is_empty() && !loses_cache => format!("The power fails {time}. The disk loses nothing."),
        Some(_) => format!("The power fails {time}. The disk loses:"),
    });
    if loses_cache {
        lines.push("       - the data of the failed sync, which could still be read from the cache".to_owned());
    }
    for loss in losses.iter().take(MAX_LOSSES) {
        let origin =
            crash.call_of(loss).map_or("a call before the kill".to_owned(), |call| format!("call {}", number(call)));
        let share = if loss.is_whole { "all" } else { "a part" };
        lines.push(format!("       - {share} of {origin}: {}", loss.phrase));
    }
    if losses.len() > MAX_LOSSES {
        lines.push(format!("       - {}", plural(losses.len() - MAX_LOSSES, "further change", "further changes")));
    }
}

fn is_listed(logged: &LoggedCall) -> bool {
    !only_reads(&logged.call) || logged.fault.is_some()
}

const CALLS_AT_EACH_END: usize = 6;
const MAX_LOSSES: usize = 8;
const MAX_CHARACTERS: usize = 200;
