//! The server processes of a cluster, and their metrics.

use anyhow::{Context, Result, ensure};
use procfs_core::FromRead;
use procfs_core::process::{Stat, Status};
use proofmark_bench_runner::options::Scratch;
use proofmark_test_support::{Process, reserve_address};
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;
use tempfile::TempDir;

/// The options of all suites that start our servers.
#[derive(clap::Args)]
pub struct Setup {
    /// Our server: proofmark-kv or proofmark
    #[arg(long, value_name = "PROGRAM", default_value = "target/release/proofmark-kv")]
    pub server: PathBuf,
    #[command(flatten)]
    pub scratch: Scratch,
}

/// Three servers. Dropping them kills the processes and deletes their files.
pub struct Nodes {
    pub addresses: [Addresses; COUNT],
    commands: [Command; COUNT],
    /// The process of each node, unless it has been killed.
    processes: [Option<Process>; COUNT],
    pub directory: TempDir,
}

/// The loopback addresses that a node may listen on.
pub struct Addresses {
    pub client: SocketAddr,
    pub peer: SocketAddr,
    pub metrics: SocketAddr,
}

/// A function that adds the arguments for the node at an index to a server's command. The path is its data directory.
pub type Configure = fn(&mut Command, usize, &[Addresses], &Path);

impl Nodes {
    /// Starts a new cluster.
    pub fn start(program: &Path, configure: Configure, flags: &[&str], scratch: &Scratch) -> Result<Self> {
        let directory = scratch.create()?;
        let addresses = std::array::from_fn(|_| Addresses {
            client: reserve_address(),
            peer: reserve_address(),
            metrics: reserve_address(),
        });
        let commands: [Command; COUNT] = std::array::from_fn(|index| {
            let mut command = Command::new(program);
            configure(&mut command, index, &addresses, &directory.path().join(index.to_string()));
            command.args(flags);
            command
        });
        commands.iter().try_for_each(prepare)?;
        let mut nodes = Self { addresses, commands, processes: Default::default(), directory };
        (0..COUNT).try_for_each(|index| nodes.start_node(index))?;
        Ok(nodes)
    }

    pub fn start_node(&mut self, index: usize) -> Result<()> {
        self.processes[index] = Some(spawn(&mut self.commands[index], self.directory.path())?);
        Ok(())
    }

    pub fn kill(&mut self, index: usize) {
        self.processes[index] = None;
    }

    /// Returns the client address of the node at which `metric` is set. All nodes must answer.
    pub fn leader(&self, metric: &str) -> Result<SocketAddr> {
        let index = self.values(metric)?.iter().position(|&value| value > 0.0);
        Ok(self.addresses[index.context("no node is the leader")?].client)
    }

    /// Returns the client address of another node.
    pub fn other_than(&self, client: SocketAddr) -> SocketAddr {
        self.addresses[usize::from(self.addresses[0].client == client)].client
    }

    /// Returns a figure of each running node.
    pub fn each<T>(&self, figure: fn(&Self, usize) -> Result<T>) -> Result<Vec<T>> {
        (0..COUNT).filter(|&index| self.processes[index].is_some()).map(|index| figure(self, index)).collect()
    }

    /// Returns the highest figure of any running node.
    pub fn highest(&self, figure: fn(&Self, usize) -> Result<f64>) -> Result<f64> {
        Ok(self.each(figure)?.into_iter().fold(0.0, f64::max))
    }

    /// Returns a metric of each node.
    pub fn values(&self, metric: &str) -> Result<Vec<f64>> {
        Ok(self.each(Self::metrics)?.iter().map(|page| value(page, metric)).collect())
    }

    /// Returns the mean of each metric over the nodes.
    pub fn means<const N: usize>(&self, metrics: [&str; N]) -> Result<[f64; N]> {
        let pages = self.each(Self::metrics)?;
        Ok(metrics.map(|metric| pages.iter().map(|page| value(page, metric)).sum::<f64>() / pages.len() as f64))
    }

    /// Returns the longest pause of a node's task since its process has started, in milliseconds of processor time.
    pub fn longest_pause(&self, index: usize) -> Result<f64> {
        let seconds = field(&self.metrics(index)?, "proofmark_longest_pause_seconds");
        Ok(seconds.context("the node does not report its pauses")? * 1e3)
    }

    /// Returns the peak of a node's resident memory since its process has started, in MiB.
    pub fn peak_memory(&self, index: usize) -> Result<f64> {
        let status: Status = self.read_proc(index, "status")?;
        Ok(status.vmhwm.context("/proc has no peak of memory")? as f64 / 1_024.0)
    }

    /// Returns the processor time of a node so far, in seconds. Linux reports hundredths.
    pub fn processor_seconds(&self, index: usize) -> Result<f64> {
        let stat: Stat = self.read_proc(index, "stat")?;
        Ok((stat.utime + stat.stime) as f64 / 100.0)
    }

    /// Returns the context for an error: the last lines that each node has logged.
    pub fn logs(&self) -> String {
        let tails: String = self.processes.iter().flatten().map(|process| process.tail(4)).collect();
        format!("the logs of the nodes end with:\n{tails}cause")
    }

    fn metrics(&self, index: usize) -> Result<String> {
        let address = self.addresses[index].metrics;
        scrape(address).with_context(|| format!("cannot read the metrics at {address}"))
    }

    fn read_proc<T: FromRead>(&self, index: usize, file: &str) -> Result<T> {
        let process = self.processes[index].as_ref().context("the node is not running")?;
        Ok(T::from_file(format!("/proc/{}/{file}", process.id()))?)
    }
}

/// Starts a program in a process group of its own. Ctrl-C must not stop a server before its clients, which would wait
/// for their answers.
pub fn spawn(command: &mut Command, log_directory: &Path) -> Result<Process> {
    let process = Process::spawn(command.process_group(0), log_directory);
    process.with_context(|| format!("cannot run {}", command.get_program().display()))
}

/// Prepares the data directory of one of our servers. Those of etcd have no command `serve`, and need no such step.
fn prepare(server: &Command) -> Result<()> {
    if server.get_args().next().is_none_or(|command| command != "serve") {
        return Ok(());
    }
    let output = Command::new(server.get_program()).args(server.get_args()).arg("--init").output();
    let output = output.with_context(|| format!("cannot run {}", server.get_program().display()))?;
    ensure!(output.status.success(), "`serve --init` has failed: {}", String::from_utf8_lossy(&output.stderr));
    Ok(())
}

fn scrape(address: SocketAddr) -> Result<String> {
    let mut stream = TcpStream::connect(address)?;
    stream.set_read_timeout(Some(LONGEST_STALL))?;
    // An HTTP/1.0 response has no chunks, and ends with the connection.
    stream.write_all(b"GET /metrics HTTP/1.0\r\n\r\n")?;
    let mut page = String::new();
    stream.read_to_string(&mut page)?;
    Ok(page)
}

/// Returns a metric without labels. A counter that was never incremented may be missing, and is 0.
fn value(page: &str, metric: &str) -> f64 {
    field(page, metric).unwrap_or(0.0)
}

/// Returns the number in the line whose first word is `name`.
fn field(text: &str, name: &str) -> Option<f64> {
    let line = text.lines().find(|line| line.split_whitespace().next() == Some(name))?;
    line.split_whitespace().nth(1)?.parse().ok()
}

pub const COUNT: usize = 3;
/// A time that outlasts any pause or restart of a node.
pub const LONGEST_STALL: Duration = Duration::from_mins(5);
/// Advice for a server of ours that does not start.
pub const BUILD_ADVICE: &str = "build it with `cargo build --release -p proofmark-kv`, or pass --server";
