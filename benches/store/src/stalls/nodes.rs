//! Server processes that can be killed and started again, with the pauses and the memory of each.

use crate::interrupt;
use anyhow::{Context, Result, ensure};
use proofmark_impl::kv::{Client, ClientOptions};
use std::fs::{self, File};
use std::io::{Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use tempfile::TempDir;

/// A cluster in which the ID of each node is its index. Dropping it kills the processes and deletes their files.
pub struct Nodes {
    program: PathBuf,
    flags: Vec<String>,
    /// The addresses of the nodes, then those of their metrics.
    addresses: Vec<SocketAddr>,
    processes: [Option<Process>; COUNT],
    directory: TempDir,
}

/// A process that is killed when it is dropped.
struct Process(Child);

/// A function that measures one node.
type Figure = fn(&Nodes, usize) -> Result<f64>;

impl Nodes {
    /// Starts a new cluster with its files below `parent`.
    pub fn start(program: &Path, flags: Vec<String>, parent: &Path) -> Result<Self> {
        // The listeners stay open until all ports are chosen, so the ports differ.
        let listeners = [(); 2 * COUNT].map(|()| TcpListener::bind((Ipv4Addr::LOCALHOST, 0)));
        let addresses = listeners.into_iter().map(|listener| listener?.local_addr()).collect::<Result<_, _>>()?;
        let (processes, directory) = (Default::default(), crate::scratch_directory(parent)?);
        let mut nodes = Self { program: program.to_owned(), flags, addresses, processes, directory };
        (0..COUNT).try_for_each(|index| nodes.spawn(index))?;
        Ok(nodes)
    }

    pub fn spawn(&mut self, index: usize) -> Result<()> {
        let peers: Vec<_> = (0..COUNT).map(|id| format!("{id}={}", self.addresses[id])).collect();
        let mut command = Command::new(&self.program);
        command.args(["serve", "--id", &index.to_string(), "--peers", &peers.join(",")]).args(&self.flags);
        command.args(["--metrics", &self.addresses[COUNT + index].to_string()]);
        command.arg("--data-dir").arg(self.directory.path());
        self.processes[index] = Some(self.run(command, &index.to_string())?);
        Ok(())
    }

    pub fn kill(&mut self, index: usize) {
        self.processes[index] = None;
    }

    /// Returns a client of some nodes that outlasts any pause.
    pub fn client(&self, indexes: impl Iterator<Item = usize>) -> Client {
        let mut options = ClientOptions::default();
        options.timeout = PATIENCE;
        Client::new(indexes.map(|index| self.addresses[index].to_string()), options)
    }

    /// Runs `kv snapshot save`. Its file stays, since deleting it would delay the syncs of the nodes.
    pub async fn save_snapshot(&self) -> Result<()> {
        let endpoints: Vec<_> = self.addresses[..COUNT].iter().map(ToString::to_string).collect();
        let (mut command, file) = (Command::new(&self.program), self.directory.path().join("snapshot"));
        command.args(["kv", "--endpoints", &endpoints.join(","), "snapshot", "save"]).arg(&file);
        let mut process = self.run(command, "save")?;
        loop {
            interrupt::check()?;
            if let Some(status) = process.0.try_wait()? {
                ensure!(status.success(), "{status}: {}", fs::read_to_string(self.log("save"))?);
                return Ok(());
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }

    /// Returns the longest pause of a node's task since its process has started, in milliseconds of processor time.
    pub fn longest_pause(&self, index: usize) -> Result<f64> {
        let (mut stream, mut page) = (TcpStream::connect(self.addresses[COUNT + index])?, String::new());
        stream.set_read_timeout(Some(PATIENCE))?;
        stream.write_all(b"GET /metrics HTTP/1.0\r\n\r\n")?;
        stream.read_to_string(&mut page)?;
        Ok(field(&page, "proofmark_longest_pause_seconds ")? * 1e3)
    }

    /// Returns the peak of a node's resident memory since its process has started, in MiB.
    pub fn peak_memory(&self, index: usize) -> Result<f64> {
        let process = self.processes[index].as_ref().context("the node is not running")?;
        Ok(field(&fs::read_to_string(format!("/proc/{}/status", process.0.id()))?, "VmHWM:")? / 1_024.0)
    }

    /// Returns a figure of each running node.
    pub fn each(&self, figure: Figure) -> Result<Vec<f64>> {
        (0..COUNT).filter(|&index| self.processes[index].is_some()).map(|index| figure(self, index)).collect()
    }

    pub fn highest(&self, figure: Figure) -> Result<f64> {
        Ok(self.each(figure)?.into_iter().fold(0.0, f64::max))
    }

    /// Returns the last lines that each node has logged.
    pub fn logs(&self) -> String {
        let tail = |index: usize| {
            let log = fs::read_to_string(self.log(&index.to_string())).unwrap_or_default();
            log.split_inclusive('\n').skip(log.lines().count().saturating_sub(4)).collect::<String>()
        };
        (0..COUNT).map(tail).collect()
    }

    fn run(&self, mut command: Command, log: &str) -> Result<Process> {
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(File::create(self.log(log))?);
        // Ctrl-C must not stop the servers before the clients, which would wait for their answers.
        let child = command.process_group(0).spawn().with_context(|| {
            let advice = "build it with `cargo build --release -p proofmark-kv`, or pass --server";
            format!("cannot run {} ({advice})", self.program.display())
        })?;
        Ok(Process(child))
    }

    fn log(&self, name: &str) -> PathBuf {
        self.directory.path().join(format!("{name}.log"))
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Returns the number after `name` at the beginning of a line.
fn field(text: &str, name: &str) -> Result<f64> {
    let number = text.lines().find_map(|line| line.strip_prefix(name)?.split_whitespace().next()?.parse().ok());
    number.with_context(|| format!("`{}` is not reported", name.trim()))
}

pub const COUNT: usize = 3;
/// Time after which a cluster is considered stuck.
pub const PATIENCE: Duration = Duration::from_mins(5);
