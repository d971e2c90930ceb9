//! The events of a failure that its report and its page show: the actions, the crashes, and the file operations.

use super::failure::{Crash, Failure};
use super::host::Recording;
use super::recorder::{Chance, LoggedCall, Place};
use super::report::{Numbers, is_listed, stage_name};
use crate::kernel::fs::call::{Access, CallFault};
use crate::kernel::fs::disk::Loss;
use proofmark_check::text::{duration, plural};
use proofmark_engine::internal::link::Stage;
use std::time::Duration;

pub(super) enum Event {
    /// The opening of the code, an action, or another stage. Both numbers are indices.
    Stage {
        incarnation: usize,
        stage: usize,
        name: String,
        fails: bool,
    },
    Operation(Operation),
    /// Words among the file operations, such as the number of omitted ones.
    Remark(String),
    /// A sentence with the crash point, and a phrase for each loss.
    Crash {
        sentence: String,
        losses: Vec<String>,
    },
    ClockJump(String),
}

/// A file operation.
pub(super) struct Operation {
    pub(super) number: usize,
    pub(super) text: String,
    /// The injected fault, such as `fails with EIO`.
    pub(super) fault: Option<String>,
    /// The loss of its change in the next crash, such as `partly lost`.
    pub(super) loss: Option<&'static str>,
}

impl Event {
    /// Returns its lines in a report.
    pub(super) fn lines(&self) -> Vec<String> {
        match self {
            Self::Stage { name, fails: true, .. } => vec![format!("  {name}, which fails")],
            Self::Stage { name, .. } => vec![format!("  {name}")],
            Self::Operation(Operation { number, text, fault: Some(fault), .. }) => {
                vec![format!("{number:>7}  {text}: {fault}")]
            }
            Self::Operation(Operation { number, text, .. }) => vec![format!("{number:>7}  {text}")],
            Self::Remark(text) => vec![format!("         {text}")],
            Self::Crash { sentence, losses } => {
                let mut lines = vec![if losses.is_empty() { sentence.clone() } else { format!("{sentence} {LOSES}") }];
                lines.extend(losses.iter().map(|loss| format!("       - {loss}")));
                lines
            }
            Self::ClockJump(sentence) => vec![sentence.clone()],
        }
    }
}

/// Returns the actions and the crashes, with the file operations that matter.
pub(super) fn of(failure: &Failure, numbers: &Numbers) -> Vec<Event> {
    let mut events = Vec::new();
    for (index, recording) in failure.recordings().enumerate() {
        add_incarnation(&mut events, failure, index, recording, numbers);
        if let Some(crash) = failure.crashes.get(index)
            && !failure.is_clean_restart()
        {
            events.push(describe_crash(crash, |call| numbers.of(index, call)));
        }
        if index == 0 && failure.has_clock_jump() {
            let time = Duration::from_millis(failure.last.trial.boot.set_back_ms);
            events.push(Event::ClockJump(format!("The wall clock is set back by {}.", duration(time.as_secs_f64()))));
        }
    }
    events
}

fn add_incarnation(events: &mut Vec<Event>, failure: &Failure, index: usize, recording: &Recording, numbers: &Numbers) {
    let crash = failure.crashes.get(index);
    let last_stage = crash.map_or(failure.failed_stage(), |crash| crash.point().stage);
    let calls = &recording.log.calls[..crash.map_or(recording.log.calls.len(), |crash| crash.point().calls)];
    let losses = crash.map_or_else(Vec::new, Crash::losses);
    let call_of = |loss: &Loss| crash?.call_of(loss);

    let mut notable: Vec<_> = (0..calls.len()).filter(|&call| calls[call].fault.is_some()).collect();
    notable.extend(losses.iter().take(MAX_LOSSES).filter_map(call_of));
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

    let operation = |call: usize| Operation {
        number: numbers.of(index, call),
        text: calls[call].call.to_string(),
        fault: fault_of(&calls[call]),
        loss: losses
            .iter()
            .filter(|loss| call_of(loss) == Some(call))
            .map(|loss| loss.is_whole)
            .min()
            .map(|is_whole| if is_whole { "lost" } else { "partly lost" }),
    };
    for stage in 0..=last_stage {
        let is_shown = |&call: &usize| stage >= first_stage && calls[call].stage == stage && is_listed(&calls[call]);
        let shown: Vec<_> = (0..calls.len()).filter(is_shown).collect();
        let overtaking = recording.overtaking().filter(|chance| chance.stage == stage);
        if !shown.is_empty() || overtaking.is_some() || !matches!(recording.log.stages.get(stage), Some(Stage::Agree)) {
            let fails = recording.ended.errors.contains(&stage);
            events.push(Event::Stage { incarnation: index, stage, name: stage_name(recording, stage), fails });
        }

        let earlier = shown.partition_point(|&call| overtaking.is_none_or(|chance| call < chance.calls));
        add_operations(events, &shown[..earlier], &notable, operation);
        events.extend(overtaking.map(describe_overtaking));
        add_operations(events, &shown[earlier..], &notable, operation);
    }
}

