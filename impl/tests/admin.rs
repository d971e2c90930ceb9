//! The calls of operators on `Handle`, with TCP and real disks. A busy machine can cause an election at any time, so
//! the tests ask again as an operator would.

use crate::support::{in_time, wait_for};
use proofmark_core::{Core, NodeId};
use proofmark_impl::drive::{
    self, AdminError, ClusterId, Driver, Handle, Identity, NodeRole, NodeStatus, Options, Storage, Tcp, TcpOptions,
};
use proofmark_impl::paxos::{self, Paxos};
use proofmark_impl::raft::{self, Raft};
use proofmark_impl::replicated::{Config, Entry, Node, Proposal, Server, Service, StateMachine};
use proofmark_impl::wal;
use proofmark_test_support::{PATIENCE, reserve_address};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::pin::pin;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;
use tokio::time::sleep;

type RaftNode = Node<Raft<Entry<u64>>, Maximum>;
type PaxosNode = Node<Paxos<Entry<u64>>, Maximum>;

#[tokio::test]
async fn raft_nodes_find_each_other_after_all_founders_are_replaced() {
    replace_all_founders(Cluster::<RaftNode>::start(3, raft_config).await).await;
}

#[tokio::test]
async fn paxos_nodes_find_each_other_after_all_founders_are_replaced() {
    replace_all_founders(Cluster::<PaxosNode>::start(3, paxos_config).await).await;
}

/// The new nodes are configured with no address but their own. Node 4 has that of node 3.
async fn replace_all_founders(mut cluster: Cluster<impl Tested>) {
    cluster.raise(7).await;
    cluster.stop(3).await;
    cluster.ask(async |node| node.remove_member(NodeId(3)).await).await;
    let reused = cluster.address(3);
    cluster.addresses.insert(NodeId(4), reused);
    for id in [4, 5] {
        let address = cluster.join(id).await;
        cluster.ask(async |node| node.add_voter(NodeId(id), &address).await).await;
    }
    for id in [1, 2] {
        cluster.remove_running(id, 4).await;
    }

    for id in [4, 5] {
        cluster.stop(id).await;
    }
    for id in [4, 5] {
        cluster.run(id).await;
    }
    assert_eq!(cluster.raise(0).await, 7);
    let status = cluster.wait_for(5, |status| status.log.is_settled && status.applied_index > 0).await;
    assert_eq!(status.applied_index, status.log.commit_index);
    assert_eq!(status.log.voters, [4, 5].map(NodeId).into());
    assert_eq!(status.addresses, [4, 5].map(|id| (NodeId(id), cluster.address(id))).into());
    cluster.refuses("the ID 3 is taken", async |node| node.add_voter(NodeId(3), "127.0.0.1:1").await).await;
}

#[tokio::test]
async fn a_raft_server_changes_members_with_configured_addresses() {
    replace_one(Cluster::<Server<Raft<Proposal<u64>>, Maximum>>::start(3, raft_config).await).await;
}

#[tokio::test]
async fn a_paxos_server_changes_members_with_configured_addresses() {
    replace_one(Cluster::<Server<Paxos<Proposal<u64>>, Maximum>>::start(3, paxos_config).await).await;
}

async fn replace_one(mut cluster: Cluster<impl Tested>) {
    cluster.joiners_know_peers = true;
    cluster.raise(7).await;
    cluster.stop(3).await;
    cluster.ask(async |node| node.remove_member(NodeId(3)).await).await;
    let address = cluster.address(4);
    cluster.refuses("node 4 has not connected", async |node| node.add_voter(NodeId(4), &address).await).await;

    cluster.join(4).await;
    cluster.refuses("node 4 has the address", async |node| node.add_voter(NodeId(4), "127.0.0.1:1").await).await;
    cluster.ask(async |node| node.add_voter(NodeId(4), &address).await).await;
    for id in [1, 2, 4] {
        cluster.stop(id).await;
    }
    for id in [1, 4] {
        cluster.run(id).await;
    }
    assert_eq!(cluster.raise(0).await, 7);
}

