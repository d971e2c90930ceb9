//! Three durable nodes with shards, compared with the same nodes without shards, and with two Postgres servers.

mod bank;
mod postgres;

use super::Store;
use super::nodes::Nodes;
use super::proofmark::Connection;
use super::workload::{Operation, Workload};
use crate::load;
use crate::results::{self, Sample, name};
use anyhow::{Context, Result, ensure};
use bank::{Bank, Transfers};
use clap::{ValueEnum, value_parser};
use proofmark_measurement::{Better, Measurement, Skipped, json};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::time::{Duration, Instant};
use tokio::time::sleep;

#[derive(clap::Args)]
pub struct Options {
    /// Our server: proofmark-kv or proofmark
    #[arg(long, value_name = "PROGRAM", default_value = "target/release/proofmark-kv")]
    server: PathBuf,
    /// Directory with Postgres's `initdb` (default: the latest version below /usr/lib/postgresql)
    #[arg(long, value_name = "DIR")]
    postgresql: Option<PathBuf>,
    /// Measure only these contenders
    #[arg(long, value_delimiter = ',')]
    only: Vec<Contender>,
    /// Measure only these cases
    #[arg(long, value_delimiter = ',')]
    cases: Vec<Case>,
    /// Measure only these of each case's numbers of clients
    #[arg(long, value_delimiter = ',')]
    clients: Vec<u16>,
    /// Number of shards under load
    #[arg(long, default_value_t = 16, value_parser = value_parser!(u16).range(2..=1_024))]
    shards: u16,
    /// Number of shards in the case `idle`
    #[arg(long, default_value_t = 256, value_parser = value_parser!(u16).range(1..=1_024))]
    idle_shards: u16,
    /// Length of a run; the case `idle` takes three times as long
    #[arg(long, default_value_t = 2_000, value_parser = value_parser!(u32).range(1..))]
    milliseconds: u32,
    /// Number of runs of each case
    #[arg(long, default_value = "3")]
    runs: NonZeroUsize,
    /// Directory on the disk to measure
    #[arg(long, default_value = ".")]
    directory: PathBuf,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
enum Contender {
    /// With shards
    Proofmark,
    /// The same program without shards
    Unsharded,
    /// Two servers without replicas, for transfers only
    Postgresql,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
enum Case {
    /// Puts of the suite `kv`, from 1, 16, 64 and 1,024 clients that share a connection
    Put,
    /// The same from 64 clients with a connection each
    SeparatePut,
    /// Transfers between accounts whose balances the client knows, from 1 and 16 clients
    Transfer,
    /// Transfers between any of 1,024 accounts, from 16 clients
    SharedTransfer,
    /// Transfers between 10 accounts, from 16 clients
    HotTransfer,
    /// Processor time of nodes without clients
    Idle,
}

/// All runs of one contender in one case with some number of clients.
#[derive(Default)]
struct Runs {
    samples: Vec<Sample>,
    /// Syncs per node and operation.
    syncs: Vec<f64>,
    /// Processor time of all nodes per operation, in microseconds.
    processor: Vec<f64>,
}

/// The options, and the results so far.
struct Suite<'a> {
    options: &'a Options,
    /// The chosen cases that have clients.
    cases: Vec<Case>,
    results: BTreeMap<(Case, u16, Contender), Runs>,
    /// The share of one core that the busiest idle node uses, in percent.
    idle: BTreeMap<Contender, Vec<f64>>,
}

/// Runs the suite and prints its measurements.
pub fn run(options: &Options) -> Result<()> {
    let mut cases = results::turns(&options.cases, NonZeroUsize::MIN);
    let has_idle = cases.pop_if(|case| *case == Case::Idle).is_some();
    let mut turns = results::turns(&options.only, options.runs);
    let programs = options.postgresql.clone().or_else(postgres::find);
    if programs.is_none() && turns.contains(&Contender::Postgresql) {
        Skipped::new("shards", "PostgreSQL is left out; on Debian, install postgresql, or pass --postgresql").print();
    }
    turns.retain(|turn| *turn != Contender::Postgresql || cases.iter().any(|case| case.is_transfer()));
    let mut suite = Suite { options, cases, results: BTreeMap::new(), idle: BTreeMap::new() };
    for contender in turns {
        let turn = async {
            match (contender, &programs) {
                (Contender::Postgresql, None) => Ok(()),
                (Contender::Postgresql, Some(programs)) => {
                    let servers = postgres::Servers::start(programs, &options.directory)?;
                    suite.transfer(contender, None, servers.connect(TRANSFER_CLIENTS).await?).await
                }
                _ => suite.turn_of_store(contender, has_idle).await,
            }
        };
        load::runtime()?.block_on(turn).with_context(|| format!("{} failed", name(&contender)))?;
    }
    suite.print();
    Ok(())
}

impl Case {
    fn is_transfer(self) -> bool {
        matches!(self, Self::Transfer | Self::SharedTransfer | Self::HotTransfer)
    }

