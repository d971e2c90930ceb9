//! The measurement of one check of one model, in its own process.

use super::subjects::{Checked, Explored, Subject};
use proofmark_bench_runner::options::name;
use proofmark_bench_runner::print_line;
use serde::{Deserialize, Serialize};
use std::time::Instant;

/// Check one model once and print what it cost, as JSON.
#[derive(Clone, Copy, Debug, clap::Parser)]
pub struct Measure {
    /// The model.
    #[arg(long)]
    pub subject: Subject,
    /// The checker.
    #[arg(long)]
    pub by: Checked,
    /// Number of threads of the checker.
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=64))]
    pub threads: u16,
    /// Number of participants in the model.
    #[arg(long, value_parser = clap::value_parser!(u16).range(2..=12))]
    pub participants: u16,
}

/// The measurements of one process that has checked a model.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Sample {
    /// Initial states and successors.
    pub generated: u64,
    /// Distinct states.
    pub distinct: u64,
    /// From the start of the check to its end.
    pub seconds: f64,
    /// The peak of the process's resident memory.
    pub peak_memory_bytes: u64,
}

impl Measure {
    /// Returns the arguments of a helper program that makes this measurement.
    pub fn arguments(self) -> [String; 4] {
        [
            format!("--subject={}", name(&self.subject)),
            format!("--by={}", name(&self.by)),
            format!("--threads={}", self.threads),
            format!("--participants={}", self.participants),
        ]
    }

    /// Checks, and prints the sample.
    pub fn run(self) {
        let started = Instant::now();
        let Explored { generated, distinct } =
            self.subject.explore(self.by, self.participants.into(), self.threads.into());
        let seconds = started.elapsed().as_secs_f64();
        let peak_memory_bytes = proofmark_check::memory::high_water();
        print_line(&Sample { generated, distinct, seconds, peak_memory_bytes });
    }
}
