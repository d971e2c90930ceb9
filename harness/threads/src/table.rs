//! Shows an execution as a table, with a column for each thread and time running down.

use crate::execution::{Outcome, Program, Record};
use crate::explorer::Trace;
use std::collections::BTreeSet;
use std::fmt::Write as _;

/// Returns a call with its result.
pub(crate) fn call(program: &Program, record: &Record) -> String {
    let label = program.label(record.call);
    match &record.outcome {
        Outcome::Returned(response) => format!("{label} → {response}"),
        Outcome::NotReady => format!("{label} is not ready"),
        Outcome::Running | Outcome::Stuck => format!("{label} starts (unfinished)"),
    }
}

/// Returns the table of a history, and the places at which threads switched.
pub(crate) fn of_history(program: &Program, records: &[Record], trace: &Trace) -> String {
    let mut rows = Vec::new();
    let mut notes = String::new();
    for (number, switch) in (1..).zip(trace.switches.iter().filter(|switch| switch.thread < program.threads.len())) {
        rows.push(Row { time: switch.time, thread: Some(switch.thread), text: format!("  pauses at [{number}]") });
        let _ = writeln!(notes, "  [{number}] {}", switch.place);
    }
    for note in &trace.notes {
        rows.push(Row { time: note.time, thread: note.thread, text: note.text.clone() });
    }
    for (number, place) in (1..).zip(&trace.places) {
        let _ = writeln!(notes, "  [{number}] {place}");
    }
    if trace.lacks_symbols {
        notes += "Backtraces lack loom's functions, so the switches are unknown, and a deadlock in `try_lock` may be a \
                  false alarm.\nBuild the test with debug information, and do not strip it.\n";
    }
    if trace.has_doubtful_load {
        notes += "A `SeqCst` load races with a `SeqCst` write here. loom may let it read an older value than \
                  Rust allows.\nIf the failure disappears with `fence(SeqCst)` around these accesses, it may be a false alarm.\n";
    }
    if trace.has_doubtful_store {
        notes += "Threads use both `store` and a read-modify-write on one atomic here. loom may leave them unordered.\n\
                  If the failure disappears with `swap` instead of `store`, it may be a false alarm.\n";
    }

    for record in records {
        let thread = program.thread_of(record.call);
        let is_paused = trace.switches.iter().any(|switch| switch.time == record.returned)
            || trace.notes.iter().any(|note| note.time == record.returned);
        if record.returned == usize::MAX || (record.returned == record.invoked + 1 && !is_paused) {
            rows.push(Row { time: record.invoked, thread, text: call(program, record) });
        } else {
            rows.push(Row { time: record.invoked, thread, text: format!("{} starts", program.label(record.call)) });
            rows.push(Row { time: record.returned, thread, text: call(program, record) });
        }
    }
    let table = layout(program, rows);
    if notes.is_empty() { table } else { format!("{table}\n{notes}") }
}

/// Returns the table of a scenario whose history is unknown.
pub(crate) fn of_program(program: &Program) -> String {
    let row = |call| Row { time: call, thread: program.thread_of(call), text: program.label(call) };
    layout(program, (0..program.calls.len()).map(row).collect())
}

struct Row {
    time: usize,
    /// `None` before and after the threads.
    thread: Option<usize>,
    text: String,
}

fn layout(program: &Program, mut rows: Vec<Row>) -> String {
    rows.sort_by_key(|row| row.time);
    let mut lines = vec![String::new(); rows.len() + 1];
    let main = rows.iter().map(|row| row.thread).find(Option::is_none);
    let first_of_object = program.threads.len();
    let of_object: BTreeSet<_> =
        rows.iter().filter_map(|row| row.thread).filter(|&thread| thread >= first_of_object).collect();
    for thread in main.into_iter().chain((0..first_of_object).chain(of_object).map(Some)) {
        let title = match thread {
            None => "main thread".to_owned(),
            Some(thread) if thread < first_of_object => format!("thread {}", thread + 1),
            Some(thread) => format!("thread {}, of the object", thread + 1),
        };
        let mut cells = vec![title.as_str()];
        cells.extend(rows.iter().map(|row| if row.thread == thread { row.text.as_str() } else { "" }));
        let width = cells.iter().map(|cell| cell.chars().count()).max().unwrap_or(0).min(MAX_WIDTH);
        for (line, cell) in lines.iter_mut().zip(cells) {
            let _ = write!(line, "| {cell:width$.width$} ");
        }
    }
    format!("  {}|\n", lines.join("|\n  "))
}

const MAX_WIDTH: usize = 80;
