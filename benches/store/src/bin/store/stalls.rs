//! Pauses, memory and restarts of three nodes with a full quota.

use crate::kv::proofmark;
use crate::nodes::{self, Addresses, BUILD_ADVICE, LONGEST_STALL, Nodes, Setup};
use crate::{interrupt, load};
use anyhow::{Context, Result, bail, ensure};
use clap::{ValueEnum, value_parser};
use proofmark_bench_runner::options::{Runs, name};
use proofmark_bench_runner::{Measurement, json};
use proofmark_impl::kv::{Client, ClientOptions, KeyRange, Op, OpResult, RangeOp};
use proofmark_impl::paxos::Ballot;
use proofmark_impl::replicated::Bytes;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};
use tokio::task::JoinSet;
use tokio::time::sleep;

#[derive(clap::Args)]
#[command(mut_arg("runs", |runs| runs.default_value("1")))]
pub struct Options {
    #[command(flatten)]
    setup: Setup,
    /// Quotas in MiB; the nodes together need up to nine times as much memory
    #[arg(long, value_delimiter = ',', default_value = "200", value_parser = value_parser!(u64).range(200..=2_048))]
    quotas: Vec<u64>,
    /// Sizes of values
    #[arg(long, value_delimiter = ',', default_value = "small,large")]
    values: Vec<Values>,
    /// Consensus protocol
    #[arg(long, default_value = "raft", value_parser = ["raft", "paxos"])]
    protocol: String,
    /// End each run after this phase
    #[arg(long, value_name = "PHASE")]
    until: Option<Until>,
    #[command(flatten)]
    runs: Runs,
}

#[derive(Clone, Copy, ValueEnum)]
enum Values {
    /// 100 bytes, from 256 clients
    Small,
    /// 1 MiB, from 4 clients
    Large,
}

#[derive(Clone, Copy, PartialEq, ValueEnum)]
enum Until {
    /// The quota is full
    Fill,
    /// A follower has restarted with a long log, and has installed a snapshot
    CatchUp,
}

/// One run on a new cluster.
struct Run<'a> {
    server: &'a Path,
    nodes: &'a mut Nodes,
    client: Client,
    values: Values,
    keys: u64,
    /// The term of the first leader.
    term: u64,
    /// Turns a reported term into a count of elections.
    round_of: fn(u64) -> u64,
    /// The longest pause outside of restarts, in milliseconds.
    longest_pause: f64,
    /// The peak memory of any node, in MiB.
    peak_memory: f64,
    /// The names and values of the metrics so far.
    figures: Vec<(String, f64)>,
}

/// Runs the suite and prints its measurements.
pub fn run(options: &Options) -> Result<()> {
    for (&quota, &values) in options.quotas.iter().flat_map(|quota| options.values.iter().map(move |it| (quota, it))) {
        let runs = (0..options.runs.get()).map(|_| run_once(options, quota, values)).collect::<Result<Vec<_>>>()?;
        let params = json!({ "quota MiB": quota, "values": name(&values), "protocol": options.protocol });
        for (index, (metric, _)) in runs[0].iter().enumerate() {
            let figures = runs.iter().map(|run| run[index].1).collect();
            Measurement::of("stalls", "proofmark", params.clone(), metric, figures).print();
        }
    }
    Ok(())
}

fn run_once(options: &Options, quota: u64, values: Values) -> Result<Vec<(String, f64)>> {
    eprintln!("{quota} MiB of {} values", name(&values));
    let Setup { server, scratch } = &options.setup;
    let flags = ["--quota", &format!("{quota}MiB"), "--protocol", &options.protocol];
    let mut nodes = Nodes::start(server, proofmark::configure, &flags, scratch)
        .with_context(|| format!("cannot start our server ({BUILD_ADVICE})"))?;
    let result = load::runtime()?.block_on(async {
        let client = patient_client(&nodes.addresses);
        let keys = (quota << 20) / (values.bytes() + KEY_BYTES);
        let round_of: fn(u64) -> u64 =
            if options.protocol == "paxos" { |term| Ballot::from_number(term).round() } else { |term| term };
        let term = round_of(client.member_list().await?.log.term);
        let mut run = Run {
            server,
            nodes: &mut nodes,
            client,
            values,
            keys,
            term,
            round_of,
            longest_pause: 0.0,
            peak_memory: 0.0,
            figures: Vec::new(),
        };
        run.measure(options.until).await?;
        run.add("longest pause, milliseconds", run.longest_pause);
        run.add("peak memory of a node, MiB", run.peak_memory);
        anyhow::Ok(run.figures)
    });
    result.with_context(|| format!("the run failed; {}", nodes.logs()))
}

