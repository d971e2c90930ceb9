//! Raft and Multi-Paxos ignore the messages that would break their invariants. No correct server sends these.

use proofmark_core::{Core, Input, NodeId, Time};
use proofmark_protocols::paxos::{self, Ballot, Members, Paxos, StopSign, Value};
use proofmark_protocols::raft::{self, Entry, Membership, Payload, Raft, Stamp};
use proofmark_protocols::replicated::ReplicatedLog;

#[test]
fn a_raft_follower_never_replaces_committed_entries() {
    let mut follower = raft_server();
    receive(&mut follower, 1, append(1, 0, &[1, 1, 1], 2));
    assert_ignores(&follower, 2, append(2, 0, &[2], 0));
    assert_ignores(&follower, 2, append(2, 1, &[2, 2], 0));
    receive(&mut follower, 2, append(2, 1, &[1, 2], 0));
    assert_eq!((follower.commit(), follower.log().term(3)), (2, 2), "entry 3 is not committed");
}

#[test]
fn a_raft_follower_ignores_impossible_terms_and_indexes() {
    let follower = raft_server();
    assert_ignores(&follower, 1, append(1, 0, &[2], 0));
    assert_ignores(&follower, 1, append(2, 0, &[2, 1], 0));
    assert_ignores(&follower, 1, append(u64::MAX, 0, &[], 0));
    assert_ignores(&follower, 0, append(1, 0, &[], 0));
    let snapshot = |index, last_term, members_index| raft::Message::InstallSnapshot {
        term: 1,
        index,
        last_term,
        members: Box::new((members_index, Membership::new(SERVERS, []))),
        offset: 0,
        part: "state".into(),
        is_last: true,
    };
    assert_ignores(&follower, 1, snapshot(u64::MAX, 1, 0));
    assert_ignores(&follower, 1, snapshot(5, 2, 0));
    assert_ignores(&follower, 1, snapshot(5, 1, 6));
}

#[test]
fn a_raft_leader_ignores_acknowledgements_beyond_its_log() {
    let mut leader = raft_server();
    let _ = leader.step(Time::default(), Input::Fired(raft::Timer::Election));
    receive(&mut leader, 1, raft::Message::PreVoteResponse { term: 1, granted: true });
    receive(&mut leader, 1, raft::Message::RequestVoteResponse { term: 1, granted: true });
    assert!(leader.leads());
    assert_ignores(&leader, 1, raft::Message::Match { term: 1, index: 2, stamp: Stamp::default() });
    assert_ignores(&leader, 0, raft::Message::Durable { term: 1, last: 2 });
    assert_ignores(&leader, 1, raft::Message::Durable { term: 1, last: 1 });
}

#[test]
fn a_paxos_acceptor_ignores_foreign_ballots_and_misplaced_stop_signs() {
    let acceptor = paxos_server();
    let ballot = Ballot::new(1, NodeId(1));
    let accept = |value| paxos::Message::Accept { ballot, after: 0, values: [value].into(), chosen: 1, round: 0 };
    assert_ignores(&acceptor, 2, accept(Value::NoOp));
    let stop = StopSign { number: 1, slot: 2, members: Members::default(), outgoing: SERVERS.into() };
    assert_ignores(&acceptor, 1, accept(Value::Stop(Box::new(stop))));
    assert_ignores(&acceptor, 1, paxos::Message::Rejected(Ballot::from_number(u64::MAX)));
}

/// The confirmation would count for reads that arrive later.
#[test]
fn a_paxos_leader_ignores_the_confirmation_of_a_round_that_has_not_begun() {
    let mut leader = paxos_server();
    let ballot = Ballot::new(1, NodeId(0));
    let _ = leader.step(Time::default(), Input::Fired(paxos::Timer::Election));
    receive(&mut leader, 1, paxos::Message::PreVoteGranted(ballot));
    for from in [0, 1] {
        receive(&mut leader, from, paxos::Message::Promise { ballot, after: 0, votes: Vec::new(), last: 0 });
    }
    assert!(leader.leads());
    assert_ignores(&leader, 1, paxos::Message::Accepted { ballot, accepted: 0, gap: false, round: 1 });
}

fn raft_server() -> Raft<u8> {
    Raft::recover(&raft::Config::new(NodeId(0), Membership::new(SERVERS, [])), &[]).0
}

fn paxos_server() -> Paxos<u8> {
    Paxos::recover(&paxos::Config::new(NodeId(0), Members::new(SERVERS, [])), &[]).0
}

/// Returns a message with blank entries of these terms. The entry before them is of term 1, if there is one.
fn append(term: u64, previous: u64, terms: &[u64], commit: u64) -> raft::Message<u8> {
    let entries = terms.iter().map(|&term| Entry { term, payload: Payload::Blank }).collect();
    let previous_term = previous.min(1);
    raft::Message::AppendEntries { term, previous, previous_term, entries, commit, stamp: Stamp::default() }
}

fn receive<C: Core>(server: &mut C, from: u16, message: C::Message) {
    let _ = server.step(Time::default(), Input::Receive { from: NodeId(from), message });
}

#[track_caller]
fn assert_ignores<C: Core>(server: &C, from: u16, message: C::Message) {
    let mut after = server.clone();
    let effects = after.step(Time::default(), Input::Receive { from: NodeId(from), message });
    assert_eq!((effects.writes(), effects.outputs()), (0, 0));
    assert_eq!(after, *server);
}

const SERVERS: [NodeId; 3] = [NodeId(0), NodeId(1), NodeId(2)];
