//! Three nodes of the store in this process, on loopback.

use anyhow::{Context, Result, anyhow};
use proofmark_core::NodeId;
use proofmark_impl::kv::{Protocol, ServeOptions, initialize, serve};
use proofmark_test_support::reserve_address;
use std::collections::BTreeMap;
use std::thread::{self, JoinHandle};
use std::time::Duration;
use tempfile::TempDir;
use tokio::sync::oneshot;

pub struct Cluster {
    /// The nodes that have not crashed.
    nodes: BTreeMap<NodeId, Node>,
    directory: TempDir,
}

/// A node with its own thread and runtime.
struct Node {
    address: String,
    /// The node crashes when this is dropped.
    alive: oneshot::Sender<()>,
    thread: JoinHandle<Result<()>>,
}

impl Cluster {
    /// Starts a new cluster, whose other settings are the defaults.
    pub fn start(protocol: Protocol, probe_period: Option<Duration>, directory: TempDir) -> Self {
        let addresses: BTreeMap<_, _> = (1..=3).map(|id| (NodeId(id), reserve_address().to_string())).collect();
        let start = |&id: &NodeId| {
            let mut options = ServeOptions::new(id, addresses.clone(), directory.path().join(id.0.to_string()));
            options.protocol = Some(protocol);
            options.probe_period = probe_period;
            (id, Node::start(options))
        };
        Self { nodes: addresses.keys().map(start).collect(), directory }
    }

    /// Returns the addresses of the nodes that have not crashed.
    pub fn addresses(&self) -> impl Iterator<Item = String> {
        self.nodes.values().map(|node| node.address.clone())
    }

    /// Drops the runtime of a node. Its connections close, but it does not hand its leadership over.
    pub fn crash(&mut self, id: NodeId) -> Result<()> {
        self.nodes.remove(&id).with_context(|| format!("node {id} is not running"))?.crash()
    }

    /// Ends all nodes, and deletes their data.
    pub fn stop(self) -> Result<()> {
        self.nodes.into_values().try_for_each(Node::crash)?;
        Ok(self.directory.close()?)
    }
}

impl Node {
    fn start(options: ServeOptions) -> Self {
        let address = options.network.addresses[&options.id].clone();
        let (alive, dropped) = oneshot::channel();
        let thread = thread::spawn(move || {
            tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
                initialize(options.clone()).await?;
                tokio::select! {
                    result = serve(options, std::future::pending()) => Ok(result?),
                    _ = dropped => Ok(()),
                }
            })
        });
        Self { address, alive, thread }
    }

    fn crash(self) -> Result<()> {
        drop(self.alive);
        self.thread.join().map_err(|_| anyhow!("the node at {} has panicked", self.address))?
    }
}
