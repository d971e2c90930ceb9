//! A failure, as text.

use super::events::Event;
use super::failure::Failure;
use super::host::Recording;
use super::recorder::{LoggedCall, only_reads};
use proofmark_check::internal::debug_line;
use proofmark_check::text::abridge;
use proofmark_engine::internal::link::{Rule, Stage, Start, Symptom};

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
        causes.push("a thread switch".to_owned());
    }
    if failure.has_failed_call() {
        let has_second =
            failure.recordings().filter_map(|it| it.trial.options.fault).any(|it| it.second_call.is_some());
        causes.push(if has_second { "2 failed calls" } else { "a failed call" }.to_owned());
    }
    if failure.has_clock_jump() {
        causes.push("a clock jump".to_owned());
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
pub(super) fn symptom_and_events(failure: &Failure, events: &[Event]) -> Vec<String> {
    let details = failure.symptom().details.iter();
    let mut lines: Vec<_> = details.map(|line| format!("  {}", abridge(line, Symptom::MAX_CHARACTERS))).collect();
    lines.push("The actions, with their file operations:".to_owned());
    lines.extend(events.iter().flat_map(Event::lines));
    lines
}

/// Returns a clause about an incarnation that has panicked after a failed or slow call.
pub(super) fn panic_after_error(recording: &Recording) -> String {
    match recording.failed_call().map(|call| &recording.log.calls[call]) {
        Some(logged) => {
            format!("the code panicked after `{}` had failed in {}", logged.call, stage_name(recording, logged.stage))
        }
        None => "the code panicked after a slow call".to_owned(),
    }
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

pub(super) fn is_listed(logged: &LoggedCall) -> bool {
    !only_reads(&logged.call) || logged.fault.is_some()
}

const MAX_CHARACTERS: usize = 200;
