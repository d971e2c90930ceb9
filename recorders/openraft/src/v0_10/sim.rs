//! Simulated clusters of openraft 0.10.

mod watch;

use super::{Majorities, openraft};
use crate::Recorder;
use crate::sim::{Driver, Node, Peers, Run, Settings, Simulation, random};
use openraft::entry::RaftPayload;
use openraft::impls::{ChangeMembers, Membership};
use openraft::network::NetSnapshot;
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use openraft::type_config::alias;
use openraft::{
    AsyncRuntime, Config, OptionalSend, Raft, RaftNetworkFactory, ServerState, SnapshotPolicy, TokioRuntime,
};
use proofmark_conform::sim::SimRng;
use rand_0_10::SeedableRng;
use rand_0_10::rngs::SmallRng;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

/// A node of a system.
pub type NodeOf<S> = Raft<<S as System>::Config, <S as System>::Machine>;

/// Types of openraft that a simulation can run: node IDs and terms are `u64`, and memberships and their changes are
/// openraft's defaults.
///
/// A blanket implementation covers all such configurations.
pub trait Simulated:
    Majorities<NodeId = u64, Node: Default, Term = u64, Entry: Clone, MembershipEdit = Changes<Self>>
{
}

impl<C> Simulated for C where
    C: Majorities<NodeId = u64, Node: Default, Term = u64, Entry: Clone, MembershipEdit = Changes<C>>
{
}

type Changes<C> = ChangeMembers<u64, alias::NodeOf<C>>;

/// A system to simulate: the parts around openraft that its user writes, and what its clients ask.
///
/// Its storage runs on the simulation's clock, without delays, and must not wait for threads. To check a storage, use
/// [`Store`](super::Store).
pub trait System: Send + Sync + 'static {
    /// The types of openraft. Its `AsyncRuntime` should be [`SeededRuntime`]; with another one, the seed decides the
    /// faults alone.
    type Config: Simulated;
    /// The log, wrapped by a [`Recorder`].
    type Log: RaftLogStorage<Self::Config>;
    /// The state machine, wrapped too.
    type Machine: RaftStateMachine<Self::Config>;
    /// The network. The simulation wraps it.
    type Network: RaftNetworkFactory<
            Self::Config,
            Network: NetSnapshot<
                Self::Config,
                SnapshotData = <Self::Machine as RaftStateMachine<Self::Config>>::SnapshotData,
            >,
        >;

    /// Opens the storage of a node: an empty one, or what is left after a crash.
    fn open(&self, id: u64, recorder: &Recorder) -> (Self::Log, Self::Machine);

    /// A node crashes. What it has written and not synced is lost.
    fn crash(&self, id: u64);

    /// Returns the network of a node.
    fn network(&self, id: u64, peers: &Peers<NodeOf<Self>>) -> Self::Network
    where
        Self: Sized;

    /// Returns the next command of a client. The number is different for each.
    fn command(&self, number: u64, dice: &mut SimRng) -> Vec<u8>;

    /// Returns the next query of a client.
    fn query(&self, dice: &mut SimRng) -> Vec<u8>;

    /// A client gives a node a command. Returns the answer, or nothing if the command may have failed.
    fn write(&self, node: &NodeOf<Self>, command: Vec<u8>) -> impl Future<Output = Option<Vec<u8>>> + Send
    where
        Self: Sized;

    /// A client asks a node something. Returns the answer, or nothing if there is none.
    fn read(&self, id: u64, node: &NodeOf<Self>, query: Vec<u8>) -> impl Future<Output = Option<Vec<u8>>> + Send
    where
        Self: Sized;
}

/// A system, driven by openraft 0.10.
struct Driven<S>(S);

impl Simulation {
    /// Runs a system on openraft 0.10. The same seed gives the same run.
    pub fn run_0_10<S: System>(&self, system: S, seed: u64) -> Run {
        self.for_0_10().drive(Driven(system), seed)
    }
}

