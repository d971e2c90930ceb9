//! The frozen formats. Never change the files in `tests/version-*`, `tests/paxos-1` or `tests/restored` to make a test
//! pass.

use crate::cluster::{Cluster, Node, address, patient};
use crate::restore::sequencer_at;
use proofmark_core::NodeId;
use proofmark_impl::drive::{Answer, ClusterId, Hello, Peer, Refusal};
use proofmark_impl::kv::*;
use proofmark_impl::locks::service as locks;
use proofmark_impl::paxos;
use proofmark_impl::raft::{self, Message, Payload, Stamp};
use proofmark_impl::replicated::StateMachine;
use proofmark_impl::wal::testing::SimulatedDisk;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

fn frozen(protocol: Protocol, name: &str) -> PathBuf {
    let directory = match protocol {
        Protocol::Raft => "tests/version-1",
        Protocol::Paxos => "tests/paxos-1",
    };
    Path::new(env!("CARGO_MANIFEST_DIR")).join(directory).join(name)
}

/// Returns a disk whose directory `/data` has the files of a real one.
fn disk_with(directory: &Path) -> SimulatedDisk {
    let files = fs::read_dir(directory).unwrap().map(Result::unwrap);
    let files = files.map(|file| (Path::new("/data").join(file.file_name()), fs::read(file.path()).unwrap())).collect();
    SimulatedDisk::from_files(0, files)
}

/// Returns a request of each kind.
pub(crate) fn requests() -> Vec<Request> {
    let (put, range) = (PutRequest { key: "key".into(), value: "value".into(), lease: 1 }, KeyRange::prefix("k"));
    let compare = vec![Compare { key: "key".into(), result: CompareResult::Greater, target: CompareTarget::Mod(1) }];
    let success =
        vec![RequestOp::Put(put.clone()), RequestOp::Range(range.clone()), RequestOp::DeleteRange(range.clone())];
    vec![
        Request::LeaseGrant { ttl_ms: 3_600_000 },
        Request::Put(put),
        Request::Range(RangeRequest { limit: 5, serializable: true, ..range.clone().into() }),
        Request::Txn(TxnRequest { compare, success, failure: Vec::new() }),
        Request::DeleteRange(range.clone()),
        Request::Watch(WatchRequest { range, start_revision: 3 }),
        Request::LeaseKeepAlive(1),
        Request::LeaseTimeToLive(1),
        Request::LeaseRevoke(2),
        Request::MemberAdd { id: NodeId(4), address: "127.0.0.1:7004".to_owned(), is_learner: true },
        Request::MemberPromote(NodeId(4)),
        Request::MemberRemove(NodeId(5)),
        Request::MemberList,
        Request::MoveLeader(NodeId(4)),
        Request::Status,
        Request::Snapshot,
        Request::SnapshotPart { id: 6, offset: 7 },
        Request::SessionOpen,
        Request::SessionClose(8),
    ]
}

/// Returns a request of each kind for the lock service. Afterwards, one client holds a lock and another waits.
pub(crate) fn lock_requests() -> Vec<Request> {
    use locks::{Acquire, Mode, Request, SessionId, Ticket};
    let ticket = |number, handle| Ticket { session: SessionId { number, nonce: 5 }, handle, attempt: 4 };
    let acquire = |mode| Acquire { name: "lock".into(), mode, waits: true, lock_delay_ms: 6 };
    let open = Request::Open { nonce: 5, lease_ms: 3_600_000 };
    let requests = [
        open.clone(),
        open.clone(),
        open,
        Request::KeepAlive(ticket(1, 0).session),
        Request::Acquire(ticket(1, 0), acquire(Mode::Exclusive)),
        Request::Acquire(ticket(2, 3), acquire(Mode::Shared)),
        Request::Write { ticket: ticket(1, 0), number: 2, data: "data".into() },
        Request::Release(ticket(2, 1)),
        Request::Close(ticket(3, 0).session),
        Request::Read("lock".into()),
        Request::Watch(locks::Locks::default().view(&"other".into())),
    ];
    requests.map(proofmark_impl::kv::Request::Lock).into()
}

