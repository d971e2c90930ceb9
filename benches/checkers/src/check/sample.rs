//! The measurement of one check of one model, in its own process.

use super::subjects::{Checked, Explored, Subject};
use crate::cost::Cost;
use proofmark_bench_runner::options::name;
use proofmark_bench_runner::print_line;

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

    /// Checks, and prints the number of generated states with the cost.
    pub fn run(self) {
        let finish = Cost::start();
        let Explored { generated, distinct } =
            self.subject.explore(self.by, self.participants.into(), self.threads.into());
        print_line(&(generated, finish(distinct)));
    }
}