#[tokio::test]
async fn a_learner_is_promoted_only_on_request() {
    let mut cluster = Cluster::<RaftNode>::start(1, raft_config).await;
    let address = cluster.join(2).await;
    assert_eq!(cluster.wait_for(2, |_| true).await.role, NodeRole::NonMember);
    cluster.ask(async |node| node.add_learner(NodeId(2), &address).await).await;
    cluster.wait_for(2, |status| status.role == NodeRole::Learner && status.log.is_settled).await;
    cluster.refuses("node 2 is not a voter", async |node| node.transfer_leadership(NodeId(2)).await).await;

    cluster.ask(async |node| node.add_voter(NodeId(2), &address).await).await;
    cluster.ask(async |node| node.transfer_leadership(NodeId(2)).await).await;
    let status = cluster.wait_for(1, |status| status.role == NodeRole::Follower).await;
    assert!(status.log.term > 1 && status.log.learners.is_empty());
}

#[tokio::test]
async fn a_refusal_gives_its_reason() {
    let mut cluster = Cluster::<RaftNode>::start(3, raft_config).await;
    let address = cluster.address(1);
    cluster.refuses("the node is not the leader; ask node", async |node| node.remove_member(NodeId(9)).await).await;
    cluster.refuses("node 9 is not a member", async |node| node.remove_member(NodeId(9)).await).await;
    cluster.refuses("HOST:PORT", async |node| node.add_voter(NodeId(4), "nowhere").await).await;
    cluster.refuses("node 1 has the address", async |node| node.add_voter(NodeId(4), &address).await).await;
    cluster.refuses("node 1 has the address", async |node| node.add_voter(NodeId(1), "127.0.0.1:1").await).await;
    cluster.refuses("cannot become a learner", async |node| node.add_learner(NodeId(1), &address).await).await;
    let remove_itself = async |node: &Handle<_>| node.remove_member(node.status().await.unwrap().id).await;
    cluster.refuses("transfer the leadership first", remove_itself).await;

    let stopped = cluster.running[&3].handle.clone();
    cluster.stop(3).await;
    assert_eq!(stopped.status().await, None);
    assert_eq!(stopped.remove_member(NodeId(1)).await, Err(AdminError::Unknown));
    sleep(SEEMS_DOWN).await;
    cluster.refuses("node 3 is down", async |node| node.transfer_leadership(NodeId(3)).await).await;
    let remove_other = async |node: &Handle<_>| node.remove_member(NodeId(3 - node.status().await.unwrap().id.0)).await;
    cluster.refuses("it needs 2 of 2 voters", remove_other).await;
}

#[tokio::test]
async fn a_voter_that_never_starts_holds_up_only_its_caller() {
    let mut cluster = Cluster::<RaftNode>::start(1, raft_config).await;
    let node = cluster.running[&1].handle.clone();
    let address = cluster.address(2);
    cluster.raise(1).await;
    {
        let adding = pin!(node.add_voter(NodeId(2), address));
        let is_learner = |status: &NodeStatus| status.log.is_settled && status.log.learners.contains(&NodeId(2));
        tokio::select! {
            result = in_time(adding) => panic!("the call has ended without the node: {result:?}"),
            () = async {
                cluster.wait_for(1, is_learner).await;
                assert_eq!(node.remove_member(NodeId(2)).await, Err(AdminError::InProgress));
            } => {}
        }
    }
    assert_eq!(cluster.raise(2).await, 2);
    cluster.ask(async |node| node.remove_member(NodeId(2)).await).await;
    assert!(cluster.wait_for(1, |_| true).await.log.learners.is_empty());
}

