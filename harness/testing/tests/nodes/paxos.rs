//! Single-decree Paxos. Each node can propose and learn, and the servers are the acceptors.

use super::{STEPS, passes, violates};
use proofmark_testing::nodes::{Fault, Network, Nodes};
use std::collections::{BTreeMap, BTreeSet};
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
    passes(paxos(None).leaders(|node| node.ballot.0 * 100 + node.id as u64, leads));
    violates(paxos(None).leaders(|node| node.ballot.0, leads), "one leader per term");
}

#[test]
fn a_small_budget_gives_many_decisions() {
    let coverage = passes(with_timers(None));
    assert!(coverage.decisions > STEPS / 1_000, "{coverage}");
}

/// This needs three ballots, a restart, and a decision of which two nodes do not hear.
#[test]
fn an_acceptor_must_store_the_ballot_of_its_vote() {
    let report = violates(with_timers(Some(Bug::StoresPromiseAsBallotOfVote)).sizes([3]).steps(300_000), "agreement");
    assert!(report.contains("restarts"), "{report}");
}

#[test]
fn nodes_also_restart_after_they_have_learned_the_decision() {
    let report = violates(with_timers(Some(Bug::StoresNothingAfterDecision)).steps(100_000), "agreement");
    assert!(report.contains("restarts"), "{report}");
}

/// The quorum is one too large, so a cluster of three stops when any one node is down.
#[test]
fn by_default_a_minority_may_stay_down() {
    let minority = |nodes| (nodes - 1) / 2;
    violates(with_timers(Some(Bug::LargeQuorum)), "progress");
    violates(with_timers(Some(Bug::LargeQuorum)).tolerated_failures(minority), "progress");
    passes(with_timers(None).tolerated_failures(minority));
}

#[derive(Clone, Copy, PartialEq)]
enum Bug {
    ForgetsVote,
    ClientLearnsItsOwnValue,
    LargeQuorum,
    StoresPromiseAsBallotOfVote,
    StoresNothingAfterDecision,
}

/// Returns nodes that begin a ballot for each proposal, and do not store the decision.
fn paxos(bug: Option<Bug>) -> Nodes<Node, Disk> {
    nodes(bug, false).consensus(Node::propose, |node| node.disk.decided)
}

/// Returns nodes that retry on a timer and spread the decision at once, so a bug has little time to show.
fn with_timers(bug: Option<Bug>) -> Nodes<Node, Disk> {
    let propose_once = |node: &mut Node, value| {
        if node.wanted.is_none() && node.disk.decided.is_none() {
            node.propose(value);
        }
    };
    nodes(bug, true).tick(5, Node::tick).consensus(propose_once, |node| node.disk.decided)
}

fn nodes(bug: Option<Bug>, stores_decision: bool) -> Nodes<Node, Disk> {
    Nodes::new(
        Network::Datagrams,
        move |start, disk: &mut Disk| Node {
            id: start.id,
            acceptors: start.nodes,
            bug,
            stores_decision,
            rng: fastrand::Rng::with_seed(start.seed),
            disk: *disk,
            wanted: None,
            ballot: Ballot::default(),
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
        disk.decided.take_if(|_| !stores_decision);
        match bug {
            Some(Bug::ForgetsVote) => disk.vote = None,
            Some(Bug::StoresPromiseAsBallotOfVote) => disk.vote = disk.vote.map(|(_, value)| (disk.promised, value)),
            Some(Bug::StoresNothingAfterDecision) if disk.decided.is_some() => *disk = Disk::default(),
            _ => {}
        }
    })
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
    acceptors: usize,
    bug: Option<Bug>,
    /// Whether the decision survives a crash, and answers later ballots.
    stores_decision: bool,
    rng: fastrand::Rng,
    disk: Disk,
    wanted: Option<u64>,
    /// The ballot under way, and its value once a quorum has promised.
    ballot: Ballot,
    value: Option<u64>,
    promises: BTreeMap<usize, Option<Vote>>,
    acceptances: BTreeSet<usize>,
    ticks_left: u64,
    outbox: Vec<(usize, Message)>,
}

impl Node {
    fn propose(&mut self, value: u64) {
        self.wanted = Some(value);
        self.begin_ballot();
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
        self.ballot = (self.disk.round, self.id);
        self.value = None;
        self.promises.clear();
        self.acceptances.clear();
        self.broadcast(Message::Prepare(self.ballot));
    }

    fn receive(&mut self, from: usize, message: Message) {
        let quorum = self.acceptors / 2 + 1 + usize::from(self.bug == Some(Bug::LargeQuorum));
        match message {
            Message::Ask | Message::Prepare(_)
                if self.stores_decision
                    && let Some(value) = self.disk.decided =>
            {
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
            Message::Promise(ballot, vote) if ballot == self.ballot && self.value.is_none() => {
                self.promises.insert(from, vote);
                if self.promises.len() == quorum {
                    self.value = self.promises.values().flatten().max().map(|&(_, value)| value).or(self.wanted);
                    self.broadcast(Message::Accept((ballot, self.value.unwrap())));
                }
            }
            Message::Accepted(ballot) if ballot == self.ballot => {
                // A node that has lost its round may get an old answer for a ballot that has no value yet.
                let Some(value) = self.value else { return };
                if self.acceptances.insert(from) && self.acceptances.len() == quorum {
                    self.disk.decided = Some(value);
                    if self.bug == Some(Bug::ClientLearnsItsOwnValue) {
                        self.disk.decided = self.wanted;
                    }
                    self.broadcast(Message::Decided(value));
                }
            }
            Message::Refuse((round, _)) => self.disk.round = self.disk.round.max(round),
            Message::Decided(value) => self.disk.decided = Some(value),
            Message::Ask | Message::Promise(..) | Message::Accepted(_) => {}
        }
    }

    fn broadcast(&mut self, message: Message) {
        self.outbox.extend((0..self.acceptors).map(|to| (to, message)));
    }
}
