//! Two-phase commit with presumed abort. Any node coordinates, and a participant prepares one transaction at a time.

use super::{is_incomplete, is_vacuous, passes, violates};
use proofmark_testing::nodes::Phase::{self, Aborted, Committed, Prepared};
use proofmark_testing::nodes::{Fault, Network, Nodes, Transaction};
use std::collections::BTreeMap;
use std::mem::take;

#[test]
fn two_phase_commit_passes() {
    passes(commit(None, Node::begin));
}

#[test]
fn a_coordinator_may_wait_for_its_tick() {
    passes(commit(None, |node, transaction| node.enqueue(transaction, (0..node.nodes).collect())));
}

#[test]
fn a_coordinator_may_decline_some_random_numbers() {
    passes(commit(None, |node, transaction| {
        let participants: Vec<_> = (0..node.nodes).filter(|id| transaction.random >> id & 1 == 1).collect();
        if participants.len() < 2 { Vec::new() } else { node.begin_at(transaction, participants) }
    }));
}

#[test]
fn coordinators_may_take_turns() {
    passes(commit(None, |node, transaction| {
        let commits = node.disk.phases.values().filter(|&&phase| phase == Committed).count();
        if commits % node.nodes == node.id { node.begin(transaction) } else { Vec::new() }
    }));
}

#[test]
fn each_safety_rule_of_commitment_can_fail() {
    violates(commit(Some(Bug::AbortsInDoubt), Node::begin), "AC1 agreement");
    violates(commit(Some(Bug::RefusesLateCopy), Node::begin).sizes([2]), "AC2 stability");
    violates(commit(Some(Bug::IgnoresRefusal), Node::begin), "AC3 commit validity");
    violates(commit(None, Node::begin).call("invent", |node, _| node.enter(0, Committed)), "validity");
}

#[test]
fn an_abort_needs_a_reason() {
    let begin = |node: &mut Node, mut transaction: Transaction| {
        if transaction.id.is_multiple_of(8) {
            transaction.refuser = Some(1);
        }
        node.begin(transaction)
    };
    assert!(violates(commit(None, begin), "AC4 non-triviality").contains("runs alone"));
}

#[test]
fn each_coordinator_and_each_kind_of_transaction_must_commit() {
    let last_coordinator_aborts = |node: &mut Node, mut transaction: Transaction| {
        if node.id == 2 {
            transaction.refuser = Some(1);
        }
        node.begin(transaction)
    };
    violates(commit(None, last_coordinator_aborts).sizes([3]), "AC4 non-triviality");

    let odd_kind_aborts = |node: &mut Node, mut transaction: Transaction| {
        if transaction.random % 2 == 1 {
            transaction.refuser = Some(1);
        }
        node.begin(transaction)
    };
    violates(commit(None, odd_kind_aborts).sizes([2]), "AC4 non-triviality");
}

#[test]
fn two_phase_commit_blocks_without_its_coordinator() {
    violates(commit(None, Node::begin).sizes([2]).tolerated_failures(|_| 1), "AC5 termination");
}

#[test]
fn a_commit_must_survive_a_restart() {
    let test = commit(Some(Bug::LosesCommits), Node::begin).sizes([2]);
    violates(test.without([Fault::Duplication]), "AC5 termination");
}

#[test]
fn a_transaction_needs_several_participants_that_exist() {
    is_vacuous(commit(None, |node, transaction| node.begin_at(transaction, vec![0])), "at several nodes");
    is_incomplete(commit(None, |_, _| vec![0, 20]), "the participants are [0, 20]");
}

#[derive(Clone, Copy, PartialEq)]
enum Bug {
    AbortsInDoubt,
    RefusesLateCopy,
    IgnoresRefusal,
    LosesCommits,
}

