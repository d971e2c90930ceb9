//! The bytes of requests, answers, messages and records. Never change the files in `tests/data/store` to make a test
//! pass.

use crate::stored::sample;
use proofmark_core::NodeId;
use proofmark_impl::drive::{Answer, ClusterId, Hello, Peer, Refusal};
use proofmark_impl::kv::*;
use proofmark_impl::locks::service as locks;
use proofmark_impl::paxos;
use proofmark_impl::raft::{self, Message, Payload, Stamp};
use proofmark_impl::replicated::StateMachine;
use std::fs;

/// Returns the values in a file of `tests/data/store/wire`. Each line has the bytes of one, as in `[0a, ff]`.
pub(crate) fn stored_values(name: &str) -> Vec<Vec<u8>> {
    let text = fs::read_to_string(sample("wire").join(name)).unwrap();
    let byte = |digits| u8::from_str_radix(digits, 16).unwrap();
    text.lines().map(|line| line.trim_matches(['[', ']']).split(", ").map(byte).collect()).collect()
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
        values.extend([postcard::to_vec(&call), postcard::to_vec(&answer)]);
    }
    let refusals = [Refusal::Busy, Refusal::NotLeader(None), Refusal::NoSpace, Refusal::Unknown];
    values.extend(refusals.iter().map(postcard::to_vec).chain(messages().iter().map(postcard::to_vec)));
    assert_eq!(values.into_iter().map(Result::unwrap).collect::<Vec<_>>(), stored_values("version-1.txt"));
}

#[test]
fn requests_and_commands_of_locks_keep_their_bytes_and_their_state_is_read() {
    let mut store = Store::default();
    let mut stored = stored_values("version-2.txt").into_iter();
    for request in lock_requests() {
        let outcome = store.apply(&Command::Client(request.clone().into()));
        assert_eq!(postcard::to_vec(&request).ok(), stored.next(), "{request:?}");
        assert_eq!(postcard::to_vec(&outcome).ok(), stored.next(), "{outcome:?}");
    }
    for command in [locks::Command::Checkpoint { countdown: 2, left_ms: 7 }, locks::Command::Expire(4)] {
        let command = Command::Lock(command);
        store.apply(&command).unwrap();
        assert_eq!(postcard::to_vec(&command).ok(), stored.next(), "{command:?}");
        for state in [stored.next().unwrap(), postcard::to_vec(&store).unwrap()] {
            assert_eq!(postcard::from_bytes::<Store>(&state).unwrap(), store);
        }
    }
    assert_eq!(stored.next(), None);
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
    let values = messages.iter().map(postcard::to_vec).chain(records.iter().map(postcard::to_vec));
    assert_eq!(values.map(Result::unwrap).collect::<Vec<_>>(), stored_values("paxos.txt"));
}

#[test]
fn the_handshakes_of_peers_keep_their_bytes() {
    let peer = Peer { from: NodeId(2), to: NodeId(3), address: "a:1".to_owned(), incarnation: Some(4) };
    let hello = Hello::new(Some(ClusterId(7)), Some(peer));
    let bytes = |protocol: Protocol| postcard::to_vec(&hello.clone().with_protocol(protocol.name())).unwrap();
    assert_eq!(bytes(Protocol::Raft), b"PMRK\x04\x05\x01\x07\x01\x02\x03\x03a:1\x01\x04\x01\0\0");
    assert_eq!(bytes(Protocol::Paxos), b"PMRP\x04\x05\x01\x07\x01\x02\x03\x03a:1\x01\x04\x05paxos\x01\0\0");
}