impl<S: System> Driver for Driven<S> {
    type Node = NodeOf<S>;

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

impl<C: Simulated, M: RaftStateMachine<C>> Node for Raft<C, M> {
    fn leads(&self) -> Option<u64> {
        use openraft::async_runtime::WatchReceiver;
        let metrics = self.metrics();
        let metrics = metrics.borrow_watched();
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

    /// After an unfinished change, this first joins the latest voters and the new ones. `change_membership` alone may
    /// then join three sets of voters, which a trace cannot describe.
    async fn change(&self, members: BTreeSet<u64>, keeps_learners: bool) -> bool {
        let mut current = None;
        for id in &members {
            let Ok(added) = self.add_learner(*id, C::Node::default(), false).await else { return false };
            current = added.membership;
        }
        let Some(current) = current else { return false };
        if let [_, voters] = &current.get_joint_config()[..]
            && *voters != members
        {
            let nodes: BTreeMap<_, _> = current.nodes().map(|(id, node)| (*id, node.clone())).collect();
            let joint = Membership::new(vec![voters.clone(), members.clone()], nodes).expect("all voters are nodes");
            if self.append_membership(joint, C::Payload::blank(), []).await.is_err() {
                return false;
            }
        }
        self.change_membership(members, keeps_learners).await.is_ok()
    }
}

/// tokio, with random numbers that the seed of a simulation decides. openraft draws its election timeouts from them.
#[derive(Debug)]
pub struct SeededRuntime(TokioRuntime);

impl AsyncRuntime for SeededRuntime {
    type JoinError = <TokioRuntime as AsyncRuntime>::JoinError;
    type JoinHandle<T: OptionalSend + 'static> = <TokioRuntime as AsyncRuntime>::JoinHandle<T>;
    type Sleep = <TokioRuntime as AsyncRuntime>::Sleep;
    type Instant = <TokioRuntime as AsyncRuntime>::Instant;
    type TimeoutError = <TokioRuntime as AsyncRuntime>::TimeoutError;
    type Timeout<R, T: Future<Output = R> + OptionalSend> = <TokioRuntime as AsyncRuntime>::Timeout<R, T>;
    type ThreadLocalRng = SmallRng;
    type Mpsc = <TokioRuntime as AsyncRuntime>::Mpsc;
    type Watch = watch::Ordered;
    type Oneshot = <TokioRuntime as AsyncRuntime>::Oneshot;
    type Mutex<T: OptionalSend + 'static> = <TokioRuntime as AsyncRuntime>::Mutex<T>;

    fn spawn<T>(future: T) -> Self::JoinHandle<T::Output>
    where
        T: Future + OptionalSend + 'static,
        T::Output: OptionalSend + 'static,
    {
        TokioRuntime::spawn(future)
    }

    fn sleep(duration: Duration) -> Self::Sleep {
        TokioRuntime::sleep(duration)
    }

    fn sleep_until(deadline: Self::Instant) -> Self::Sleep {
        TokioRuntime::sleep_until(deadline)
    }

    fn timeout<R, F: Future<Output = R> + OptionalSend>(duration: Duration, future: F) -> Self::Timeout<R, F> {
        TokioRuntime::timeout(duration, future)
    }

    fn timeout_at<R, F: Future<Output = R> + OptionalSend>(deadline: Self::Instant, future: F) -> Self::Timeout<R, F> {
        TokioRuntime::timeout_at(deadline, future)
    }

    fn is_panic(error: &Self::JoinError) -> bool {
        TokioRuntime::is_panic(error)
    }

    fn thread_rng() -> SmallRng {
        SmallRng::seed_from_u64(random())
    }

    fn new(threads: usize) -> Self {
        Self(TokioRuntime::new(threads))
    }

    fn block_on<F: Future<Output = T>, T>(&mut self, future: F) -> T {
        self.0.block_on(future)
    }
}
