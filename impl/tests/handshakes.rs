//! The driver refuses peers with other settings, a new directory, or a release that is too old. The tests carry each
//! handshake from one node to another, so they see the answer and need no election.

use crate::support::{Sum, in_time, read_frame, wal_options, write_frame};
use proofmark_core::{NodeId, Wait};
use proofmark_impl::drive::{
    ClusterId, Driver, Error, Identity, Network, Options, Ping, Storage, Tcp, TcpOptions, Welcome,
};
use proofmark_impl::paxos::{self, Members, Paxos};
use proofmark_impl::raft::{self, Membership, Raft};
use proofmark_impl::replicated::{Config, Proposal, ReplicatedLog, Server};
use proofmark_impl::wal::testing::SimulatedDisk;
use std::path::Path;
use std::time::Duration;
use tokio::io::AsyncReadExt;
use tokio::net::{TcpListener, TcpStream};

#[tokio::test]
async fn a_server_with_another_quorum_is_refused() {
    let five = || Members::new((1..=5).map(NodeId), []);
    let mut usual = paxos_node(1, five()).await;
    let mut other = paxos_node(2, five().with_accept_quorum(2)).await;
    let refusal = usual.greet(&other).await.unwrap_err();
    assert!(refusal.contains("quorums differ: 2 votes and 4 promises against 3 votes and 3 promises"), "{refusal}");
    assert!(other.greet(&usual).await.is_err());

    // The refused directory was not stored, so the server can start again with a new one.
    let mut corrected = paxos_node(2, five()).await;
    assert_eq!(corrected.greet(&usual).await, Ok(()));

    let mut joining = paxos_node(6, Members::default()).await;
    assert_eq!(joining.greet(&usual).await, Ok(()));
    assert_eq!(usual.greet(&joining).await, Ok(()));
}

#[tokio::test]
async fn a_server_with_other_founders_is_refused() {
    let usual = raft_node(1, new_disk()).await;
    let config = raft::Config::new(NodeId(2), Membership::new([NodeId(1), NodeId(2)], []));
    let mut other = Node::<Raft<_>>::start(2, "raft", config, new_disk()).await.unwrap();
    let refusal = other.greet(&usual).await.unwrap_err();
    assert!(refusal.contains("the first voters differ: [1, 2, 3] against [1, 2]"), "{refusal}");
}

#[test]
fn a_joining_server_is_told_to_leave_the_quorum_out() {
    let config = paxos::Config::new(NodeId(6), Members::default().with_accept_quorum(2));
    let error = config.validate().unwrap_err().to_string();
    assert!(error.contains("no accept quorum on a server that joins later"), "{error}");
}

#[tokio::test]
async fn a_server_does_not_start_with_the_directory_of_another() {
    let first = raft_node(1, new_disk()).await;
    let second = Node::<Raft<_>>::start(2, "raft", raft_config(2), first.disk.after_power_loss()).await;
    let error = second.err().expect("node 2 would take over the votes of node 1").to_string();
    assert_eq!(error, "/data: the storage belongs to node 1, but the configuration is for node 2");
}

#[test]
fn quorums_with_fitting_fingerprints_intersect() {
    for count in 1..=6 {
        let majorities = Members::new((0..count).map(NodeId), []);
        let flexible = (1..=count).map(|size| majorities.clone().with_accept_quorum(size.into()));
        let all: Vec<_> = flexible.chain([majorities.clone()]).collect();
        let fingerprint = |id, members: &Members| paxos::Config::new(NodeId(id), members.clone()).fingerprint();
        for (one, other) in all.iter().flat_map(|one| all.iter().map(move |other| (one, other))) {
            let fits = fingerprint(0, one).check(&fingerprint(1, other)).is_ok();
            assert!(fits || one != other);
            assert!(!fits || one.accept_quorum() + other.prepare_quorum() > count.into(), "{one:?} and {other:?}");
        }
    }
}

