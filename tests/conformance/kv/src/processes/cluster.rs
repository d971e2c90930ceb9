//! The processes, ports and files of a cluster.

use super::child::{LOG_FILE, Settings};
use super::proxy::Network;
use crate::Load;
use crate::recording::{Recording, TRACE_FILE};
use crate::tally::Part;
use crate::workload::Nodes;
use proofmark_core::NodeId;
use proofmark_impl::drive::ClusterId;
use proofmark_impl::kv::Protocol;
use rustix::process::{Pid, Signal, kill_process};
use serde::de::IgnoredAny;
use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::os::unix::process::ExitStatusExt;
use std::process::{Child, ExitStatus};
use std::rc::Rc;
use std::{fs, io};
use tempfile::TempDir;
use tokio::net::{TcpListener, TcpSocket};

/// Three founders and a spare node. Dropping it kills them and deletes their files.
pub(super) struct Cluster {
    /// The addresses of the proxies, which nodes and clients use.
    pub(super) addresses: BTreeMap<NodeId, String>,
    /// The identifier, once the founders run.
    pub(super) id: Option<ClusterId>,
    /// The nodes that are not removed.
    pub(super) nodes: Vec<NodeId>,
    /// Sockets that are bound but do not listen. A node can listen on the same port, and the kernel assigns it to no
    /// other program while the node is down.
    ports: BTreeMap<NodeId, TcpSocket>,
    running: BTreeMap<NodeId, Child>,
    /// The first node that has ended by itself.
    failed: Option<(NodeId, ExitStatus)>,
    seed: u64,
    protocol: Protocol,
    load: Load,
    mutant: Option<String>,
    pub(super) directory: TempDir,
}

impl Cluster {
    /// Reserves the ports and starts the proxies.
    pub(super) async fn new(
        network: &Rc<Network>,
        Part { protocol, load, plan, .. }: &Part<'_>,
        seed: u64,
    ) -> io::Result<Self> {
        let any_port = SocketAddr::from((Ipv4Addr::LOCALHOST, 0));
        let nodes: Vec<_> = FOUNDERS.into_iter().chain([SPARE]).collect();
        let (mut addresses, mut ports) = (BTreeMap::new(), BTreeMap::new());
        for &id in &nodes {
            let (proxy, port) = (TcpListener::bind(any_port).await?, TcpSocket::new_v4()?);
            port.set_reuseaddr(true)?;
            port.bind(any_port)?;
            addresses.insert(id, proxy.local_addr()?.to_string());
            tokio::task::spawn_local(network.clone().serve(proxy, port.local_addr()?));
            ports.insert(id, port);
        }
        let directory = TempDir::with_prefix("proofmark-kv-")?;
        [TRACE_FILE, LOG_FILE].into_iter().try_for_each(|file| fs::write(directory.path().join(file), ""))?;
        let (running, mutant) = (BTreeMap::new(), plan.mutant.map(ToOwned::to_owned));
        let (protocol, load) = (*protocol, *load);
        Ok(Self { addresses, id: None, nodes, ports, running, failed: None, seed, protocol, load, mutant, directory })
    }

    /// Returns the nodes for the workload. Faults would matter little in a cluster that has shrunk to one node.
    pub(super) fn first_nodes(&self) -> Nodes {
        let mut founders = self.addresses.clone();
        let spare = founders.remove_entry(&SPARE);
        Nodes { founders, spare, may_shrink: false }
    }

    /// Starts the nodes that are down. The spare one needs the identifier of the cluster.
    pub(super) fn start(&mut self) -> io::Result<()> {
        for &id in &self.nodes {
            if self.running.contains_key(&id) || id == SPARE && self.id.is_none() {
                continue;
            }
            let (mut addresses, join) = (self.addresses.clone(), self.id.filter(|_| id == SPARE));
            addresses.retain(|&peer, _| peer != SPARE || id == SPARE);
            let (protocol, load, mutant) = (self.protocol.to_string(), self.load, self.mutant.clone());
            let (listen, seed) = (self.ports[&id].local_addr()?, self.seed);
            let settings = Settings { id, listen, addresses, join, seed, protocol, load, mutant };
            self.running.insert(id, settings.spawn(self.directory.path())?);
        }
        Ok(())
    }

    /// Sends a signal, and returns whether the node runs.
    pub(super) fn signal(&self, id: NodeId, signal: Signal) -> bool {
        self.running.get(&id).is_some_and(|child| kill_process(Pid::from_child(child), signal).is_ok())
    }

    /// Kills nodes at the same moment, and returns whether any was running.
    pub(super) fn kill(&mut self, ids: &[NodeId]) -> bool {
        let killed = ids.iter().filter(|&&id| self.signal(id, Signal::KILL)).count();
        for (id, mut child) in self.running.extract_if(.., |id, _| ids.contains(id)) {
            let status = child.wait().ok().filter(|status| !status.success());
            let failure = status.filter(|status| status.signal() != Some(Signal::KILL.as_raw()));
            self.failed = self.failed.or(failure.map(|status| (id, status)));
        }
        killed > 0
    }

    pub(super) fn kill_all(&mut self) -> bool {
        self.kill(&self.nodes.clone())
    }

    /// Asks a node to shut down, and returns whether it runs.
    pub(super) fn shut_down(&mut self, id: NodeId) -> bool {
        self.running.get_mut(&id).and_then(|child| child.stdin.take()).is_some()
    }

    /// Kills a node for good.
    pub(super) fn retire(&mut self, id: NodeId) {
        self.kill(&[id]);
        self.nodes.retain(|&other| other != id);
    }

    /// Forgets the processes that have ended, and returns the first that has failed.
    pub(super) fn reap(&mut self) -> Option<(NodeId, ExitStatus)> {
        self.running.retain(|&id, child| {
            let Ok(Some(status)) = child.try_wait() else { return true };
            if !status.success() || child.stdin.is_some() {
                self.failed.get_or_insert((id, status));
            }
            false
        });
        self.failed
    }

    /// Kills all nodes, and adds their trace and their output to a recording.
    pub(super) fn collect(&mut self, recording: &mut Recording) -> io::Result<()> {
        self.kill_all();
        let trace = fs::read_to_string(self.directory.path().join(TRACE_FILE))?;
        // A node that was killed while it wrote a line has not acted on it.
        let whole = trace.lines().filter(|line| serde_json::from_str::<IgnoredAny>(line).is_ok());
        recording.trace = whole.flat_map(|line| [line, "\n"]).collect();
        recording.log += &String::from_utf8_lossy(&fs::read(self.directory.path().join(LOG_FILE))?);
        Ok(())
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        self.kill_all();
    }
}

const FOUNDERS: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];
const SPARE: NodeId = NodeId(4);
