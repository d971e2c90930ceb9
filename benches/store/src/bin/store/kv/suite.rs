//! Three durable nodes on loopback, compared with etcd, through their own protocols or through HTTP.

use super::http::Http;
use super::workload::{FILLING_CLIENTS, KEYS, Operation, Workload};
use super::{Store, etcd, proofmark};
use crate::nodes::{BUILD_ADVICE, Nodes, Setup};
use crate::results::{self, Sample};
use crate::{load, log};
use anyhow::{Context, Result, ensure};
use clap::{ValueEnum, value_parser};
use proofmark_bench_runner::options::{TimedRuns, chosen, name};
use proofmark_bench_runner::{Measurement, json};
use std::collections::BTreeMap;
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::process::Command;

#[derive(clap::Args)]
pub struct NativeOptions {
    #[command(flatten)]
    common: Options,
    /// Number of connections that the clients share
    #[arg(long, default_value = "1")]
    connections: NonZeroUsize,
}

#[derive(clap::Args)]
pub struct HttpOptions {
    #[command(flatten)]
    common: Options,
    /// Nodes to which the clients connect
    #[arg(long, value_delimiter = ',', default_value = "leader,follower")]
    nodes: Vec<Role>,
}

#[derive(clap::Args)]
#[command(mut_arg("milliseconds", |length| length.default_value("5000").help(LENGTH_HELP)))]
struct Options {
    #[command(flatten)]
    setup: Setup,
    /// The server of etcd
    #[arg(long, value_name = "PROGRAM", default_value = "etcd")]
    etcd: PathBuf,
    /// Measure only these contenders
    #[arg(long, value_delimiter = ',')]
    only: Vec<Contender>,
    /// Operations to measure
    #[arg(long, value_delimiter = ',', default_value = "put,get")]
    operations: Vec<Operation>,
    /// Numbers of concurrent clients
    #[arg(long, value_delimiter = ',', default_value = "1,16,64")]
    #[arg(value_parser = value_parser!(u16).range(1..=i64::from(KEYS)))]
    clients: Vec<u16>,
    #[command(flatten)]
    timed: TimedRuns,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
enum Contender {
    /// On Raft
    Proofmark,
    /// On Multi-Paxos
    ProofmarkPaxos,
    Etcd,
}

#[derive(Clone, Copy, ValueEnum)]
enum Role {
    Leader,
    Follower,
}

/// The way in which the clients reach the store.
#[derive(Clone, Copy)]
enum Route {
    /// The store's own protocol, over this many connections to the leader.
    Native(NonZeroUsize),
    /// HTTP, over one connection for each client.
    Http(Role),
}

/// All runs of one contender in one case.
#[derive(Default)]
struct Runs {
    samples: Vec<Sample>,
    /// Syncs per node and operation.
    syncs: Vec<f64>,
    /// Median time of a write and sync of a raw file just before the run, in microseconds.
    raw_syncs: Vec<f64>,
}

type Results = BTreeMap<(Operation, u16, Contender), Runs>;

/// Runs the suite `kv` and prints its measurements.
pub fn run_native(options: &NativeOptions) -> Result<()> {
    run::<proofmark::Connection, etcd::Connection>(&options.common, Route::Native(options.connections))
}

/// Runs the suite `http` and prints its measurements.
pub fn run_http(options: &HttpOptions) -> Result<()> {
    let at = |&role| run::<Http<proofmark::Connection>, Http<etcd::Connection>>(&options.common, Route::Http(role));
    options.nodes.iter().try_for_each(at)
}

fn run<Ours: Store, Etcd: Store>(options: &Options, route: Route) -> Result<()> {
    for contender in chosen(&options.only) {
        eprintln!("{}", options.version(contender)?);
    }
    let mut results = Results::new();
    for contender in options.timed.runs.turns(&options.only) {
        let runtime = load::runtime()?;
        match contender {
            Contender::Proofmark | Contender::ProofmarkPaxos => {
                runtime.block_on(turn::<Ours>(options, route, contender, &mut results))
            }
            Contender::Etcd => runtime.block_on(turn::<Etcd>(options, route, contender, &mut results)),
        }?;
    }
    print(results, route);
    Ok(())
}

impl Options {
    fn program(&self, contender: Contender) -> &Path {
        match contender {
            Contender::Proofmark | Contender::ProofmarkPaxos => &self.setup.server,
            Contender::Etcd => &self.etcd,
        }
    }