#[test]
fn a_lease_must_be_shorter_than_the_election_timeout_of_each_peer_with_leases() {
    let fingerprint = |lease_ms: Option<u64>, election_ms| {
        let mut config = raft::Config::new(NodeId(1), Membership::default());
        config.lease = lease_ms.map(Duration::from_millis);
        config.election = Wait { least: Duration::from_millis(election_ms), most: Duration::from_secs(9) };
        config.fingerprint()
    };
    let own = fingerprint(Some(500), 1_000);
    for (other, fits) in [
        (fingerprint(Some(200), 500), false),
        (fingerprint(Some(200), 501), true),
        (fingerprint(Some(1_000), 2_000), false),
        (fingerprint(None, 300), true),
    ] {
        assert_eq!((own.check(&other).is_ok(), other.check(&own).is_ok()), (fits, fits), "{other:?}");
    }
}

#[test]
fn fingerprints_keep_their_bytes() {
    let ids = [NodeId(1), NodeId(2), NodeId(3)];
    let mut config = raft::Config::new(ids[0], Membership::new(ids, []));
    config.lease = Some(Duration::from_nanos(7));
    config.election.least = Duration::from_secs(1);
    let of_paxos = paxos::Config::new(ids[0], Members::new(ids, []).with_accept_quorum(1)).fingerprint();
    assert_eq!(postcard::to_vec(&config.fingerprint()).unwrap(), [3, 1, 2, 3, 0, 1, 0, 7, 1, 0]);
    assert_eq!(postcard::to_vec(&of_paxos).unwrap(), [3, 1, 2, 3, 1, 1, 3]);
    assert!(of_paxos.check(&config.fingerprint()).is_err());
}

#[tokio::test]
async fn a_new_directory_is_refused_in_both_directions_also_after_a_power_loss() {
    let witness = raft_node(1, new_disk()).await;
    let mut first = raft_node(2, new_disk()).await;
    assert_eq!(first.greet(&witness).await, Ok(()));

    let mut witness = raft_node(1, witness.disk.after_power_loss()).await;
    let mut emptied = raft_node(2, new_disk()).await;
    for answer in [emptied.greet(&witness).await, witness.greet(&emptied).await] {
        let refusal = answer.unwrap_err();
        assert!(refusal.contains("node 1 knows node 2 with another data directory"), "{refusal}");
    }

    let mut restarted = raft_node(2, first.disk.after_power_loss()).await;
    assert_eq!(restarted.greet(&witness).await, Ok(()));
    assert_eq!(witness.greet(&restarted).await, Ok(()));
}

#[tokio::test]
async fn a_directory_that_has_lost_only_its_log_is_new() {
    let witness = raft_node(1, new_disk()).await;
    let mut first = raft_node(2, new_disk()).await;
    assert_eq!(first.greet(&witness).await, Ok(()));

    let mut files = first.disk.files();
    files.retain(|path, _| path.ends_with("peers.wal"));
    assert_eq!(files.len(), 1);
    let mut emptied = raft_node(2, SimulatedDisk::from_files(fastrand::u64(..), files)).await;
    assert!(emptied.greet(&witness).await.is_err());
}

#[tokio::test]
async fn a_peer_is_admitted_only_once_its_directory_is_stored() {
    let mut witness = raft_node(1, new_disk()).await;
    witness.connect_to(NodeId(2)).await;
    let mut peer = raft_node(2, new_disk()).await;
    witness.disk.set_capacity(0);
    let refusal = peer.greet(&witness).await.unwrap_err();
    assert!(refusal.contains("no space for"), "{refusal}");

    witness.disk.set_capacity(u64::MAX);
    assert_eq!(peer.greet(&witness).await, Ok(()));
}

#[tokio::test]
async fn a_full_disk_keeps_no_known_peer_out() {
    let mut full = raft_node(1, new_disk()).await;
    let mut peer = raft_node(2, new_disk()).await;
    assert_eq!(full.greet(&peer).await, Ok(()));
    assert_eq!(peer.greet(&full).await, Ok(()));

    // The peer's next handshake has the directory of a third node.
    full.disk.set_capacity(0);
    assert_eq!(raft_node(3, new_disk()).await.greet(&peer).await, Ok(()));
    assert_eq!(peer.greet(&full).await, Ok(()));
}

