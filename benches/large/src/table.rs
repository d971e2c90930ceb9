//! Prints the Markdown table of one size, a row at a time.

use crate::measurement::{Limit, Measurement, Outcome};

/// The columns after the contender's name. Bytes are per distinct state.
const COLUMNS: [&str; 8] = [
    "distinct states",
    "seconds",
    "million generated states/s",
    "speed relative to proofmark in memory",
    "peak memory, MiB",
    "bytes per state in memory",
    "on disk",
    "on the network",
];

pub fn print_head(participants: u32) {
    println!("\n| {participants} participants | {} |", COLUMNS.join(" | "));
    println!("|{}", " --- |".repeat(COLUMNS.len() + 1));
}

/// Prints a row. `baseline` is proofmark's search in memory at the same size.
pub fn print_row(label: &str, outcome: &Outcome, baseline: Option<Measurement>) {
    let (note, measurement) = match *outcome {
        Outcome::Finished(measurement) => (String::new(), Some(measurement)),
        Outcome::Stopped(Limit::Time, last) => (" (**unfinished**: time limit)".to_owned(), last),
        Outcome::Stopped(Limit::Memory, last) => (" (**unfinished**: out of memory)".to_owned(), last),
        Outcome::Skipped(reason) => (format!(" (skipped: {reason})"), None),
        Outcome::Failed => (" (**failed**)".to_owned(), None),
    };
    let cells = measurement.map(|measurement| cells(&measurement, baseline)).unwrap_or_default();
    println!("| {label}{note} | {} |", cells.join(" | "));
}

fn cells(measurement: &Measurement, baseline: Option<Measurement>) -> [String; COLUMNS.len()] {
    let distinct = measurement.counts.distinct;
    let per_state = |bytes| if bytes == 0 { String::new() } else { format!("{:.1}", bytes as f64 / distinct as f64) };
    [
        with_commas(distinct),
        format!("{:.2}", measurement.elapsed.as_secs_f64()),
        format!("{:.2}", measurement.rate() / 1e6),
        baseline.map(|baseline| format!("{:.3}", measurement.rate() / baseline.rate())).unwrap_or_default(),
        with_commas(measurement.memory_bytes >> 20),
        per_state(measurement.memory_bytes),
        per_state(measurement.disk_bytes),
        per_state(measurement.network_bytes),
    ]
}

fn with_commas(number: u64) -> String {
    if number < 1000 { number.to_string() } else { format!("{},{:03}", with_commas(number / 1000), number % 1000) }
}