    fn clients(self) -> &'static [u16] {
        match self {
            Self::Put => &[1, TRANSFER_CLIENTS, PUT_CLIENTS, 1_024],
            Self::SeparatePut => &[PUT_CLIENTS],
            Self::Transfer => &[1, TRANSFER_CLIENTS],
            Self::SharedTransfer | Self::HotTransfer => &[TRANSFER_CLIENTS],
            Self::Idle => &[],
        }
    }
}

impl Suite<'_> {
    /// Runs each case once. All cases with clients share a new cluster, and `idle` has another one.
    async fn turn_of_store(&mut self, contender: Contender, has_idle: bool) -> Result<()> {
        if !self.cases.is_empty() {
            let (nodes, leader) = self.start(contender, self.options.shards).await?;
            self.put_and_transfer(contender, &nodes, leader).await.with_context(|| logs(&nodes))?;
        }
        if has_idle {
            let (nodes, _) = self.start(contender, self.options.idle_shards).await?;
            sleep(SETTLING).await;
            let (start, before) = (Instant::now(), nodes.processor_seconds()?);
            sleep(3 * self.duration()).await;
            let used = nodes.processor_seconds()?.into_iter().zip(before).map(|(after, before)| after - before);
            let percent = 100.0 * used.fold(0.0, f64::max) / start.elapsed().as_secs_f64();
            eprintln!("{}, idle: {percent:.1} % of a core", name(&contender));
            self.idle.entry(contender).or_default().push(percent);
        }
        Ok(())
    }

    /// Starts a cluster, and waits until each group has a leader. Returns the leader of all members too.
    async fn start(&self, contender: Contender, shards: u16) -> Result<(Nodes, SocketAddr)> {
        let (count, is_sharded) = (shards.to_string(), contender == Contender::Proofmark);
        let flags: &[_] = if is_sharded { &["--shards", &count] } else { &[] };
        let nodes = Nodes::start::<Connection>(&self.options.server, flags, &self.options.directory).context(
            "cannot start the nodes (build them with `cargo build --release -p proofmark-kv`, or pass --server)",
        )?;
        let ready = load::retry(async || {
            let leaders = nodes.each("proofmark_shard_leaders")?;
            let is_led = leaders.iter().sum::<f64>() >= f64::from(shards);
            ensure!(!is_sharded || is_led, "the nodes lead only {leaders:?} shards");
            nodes.leader(Connection::IS_LEADER)
        });
        let leader = ready.await.with_context(|| logs(&nodes))?;
        Ok((nodes, leader))
    }

    async fn put_and_transfer(&mut self, contender: Contender, nodes: &Nodes, leader: SocketAddr) -> Result<()> {
        let mut workload = Workload::<Connection>::prepare(leader, 1).await?;
        for case in self.cases.clone().into_iter().filter(|case| !case.is_transfer()) {
            if case == Case::SeparatePut {
                workload.connect(leader, PUT_CLIENTS.into()).await?;
            }
            let put = async |clients, duration| workload.run(Operation::Put, clients, duration).await;
            self.measure(case, contender, Some(nodes), put).await?;
            workload.visit_all_keys(Operation::Get).await?;
        }
        let connection = Connection::connect(leader).await?;
        self.transfer(contender, Some(nodes), vec![connection; TRANSFER_CLIENTS.into()]).await
    }

    /// Runs the chosen kinds of transfers, and checks all balances after each.
    async fn transfer(&mut self, contender: Contender, nodes: Option<&Nodes>, banks: Vec<impl Bank>) -> Result<()> {
        let transfers = Transfers::open(banks, self.options.shards).await?;
        for case in self.cases.clone().into_iter().filter(|case| case.is_transfer()) {
            let transfer = async |clients, duration| transfers.run(case, clients, duration).await;
            self.measure(case, contender, nodes, transfer).await?;
            transfers.audit().await?;
        }
        Ok(())
    }

    /// Runs a case once with each of its numbers of clients, after a warm-up.
    async fn measure(
        &mut self,
        case: Case,
        contender: Contender,
        nodes: Option<&Nodes>,
        run: impl AsyncFn(u16, Duration) -> Result<Sample>,
    ) -> Result<()> {
        let (duration, chosen) = (self.duration(), &self.options.clients);
        for &clients in case.clients().iter().filter(|clients| chosen.is_empty() || chosen.contains(clients)) {
            run(clients, duration / 10).await?;
            let before = nodes.map(costs).transpose()?;
            let sample = run(clients, duration).await?;
            let runs = self.results.entry((case, clients, contender)).or_default();
            runs.samples.push(sample);
            eprint!("{}, {} × {clients}: {sample}", name(&contender), name(&case));
            if let Some((before, after)) = before.zip(nodes.map(costs).transpose()?) {
                let [syncs, processor] = [0, 1].map(|cost| (after[cost] - before[cost]) / sample.operations as f64);
                eprint!(", {syncs:.3} syncs per node, {processor:.1} µs of processor time");
                runs.syncs.push(syncs);
                runs.processor.push(processor);
            }
            eprintln!();
        }
        Ok(())
    }

    fn duration(&self) -> Duration {
        Duration::from_millis(self.options.milliseconds.into())
    }

    fn print(&self) {
        for (&(case, clients, contender), Runs { samples, syncs, processor }) in &self.results {
            let subject = name(&contender);
            let params = json!({ "case": name(&case), "clients": clients, "shards": self.options.shards });
            results::print("shards", &subject, &params, "operations/s", samples);
            let measurement = |metric, values| Measurement::of("shards", &subject, params.clone(), metric, values);
            if !syncs.is_empty() {
                measurement("syncs per node and operation", syncs.clone()).print();
                measurement("processor microseconds per operation", processor.clone()).print();
            }
            if let Some(puts) = self.results.get(&(Case::Put, clients, contender)).filter(|_| case.is_transfer()) {
                let rounds = || samples.iter().zip(&puts.samples);
                measurement("p50 in puts", rounds().map(|(run, put)| run.p50 / put.p50).collect()).print();
                let rates = rounds().map(|(run, put)| run.rate / put.rate).collect();
                measurement("rate relative to puts", rates).better(Better::Higher).print();
            }
        }
        for (contender, percents) in &self.idle {
            let params = json!({ "case": name(&Case::Idle), "shards": self.options.idle_shards });
            Measurement::of("shards", &name(contender), params, "percent of a core", percents.clone()).print();
        }
    }
}

/// Returns the syncs of a node so far, and the microseconds of processor time of all nodes.
fn costs(nodes: &Nodes) -> Result<[f64; 2]> {
    let [syncs] = nodes.means([Connection::SYNCS])?;
    Ok([syncs, nodes.processor_seconds()?.iter().sum::<f64>() * 1e6])
}

fn logs(nodes: &Nodes) -> String {
    format!("the logs of its nodes end with:\n{}cause", nodes.logs())
}

const PUT_CLIENTS: u16 = 64;
/// The greatest number of clients that make transfers.
const TRANSFER_CLIENTS: u16 = 16;
/// The time in which a new cluster commits the first entries of its leaders.
const SETTLING: Duration = Duration::from_secs(1);