#[tokio::test]
async fn the_next_leader_completes_a_change() {
    let mut cluster = Cluster::<PaxosNode>::start(3, paxos_config).await;
    let address = cluster.address(4);
    tokio::select! {
        () = cluster.ask(async |node| node.add_voter(NodeId(4), &address).await) => panic!("node 4 is not running"),
        _ = cluster.wait_for(1, |status| status.log.learners.contains(&NodeId(4))) => {}
    }
    let leader = cluster.wait_for(1, |status| status.log.leader.is_some()).await.log.leader.unwrap();
    cluster.stop(leader.0).await;
    cluster.join(4).await;
    cluster.wait_for(4, |status| status.log.is_settled && status.log.voters.contains(&NodeId(4))).await;
}

/// The leader chooses values alone, but each change needs a new ballot, and so promises of all voters.
#[tokio::test]
async fn paxos_refuses_a_change_without_a_prepare_quorum() {
    let mut cluster = Cluster::<PaxosNode>::start(3, |id, founders| {
        let mut config = paxos_config(id, founders);
        config.log.members = config.log.members.with_accept_quorum(1);
        // No election can succeed below, so none may begin.
        config.log.pre_vote = false;
        if id != NodeId(1) {
            config.log.election.least = PATIENCE;
            config.log.election.most = 2 * PATIENCE;
        }
        config
    })
    .await;
    cluster.raise(1).await;
    cluster.stop(3).await;
    sleep(SEEMS_DOWN).await;
    let address = cluster.address(4);
    cluster.refuses("it needs 3 of 3 voters", async |node| node.add_learner(NodeId(4), &address).await).await;
    assert_eq!(cluster.raise(2).await, 2);

    cluster.ask(async |node| node.remove_member(NodeId(3)).await).await;
    assert_eq!(cluster.raise(3).await, 3);
}

#[test]
fn a_node_gives_the_driver_the_settings_and_the_timers_of_its_log() {
    let config = paxos_config(NodeId(1), vec![NodeId(1), NodeId(2)]);
    let (mut node, _) = PaxosNode::recover(&config, &[]);
    assert_eq!(node.fingerprint(), Some(config.log.fingerprint()));
    assert_eq!(node.postpone_timeouts(&[NodeId(2)].into(), SEEMS_DOWN), [paxos::Timer::Election]);
}

/// The greatest number so far. Its commands are safe to repeat.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct Maximum(u64);

impl StateMachine for Maximum {
    type Command = u64;
    type Output = u64;

    fn apply(&mut self, number: &u64) -> u64 {
        self.0 = self.0.max(*number);
        self.0
    }
}

trait Tested: Service<Command = u64, Output = u64> {}

impl<S: Service<Command = u64, Output = u64>> Tested for S {}

fn raft_config(id: NodeId, founders: Vec<NodeId>) -> Config<raft::Config> {
    Config { id, log: raft::Config::new(id, raft::Membership::new(founders, [])), snapshot_every: u64::MAX }
}

fn paxos_config(id: NodeId, founders: Vec<NodeId>) -> Config<paxos::Config> {
    Config { id, log: paxos::Config::new(id, paxos::Members::new(founders, [])), snapshot_every: u64::MAX }
}

struct Cluster<S: Service> {
    data: tempfile::TempDir,
    configure: fn(NodeId, Vec<NodeId>) -> S::Config,
    founders: BTreeMap<NodeId, String>,
    /// The addresses of all nodes so far.
    addresses: BTreeMap<NodeId, String>,
    /// Whether a node that joins is configured with the addresses of the others.
    joiners_know_peers: bool,
    running: BTreeMap<u16, Running<S>>,
}

struct Running<S: Service> {
    handle: Handle<S>,
    stop: oneshot::Sender<()>,
    task: JoinHandle<Result<(), drive::Error>>,
}

impl<S: Tested> Cluster<S> {
    /// Starts founders whose identifiers begin with 1.
    async fn start(size: u16, configure: fn(NodeId, Vec<NodeId>) -> S::Config) -> Self {
        let founders: BTreeMap<_, _> = (1..=size).map(|id| (NodeId(id), reserve_address().to_string())).collect();
        let mut cluster = Self {
            data: tempfile::tempdir().unwrap(),
            configure,
            addresses: founders.clone(),
            founders,
            joiners_know_peers: false,
            running: BTreeMap::new(),
        };
        for id in 1..=size {
            cluster.run(id).await;
        }
        cluster
    }