#[tokio::test]
async fn a_node_that_is_upgraded_on_a_full_disk_still_meets_its_peers() {
    let mut full = raft_node(1, new_disk()).await;
    full.disk.set_capacity(0);
    let mut peer = raft_node(2, new_disk()).await;
    assert_eq!(full.greet(&peer).await, Ok(()));
    assert_eq!(peer.greet(&full).await, Ok(()));
}

#[tokio::test]
async fn a_refused_directory_admits_no_peer_that_has_never_met_the_node() {
    let mut witness = raft_node(1, new_disk()).await;
    assert_eq!(raft_node(2, new_disk()).await.greet(&witness).await, Ok(()));
    let emptied = raft_node(2, new_disk()).await;
    assert!(witness.greet(&emptied).await.is_err());

    let refusal = raft_node(3, new_disk()).await.greet(&emptied).await.unwrap_err();
    assert!(refusal.contains("node 1 knows node 2 with another data directory"), "{refusal}");
}

#[tokio::test]
async fn a_node_does_not_start_with_a_damaged_list_of_directories() {
    let mut node = raft_node(1, new_disk()).await;
    node.connect_to(NodeId(2)).await;
    let mut files = node.disk.files();
    *files.get_mut(Path::new("/data/peers.wal")).unwrap().last_mut().unwrap() ^= 1;
    let started = Node::<Raft<_>>::start(1, "raft", raft_config(1), SimulatedDisk::from_files(0, files)).await;
    let error = started.err().unwrap().to_string();
    assert!(error.contains("peers.wal is corrupt"), "{error}");
}

#[tokio::test]
async fn a_clone_is_refused_while_its_original_sends_pings() {
    let witness = raft_node(1, new_disk()).await;
    let mut original = raft_node(2, new_disk()).await;
    let (_, hello) = original.connect_to(witness.id).await;
    let mut stream = TcpStream::connect(&witness.address).await.unwrap();
    write_frame(&mut stream, &hello).await;
    let mut clone = raft_node(2, original.disk.after_kill()).await;

    // On a busy machine, a ping can be too old by the time of the handshake.
    let refused = async {
        loop {
            write_frame(&mut stream, &[1, 0, 0]).await;
            if let Err(refusal) = clone.greet(&witness).await {
                return refusal;
            }
        }
    };
    let refusal = in_time(refused).await;
    assert!(refusal.contains("node 2 is connected already"), "{refusal}");

    // After a power loss, the connection stays open and silent.
    in_time(async { while clone.greet(&witness).await.is_err() {} }).await;
}

#[tokio::test]
async fn a_peer_of_a_release_that_is_too_old_is_told_how_to_upgrade() {
    let of_raft = raft_node(1, new_disk()).await;
    let of_paxos = paxos_node(1, Members::new([NodeId(1), NodeId(2)], [])).await;
    // Node 2 of cluster 7 connects to node 1. The first frame is of version 3, and the others are of `d6af6282`.
    let cases: [(_, &[u8], _); 3] = [
        (&of_raft.address, b"PMRK\x01\x03\x01\x07\x01\x02\x01\0\0", "node 2 speaks only version 3"),
        (&of_raft.address, b"PMRK\x01\x04\x01\x07\x01\x02\x01\0\0", "node 2 sends no credentials"),
        (&of_paxos.address, b"PMRP\x01\x04\x01\x07\x01\x02\x01\0\0\x05paxos", "node 2 sends no credentials"),
    ];
    for (address, hello, reason) in cases {
        let mut stream = TcpStream::connect(address).await.unwrap();
        write_frame(&mut stream, hello).await;
        let answer: Result<Welcome, String> = postcard::from_bytes(&read_frame(&mut stream).await.unwrap()).unwrap();
        let refusal = answer.unwrap_err();
        assert!(refusal.contains(reason) && refusal.contains("to release f92a1dbb first"), "{refusal}");
        assert_eq!(in_time(stream.read(&mut [0])).await.unwrap(), 0);
    }
}

