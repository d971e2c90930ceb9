//! Nodes on threads of the test, with simulated disks.

use crate::process::Shell;
use proofmark_core::NodeId;
use proofmark_impl::drive;
use proofmark_impl::kv::{
    self, Client, ClientOptions, Protocol, PutRequest, RequestOp, ServeError, ServeOptions, TxnRequest,
};
use proofmark_impl::replicated::Bytes;
use proofmark_impl::wal::testing::SimulatedDisk;
use proofmark_test_support::{reserve_address, reserve_ports};
use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{oneshot, watch};

pub(crate) struct Cluster {
    pub(crate) nodes: BTreeMap<u16, Node>,
    pub(crate) client: Client,
}

/// A node, which stops when it is dropped.
pub(crate) struct Node {
    pub(crate) options: ServeOptions,
    pub(crate) disk: Arc<SimulatedDisk>,
    stop: Option<watch::Sender<()>>,
    ended: oneshot::Receiver<Result<(), ServeError>>,
}

impl Cluster {
    pub(crate) fn start(protocol: Protocol, size: u16, change: impl Fn(&mut ServeOptions)) -> Self {
        let peers: BTreeMap<_, _> = (1..=size).map(|id| (NodeId(id), address())).collect();
        let node = |id| {
            let mut options = ServeOptions::new(NodeId(id), peers.clone(), "/data");
            options.protocol = Some(protocol);
            options.election_timeout = Duration::from_millis(if size == 1 { 100 } else { 400 });
            options.wal.segment_bytes = 64 << 10;
            options.restore_lock_delay = Some(Duration::ZERO);
            change(&mut options);
            (id, Node::start(options, SimulatedDisk::new(0)))
        };
        Self { nodes: (1..=size).map(node).collect(), client: Client::new(peers.values(), patient()) }
    }

    /// Starts one node of Raft.
    pub(crate) fn single() -> Self {
        Self::start(Protocol::Raft, 1, |_| {})
    }

    /// Starts nodes with the usual settings, and waits for their leader.
    pub(crate) async fn ready(protocol: Protocol, size: u16) -> Self {
        let cluster = Self::start(protocol, size, |_| {});
        cluster.leader().await;
        cluster
    }

    /// Starts one node, with a client for large values.
    pub(crate) fn for_large_values(protocol: Protocol) -> Self {
        let mut cluster = Self::start(protocol, 1, |_| {});
        cluster.client = Client::new([cluster.nodes[&1].address()], without_attempt_timeout());
        cluster
    }

    pub(crate) fn node(&mut self, id: u16) -> &mut Node {
        self.nodes.get_mut(&id).unwrap()
    }

    /// Returns a shell whose endpoint is node 1.
    pub(crate) fn shell(&self) -> Shell {
        Shell::new(&[self.nodes[&1].address().to_owned()])
    }

    pub(crate) async fn stop_all(&mut self) {
        for node in self.nodes.values_mut() {
            node.stop().await;
        }
    }

    /// Returns the leader, once it has heard from all members.
    pub(crate) async fn leader(&self) -> u16 {
        let leader = async || {
            let view = self.client.member_list().await.unwrap();
            let started = view.members.values().filter(|member| member.has_started).count();
            view.log.leader.filter(|_| started >= self.nodes.len())
        };
        wait_for(leader).await.0
    }
}

impl Node {
    /// Starts a node, after preparing its disk if that has no data.
    pub(crate) fn start(mut options: ServeOptions, disk: SimulatedDisk) -> Self {
        let ((stop, stopped), (end, ended), disk) = (watch::channel(()), oneshot::channel(), Arc::new(disk));
        options.wal.file_system = disk.clone();
        let settings = options.clone();
        let run = async move {
            match kv::initialize(settings.clone()).await {
                Ok(_) | Err(ServeError::Storage(drive::Error::HasData { .. })) => {}
                Err(error) => return Err(error),
            }
            // A process that another test is starting holds a copy of the earlier listener until it runs its program.
            loop {
                let mut stopped = stopped.clone();
                match kv::serve(settings.clone(), async move { _ = stopped.changed().await }).await {
                    Err(ServeError::Listen(_, error)) if error.kind() == ErrorKind::AddrInUse => eprintln!("{error}"),
                    result => return result,
                }
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        };
        std::thread::spawn(move || {
            let result = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(run);
            end.send(result)
        });
        Self { options, disk, stop: Some(stop), ended }
    }

    pub(crate) fn address(&self) -> &str {
        &self.options.network.addresses[&self.options.id]
    }

    pub(crate) async fn stop(&mut self) {
        self.stop = None;
        in_time(&mut self.ended).await.unwrap().unwrap();
    }

    /// Starts a node that has stopped, with what its disk had synced.
    pub(crate) fn resume(&mut self) {
        *self = Self::start(self.options.clone(), self.disk.after_power_loss());
    }

    /// Waits until the node stops by itself, and returns the reason.
    pub(crate) async fn failure(&mut self) -> String {
        in_time(&mut self.ended).await.unwrap().unwrap_err().to_string()
    }
}

pub(crate) fn put(key: impl Into<Bytes>, value: impl Into<Bytes>) -> RequestOp {
    RequestOp::Put(PutRequest { key: key.into(), value: value.into(), lease: 0 })
}

/// Sets this number of keys with the prefix `key/`, many in each transaction.
pub(crate) async fn fill(client: &Client, keys: usize) {
    let puts: Vec<_> = (0..keys).map(|key| put(format!("key/{key:06}"), key.to_string())).collect();
    for success in puts.chunks(128).map(<[_]>::to_vec) {
        client.txn(TxnRequest { success, ..TxnRequest::default() }).await.unwrap();
    }
}

/// Returns the first of three free ports.
pub(crate) fn ports() -> u16 {
    reserve_ports(3)
}

pub(crate) fn address() -> String {
    reserve_address().to_string()
}

pub(crate) fn patient() -> ClientOptions {
    let mut options = ClientOptions::default();
    options.timeout = PATIENCE;
    options
}

/// Returns options for a client whose attempts are costly, as with TLS or large values. On a busy machine, each one could
/// time out and add to the load. Such a client does not leave a silent node.
pub(crate) fn without_attempt_timeout() -> ClientOptions {
    let mut options = patient();
    options.attempt_timeout = PATIENCE;
    options
}

pub(crate) async fn wait_for<T>(mut attempt: impl AsyncFnMut() -> Option<T>) -> T {
    in_time(async {
        loop {
            if let Some(found) = attempt().await {
                return found;
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    })
    .await
}

pub(crate) async fn wait_until(mut holds: impl AsyncFnMut() -> bool) {
    wait_for(async || holds().await.then_some(())).await;
}

pub(crate) async fn in_time<T>(work: impl Future<Output = T>) -> T {
    tokio::time::timeout(PATIENCE, work).await.expect("it takes too long")
}

#[track_caller]
pub(crate) fn assert_has(text: &impl ToString, part: &str) {
    assert!(text.to_string().contains(part), "`{part}` is not in: {}", text.to_string());
}

const PATIENCE: Duration = Duration::from_mins(1);
