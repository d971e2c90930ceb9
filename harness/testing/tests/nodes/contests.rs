//! A Paxos whose nodes retry on a timer and spread the decision at once, so a bug has little time to show.

use super::{STEPS, passes, violates};
use proofmark_testing::nodes::{Network, Nodes};
use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;

#[test]
fn a_small_budget_gives_many_decisions() {
    let coverage = passes(paxos(None));
    assert!(coverage.decisions > STEPS / 1_000, "{coverage}");
}

/// This needs three ballots, a restart, and a decision of which two nodes do not hear.
#[test]
fn an_acceptor_must_store_the_ballot_of_its_vote() {
    let report = violates(paxos(Some(Bug::StoresPromiseAsBallotOfVote)).sizes([3]).steps(300_000), "agreement");
    assert!(report.contains("restarts"), "{report}");
}

#[test]
fn nodes_also_restart_after_they_have_learned_the_decision() {
    let report = violates(paxos(Some(Bug::StoresNothingAfterDecision)).steps(100_000), "agreement");
    assert!(report.contains("restarts"), "{report}");
}

#[derive(Clone, Copy)]
enum Bug {
    StoresPromiseAsBallotOfVote,
    StoresNothingAfterDecision,
}

fn paxos(bug: Option<Bug>) -> Nodes<Node, Disk> {
    Nodes::new(
        Network::Datagrams,
        |start, disk: &mut Disk| Node {
            id: start.id,
            nodes: start.nodes,
            rng: fastrand::Rng::with_seed(start.seed),
            disk: *disk,
            wanted: None,
            ballot: None,
            value: None,
            promises: BTreeMap::new(),
            acceptances: BTreeSet::new(),
            ticks_left: 4,
            outbox: Vec::new(),
        },
        |node| take(&mut node.outbox),
        Node::receive,
    )
    .crash(move |node, disk, _| {
        *disk = node.disk;
        match bug {
            Some(Bug::StoresPromiseAsBallotOfVote) => disk.vote = disk.vote.map(|(_, value)| (disk.promised, value)),
            Some(Bug::StoresNothingAfterDecision) if disk.decided.is_some() => *disk = Disk::default(),
            _ => {}
        }
    })
    .tick(5, Node::tick)
    .consensus(Node::propose, |node| node.disk.decided)
}

/// A round and its proposer.
type Ballot = (u64, usize);
type Vote = (Ballot, u64);

#[derive(Clone, Copy, Debug)]
enum Message {
    Prepare(Ballot),
    Promise(Ballot, Option<Vote>),
    Accept(Vote),
    Accepted(Ballot),
    Refuse(Ballot),
    Ask,
    Decided(u64),
}

#[derive(Clone, Copy, Default)]
struct Disk {
    round: u64,
    promised: Ballot,
    vote: Option<Vote>,
    decided: Option<u64>,
}

struct Node {
    id: usize,
    nodes: usize,
    rng: fastrand::Rng,
    disk: Disk,
    wanted: Option<u64>,
    /// The ballot under way, and its value once a quorum has promised.
    ballot: Option<Ballot>,
    value: Option<u64>,
    promises: BTreeMap<usize, Option<Vote>>,
    acceptances: BTreeSet<usize>,
    ticks_left: u64,
    outbox: Vec<(usize, Message)>,
}

impl Node {
    fn propose(&mut self, value: u64) {
        if self.wanted.is_none() && self.disk.decided.is_none() {
            self.wanted = Some(value);
            self.begin_ballot();
        }
    }

    fn tick(&mut self) {
        if self.disk.decided.is_some() {
            return;
        }
        if self.ticks_left > 0 {
            self.ticks_left -= 1;
            return;
        }
        self.ticks_left = self.rng.u64(2..5);
        if self.wanted.is_some() { self.begin_ballot() } else { self.broadcast(Message::Ask) }
    }

    fn begin_ballot(&mut self) {
        self.disk.round = self.disk.round.max(self.disk.promised.0) + 1;
        let ballot = (self.disk.round, self.id);
        self.ballot = Some(ballot);
        self.value = None;
        self.promises.clear();
        self.acceptances.clear();
        self.broadcast(Message::Prepare(ballot));
    }

    fn receive(&mut self, from: usize, message: Message) {
        let quorum = self.nodes / 2 + 1;
        match message {
            Message::Ask | Message::Prepare(_) if let Some(value) = self.disk.decided => {
                self.outbox.push((from, Message::Decided(value)));
            }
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
                self.outbox.push((from, Message::Accepted(ballot)));
            }
            Message::Promise(ballot, vote) if Some(ballot) == self.ballot && self.value.is_none() => {
                self.promises.insert(from, vote);
                if self.promises.len() == quorum {
                    self.value = self.promises.values().flatten().max().map(|&(_, value)| value).or(self.wanted);
                    self.broadcast(Message::Accept((ballot, self.value.unwrap())));
                }
            }
            Message::Accepted(ballot) if Some(ballot) == self.ballot => {
                // A node that has lost its round may get an old answer for a ballot that has no value yet.
                let Some(value) = self.value else { return };
                if self.acceptances.insert(from) && self.acceptances.len() == quorum {
                    self.disk.decided = Some(value);
                    self.broadcast(Message::Decided(value));
                }
            }
            Message::Refuse((round, _)) => self.disk.round = self.disk.round.max(round),
            Message::Decided(value) => self.disk.decided = Some(value),
            Message::Ask | Message::Promise(..) | Message::Accepted(_) => {}
        }
    }

    fn broadcast(&mut self, message: Message) {
        self.outbox.extend((0..self.nodes).map(|to| (to, message)));
    }
}