fn messages() -> Vec<Message<u8>> {
    let (term, index, last, last_term, offset, stamp) = (1, 2, 3, 4, 5, Stamp { round: 6, sent: None });
    let entries = [raft::Entry { term, payload: Payload::Command(7) }].into();
    vec![
        Message::PreVote { term, last, last_term },
        Message::PreVoteResponse { term, granted: false },
        Message::RequestVote { term, last, last_term, transfer: false },
        Message::RequestVoteResponse { term, granted: false },
        Message::AppendEntries { term, previous: 2, previous_term: 3, entries, commit: 4, stamp },
        Message::Match { term, index, stamp },
        Message::Mismatch { term, index, hint: 3, hint_term: 4, stamp },
        Message::InstallSnapshot {
            term,
            index,
            last_term,
            members: Box::default(),
            offset,
            part: "a".into(),
            is_last: true,
        },
        Message::NextPart { index, offset, gap: true },
        Message::ReadIndex { term, reads: vec![8] },
        Message::ReadIndexResponse { term, reads: vec![8], index },
        Message::TimeoutNow { term },
    ]
}

#[test]
fn requests_answers_and_messages_keep_their_bytes() {
    let (mut store, mut values) = (Store::default(), Vec::new());
    for request in requests() {
        let call = Call { session: Some((2, 3)), ..request.into() };
        let answer: Answer<Outcome> = Ok(store.apply(&Command::Client(call.request.clone())));
        values.extend([postcard::to_allocvec(&call), postcard::to_allocvec(&answer)]);
    }
    let refusals = [Refusal::Busy, Refusal::NotLeader(None), Refusal::NoSpace, Refusal::Unknown];
    values.extend(refusals.iter().map(postcard::to_allocvec).chain(messages().iter().map(postcard::to_allocvec)));
    let lines: Vec<_> = values.into_iter().map(|bytes| format!("{:02x?}", bytes.unwrap())).collect();
    assert_eq!(lines, fs::read_to_string(frozen(Protocol::Raft, "wire.txt")).unwrap().lines().collect::<Vec<_>>());
}

#[test]
fn requests_commands_and_the_state_of_locks_keep_their_bytes() {
    let (mut store, mut values) = (Store::default(), Vec::new());
    for request in lock_requests() {
        let outcome = store.apply(&Command::Client(request.clone().into()));
        values.extend([postcard::to_allocvec(&request), postcard::to_allocvec(&outcome)]);
    }
    for command in [locks::Command::Checkpoint { countdown: 2, left_ms: 7 }, locks::Command::Expire(4)] {
        let command = Command::Lock(command);
        store.apply(&command).unwrap();
        values.extend([postcard::to_allocvec(&command), postcard::to_allocvec(&store)]);
    }
    assert_eq!(postcard::from_bytes(values.last().unwrap().as_ref().unwrap()), Ok(store));
    let lines: Vec<_> = values.into_iter().map(|bytes| format!("{:02x?}", bytes.unwrap())).collect();
    let frozen = fs::read_to_string(frozen(Protocol::Raft, "../version-2/wire.txt")).unwrap();
    assert_eq!(lines, frozen.lines().collect::<Vec<_>>());
}

#[tokio::test]
async fn a_snapshot_with_locks_still_opens() {
    let backup = Backup::read(&fs::read(frozen(Protocol::Raft, "../version-2/snapshot")).unwrap()).unwrap();
    let cluster = Cluster::start(Protocol::Raft, 1, |options| options.start = Start::Restore(backup.clone()));
    assert_eq!(crate::locks::view_with(&cluster, "lock", |_| true).await.data, "data");
}

#[test]
fn messages_and_records_of_paxos_keep_their_bytes() {
    use paxos::{Ballot, Members, Message, Record, Snapshot, StopSign, Value, Values, Vote};
    let (ballot, after, chosen, round, slot, offset) = (Ballot::new(1, NodeId(2)), 3, 4, 5, 6, 7);
    let members = Members::new([NodeId(1), NodeId(2)], [NodeId(3)]).with_accept_quorum(2);
    let stop = StopSign { number: 8, slot, members, outgoing: [NodeId(4)].into() };
    let values: Values<_> = vec![Value::NoOp, Value::Command(9_u8), Value::Stop(Box::new(stop.clone()))].into();
    let snapshot = Box::new(Snapshot { slot, stop: Some(stop), bytes: "a".into() });
    let messages = [
        Message::PreVote { ballot, chosen },
        Message::PreVoteGranted(ballot),
        Message::Prepare { ballot, after },
        Message::Promise {
            ballot,
            after,
            votes: vec![Vote::NONE, Vote { ballot, value: Value::Command(9) }],
            last: 10,
        },
        Message::Accept { ballot, after, values: values.clone(), chosen, round },
        Message::Accepted { ballot, accepted: 11, gap: true, round },
        Message::Rejected(ballot),
        Message::Snapshot { ballot, part: snapshot.clone(), offset, is_last: true },
        Message::NextPart { ballot, slot, offset, gap: true },
        Message::TakeOver(ballot),
    ];
    let records = [
        Record::Promised { ballot, chosen },
        Record::Accepted { ballot, after, values, chosen },
        Record::Snapshot(snapshot),
    ];
    let values = messages.iter().map(postcard::to_allocvec).chain(records.iter().map(postcard::to_allocvec));
    let lines: Vec<_> = values.map(|bytes| format!("{:02x?}", bytes.unwrap())).collect();
    assert_eq!(lines, fs::read_to_string(frozen(Protocol::Paxos, "wire.txt")).unwrap().lines().collect::<Vec<_>>());
}

