//! The lock service on three durable nodes, compared with etcd's locks and with one Redis server.

mod cases;
mod peers;

use super::{Store, etcd, proofmark};
use crate::load;
use crate::nodes::{Nodes, Setup};
use crate::results::{self, Sample};
use anyhow::{Context, Result};
use cases::Case;
use clap::ValueEnum;
use peers::{Etcd, Redis, RedisServer};
use proofmark_bench_runner::json;
use proofmark_bench_runner::options::{TimedRuns, chosen, name};
use proofmark_impl::locks::client::{self, Client, Guard};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

#[derive(clap::Args)]
pub struct Options {
    #[command(flatten)]
    setup: Setup,
    /// The server of etcd
    #[arg(long, value_name = "PROGRAM", default_value = "etcd")]
    etcd: PathBuf,
    /// The server of Redis
    #[arg(long, value_name = "PROGRAM", default_value = "redis-server")]
    redis: PathBuf,
    /// Measure only these contenders
    #[arg(long, value_delimiter = ',')]
    only: Vec<Contender>,
    /// Measure only these cases
    #[arg(long, value_delimiter = ',')]
    cases: Vec<Case>,
    #[command(flatten)]
    timed: TimedRuns,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
enum Contender {
    /// Each release is awaited
    Proofmark,
    /// Guards are dropped, so a release can share its commit with the next request
    ProofmarkDrop,
    Etcd,
    Redis,
}

/// A client with a connection of its own, which holds one lock at a time.
trait Locker: Sized + Send + 'static {
    /// Connects. A lock outlives its dead holder by at most `lease`.
    fn connect(address: SocketAddr, lease: Duration) -> impl Future<Output = Result<Self>> + Send;

    fn lock(&mut self, name: &str) -> impl Future<Output = Result<()>> + Send;

    fn unlock(&mut self) -> impl Future<Output = Result<()>> + Send;
}

struct Ours<const AWAITS_RELEASE: bool>(Client, Option<Guard>);

type Results = BTreeMap<(Case, Contender), Vec<Sample>>;

/// Runs the suite and prints its measurements.
pub fn run(options: &Options) -> Result<()> {
    let mut results = Results::new();
    for contender in options.timed.runs.turns(&options.only) {
        let samples = load::runtime()?.block_on(options.turn(contender));
        let advice =
            "the servers come from `cargo build --release -p proofmark-kv` and `apt install etcd-server redis-server`";
        for (case, sample) in samples.with_context(|| format!("{} failed ({advice})", name(&contender)))? {
            eprintln!("{}, {}: {sample}", name(&contender), name(&case));
            results.entry((case, contender)).or_default().push(sample);
        }
    }
    for ((case, contender), samples) in &results {
        let rate = if case.counts_cycles() { "cycles/s" } else { "acquisitions/s" };
        results::print("locks", &name(contender), &json!({ "case": name(case) }), rate, samples);
    }
    Ok(())
}

impl Options {
    /// Starts new servers, and runs each case once on them.
    async fn turn(&self, contender: Contender) -> Result<Vec<(Case, Sample)>> {
        let mut cases = chosen(&self.cases);
        let duration = self.timed.duration();
        match contender {
            Contender::Proofmark => {
                let (_nodes, leader) = self.start::<proofmark::Connection>(&self.setup.server).await?;
                cases::run::<Ours<true>>(&cases, leader, duration).await
            }
            Contender::ProofmarkDrop => {
                cases.retain(|case| case.counts_cycles());
                let (_nodes, leader) = self.start::<proofmark::Connection>(&self.setup.server).await?;
                cases::run::<Ours<false>>(&cases, leader, duration).await
            }
            Contender::Etcd => {
                let (_nodes, leader) = self.start::<etcd::Connection>(&self.etcd).await?;
                cases::run::<Etcd>(&cases, leader, duration).await
            }
            Contender::Redis => {
                let server = RedisServer::start(&self.redis, &self.setup.scratch).await?;
                cases::run::<Redis>(&cases, server.address, duration).await
            }
        }
    }

    async fn start<S: Store>(&self, program: &Path) -> Result<(Nodes, SocketAddr)> {
        let nodes = Nodes::start(program, S::configure, &[], &self.setup.scratch)?;
        let leader = load::retry(async || nodes.leader(S::IS_LEADER)).await.with_context(|| nodes.logs())?;
        Ok((nodes, leader))
    }
}

impl<const AWAITS_RELEASE: bool> Locker for Ours<AWAITS_RELEASE> {
    async fn connect(address: SocketAddr, lease: Duration) -> Result<Self> {
        let mut options = client::Options::default();
        options.lease = lease;
        Ok(Self(Client::connect([address.to_string()], options).await?, None))
    }

    async fn lock(&mut self, name: &str) -> Result<()> {
        self.1 = Some(self.0.lock(name).await?);
        Ok(())
    }

    async fn unlock(&mut self) -> Result<()> {
        let guard = self.1.take().context("no lock is held")?;
        if AWAITS_RELEASE {
            guard.release().await?;
        }
        Ok(())
    }
}