#[tokio::test]
async fn a_peer_of_f92a1dbb_is_admitted() {
    let node = raft_node(1, new_disk()).await;
    let mut stream = TcpStream::connect(&node.address).await.unwrap();
    // It offers versions 1 to 4. Its credentials have the ID 9 for its directory, and no fingerprint.
    write_frame(&mut stream, b"PMRK\x01\x04\x01\x07\x01\x02\x01\0\0\x01\x01\x02\x09\0").await;
    // That release ignores the bytes after the name of the protocol, where the schema is.
    assert!(read_frame(&mut stream).await.unwrap().starts_with(b"\0\x04\x07\0\x04raftPMSC"));
    assert_eq!(read_frame(&mut stream).await.unwrap(), [0], "a receipt follows the handshake");
}

/// A node whose network runs, but which takes no steps.
struct Node<L: ReplicatedLog<Proposal<u64>>> {
    id: NodeId,
    address: String,
    disk: SimulatedDisk,
    network: Tcp<Server<L, Sum>>,
    _driver: Driver<Server<L, Sum>>,
}

impl<L: ReplicatedLog<Proposal<u64>>> Node<L> {
    async fn start(id: u16, protocol: &str, log: L::Config, disk: SimulatedDisk) -> Result<Self, Error> {
        let id = NodeId(id);
        let identity =
            Identity { cluster: ClusterId(7), node: id, protocol: protocol.to_owned(), ..Identity::default() };
        let options = wal_options(disk.clone(), 1 << 10);
        match Storage::create::<L::Record>(Path::new("/data"), options.clone(), &identity, &[]) {
            Ok(()) | Err(Error::HasData { .. }) => {}
            Err(error) => return Err(error),
        }
        let storage = Storage::open(Path::new("/data"), options)?;
        let driver = Driver::recover(storage, &Config { id, log, snapshot_every: u64::MAX }, Options::default())?;

        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        // The node names no address, so that its handshake is the same in each run.
        let network = Tcp::start(listener, driver.handle(), &identity, TcpOptions::new([].into()));
        Ok(Self { id, address, disk, network, _driver: driver })
    }

    /// Makes the node connect to the test in place of a peer. Returns the connection and its first frame.
    async fn connect_to(&mut self, peer: NodeId) -> (TcpStream, Vec<u8>) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        // This ends the last connection, whose port the listener may have got again.
        self.network.update(&[].into(), Ping::default());
        self.network.update(&[(peer, listener.local_addr().unwrap().to_string())].into(), Ping::default());
        let (mut stream, _) = in_time(listener.accept()).await.unwrap();
        let hello = read_frame(&mut stream).await.unwrap();
        (stream, hello)
    }

    /// Returns the answer of another node to this one's handshake.
    async fn greet(&mut self, other: &Self) -> Result<(), String> {
        let (_, hello) = self.connect_to(other.id).await;
        let mut stream = TcpStream::connect(&other.address).await.unwrap();
        write_frame(&mut stream, &hello).await;
        postcard::from_bytes::<Result<Welcome, String>>(&read_frame(&mut stream).await.unwrap()).unwrap().map(drop)
    }
}

async fn raft_node(id: u16, disk: SimulatedDisk) -> Node<Raft<Proposal<u64>>> {
    Node::start(id, "raft", raft_config(id), disk).await.unwrap()
}

async fn paxos_node(id: u16, members: Members) -> Node<Paxos<Proposal<u64>>> {
    Node::start(id, "paxos", paxos::Config::new(NodeId(id), members), new_disk()).await.unwrap()
}

fn raft_config(id: u16) -> raft::Config {
    raft::Config::new(NodeId(id), Membership::new((1..=3).map(NodeId), []))
}

/// The seed of a simulated disk decides the ID of its directory.
fn new_disk() -> SimulatedDisk {
    SimulatedDisk::new(fastrand::u64(..))
}
