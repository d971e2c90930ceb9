//! Three durable nodes with shards, compared with the same nodes without shards, and with two Postgres servers.

mod bank;
mod postgres;

use super::Store;
use super::proofmark::Connection;
use super::workload::{Operation, Workload};
use crate::load;
use crate::nodes::{BUILD_ADVICE, Nodes, Setup};
use crate::results::{self, Sample};
use anyhow::{Context, Result, ensure};
use bank::{Bank, Transfers};
use clap::{ValueEnum, value_parser};
use proofmark_bench_runner::options::{TimedRuns, chosen, name};
use proofmark_bench_runner::{Better, Measurement, Skipped, json};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::{Duration, Instant};
use tokio::time::sleep;

#[derive(clap::Args)]
#[command(mut_arg("milliseconds", |length| length.help("Length of a run; the case `idle` takes three times as long")))]
pub struct Options {
    #[command(flatten)]
    setup: Setup,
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
    #[command(flatten)]
    timed: TimedRuns,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
enum Contender {
    /// With shards
    Proofmark,
    /// The same program without shards
    Unsharded,
    /// Two servers without replicas, for transfers only
    Postgresql,
    /// The same servers with our coordinator of two-phase commit, which logs its decisions
    Coordinator,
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
    /// The same from clients that are spread over the three nodes
    SpreadTransfer,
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
    let mut cases = chosen(&options.cases);
    let has_idle = cases.pop_if(|case| *case == Case::Idle).is_some();
    let mut turns = options.timed.runs.turns(&options.only);
    let programs = options.postgresql.clone().or_else(postgres::find);
    if programs.is_none() && turns.iter().any(|turn| turn.needs_postgres()) {
        Skipped::new("shards", "PostgreSQL is left out; on Debian, install postgresql, or pass --postgresql").print();
    }
    turns.retain(|turn| !turn.needs_postgres() || cases.iter().any(|case| case.is_transfer()));
    let mut suite = Suite { options, cases, results: BTreeMap::new(), idle: BTreeMap::new() };
    for contender in turns {
        let turn = async {
            match (contender, &programs) {
                (Contender::Postgresql | Contender::Coordinator, None) => Ok(()),
                (Contender::Postgresql, Some(programs)) => {
                    let servers = postgres::Servers::start(programs, &options.setup.scratch)?;
                    suite.transfer(contender, None, servers.connect(TRANSFER_CLIENTS).await?, |_| true).await
                }
                (Contender::Coordinator, Some(programs)) => {
                    let servers = postgres::Servers::start(programs, &options.setup.scratch)?;
                    let directory = options.setup.scratch.create()?;
                    let bank = servers.coordinate(directory.path(), TRANSFER_CLIENTS).await?;
                    suite.transfer(contender, None, vec![bank.clone(); TRANSFER_CLIENTS.into()], |_| true).await?;
                    bank.close().await
                }
                _ => suite.turn_of_store(contender, has_idle).await,
            }
        };
        load::runtime()?.block_on(turn).with_context(|| format!("{} failed", name(&contender)))?;
    }
    suite.print();
    Ok(())
}

impl Contender {
    fn needs_postgres(self) -> bool {
        matches!(self, Self::Postgresql | Self::Coordinator)
    }
}

impl Case {
    fn is_transfer(self) -> bool {
        matches!(self, Self::Transfer | Self::SharedTransfer | Self::HotTransfer | Self::SpreadTransfer)
    }

    fn clients(self) -> &'static [u16] {
        match self {
            Self::Put => &[1, TRANSFER_CLIENTS, PUT_CLIENTS, 1_024],
            Self::SeparatePut => &[PUT_CLIENTS],
            Self::Transfer => &[1, TRANSFER_CLIENTS],
            Self::SharedTransfer | Self::HotTransfer | Self::SpreadTransfer => &[TRANSFER_CLIENTS],
            Self::Idle => &[],
        }
    }
}

