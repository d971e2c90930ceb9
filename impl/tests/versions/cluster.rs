//! Nodes on loopback that can start again with another state machine.

use crate::protocol::Protocol;
use crate::support::{wait_for, wal_options};
use proofmark_core::{NodeId, Part};
use proofmark_impl::drive::{
    ClusterId, Connection, Driver, Error, Handle, Identity, Observer, Options, Storage, Tcp, TcpOptions,
};
use proofmark_impl::paxos::Paxos;
use proofmark_impl::raft::Raft;
use proofmark_impl::replicated::{Config, Entry, Limits, Node, ReplicatedLog, StateMachine};
use proofmark_impl::wal::testing::SimulatedDisk;
use std::collections::BTreeMap;
use std::net::TcpListener;
use std::path::Path;
use std::sync::{Arc, Mutex};
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

/// A protocol for any type of commands, since a node changes that type when it is upgraded.
pub(super) trait Family {
    type Log<C: Part>: Protocol<C>;
}

pub(super) struct OnRaft;

pub(super) struct OnPaxos;

pub(super) type NodeOf<P, S> = Node<<P as Family>::Log<Entry<<S as StateMachine>::Command>>, S>;

/// The disk and the port of a node, and the program that runs there.
pub(super) struct Host {
    id: NodeId,
    pub(super) address: String,
    pub(super) listener: TcpListener,
    pub(super) disk: SimulatedDisk,
    state: Arc<LastState>,
    running: Option<Running>,
}

struct Running {
    stop: oneshot::Sender<()>,
    task: JoinHandle<Result<(), Error>>,
}

#[derive(Default)]
struct LastState(Mutex<String>);

impl Family for OnRaft {
    type Log<C: Part> = Raft<C>;
}

impl Family for OnPaxos {
    type Log<C: Part> = Paxos<C>;
}

impl Host {
    /// Prepares the founders of a cluster.
    pub(super) fn cluster<P: Family, const N: usize>() -> [Self; N] {
        let hosts = std::array::from_fn(|index| {
            let listener = TcpListener::bind("127.0.0.1:0").unwrap();
            listener.set_nonblocking(true).unwrap();
            let address = listener.local_addr().unwrap().to_string();
            let disk = SimulatedDisk::new(fastrand::u64(..));
            Self { id: NodeId(index as u16 + 1), address, listener, disk, state: Arc::default(), running: None }
        });
        let founders: BTreeMap<_, _> = hosts.iter().map(|host| (host.id, host.address.clone())).collect();
        for host in &hosts {
            let (founders, protocol) = (founders.clone(), P::Log::<()>::NAME.to_owned());
            let identity = Identity { cluster: ClusterId(1), node: host.id, founders, protocol };
            Storage::create::<()>(Path::new(DIRECTORY), wal_options(host.disk.clone(), SEGMENT_BYTES), &identity, &[])
                .unwrap();
        }
        hosts
    }

    /// Stops the node if it runs, and starts it with a state machine.
    pub(super) async fn start<P: Family, S: StateMachine + Default>(&mut self) -> Result<Handle<NodeOf<P, S>>, Error> {
        self.stop().await;
        let storage = Storage::open(Path::new(DIRECTORY), wal_options(self.disk.clone(), SEGMENT_BYTES))?;
        let identity = storage.identity().clone();
        // Each snapshot replaces its entries at once, so that lagging nodes need it.
        let mut limits = Limits::default();
        limits.keep_entries = 0;
        let log = P::Log::<Entry<S::Command>>::configure(self.id, identity.founders.keys().copied().collect(), limits);
        let config = Config { id: self.id, log, snapshot_every: SNAPSHOT_EVERY };
        let observer = Some(self.state.clone() as _);
        let driver = Driver::<NodeOf<P, S>>::recover_observed(storage, &config, Options::default(), observer)?;

        let handle = driver.handle();
        let listener = tokio::net::TcpListener::from_std(self.listener.try_clone().unwrap()).unwrap();
        let network = Tcp::start(listener, handle.clone(), &identity, TcpOptions::new(identity.founders.clone()));
        let (stop, stopped) = oneshot::channel();
        self.running = Some(Running { stop, task: tokio::spawn(driver.run(network, async { _ = stopped.await })) });
        Ok(handle)
    }

    pub(super) async fn stop(&mut self) {
        if let Some(Running { stop, task }) = self.running.take() {
            drop(stop);
            task.await.unwrap().unwrap();
        }
    }

    /// Returns the debug text of the state machine after the node's last step.
    pub(super) fn state(&self) -> String {
        self.state.0.lock().unwrap().clone()
    }
}

impl<L: ReplicatedLog<Entry<S::Command>>, S: StateMachine + Default> Observer<Node<L, S>> for LastState {
    fn stepped(&self, node: &Node<L, S>) {
        *self.0.lock().unwrap() = format!("{:?}", node.machine());
    }
}

/// Asks the running nodes in turn until one answers, as a client in another process.
pub(super) async fn call<C: Part>(hosts: &[Host], command: C) -> Option<String> {
    wait_for(async || {
        for host in hosts.iter().filter(|host| host.running.is_some()) {
            let connection = Connection::open(&host.address, None, None).await.unwrap();
            if let Ok(Ok(output)) = connection.call(command.clone()).await {
                return Some(output);
            }
        }
        None
    })
    .await
}

const SEGMENT_BYTES: u64 = 16 << 10;
pub(super) const DIRECTORY: &str = "/data";
pub(super) const SNAPSHOT_EVERY: u64 = 5;