    fn address(&mut self, id: u16) -> String {
        self.addresses.entry(NodeId(id)).or_insert_with(|| reserve_address().to_string()).clone()
    }

    /// Starts a new node, and returns its address.
    async fn join(&mut self, id: u16) -> String {
        self.run(id).await;
        self.address(id)
    }

    async fn run(&mut self, id: u16) {
        let node = NodeId(id);
        let address = self.address(id);
        let founders = if self.founders.contains_key(&node) { self.founders.clone() } else { BTreeMap::new() };
        let mut addresses = if self.joiners_know_peers { self.addresses.clone() } else { BTreeMap::new() };
        if !founders.is_empty() {
            addresses.clone_from(&founders);
        }
        addresses.insert(node, address.clone());

        let config = (self.configure)(node, founders.keys().copied().collect());
        let identity = Identity { cluster: ClusterId(1), node, founders, protocol: "maximum".to_owned() };
        let directory = self.data.path().join(id.to_string());
        if !directory.exists() {
            Storage::create::<S::Record>(&directory, wal::Options::default(), &identity, &[]).unwrap();
        }
        let storage = Storage::open(&directory, wal::Options::default()).unwrap();
        let driver = Driver::<S>::recover(storage, &config, Options::default()).unwrap();
        let handle = driver.handle();
        let listener = TcpListener::bind(address).await.unwrap();
        let network = Tcp::start(listener, handle.clone(), &identity, TcpOptions::new(addresses));
        let (stop, stopped) = oneshot::channel();
        let task = tokio::spawn(driver.run(network, async { _ = stopped.await }));
        self.running.insert(id, Running { handle, stop, task });
    }

    async fn stop(&mut self, id: u16) {
        let Running { stop, task, .. } = self.running.remove(&id).unwrap();
        drop(stop);
        in_time(task).await.unwrap().unwrap();
    }

    /// Removes and stops a node, which may have to hand over to a successor first.
    async fn remove_running(&mut self, id: u16, successor: u16) {
        self.ask(async |node| match node.remove_member(NodeId(id)).await {
            Err(AdminError::Invalid(_)) => {
                node.transfer_leadership(NodeId(successor)).await.and(Err(AdminError::Unknown))
            }
            result => result,
        })
        .await;
        self.stop(id).await;
    }

    /// Executes a command, and returns the maximum.
    async fn raise(&self, number: u64) -> u64 {
        self.ask_until(async |node| node.call(number).await.ok()).await
    }

    /// Asks the nodes in turn until a call succeeds.
    async fn ask(&self, call: impl AsyncFn(&Handle<S>) -> Result<(), AdminError>) {
        self.ask_until(async |node| call(node).await.ok()).await;
    }

    /// Asks the nodes in turn until one refuses a call for this reason. None may accept it.
    async fn refuses(&self, reason: &str, call: impl AsyncFn(&Handle<S>) -> Result<(), AdminError>) {
        self.ask_until(async |node| call(node).await.expect_err(reason).to_string().contains(reason).then_some(()))
            .await;
    }

    async fn ask_until<T>(&self, attempt: impl AsyncFn(&Handle<S>) -> Option<T>) -> T {
        let mut nodes = self.running.values().cycle();
        wait_for(async || attempt(&nodes.next().unwrap().handle).await).await
    }

    async fn wait_for(&self, id: u16, holds: impl Fn(&NodeStatus) -> bool) -> NodeStatus {
        let node = &self.running[&id].handle;
        wait_for(async || Some(node.status().await.expect("the node is running")).filter(&holds)).await
    }
}

/// More than the silence after which the driver takes a peer to be down.
const SEEMS_DOWN: Duration = Duration::from_millis(800);
