//! The server processes of a cluster, and their metrics.

use super::Store;
use crate::load::PATIENCE;
use anyhow::{Context, Result};
use std::fs::{self, File};
use std::io::{Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use tempfile::TempDir;

/// Three running servers. Dropping them kills the processes and deletes their files.
pub struct Nodes {
    addresses: Vec<Addresses>,
    processes: Vec<Child>,
    directory: TempDir,
}

/// The loopback addresses that a node may listen on.
pub struct Addresses {
    pub client: SocketAddr,
    pub peer: SocketAddr,
    pub metrics: SocketAddr,
}

impl Nodes {
    /// Starts a new cluster with its files below `parent`.
    pub fn start<S: Store>(program: &Path, flags: &[&str], parent: &Path) -> Result<Self> {
        let directory = crate::scratch_directory(parent)?;
        let mut nodes = Self { addresses: free_addresses()?, processes: Vec::new(), directory };
        for index in 0..NODES {
            let mut command = Command::new(program);
            S::configure(&mut command, index, &nodes.addresses, &nodes.directory.path().join(index.to_string()));
            command.args(flags).stdin(Stdio::null()).stdout(Stdio::null()).stderr(File::create(nodes.log(index))?);
            // Ctrl-C must not stop the servers before the clients, which would wait for their answers.
            nodes.processes.push(command.process_group(0).spawn()?);
        }
        Ok(nodes)
    }

    /// Returns the client address of the node at which `metric` is set. All nodes must answer.
    pub fn leader(&self, metric: &str) -> Result<SocketAddr> {
        let index = self.scrape()?.iter().position(|page| value(page, metric) > 0.0);
        Ok(self.addresses[index.context("no node is the leader")?].client)
    }

    /// Returns the client address of another node.
    pub fn other_than(&self, client: SocketAddr) -> SocketAddr {
        self.addresses[usize::from(self.addresses[0].client == client)].client
    }

    /// Returns the mean of each metric over the nodes.
    pub fn means<const N: usize>(&self, metrics: [&str; N]) -> Result<[f64; N]> {
        let pages = self.scrape()?;
        Ok(metrics.map(|metric| pages.iter().map(|page| value(page, metric)).sum::<f64>() / NODES as f64))
    }

    /// Returns a metric of each node.
    pub fn each(&self, metric: &str) -> Result<Vec<f64>> {
        Ok(self.scrape()?.iter().map(|page| value(page, metric)).collect())
    }

    /// Returns the processor time of each node so far, in seconds. It needs Linux, which reports hundredths.
    pub fn processor_seconds(&self) -> Result<Vec<f64>> {
        let of = |process: &Child| {
            let stat = fs::read_to_string(format!("/proc/{}/stat", process.id()))?;
            // `utime` and `stime` are the 12th and 13th fields after the program's name, which may contain spaces.
            let (_, fields) = stat.rsplit_once(')').context("/proc has an unknown format")?;
            fields.split_whitespace().skip(11).take(2).map(|ticks| Ok(ticks.parse::<f64>()? / 100.0)).sum()
        };
        self.processes.iter().map(of).collect()
    }

    /// Returns the last lines that each node has logged.
    pub fn logs(&self) -> String {
        let tail = |index| {
            let log = fs::read_to_string(self.log(index)).unwrap_or_default();
            log.split_inclusive('\n').skip(log.lines().count().saturating_sub(4)).collect::<String>()
        };
        (0..NODES).map(tail).collect()
    }

    fn log(&self, index: usize) -> PathBuf {
        self.directory.path().join(format!("{index}.log"))
    }

    fn scrape(&self) -> Result<Vec<String>> {
        let addresses = self.addresses.iter().map(|node| node.metrics);
        addresses.map(|at| metrics_page(at).with_context(|| format!("cannot read the metrics at {at}"))).collect()
    }
}

impl Drop for Nodes {
    fn drop(&mut self) {
        for process in &mut self.processes {
            let _ = process.kill();
            let _ = process.wait();
        }
    }
}

fn free_addresses() -> Result<Vec<Addresses>> {
    // The listeners stay open until all ports are chosen, so the ports differ.
    let mut listeners = Vec::new();
    let mut next = || listeners.push_mut(TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?).local_addr();
    (0..NODES).map(|_| Ok(Addresses { client: next()?, peer: next()?, metrics: next()? })).collect()
}

fn metrics_page(address: SocketAddr) -> Result<String> {
    let (mut stream, mut page) = (TcpStream::connect(address)?, String::new());
    stream.set_read_timeout(Some(PATIENCE))?;
    // An HTTP/1.0 response has no chunks, and ends with the connection.
    stream.write_all(b"GET /metrics HTTP/1.0\r\n\r\n")?;
    stream.read_to_string(&mut page)?;
    Ok(page)
}

/// Returns a metric without labels. A counter that was never incremented may be missing, and is 0.
fn value(page: &str, metric: &str) -> f64 {
    page.lines().find_map(|line| line.strip_prefix(metric)?.strip_prefix(' ')?.parse().ok()).unwrap_or(0.0)
}

const NODES: usize = 3;