    /// Returns the version of a server, or an error that says how to get the program.
    fn version(&self, contender: Contender) -> Result<String> {
        let advice = match contender {
            Contender::Proofmark | Contender::ProofmarkPaxos => BUILD_ADVICE,
            Contender::Etcd => "install it with `apt install etcd-server`, or pass --etcd or `--only proofmark`",
        };
        let program = self.program(contender);
        let output = Command::new(program).arg("--version").output();
        let output = output.with_context(|| format!("cannot run {} ({advice})", program.display()))?;
        Ok(String::from_utf8_lossy(&output.stdout).lines().next().unwrap_or_default().to_owned())
    }
}

/// Starts a new cluster, and runs each case once on it.
async fn turn<S: Store>(options: &Options, route: Route, contender: Contender, results: &mut Results) -> Result<()> {
    let flags: &[_] = if contender == Contender::ProofmarkPaxos { &["--protocol", "paxos"] } else { &[] };
    let nodes = Nodes::start(options.program(contender), S::configure, flags, &options.setup.scratch)?;
    let result = measure::<S>(options, route, contender, &nodes, results).await;
    result.with_context(|| format!("{} failed; {}", name(&contender), nodes.logs()))
}

async fn measure<S: Store>(
    options: &Options,
    route: Route,
    contender: Contender,
    nodes: &Nodes,
    all: &mut Results,
) -> Result<()> {
    let leader = load::retry(async || nodes.leader(S::IS_LEADER)).await?;
    let most_clients = options.clients.iter().copied().fold(FILLING_CLIENTS, u16::max).into();
    let workload = match route {
        Route::Native(connections) => Workload::<S>::prepare(leader, connections.get()),
        Route::Http(Role::Leader) => Workload::prepare(leader, most_clients),
        Route::Http(Role::Follower) => Workload::prepare(nodes.other_than(leader), most_clients),
    };
    let workload = workload.await?;
    for &operation in &options.operations {
        // Gets cause no periodic work such as checkpoints, so a shorter run is representative.
        let divisor = if operation == Operation::Get { 4 } else { 1 };
        let duration = options.timed.duration() / divisor;
        for &clients in &options.clients {
            let runs = all.entry((operation, clients, contender)).or_default();
            if (operation, clients) == (Operation::Put, 1) {
                runs.raw_syncs.push(log::raw_sync(&options.setup.scratch)?.p50);
            }
            workload.run(operation, clients, duration / 10).await?;
            let before = nodes.means([S::SYNCS, S::CHECKPOINTS])?;
            let sample = workload.run(operation, clients, duration).await?;
            let after = nodes.means([S::SYNCS, S::CHECKPOINTS])?;
            ensure!(operation == Operation::Get || after[0] > before[0], "the metric {} has not grown", S::SYNCS);
            ensure!(nodes.leader(S::IS_LEADER)? == leader, "the leader has changed; run again on a quiet machine");
            let checkpoints = after[1] - before[1];
            eprintln!(
                "{}, {} × {clients}: {sample}, {checkpoints:.0} checkpoints per node",
                name(&contender),
                name(&operation)
            );
            runs.samples.push(sample);
            runs.syncs.push((after[0] - before[0]) / sample.operations as f64);
        }
    }
    workload.visit_all_keys(Operation::Get).await
}

fn print(results: Results, route: Route) {
    for ((operation, clients, contender), Runs { samples, syncs, raw_syncs }) in results {
        let subject = name(&contender);
        let (suite, params) = match route {
            Route::Native(connections) => {
                ("kv", json!({ "operation": name(&operation), "clients": clients, "connections": connections }))
            }
            Route::Http(role) => {
                ("http", json!({ "operation": name(&operation), "clients": clients, "node": name(&role) }))
            }
        };
        results::print(suite, &subject, &params, "operations/s", &samples);
        let print = |metric, values| Measurement::of(suite, &subject, params.clone(), metric, values).print();
        if operation == Operation::Put {
            print("syncs per node and operation", syncs);
        }
        if !raw_syncs.is_empty() {
            print("p50 in raw syncs", samples.iter().zip(raw_syncs).map(|(put, sync)| put.p50 / sync).collect());
        }
    }
}

const LENGTH_HELP: &str = "Length of a run of puts; gets run for a quarter of it";
