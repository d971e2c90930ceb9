//! Single-decree Paxos. Each node can propose and learn, and the servers are the acceptors.

use super::{passes, violates};
use proofmark_testing::nodes::{Fault, Network, Nodes};
use std::mem::take;

#[test]
fn paxos_decides_without_a_minority() {
    let coverage = passes(paxos(None));
    assert!(coverage.to_string().contains("permanent crashes"), "{coverage}");
    assert!(coverage.decisions > 0 && coverage.messages_per_decision.is_some(), "{coverage}");
}

#[test]
fn a_quorum_that_is_too_large_survives_no_failure() {
    let test = || paxos(Some(Bug::LargeQuorum)).sizes([3]);
    assert!(violates(test().known_failure("catching up"), "progress").contains("crashes for good"));
    passes(test().tolerated_failures(|_| 0));
}

#[test]
fn paxos_makes_no_progress_without_a_majority() {
    violates(paxos(None).sizes([2]).tolerated_failures(|_| 1).known_failure("catching up"), "progress");
}

#[test]
fn an_acceptor_must_store_its_vote() {
    let report = violates(paxos(Some(Bug::ForgetsVote)).sizes([1]).clients(2), "agreement");
    assert!(report.contains("restarts"), "{report}");
    passes(paxos(Some(Bug::ForgetsVote)).without([Fault::Restart]));
}

#[test]
fn a_client_that_learns_a_value_must_agree() {
    passes(paxos(None).clients(2));
    violates(paxos(Some(Bug::ClientLearnsItsOwnValue)).sizes([1]).clients(2), "agreement");
}

#[test]
fn a_ballot_has_one_leader_but_a_round_does_not() {
    let leads = |node: &mut Node| node.promises.len() > node.acceptors / 2;
    passes(paxos(None).leaders(|node| node.disk.round * 100 + node.id as u64, leads));
    violates(paxos(None).leaders(|node| node.disk.round, leads), "one leader per term");
}

#[derive(Clone, Copy, PartialEq)]
enum Bug {
    ForgetsVote,
    ClientLearnsItsOwnValue,
    LargeQuorum,
}

fn paxos(bug: Option<Bug>) -> Nodes<Node, Disk> {
    Nodes::new(
        Network::Datagrams,
        move |start, disk: &mut Disk| Node {
            id: start.id,
            acceptors: start.nodes,
            bug,
            disk: *disk,
            ..Node::default()
        },
        |node| take(&mut node.outbox),
        Node::receive,
    )
    .crash(move |node, disk, _| {
        *disk = node.disk;
        if bug == Some(Bug::ForgetsVote) {
            disk.vote = None;
        }
    })
    .consensus(Node::propose, |node| node.learned)
}

/// A round and its proposer.
type Ballot = (u64, usize);
type Vote = (Ballot, u64);

#[derive(Clone, Copy, Debug)]
enum Message {
    Prepare(Ballot),
    Promise(Ballot, Option<Vote>),
    Refuse(Ballot),
    Accept(Vote),
    Accepted(Vote),
    Chosen(u64),
}

#[derive(Clone, Copy, Default)]
struct Disk {
    round: u64,
    promised: Ballot,
    vote: Option<Vote>,
}

#[derive(Default)]
struct Node {
    id: usize,
    acceptors: usize,
    bug: Option<Bug>,
    disk: Disk,
    ballot: Ballot,
    highest_round: u64,
    own_value: u64,
    highest_vote: Option<Vote>,
    promises: Vec<usize>,
    acceptances: Vec<usize>,
    learned: Option<u64>,
    outbox: Vec<(usize, Message)>,
}

impl Node {
    fn propose(&mut self, value: u64) {
        self.own_value = value;
        self.disk.round = self.disk.round.max(self.highest_round) + 1;
        self.ballot = (self.disk.round, self.id);
        self.highest_vote = None;
        self.promises.clear();
        self.acceptances.clear();
        self.broadcast(Message::Prepare(self.ballot));
    }

    fn receive(&mut self, from: usize, message: Message) {
        let quorum = self.acceptors / 2 + 1 + usize::from(self.bug == Some(Bug::LargeQuorum));
        match message {
            Message::Prepare(ballot) | Message::Accept((ballot, _)) if ballot < self.disk.promised => {
                self.outbox.push((from, Message::Refuse(self.disk.promised)));
            }
            Message::Prepare(ballot) => {
                self.disk.promised = ballot;
                self.outbox.push((from, Message::Promise(ballot, self.disk.vote)));
            }
            Message::Accept(vote @ (ballot, _)) => {
                self.disk.promised = ballot;
                self.disk.vote = Some(vote);
                self.outbox.push((from, Message::Accepted(vote)));
            }
            Message::Promise(ballot, vote) if ballot == self.ballot && !self.promises.contains(&from) => {
                self.promises.push(from);
                self.highest_vote = self.highest_vote.max(vote);
                if self.promises.len() == quorum {
                    let value = self.highest_vote.map_or(self.own_value, |(_, value)| value);
                    self.broadcast(Message::Accept((ballot, value)));
                }
            }
            Message::Accepted((ballot, value)) if ballot == self.ballot && !self.acceptances.contains(&from) => {
                self.acceptances.push(from);
                if self.acceptances.len() == quorum {
                    self.learned = Some(value);
                    if self.bug == Some(Bug::ClientLearnsItsOwnValue) {
                        self.learned = Some(self.own_value);
                    }
                    self.broadcast(Message::Chosen(value));
                }
            }
            Message::Refuse((round, _)) => self.highest_round = self.highest_round.max(round),
            Message::Chosen(value) => self.learned = Some(value),
            Message::Promise(..) | Message::Accepted(_) => {}
        }
    }

    fn broadcast(&mut self, message: Message) {
        self.outbox.extend((0..self.acceptors).map(|to| (to, message)));
    }
}
