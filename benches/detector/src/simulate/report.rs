//! The tables of a simulation.

use super::outcome::Outcome;
use crate::table::{Summary, print_head, print_row};
use std::iter::once;

/// Prints the tables of one cluster size, with ratios to the row named `baseline`.
pub fn print(rows: &[(&str, Outcome)], baseline: &str) {
    let (_, baseline) = rows.iter().find(|(name, _)| *name == baseline).expect("the baseline is one of the rows");
    print_head(&["seconds after a crash: median / worst (ratio)", "first verdict", "all unpaused nodes", "all nodes"]);
    for (name, outcome) in rows {
        let cells = delays(outcome).into_iter().zip(delays(baseline)).map(|(own, other)| delay_cell(&own, &other));
        print_row(once((*name).to_owned()).chain(cells));
    }
    print_head(&RATE_COLUMNS);
    for (name, outcome) in rows {
        let cell = |(own, other)| format!("{}{}", number(own), ratio(own, other));
        print_row(once((*name).to_owned()).chain(rates(outcome).into_iter().zip(rates(baseline)).map(cell)));
    }
    let hours = baseline.node_time.as_secs_f64() / HOUR;
    println!("\n{} crashes and {hours:.0} node-hours per row; ratios are to foca", baseline.detections.len());
}

fn delays(Outcome { detections, .. }: &Outcome) -> [Vec<f64>; 3] {
    [
        detections.iter().map(|detection| detection.first).collect(),
        detections.iter().filter_map(|detection| detection.unpaused).collect(),
        detections.iter().map(|detection| detection.all).collect(),
    ]
}

fn delay_cell(delays: &[f64], baseline: &[f64]) -> String {
    let [own, other] = [delays, baseline].map(|delays| Summary::of(delays.iter().copied()));
    let unfinished = delays.iter().filter(|delay| delay.is_infinite()).count();
    let worst = if unfinished == 0 { format!("{:.1}", own.most) } else { format!("{unfinished} unfinished") };
    let median = if own.median.is_finite() { format!("{:.1}", own.median) } else { "-".to_owned() };
    format!("{median} / {worst}{}", ratio(own.median, other.median))
}

fn rates(outcome: &Outcome) -> Vec<f64> {
    let seconds = outcome.node_time.as_secs_f64();
    let mistakes = outcome.mistakes.map(|count| count as f64 * HOUR / seconds);
    mistakes.into_iter().chain([outcome.messages as f64 / seconds, outcome.bytes as f64 / seconds]).collect()
}

fn number(value: f64) -> String {
    let decimals = [100.0, 10.0, 0.1].into_iter().filter(|&limit| value > 0.0 && value < limit).count();
    format!("{value:.decimals$}")
}

/// Returns a ratio in parentheses, or nothing if it is undefined.
fn ratio(own: f64, other: f64) -> String {
    if other.is_normal() && own.is_finite() { format!(" ({:.2})", own / other) } else { String::new() }
}

const HOUR: f64 = 3_600.0;
const RATE_COLUMNS: [&str; 7] = [
    "per node (ratio)",
    "false suspicions/h, paused",
    "healthy",
    "false deaths/h, paused",
    "healthy",
    "messages/s",
    "bytes/s",
];
