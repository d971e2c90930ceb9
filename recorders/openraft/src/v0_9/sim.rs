//! Simulated clusters of openraft 0.9.

mod runtime;

pub use runtime::SeededRuntime;

use super::openraft;
use crate::Recorder;
use crate::sim::{Driver, Node, Peers, Run, Settings, Simulation};
use openraft::impls::OneshotResponder;
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use openraft::{Config, Raft, RaftNetworkFactory, RaftTypeConfig, ServerState, SnapshotPolicy};
use proofmark_conform::sim::SimRng;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// A system to simulate: the parts around openraft that its user writes, and what its clients ask.
///
/// Its storage runs on the simulation's clock, without delays, and must not wait for threads. To check a storage, use
/// [`Store`](super::Store).
pub trait System: Send + Sync + 'static {
    /// The types of openraft. Its `AsyncRuntime` should be [`SeededRuntime`]; with another one, the seed decides the
    /// faults alone.
    type Config: RaftTypeConfig<NodeId = u64, Entry: Clone, Responder = OneshotResponder<Self::Config>>;
    /// The log, wrapped by a [`Recorder`].
    type Log: RaftLogStorage<Self::Config>;
    /// The state machine, wrapped too.
    type Machine: RaftStateMachine<Self::Config>;
    /// The network. The simulation wraps it.
    type Network: RaftNetworkFactory<Self::Config>;

    /// Opens the storage of a node: an empty one, or what is left after a crash.
    fn open(&self, id: u64, recorder: &Recorder) -> (Self::Log, Self::Machine);

    /// A node crashes. What it has written and not synced is lost.
    fn crash(&self, id: u64);

    /// Returns the network of a node.
    fn network(&self, id: u64, peers: &Peers<Raft<Self::Config>>) -> Self::Network;

    /// Returns the next command of a client. The number is different for each.
    fn command(&self, number: u64, dice: &mut SimRng) -> Vec<u8>;

    /// Returns the next query of a client.
    fn query(&self, dice: &mut SimRng) -> Vec<u8>;

    /// A client gives a node a command. Returns the answer, or nothing if the command may have failed.
    fn write(&self, node: &Raft<Self::Config>, command: Vec<u8>) -> impl Future<Output = Option<Vec<u8>>> + Send;

    /// A client asks a node something. Returns the answer, or nothing if there is none.
    fn read(&self, id: u64, node: &Raft<Self::Config>, query: Vec<u8>) -> impl Future<Output = Option<Vec<u8>>> + Send;
}

/// A system, driven by openraft 0.9.
struct Driven<S>(S);

impl Simulation {
    /// Runs a system. The same seed gives the same run.
    pub fn run<S: System>(&self, system: S, seed: u64) -> Run {
        self.drive(Driven(system), seed)
    }
}

impl<S: System> Driver for Driven<S> {
    type Node = Raft<S::Config>;

    async fn start(
        &self,
        id: u64,
        recorder: &Recorder,
        peers: &Peers<Self::Node>,
        settings: Settings,
    ) -> Result<Self::Node, String> {
        let config = Config {
            heartbeat_interval: settings.times.heartbeat,
            election_timeout_min: settings.times.election_min,
            election_timeout_max: settings.times.election_max,
            max_payload_entries: settings.entries_in_message,
            snapshot_policy: SnapshotPolicy::LogsSinceLast(settings.snapshots[0]),
            max_in_snapshot_log_to_keep: settings.snapshots[1],
            ..Config::default()
        };
        let (log, machine) = self.0.open(id, recorder);
        let network = recorder.network(self.0.network(id, peers));
        Raft::new(id, Arc::new(config), network, log, machine).await.map_err(|error| error.to_string())
    }

    async fn crash(&self, id: u64) {
        self.0.crash(id);
    }

    fn command(&self, number: u64, dice: &mut SimRng) -> Vec<u8> {
        self.0.command(number, dice)
    }

    fn query(&self, dice: &mut SimRng) -> Option<Vec<u8>> {
        Some(self.0.query(dice))
    }

    async fn write(&self, node: &Self::Node, command: Vec<u8>) -> Option<Vec<u8>> {
        self.0.write(node, command).await
    }

    async fn read(&self, id: u64, node: &Self::Node, query: Vec<u8>) -> Option<Vec<u8>> {
        self.0.read(id, node, query).await
    }
}

impl<C: RaftTypeConfig<NodeId = u64, Responder = OneshotResponder<C>>> Node for Raft<C> {
    fn leads(&self) -> Option<u64> {
        let metrics = self.metrics();
        let metrics = metrics.borrow();
        (metrics.state == ServerState::Leader).then_some(metrics.current_term)
    }

    async fn stopped(&self) -> Option<String> {
        // A node that has panicked says so only if it is asked something.
        self.with_raft_state(|_| ()).await.err().map(|error| error.to_string())
    }

    async fn initialize(&self, members: BTreeSet<u64>) {
        let members = members.into_iter().map(|id| (id, C::Node::default()));
        self.initialize(members.collect::<BTreeMap<_, _>>()).await.ok();
    }

    async fn change(&self, members: BTreeSet<u64>, keeps_learners: bool) -> bool {
        for id in &members {
            if self.add_learner(*id, C::Node::default(), false).await.is_err() {
                return false;
            }
        }
        self.change_membership(members, keeps_learners).await.is_ok()
    }
}