fn commit(bug: Option<Bug>, begin: fn(&mut Node, Transaction) -> Vec<usize>) -> Nodes<Node, Disk> {
    Nodes::new(
        Network::Datagrams,
        move |start, disk: &mut Disk| {
            let changes = disk.phases.clone().into_iter().collect();
            Node { id: start.id, nodes: start.nodes, bug, disk: take(disk), changes, ..Node::default() }
        },
        |node| take(&mut node.outbox),
        Node::receive,
    )
    .crash(move |node, disk, _| {
        *disk = take(&mut node.disk);
        if bug == Some(Bug::LosesCommits) {
            // Only those that it has reported, so that each participant is seen to commit.
            disk.phases.retain(|&id, phase| *phase != Committed || node.changes.contains(&(id, Committed)));
        }
    })
    .tick(1, Node::tick)
    .atomic_commitment(begin, |node| take(&mut node.changes))
}

#[derive(Clone, Copy, Debug)]
enum Message {
    Prepare(Transaction),
    Yes(u64),
    Inquire(u64),
    Outcome(u64, Phase),
}

#[derive(Default)]
struct Disk {
    /// The transactions that this node has committed as their coordinator.
    commits: Vec<u64>,
    phases: BTreeMap<u64, Phase>,
    /// The prepared transaction and its coordinator.
    in_doubt: Option<(u64, usize)>,
}

#[derive(Default)]
struct Node {
    id: usize,
    nodes: usize,
    bug: Option<Bug>,
    disk: Disk,
    missing_votes: BTreeMap<u64, Vec<usize>>,
    changes: Vec<(u64, Phase)>,
    /// The messages that wait for the next tick.
    queue: Vec<(usize, Message)>,
    outbox: Vec<(usize, Message)>,
}

impl Node {
    fn begin(&mut self, transaction: Transaction) -> Vec<usize> {
        self.begin_at(transaction, (0..self.nodes).collect())
    }

    fn begin_at(&mut self, transaction: Transaction, participants: Vec<usize>) -> Vec<usize> {
        let participants = self.enqueue(transaction, participants);
        self.outbox.append(&mut self.queue);
        participants
    }

    fn enqueue(&mut self, transaction: Transaction, participants: Vec<usize>) -> Vec<usize> {
        self.queue.extend(participants.iter().map(|&to| (to, Message::Prepare(transaction))));
        self.missing_votes.insert(transaction.id, participants.clone());
        participants
    }

    fn tick(&mut self) {
        self.outbox.append(&mut self.queue);
        if let Some((id, coordinator)) = self.disk.in_doubt {
            self.outbox.push((coordinator, Message::Inquire(id)));
            if self.bug == Some(Bug::AbortsInDoubt) && coordinator != self.id {
                self.finish(id, Aborted);
            }
        }
    }

    fn receive(&mut self, from: usize, message: Message) {
        match message {
            Message::Prepare(transaction) => self.vote(from, transaction),
            Message::Yes(id) => {
                let Some(missing) = self.missing_votes.get_mut(&id) else {
                    return;
                };
                missing.retain(|&participant| participant != from);
                if missing.is_empty() {
                    self.disk.commits.push(id);
                }
            }
            Message::Inquire(id) => {
                self.missing_votes.remove(&id);
                let outcome = if self.disk.commits.contains(&id) { Committed } else { Aborted };
                self.outbox.push((from, Message::Outcome(id, outcome)));
            }
            Message::Outcome(id, outcome) => self.finish(id, outcome),
        }
    }

    fn vote(&mut self, coordinator: usize, Transaction { id, refuser, .. }: Transaction) {
        let must_refuse = refuser == Some(self.id) && self.bug != Some(Bug::IgnoresRefusal);
        match self.disk.phases.get(&id) {
            None if must_refuse || self.disk.in_doubt.is_some() => self.enter(id, Aborted),
            None => {
                self.disk.in_doubt = Some((id, coordinator));
                self.enter(id, Prepared);
                self.outbox.push((coordinator, Message::Yes(id)));
            }
            Some(Committed) if self.bug == Some(Bug::RefusesLateCopy) => self.enter(id, Aborted),
            Some(_) => {}
        }
    }

    fn finish(&mut self, id: u64, outcome: Phase) {
        if self.disk.phases.get(&id) == Some(&Prepared) {
            self.disk.in_doubt = None;
            self.enter(id, outcome);
        }
    }

    fn enter(&mut self, id: u64, phase: Phase) {
        self.disk.phases.insert(id, phase);
        self.changes.push((id, phase));
    }
}
