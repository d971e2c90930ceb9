//! The order of runs, their statistics, and Markdown tables.

use clap::ValueEnum;
use std::fmt;
use std::num::NonZeroUsize;
use std::time::Duration;

/// The figures of one run.
#[derive(Clone, Copy)]
pub struct Sample {
    pub operations: usize,
    /// Operations per second.
    pub rate: f64,
    /// Median latency in microseconds.
    pub p50: f64,
    /// 99th percentile of the latency in microseconds.
    pub p99: f64,
}

impl Sample {
    /// Summarises the latencies of all operations, given in seconds. There must be at least one.
    pub fn new(elapsed: Duration, mut latencies: Vec<f32>) -> Self {
        let operations = latencies.len();
        let [p50, p99] = [50, 99].map(|percent| {
            let rank = (operations * percent).div_ceil(100) - 1;
            f64::from(*latencies.select_nth_unstable_by(rank, f32::total_cmp).1) * 1e6
        });
        Self { operations, rate: operations as f64 / elapsed.as_secs_f64(), p50, p99 }
    }
}

impl fmt::Display for Sample {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/s, p50 {} µs, p99 {} µs", number(self.rate), number(self.p50), number(self.p99))
    }
}

/// Returns the contenders of all rounds in order; all of them if none is chosen. Each round starts with the next one.
pub fn turns<C: ValueEnum + Copy + PartialEq>(only: &[C], rounds: NonZeroUsize) -> Vec<C> {
    let chosen: Vec<_> = C::value_variants().iter().filter(|one| only.is_empty() || only.contains(one)).collect();
    (0..rounds.get()).flat_map(|round| chosen.iter().cycle().skip(round).take(chosen.len())).map(|one| **one).collect()
}

/// Returns the name of a value on the command line.
pub fn name(value: &impl ValueEnum) -> String {
    value.to_possible_value().expect("no variant is skipped").get_name().to_owned()
}

/// Returns the median of at least one value.
pub fn median(values: impl Iterator<Item = f64>) -> f64 {
    let mut values: Vec<_> = values.collect();
    values.sort_by(f64::total_cmp);
    values[(values.len() - 1) / 2].midpoint(values[values.len() / 2])
}

/// Returns four table cells: the rate, its ratio to the baseline's in the same round, p50 and p99. All are medians,
/// and the ratio also has its range.
pub fn cells(samples: &[Sample], baseline: Option<&Vec<Sample>>) -> String {
    let ratio = baseline.map_or_else(String::new, |baseline| {
        let ratios = || samples.iter().zip(baseline).map(|(sample, base)| sample.rate / base.rate);
        let (low, high) = (ratios().fold(f64::MAX, f64::min), ratios().fold(0.0, f64::max));
        format!("{:.2} ({low:.2}–{high:.2})", median(ratios()))
    });
    let cell = |figure: fn(&Sample) -> f64| number(median(samples.iter().map(figure)));
    format!("{} | {ratio} | {} | {}", cell(|run| run.rate), cell(|run| run.p50), cell(|run| run.p99))
}

/// Prints the header of a table, whose column names are separated by `|`.
pub fn print_header(columns: &str) {
    println!("| {columns} |\n|{}", " --- |".repeat(columns.split('|').count()));
}

/// Formats a positive number with thousands separators, or with one decimal if it is small.
pub fn number(value: f64) -> String {
    if value < 10.0 {
        return format!("{value:.1}");
    }
    let mut digits = format!("{value:.0}");
    for at in (1..digits.len().saturating_sub(2)).rev().step_by(3) {
        digits.insert(at, ',');
    }
    digits
}
