//! Measures how many commands three servers commit in a second: our Raft, our Multi-Paxos and their peers, in turn.

use clap::Parser;
use proofmark_benches::replication::{Load, measure, omnipaxos, proofmark, raft_rs};
use proofmark_measurement::{Measurement, json};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Measure the replicated log in memory
#[derive(Parser)]
struct Options {
    /// Number of runs of each case
    #[arg(long, default_value_t = 7, value_parser = clap::value_parser!(u16).range(1..))]
    runs: u16,
}

const SUBJECTS: [&str; 5] =
    ["proofmark, Raft", "proofmark, Multi-Paxos", "raft-rs 0.7", "omnipaxos 0.2", "omnipaxos 0.2, with batch_size"];

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let Options { runs } = Options::parse();
    for bytes in [16, 256] {
        for batch in [1, 64] {
            let load = Load { bytes, batch };
            let mut rates = [const { Vec::new() }; SUBJECTS.len()];
            for _ in 0..runs {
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