/// Returns a client of some nodes that outlasts any pause.
fn patient_client(nodes: &[Addresses]) -> Client {
    let mut options = ClientOptions::default();
    options.timeout = LONGEST_STALL;
    Client::new(nodes.iter().map(|node| node.client.to_string()), options)
}

impl Run<'_> {
    async fn measure(&mut self, until: Option<Until>) -> Result<()> {
        self.phase("fill", async |run| run.put_all().await).await?;
        if until == Some(Until::Fill) {
            return self.note_maxima();
        }
        // The follower is left with a full store and its longest log, and lacks more entries than the others keep.
        let follower = self.follower().await?;
        self.put_until_checkpoint(follower).await.context("cannot lengthen the log")?;
        self.note_maxima()?;
        self.nodes.kill(follower);
        self.phase("overwrite", async |run| run.put_all().await).await?;
        self.phase("catch up", async |run| run.start_again(follower).await).await?;
        self.add("peak memory after a restart with a long log, MiB", self.nodes.peak_memory(follower)?);
        if until == Some(Until::CatchUp) {
            return self.note_maxima();
        }
        self.phase("save a snapshot", async |run| run.save_snapshot().await).await?;
        self.phase("count", async |run| run.count().await).await?;

        // The log has entries after the last checkpoint again, which a node that restarts must apply.
        self.phase("overwrite again", async |run| run.put_all().await).await?;
        self.note_maxima()?;
        let follower = self.follower().await?;
        self.nodes.kill(follower);
        self.phase("restart", async |run| run.start_again(follower).await).await?;
        self.add("longest pause at a restart, milliseconds", self.nodes.longest_pause(follower)?);
        self.note_peak_memory()?;
        self.nodes.kill(follower);

        self.phase("delete all", async |run| run.delete_all().await).await?;
        // The nodes free the keys after they have answered.
        sleep(Duration::from_secs(5)).await;
        self.note_maxima()?;
        let terms = self.new_terms().await?;
        self.add("new terms", terms as f64);

        // The checkpoints normally still have the keys, and the logs end with their deletion.
        (0..nodes::COUNT).for_each(|index| self.nodes.kill(index));
        self.phase("restart all", async |run| run.start_all_again().await).await?;
        self.add("longest pause at a restart of all, milliseconds", self.nodes.highest(Nodes::longest_pause)?);
        self.add("new terms at a restart of all", (self.new_terms().await? - terms) as f64);
        self.note_peak_memory()
    }

    /// Notes the pauses and the memory of the running nodes. A node's figures are lost when it is killed.
    fn note_maxima(&mut self) -> Result<()> {
        self.longest_pause = self.longest_pause.max(self.nodes.highest(Nodes::longest_pause)?);
        self.note_peak_memory()
    }

    fn note_peak_memory(&mut self) -> Result<()> {
        self.peak_memory = self.peak_memory.max(self.nodes.highest(Nodes::peak_memory)?);
        Ok(())
    }

    /// Runs and times a phase. Its line on standard error shows which phase has raised a maximum.
    async fn phase(&mut self, name: &str, phase: impl AsyncFnOnce(&mut Self) -> Result<()>) -> Result<()> {
        let start = Instant::now();
        phase(self).await.with_context(|| format!("cannot {name}"))?;
        let seconds = start.elapsed().as_secs_f64();
        let (pauses, peaks) = (self.nodes.each(Nodes::longest_pause)?, self.nodes.each(Nodes::peak_memory)?);
        let terms = self.new_terms().await?;
        eprintln!("  {name}: {seconds:.2} s; so far pauses of {pauses:.0?} ms, {peaks:.0?} MiB, {terms} new terms");
        self.add(&format!("{name}, seconds"), seconds);
        Ok(())
    }

    fn add(&mut self, metric: &str, figure: f64) {
        self.figures.push((metric.to_owned(), figure));
    }

    /// Writes each key once, in an order that touches all parts of the store's index.
    async fn put_all(&self) -> Result<()> {
        let (keys, clients) = (self.keys, self.values.clients());
        let value: Bytes = (0..self.values.bytes()).map(|_| fastrand::u8(..)).collect();
        let mut tasks: JoinSet<Result<()>> = JoinSet::new();
        for first in 0..clients {
            let (client, value) = (self.client.clone(), value.clone());
            tasks.spawn(async move {
                for number in (first as u64..keys).step_by(clients) {
                    interrupt::check()?;
                    client.put(format!("{:016x}", number.reverse_bits()), value.clone()).await?;
                }
                Ok(())
            });
        }
        tasks.join_all().await.into_iter().collect()
    }

    /// Overwrites keys until a node is writing a checkpoint. Its log is then as long as it gets.
    async fn put_until_checkpoint(&self, index: usize) -> Result<()> {
        let unfinished = self.nodes.directory.path().join(format!("{index}/node-{}/snapshot.wal.tmp", index + 1));
        let appears = async {
            while !unfinished.exists() {
                sleep(Duration::from_millis(2)).await;
            }
        };
        let writes = async {
            // Two rounds write more than any checkpoint has.
            for _ in 0..3 {
                self.put_all().await?;
            }
            bail!("{} has not appeared", unfinished.display())
        };
        tokio::select! {
            () = appears => Ok(()),
            result = writes => result,
        }
    }

    /// Writes one key, and returns the new revision.
    async fn touch(&self) -> Result<u64> {
        Ok(self.client.put(format!("{:016x}", 0), "").await?)
    }

    async fn new_terms(&self) -> Result<u64> {
        Ok((self.round_of)(self.client.member_list().await?.log.term) - self.term)
    }

    /// Returns a follower to kill, once all nodes have caught up. One that is installing a snapshot is in no quorum.
    async fn follower(&self) -> Result<usize> {
        self.await_all().await?;
        let leader = self.client.member_list().await?.log.leader.context("no node leads")?;
        // IDs start at 1, so the leader's ID is the index of the next node.
        Ok(leader.index() % nodes::COUNT)
    }

    async fn start_again(&mut self, index: usize) -> Result<()> {
        let revision = self.touch().await?;
        self.nodes.start_node(index)?;
        self.await_revision(index, revision).await
    }

    async fn start_all_again(&mut self) -> Result<()> {
        (0..nodes::COUNT).try_for_each(|index| self.nodes.start_node(index))?;
        self.await_all().await
    }

    async fn await_all(&self) -> Result<()> {
        let revision = self.touch().await?;
        for index in 0..nodes::COUNT {
            self.await_revision(index, revision).await?;
        }
        Ok(())
    }

    /// Waits until a node has a revision, and the leader knows that all nodes have its log.
    async fn await_revision(&self, index: usize, revision: u64) -> Result<()> {
        let node = patient_client(&self.nodes.addresses[index..=index]);
        let start = Instant::now();
        loop {
            interrupt::check()?;
            if node.status().await.is_ok_and(|status| status.revision >= revision) {
                let log = self.client.member_list().await?.log;
                if log.match_index.values().all(|&matched| matched >= log.commit_index) {
                    return Ok(());
                }
            }
            ensure!(start.elapsed() < LONGEST_STALL, "node {} does not catch up", index + 1);
            sleep(Duration::from_millis(20)).await;
        }
    }

    /// Runs `kv snapshot save`. Its file stays, since deleting it would delay the syncs of the nodes.
    async fn save_snapshot(&self) -> Result<()> {
        let endpoints: Vec<_> = self.nodes.addresses.iter().map(|node| node.client.to_string()).collect();
        let directory = self.nodes.directory.path();
        let mut command = Command::new(self.server);
        command.args(["kv", "--endpoints", &endpoints.join(","), "snapshot", "save"]).arg(directory.join("snapshot"));
        let mut process = nodes::spawn(&mut command, directory)?;
        loop {
            interrupt::check()?;
            if let Some(status) = process.status() {
                ensure!(status.success(), "{status}: {}", process.output());
                return Ok(());
            }
            sleep(Duration::from_millis(20)).await;
        }
    }

    async fn count(&self) -> Result<()> {
        let mut range = RangeOp::from(KeyRange::prefix(""));
        range.count_only = true;
        match &self.client.transact(Op::Range(range).into()).await?.results[..] {
            [OpResult::Keys(found)] if found.count == self.keys => Ok(()),
            results => bail!("{} keys were written, but the answer is {results:?}", self.keys),
        }
    }

    async fn delete_all(&self) -> Result<()> {
        let deleted = self.client.delete_range(KeyRange::prefix("")).await?.deleted;
        ensure!(deleted == self.keys, "{} keys were written, but {deleted} were deleted", self.keys);
        Ok(())
    }
}

impl Values {
    fn bytes(self) -> u64 {
        match self {
            Self::Small => 100,
            Self::Large => 1 << 20,
        }
    }

    fn clients(self) -> usize {
        match self {
            Self::Small => 256,
            Self::Large => 4,
        }
    }
}

/// The bytes that a key with a name of 16 bytes counts against the quota, besides its value.
const KEY_BYTES: u64 = 3 * 16 + 256;
