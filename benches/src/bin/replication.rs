//! Measures how many commands three servers commit in a second: our Raft, our Multi-Paxos and their peers, in turn.

use proofmark_benches::replication::{Load, measure, omnipaxos, proofmark, raft_rs};
use serde::Serialize;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// The medians of a load, in million commands per second.
#[derive(Serialize)]
struct Line {
    #[serde(flatten)]
    load: Load,
    raft: f64,
    paxos: f64,
    raft_rs: f64,
    omnipaxos: f64,
    /// With the batch of the load as its `batch_size`, instead of the default of 1.
    omnipaxos_batched: f64,
}

const RUNS: usize = 7;

fn main() -> Result<(), Box<dyn std::error::Error>> {
    for bytes in [16, 256] {
        for batch in [1, 64] {
            let load = Load { bytes, batch };
            let mut rates = [const { Vec::new() }; 5];
            for _ in 0..RUNS {
                rates[0].push(measure(proofmark::raft(), load));
                rates[1].push(measure(proofmark::paxos(), load));
                rates[2].push(measure(raft_rs::Cluster::new()?, load));
                rates[3].push(measure(omnipaxos::Cluster::new(1)?, load));
                rates[4].push(measure(omnipaxos::Cluster::new(batch)?, load));
            }
            let [raft, paxos, raft_rs, omnipaxos, omnipaxos_batched] = rates.map(|mut rates| {
                rates.sort_by(f64::total_cmp);
                (rates[RUNS / 2] / 10_000.0).round() / 100.0
            });
            println!("{}", serde_json::to_string(&Line { load, raft, paxos, raft_rs, omnipaxos, omnipaxos_batched })?);
        }
    }
    Ok(())
}
