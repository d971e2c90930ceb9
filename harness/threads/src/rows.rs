//! Turns the history and the trace of an execution into the rows of its timeline.

use crate::execution::{Outcome, Program, Record};
use crate::explorer::Trace;
use crate::timeline::{Content, Row, Timeline};

/// Returns a call with its result.
pub(crate) fn call(program: &Program, record: &Record) -> String {
    let label = program.label(record.call);
    match &record.outcome {
        Outcome::Returned(response) => format!("{label} → {response}"),
        Outcome::NotReady => format!("{label} is not ready"),
        Outcome::Running | Outcome::Stuck => format!("{label} starts (unfinished)"),
    }
}

impl Timeline {
    /// Returns the timeline of a history, with the places at which threads switched.
    pub(crate) fn of_history(program: &Program, records: &[Record], trace: &Trace) -> Self {
        let detail = |time, thread, text| Row { time, thread, text, content: Content::Detail };
        let mut rows = Vec::new();
        let mut places = trace.places.clone();
        for switch in trace.switches.iter().filter(|switch| switch.thread < program.threads.len()) {
            places.push(switch.place.clone());
            rows.push(detail(switch.time, Some(switch.thread), format!("pauses at [{}]", places.len())));
        }
        rows.extend(trace.notes.iter().map(|note| detail(note.time, note.thread, note.text.clone())));

        for record in records {
            let row = |time, text, content| Row { time, thread: program.thread_of(record.call), text, content };
            let is_paused = trace.switches.iter().any(|switch| switch.time == record.returned)
                || trace.notes.iter().any(|note| note.time == record.returned);
            if record.returned == usize::MAX {
                rows.push(row(record.invoked, call(program, record), Content::Unfinished(record.call)));
            } else if record.returned == record.invoked + 1 && !is_paused {
                rows.push(row(record.invoked, call(program, record), Content::End(record.call)));
            } else {
                let start = format!("{} starts", program.label(record.call));
                rows.push(row(record.invoked, start, Content::Start(record.call)));
                rows.push(row(record.returned, call(program, record), Content::End(record.call)));
            }
        }
        rows.sort_by_key(|row| row.time);
        Self { threads: program.threads.len(), rows, places, warnings: warnings(trace) }
    }

    /// Returns the timeline of a scenario whose history is unknown.
    pub(crate) fn of_program(program: &Program) -> Self {
        let row = |call| Row {
            time: call,
            thread: program.thread_of(call),
            text: program.label(call),
            content: Content::Planned,
        };
        let rows = (0..program.calls.len()).map(row).collect();
        Self { threads: program.threads.len(), rows, places: Vec::new(), warnings: Vec::new() }
    }
}

fn warnings(trace: &Trace) -> Vec<String> {
    let mut warnings = Vec::new();
    if trace.lacks_symbols {
        warnings.push(NO_SYMBOLS.to_owned());
    }
    if trace.has_doubtful_load {
        warnings.push(DOUBTFUL_LOAD.to_owned());
    }
    if trace.has_doubtful_store {
        warnings.push(DOUBTFUL_STORE.to_owned());
    }
    if trace.has_doubtful_load || trace.has_doubtful_store {
        warnings.push(SECOND_OPINION.to_owned());
    }
    warnings
}

const NO_SYMBOLS: &str = "Backtraces lack loom's functions, so the switches are unknown, and a deadlock in `try_lock` may \
    be a false alarm.\nBuild the test with debug information, and do not strip it.";
const DOUBTFUL_LOAD: &str = "A `SeqCst` load races with a `SeqCst` write here. loom may let it read an older value than \
    Rust allows.\nIf the failure disappears with `fence(SeqCst)` around these accesses, it may be a false alarm.";
const DOUBTFUL_STORE: &str = "Threads use both `store` and a read-modify-write on one atomic here. loom may leave them \
    unordered.\nIf the failure disappears with `swap` instead of `store`, it may be a false alarm.";
const SECOND_OPINION: &str =
    "If all accesses are `SeqCst`, test the code with `Threads::scheduled`, which models that ordering exactly.";