/// Adds the calls of a stage: the first, the last and the notable ones.
fn add_operations(events: &mut Vec<Event>, calls: &[usize], notable: &[usize], operation: impl Fn(usize) -> Operation) {
    let mut omitted = 0;
    for (position, call) in calls.iter().enumerate() {
        if position >= CALLS_AT_EACH_END && position + CALLS_AT_EACH_END < calls.len() && !notable.contains(call) {
            omitted += 1;
            continue;
        }
        if omitted > 0 {
            events.push(Event::Remark(format!("and {}", plural(omitted, "other call", "other calls"))));
            omitted = 0;
        }
        events.push(Event::Operation(operation(*call)));
    }
}

fn describe_overtaking(chance: &Chance) -> Event {
    let call = match chance.access {
        Access::Change => "is about to change",
        Access::Sync => "begins to sync",
    };
    Event::Remark(format!("a thread {call} {}, and the others overtake it", chance.path.display()))
}

fn fault_of(logged: &LoggedCall) -> Option<String> {
    Some(match logged.fault? {
        CallFault::Io => "fails with EIO".to_owned(),
        CallFault::NoSpace => "fails with ENOSPC".to_owned(),
        CallFault::ShortWrite(bytes) => format!("writes only {}", plural(bytes as usize, "byte", "bytes")),
        CallFault::DiscardingSync => "fails with EIO, and discards the data".to_owned(),
    })
}

fn describe_crash(crash: &Crash, number: impl Fn(usize) -> usize) -> Event {
    let point = crash.point();
    let time = match point.place {
        Place::BeforeChange | Place::BeforeSync => format!("before `{}`", crash.recording.log.calls[point.calls].call),
        Place::BeforeReturn => "before it returns".to_owned(),
        Place::Idle if crash.follows_death() => "after the code has ended its process".to_owned(),
        Place::Idle if crash.recording.log.stages[point.stage] == Stage::Pause => "after the pause".to_owned(),
        Place::Idle => "after it has returned".to_owned(),
    };

    let mut phrases = Vec::new();
    if crash.state.is_some() && crash.disk.has_unwritten_pages() {
        phrases.push("the data of the failed sync, which could still be read from the cache".to_owned());
    }
    let losses = crash.losses();
    for loss in losses.iter().take(MAX_LOSSES) {
        let origin =
            crash.call_of(loss).map_or("a call before the kill".to_owned(), |call| format!("call {}", number(call)));
        let share = if loss.is_whole { "all" } else { "a part" };
        phrases.push(format!("{share} of {origin}: {}", loss.phrase));
    }
    if losses.len() > MAX_LOSSES {
        phrases.push(plural(losses.len() - MAX_LOSSES, "further change", "further changes"));
    }

    let sentence = match crash.state {
        None => format!("The process is killed {time}. Its changes stay unsynced."),
        Some(_) if phrases.is_empty() => format!("The power fails {time}. The disk loses nothing."),
        Some(_) => format!("The power fails {time}."),
    };
    Event::Crash { sentence, losses: phrases }
}

const LOSES: &str = "The disk loses:";
const CALLS_AT_EACH_END: usize = 6;
const MAX_LOSSES: usize = 8;
