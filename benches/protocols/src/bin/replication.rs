//! Measures how many commands three servers commit in a second: our Raft, our Multi-Paxos and their peers, in turn.

use clap::Parser;
use proofmark_bench_protocols::replication::{Load, SUBJECTS};
use proofmark_bench_runner::options::Runs;
use proofmark_bench_runner::{Measurement, json};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Measure the replicated log in memory
#[derive(Parser)]
#[command(mut_arg("runs", |runs| runs.default_value("7")))]
struct Options {
    #[command(flatten)]
    runs: Runs,
}

/// Number of commands that a run commits.
const COMMANDS: usize = 400_000;

fn main() -> anyhow::Result<()> {
    let Options { runs } = Options::parse();
    for bytes in [16, 256] {
        for batch in [1, 64] {
            let load = Load { bytes, batch };
            let rates =
                runs.alternate(SUBJECTS, |subject| Ok(COMMANDS as f64 / (subject.time)(load, COMMANDS).as_secs_f64()))?;
            for (subject, rates) in SUBJECTS.iter().zip(rates) {
                Measurement::of("replication", subject.name, json!(load), "commands/s", rates).print();
            }
        }
    }
    Ok(())
}
