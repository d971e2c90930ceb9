//! Three nodes in one process, without disk or sockets, compared with openraft. Each command adds 1 to a counter.

mod openraft;
mod openraft_storage;
mod proofmark;

use crate::load::{self, Client};
use crate::results::{self, Sample};
use anyhow::{Context, Result, ensure};
use proofmark_bench_runner::json;
use proofmark_bench_runner::options::{TimedRuns, name};
use proofmark_impl::paxos::Paxos;
use proofmark_impl::raft::Raft;
use std::collections::BTreeMap;
use std::num::NonZeroUsize;
use std::ops::Range;
use std::time::Duration;
use tokio::runtime::Builder;

#[derive(clap::Args)]
#[command(mut_arg("runs", |runs| runs.default_value("5")))]
#[command(mut_arg("milliseconds", |length| length.default_value("1000")))]
pub struct Options {
    /// Measure only these contenders
    #[arg(long, value_delimiter = ',')]
    only: Vec<Contender>,
    /// Numbers of concurrent clients
    #[arg(long, value_delimiter = ',', default_value = "1,64,1024")]
    clients: Vec<NonZeroUsize>,
    /// Numbers of threads; the clients run on the first, and the nodes on the others if there are any
    #[arg(long, value_delimiter = ',', default_value = "1,2,3")]
    threads: Vec<NonZeroUsize>,
    #[command(flatten)]
    timed: TimedRuns,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, clap::ValueEnum)]
enum Contender {
    /// On Raft
    Proofmark,
    /// On Multi-Paxos
    ProofmarkPaxos,
    Openraft,
}

/// A handle to the leader of a cluster.
trait Leader: Clone + Send + 'static {
    /// Starts three nodes, which run until the current runtime is dropped.
    async fn start() -> Result<Self>;

    /// Commits and applies one log entry that adds to the counter. Returns the new value.
    fn add(&self, amount: u64) -> impl Future<Output = Result<u64>> + Send;

    /// Fails unless all three nodes have reached `total`.
    async fn check_replicas(&self, total: u64) -> Result<()>;
}

/// Runs the suite and prints its measurements.
pub fn run(options: &Options) -> Result<()> {
    let duration = options.timed.duration();
    let mut results = BTreeMap::<_, Vec<_>>::new();
    for &threads in &options.threads {
        for &clients in &options.clients {
            for contender in options.timed.runs.turns(&options.only) {
                let measure = match contender {
                    Contender::Proofmark => measure::<proofmark::Cluster<Raft<_>>>,
                    Contender::ProofmarkPaxos => measure::<proofmark::Cluster<Paxos<_>>>,
                    Contender::Openraft => measure::<openraft::Cluster>,
                };
                let sample = measure(threads.get(), clients.get(), duration).with_context(|| name(&contender))?;
                eprintln!("{}, threads: {threads}, clients: {clients}: {sample}", name(&contender));
                results.entry((threads, clients, contender)).or_default().push(sample);
            }
        }
    }
    for ((threads, clients, contender), samples) in &results {
        let params = json!({ "threads": threads, "clients": clients });
        results::print("cluster", &name(contender), &params, "commands/s", samples);
    }
    Ok(())
}

fn measure<L: Leader>(threads: usize, clients: usize, duration: Duration) -> Result<Sample> {
    // A current-thread runtime would limit both: each wake-up from another thread costs it a system call.
    let with_workers = |workers| Builder::new_multi_thread().worker_threads(workers).enable_time().build();
    let runtime = with_workers(1)?;
    let nodes = (threads > 1).then(|| with_workers(threads - 1)).transpose()?;
    let leader = nodes.as_ref().unwrap_or(&runtime).block_on(L::start())?;
    runtime.block_on(async {
        let workers = || (0..clients).map(|_| Worker { leader: leader.clone(), seen: 0 });
        let warm_up = load::run(workers(), duration / 10).await?;
        let sample = load::run(workers(), duration).await?;
        let total = (warm_up.operations + sample.operations) as u64;
        load::retry(async || leader.check_replicas(total).await).await?;
        Ok(sample)
    })
}

struct Worker<L> {
    leader: L,
    /// Result of the previous command.
    seen: u64,
}

impl<L: Leader> Client for Worker<L> {
    async fn call(&mut self) -> Result<()> {
        let value = self.leader.add(1).await?;
        ensure!(value > self.seen, "the counter went from {} to {value}", self.seen);
        self.seen = value;
        Ok(())
    }
}

// Both libraries get the settings of openraft's own benchmark, `benchmarks/minimal` in its repository.
const MESSAGE_ENTRIES: u64 = 1_024;
const SNAPSHOT_EVERY: u64 = 5_000;
const HEARTBEAT_MS: u64 = 50;
/// Range of the election timeout. It is narrower than in that benchmark, to shorten the first election.
const ELECTION_MS: Range<u64> = 300..600;
