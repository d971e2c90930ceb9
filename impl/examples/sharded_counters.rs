//! Counters on three nodes, with TCP and real disks. While clients add to them, a fourth node joins and the first one
//! leaves.
//!
//! `cargo run --release -p proofmark-impl --features drive --example sharded_counters`

use proofmark_core::NodeId;
use proofmark_impl::drive::{ClusterId, Driver, Handle, Identity, Options, Storage, Tcp, TcpOptions};
use proofmark_impl::raft::{self, Membership, Raft};
use proofmark_impl::replicated::{Proposal, StateMachine};
use proofmark_impl::sharding::{
    self, Command, Config, NodeConfig, Outcome, Progress, Publish, Published, Settings, View,
};
use proofmark_impl::wal;
use proofmark_ring_core::{Member, Ring};
use std::collections::BTreeMap;
use std::error::Error;
use std::path::Path;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::task::JoinSet;

/// The state of one key.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize, serde::Deserialize)]
struct Counter(u64);

impl StateMachine for Counter {
    type Command = u64;
    type Output = u64;

    fn apply(&mut self, number: &u64) -> u64 {
        self.0 += number;
        self.0
    }
}

type Node = sharding::Node<Raft<Proposal<Publish>>, Counter>;
type Result<T> = std::result::Result<T, Box<dyn Error>>;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let directory = tempfile::tempdir()?;
    let (mut listeners, mut addresses) = (Vec::new(), BTreeMap::new());
    for id in (1..=4).map(NodeId) {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        addresses.insert(id, listener.local_addr()?.to_string());
        listeners.push((id, listener));
    }
    let nodes = listeners.into_iter().map(|(id, listener)| start(id, listener, &addresses, directory.path()));
    let nodes = nodes.collect::<Result<Vec<_>>>()?;

    // Each client owns a key, so it knows every answer: no addition may be lost or repeated.
    let mut clients = JoinSet::new();
    for client in 0..500 {
        let node = nodes[client % nodes.len()].clone();
        clients.spawn(async move {
            for sum in 1..=30 {
                let answer = node.call(Command::Apply(format!("counter {client}").into(), 1)).await;
                assert_eq!(answer, Ok(Outcome::Applied(sum)));
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        });
    }
    for (number, owners) in [(1, &[1, 2, 3, 4][..]), (2, &[2, 3, 4])] {
        let publish = Command::Publish(Published { number, view: view(owners) });
        // Only the leader takes a view, once there is one.
        for node in nodes.iter().cycle() {
            if node.call(publish.clone()).await == Ok(Outcome::Done) {
                break;
            }
            tokio::time::sleep(POLL).await;
        }
        for (id, node) in (1..).zip(&nodes) {
            println!("view {number}: node {id} has {} keys", settled(node, number).await?.keys);
        }
    }
    clients.join_all().await;
    Ok(())
}

/// Places 256 arcs on some nodes.
fn view(owners: &[u16]) -> View {
    let ring = Ring::new(owners.iter().map(|id| Member::new(id.to_string()))).expect("the names differ");
    View::of_ring(256, &ring, |member| NodeId(member.name().parse().expect("a name is a number")))
}

fn start(id: NodeId, listener: TcpListener, addresses: &BTreeMap<NodeId, String>, data: &Path) -> Result<Handle<Node>> {
    let protocol = "sharded counters".to_owned();
    let identity = Identity { cluster: ClusterId(1), node: id, founders: addresses.clone(), protocol };
    // Each run has new directories. A program that keeps its data prepares them in a command of its own.
    let directory = data.join(id.to_string());
    Storage::create::<()>(&directory, wal::Options::default(), &identity, &[])?;
    let storage = Storage::open(&directory, wal::Options::default())?;
    let config = NodeConfig {
        log: raft::Config::new(id, Membership::new([1, 2, 3].map(NodeId), [NodeId(4)])),
        shard: Config { id, first: view(&[1, 2, 3]), settings: Settings::default() },
    };
    let driver = Driver::<Node>::recover(storage, &config, Options::default())?;
    let handle = driver.handle();
    let network = Tcp::start(listener, handle.clone(), &identity, TcpOptions::new(addresses.clone()));
    tokio::spawn(driver.run(network, std::future::pending()));
    Ok(handle)
}

/// Waits until a node has carried a view out.
async fn settled(node: &Handle<Node>, number: u64) -> Result<Progress> {
    loop {
        match node.call(Command::Progress).await? {
            Outcome::Progress(progress) if progress.newest.number == number && progress.is_settled => {
                return Ok(*progress);
            }
            _ => tokio::time::sleep(POLL).await,
        }
    }
}

const POLL: Duration = Duration::from_millis(20);

#[test]
fn no_addition_is_lost_or_repeated() {
    let (done, ended) = std::sync::mpsc::channel();
    std::thread::spawn(move || done.send(main().map_err(|error| error.to_string())));
    assert_eq!(ended.recv_timeout(Duration::from_mins(2)), Ok(Ok(())));
}