#[test]
fn the_handshakes_of_peers_keep_their_bytes() {
    let peer = Peer { from: NodeId(2), to: NodeId(3), address: "a:1".to_owned(), incarnation: Some(4) };
    let mut hello = Hello::new(Some(ClusterId(7)), Some(peer));
    hello.versions = 1..=1;
    let bytes = |protocol: Protocol| postcard::to_allocvec(&hello.clone().with_protocol(protocol.name())).unwrap();
    assert_eq!(bytes(Protocol::Raft), b"PMRK\x01\x01\x01\x07\x01\x02\x03\x03a:1\x01\x04");
    assert_eq!(bytes(Protocol::Paxos), b"PMRP\x01\x01\x01\x07\x01\x02\x03\x03a:1\x01\x04\x05paxos");
}

with_each_protocol!(a_data_directory_and_a_snapshot_still_open);
async fn a_data_directory_and_a_snapshot_still_open(protocol: Protocol) {
    let restore = Start::Restore(Backup::read(&fs::read(frozen(Protocol::Raft, "snapshot")).unwrap()).unwrap());
    for (disk, start) in [(disk_with(&frozen(protocol, "node-1")), Start::New), (SimulatedDisk::new(0), restore)] {
        let mut options = ServeOptions::new(NodeId(1), [(NodeId(1), address())].into(), "/data");
        options.protocol = matches!(start, Start::Restore(_)).then_some(protocol);
        (options.start, options.wal.segment_bytes) = (start, 4_096);
        let node = Node::start(options, disk);
        let client = Client::new([node.address()], patient());
        let all = client.range(KeyRange::prefix("").into()).await.unwrap();
        let keys: Vec<_> = all.kvs.iter().map(|kv| (&kv.key[..], kv.version, kv.lease)).collect();
        assert_eq!((all.revision, keys), (42, vec![(&b"counter"[..], 40, 0), (b"leased", 1, 1)]));
        assert_eq!(client.protocol().unwrap(), protocol.name());
        assert_eq!(client.lease_keep_alive(1).await, Ok(LeaseResponse { id: 1, ttl_ms: 3_600_000 }));
    }
}

with_each_protocol!(a_restored_directory_that_awaits_its_floor_still_gets_one);
/// The node has restored `version-2/snapshot`, and was stopped before its first election.
async fn a_restored_directory_that_awaits_its_floor_still_gets_one(protocol: Protocol) {
    let clock = || UNIX_EPOCH.elapsed().unwrap().as_micros() as u64;
    let before = clock();
    let mut options = ServeOptions::new(NodeId(1), [(NodeId(1), address())].into(), "/data");
    options.wal.segment_bytes = 4_096;
    let node = Node::start(options, disk_with(&frozen(Protocol::Raft, &format!("../restored/{protocol}"))));
    let sequencer = sequencer_at([node.address()]).await;
    assert!((before..clock()).contains(&sequencer), "{sequencer} is not the time of the election");

    let client = Client::new([node.address()], patient());
    let cluster = Cluster { nodes: [(1, node)].into(), client };
    assert_eq!(crate::locks::view_with(&cluster, "lock", |_| true).await.data, "data");
    assert_eq!(cluster.client.protocol().unwrap(), protocol.name());
}

#[test]
fn a_salvaged_file_still_names_its_missing_shards() {
    let backup = Backup::read(&fs::read(frozen(Protocol::Raft, "../restored/salvaged")).unwrap()).unwrap();
    assert_eq!((backup.shards(), backup.missing_shards(), backup.keys()), (Some(8), &[5, 6][..], 7));
}

#[test]
fn each_damaged_or_shortened_snapshot_is_refused() {
    let file = fs::read(frozen(Protocol::Raft, "snapshot")).unwrap();
    for at in 0..file.len() {
        let mut damaged = file.clone();
        damaged[at] ^= 1 << (at % 8);
        assert!(Backup::read(&damaged).is_err() && Backup::read(&file[..at]).is_err(), "byte {at}");
    }
}
