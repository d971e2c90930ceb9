//! Measures how many commands three servers commit in a second: our Raft, our Multi-Paxos and their peers, in turn.

use clap::Parser;
use proofmark_measurement::options::Runs;
use proofmark_measurement::{Measurement, json};
use proofmark_replication_benches::{Load, measure, omnipaxos, proofmark, raft_rs};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Measure the replicated log in memory
#[derive(Parser)]
#[command(mut_arg("runs", |runs| runs.default_value("7")))]
struct Options {
    #[command(flatten)]
    runs: Runs,
}

const SUBJECTS: [&str; 5] =
    ["proofmark, Raft", "proofmark, Multi-Paxos", "raft-rs 0.7", "omnipaxos 0.2", "omnipaxos 0.2, with batch_size"];

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let Options { runs } = Options::parse();
    for bytes in [16, 256] {
        for batch in [1, 64] {
            let load = Load { bytes, batch };
            let mut rates = [const { Vec::new() }; SUBJECTS.len()];
            for _ in 0..runs.get() {
                rates[0].push(measure(proofmark::raft(), load));
                rates[1].push(measure(proofmark::paxos(), load));
                rates[2].push(measure(raft_rs::Cluster::new()?, load));
                rates[3].push(measure(omnipaxos::Cluster::new(1)?, load));
                rates[4].push(measure(omnipaxos::Cluster::new(batch)?, load));
            }
            for (subject, rates) in SUBJECTS.into_iter().zip(rates) {
                Measurement::of("replication", subject, json!(load), "commands/s", rates).print();
            }
        }
    }
    Ok(())
}