impl Suite<'_> {
    /// Runs each case once. All cases with clients share a new cluster, and `idle` has another one.
    async fn turn_of_store(&mut self, contender: Contender, has_idle: bool) -> Result<()> {
        if !self.cases.is_empty() {
            let (nodes, leader) = self.start(contender, self.options.shards).await?;
            self.put_and_transfer(contender, &nodes, leader).await.with_context(|| nodes.logs())?;
        }
        if has_idle {
            let (nodes, _) = self.start(contender, self.options.idle_shards).await?;
            sleep(SETTLING).await;
            let start = Instant::now();
            let before = nodes.each(Nodes::processor_seconds)?;
            sleep(3 * self.options.timed.duration()).await;
            let after = nodes.each(Nodes::processor_seconds)?;
            let used = after.into_iter().zip(before).map(|(after, before)| after - before);
            let percent = 100.0 * used.fold(0.0, f64::max) / start.elapsed().as_secs_f64();
            eprintln!("{}, idle: {percent:.1} % of a core", name(&contender));
            self.idle.entry(contender).or_default().push(percent);
        }
        Ok(())
    }

    /// Starts a cluster, and waits until each group has a leader. Returns the leader of all members too.
    async fn start(&self, contender: Contender, shards: u16) -> Result<(Nodes, SocketAddr)> {
        let is_sharded = contender == Contender::Proofmark;
        let flags: &[_] = if is_sharded { &["--shards", &shards.to_string()] } else { &[] };
        let Setup { server, scratch } = &self.options.setup;
        let nodes = Nodes::start(server, Connection::configure, flags, scratch)
            .with_context(|| format!("cannot start our server ({BUILD_ADVICE})"))?;
        let ready = load::retry(async || {
            let leaders = nodes.values("proofmark_shard_leaders")?;
            let is_led = leaders.iter().sum::<f64>() >= f64::from(shards);
            ensure!(!is_sharded || is_led, "the nodes lead only {leaders:?} shards");
            nodes.leader(Connection::IS_LEADER)
        });
        let leader = ready.await.with_context(|| nodes.logs())?;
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
        let is_spread = |case| case == Case::SpreadTransfer;
        self.transfer(contender, Some(nodes), vec![connection; TRANSFER_CLIENTS.into()], |case| !is_spread(case))
            .await?;
        let mut connections = Vec::new();
        for addresses in &nodes.addresses {
            connections.push(Connection::connect(addresses.client).await?);
        }
        let spread = connections.into_iter().cycle().take(TRANSFER_CLIENTS.into()).collect();
        self.transfer(contender, Some(nodes), spread, is_spread).await
    }

    /// Runs the chosen kinds of transfers that suit these clients, and checks all balances after each.
    async fn transfer(
        &mut self,
        contender: Contender,
        nodes: Option<&Nodes>,
        banks: Vec<impl Bank>,
        suits: impl Fn(Case) -> bool,
    ) -> Result<()> {
        let transfers = Transfers::open(banks, self.options.shards).await?;
        for case in self.cases.clone().into_iter().filter(|case| case.is_transfer() && suits(*case)) {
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
        let duration = self.options.timed.duration();
        let only = &self.options.clients;
        for &clients in case.clients().iter().filter(|clients| only.is_empty() || only.contains(clients)) {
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
            if contender == Contender::Coordinator
                && let Some(unlogged) = self.results.get(&(case, clients, Contender::Postgresql))
            {
                let rates = samples.iter().zip(&unlogged.samples).map(|(run, other)| run.rate / other.rate).collect();
                measurement("rate relative to the client without a log", rates).better(Better::Higher).print();
            }
            if case.is_transfer()
                && let Some(puts) = self.results.get(&(Case::Put, clients, contender))
            {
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
    Ok([syncs, nodes.each(Nodes::processor_seconds)?.iter().sum::<f64>() * 1e6])
}

const PUT_CLIENTS: u16 = 64;
/// The greatest number of clients that make transfers.
const TRANSFER_CLIENTS: u16 = 16;
/// The time in which a new cluster commits the first entries of its leaders.
const SETTLING: Duration = Duration::from_secs(1);
