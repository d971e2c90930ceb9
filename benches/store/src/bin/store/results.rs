//! The statistics of runs.

use proofmark_bench_runner::{Json, Measurement};
use std::fmt;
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
        write!(f, "{:.1}/s, p50 {:.1} µs, p99 {:.1} µs", self.rate, self.p50, self.p99)
    }
}

/// Prints the rate and the latencies of a contender's runs. `rate` is the name of the first metric.
pub fn print(bench: &str, subject: &str, params: &Json, rate: &str, samples: &[Sample]) {
    let print = |metric, figure: fn(&Sample) -> f64| {
        Measurement::of(bench, subject, params.clone(), metric, samples.iter().map(figure).collect()).print();
    };
    print(rate, |run| run.rate);
    print("p50 microseconds", |run| run.p50);
    print("p99 microseconds", |run| run.p99);
}
