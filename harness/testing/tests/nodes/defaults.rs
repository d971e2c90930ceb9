//! Broken protocols that must fail without any option, each with a correct twin.

use super::{fails_with, passes, violates};
use proofmark_testing::nodes::{Clock, Fault, LockState, Network, Nodes};
use std::collections::BTreeSet;
use std::mem::take;
use std::time::Duration;

#[test]
fn backups_that_never_learn_the_last_value_do_not_catch_up() {
    violates(log(false), "catching up");
}

#[test]
fn a_log_with_heartbeats_passes() {
    let test = || log(true).may_stay_down(|_, id| id != 0);
    passes(test());
    passes(test().catches_up_without_requests());
}

/// The quorum is one too large, so a cluster of three stops when any one node is down.
#[test]
fn a_paxos_that_tolerates_no_failure_makes_no_progress() {
    let test = || paxos(|nodes| nodes / 2 + 2);
    violates(test(), "progress");
    violates(test().tolerated_failures(|nodes| (nodes - 1) / 2), "progress");
}

#[test]
fn a_paxos_with_majorities_passes() {
    let test = || paxos(|nodes| nodes / 2 + 1);
    passes(test());
    passes(test().tolerated_failures(|nodes| (nodes - 1) / 2));
}

/// The client compares a time of the server's clock with its own clock. One whose clock is ahead never holds its lease,
/// which breaks `progress`, and the seed decides which of the two failures comes first.
#[test]
fn a_lease_that_compares_two_clocks_has_two_holders() {
    for has_offsets in [false, true] {
        fails_with(leases(true, has_offsets), "The nodes violate ");
        violates(leases(true, has_offsets).known_failure("`progress`"), "mutual exclusion");
    }
}

#[test]
fn a_lease_on_the_clock_of_its_client_passes() {
    passes(leases(false, false));
    passes(leases(false, true));
}

/// Node 0 decides each value. With each new one, it tells the others the earlier decisions.
struct Replica {
    id: usize,
    nodes: usize,
    log: Vec<u64>,
    outbox: Vec<(usize, Vec<u64>)>,
}

impl Replica {
    fn send_log(&mut self) {
        if self.id == 0 {
            self.outbox.extend((1..self.nodes).map(|peer| (peer, self.log.clone())));
        }
    }

    fn propose(&mut self, value: u64) {
        if self.id == 0 {
            self.send_log();
            self.log.push(value);
        }
    }

    fn receive(&mut self, _: usize, log: Vec<u64>) {
        if log.len() > self.log.len() {
            self.log = log;
        }
    }
}

/// A heartbeat has all decisions.
fn log(has_heartbeat: bool) -> Nodes<Replica, Vec<u64>> {
    Nodes::new(
        Network::Datagrams,
        |start, disk: &mut Vec<u64>| Replica {
            id: start.id,
            nodes: start.nodes,
            log: disk.clone(),
            outbox: Vec::new(),
        },
        |replica| take(&mut replica.outbox),
        Replica::receive,
    )
    .crash(|replica, disk, _| disk.clone_from(&replica.log))
    .tick(1, move |replica| {
        if has_heartbeat {
            replica.send_log();
        }
    })
    .replicated_log(Replica::propose, |replica| replica.log.clone())
}

/// A node of single-decree Paxos.
struct Paxos {
    id: usize,
    nodes: usize,
    quorum: usize,
    disk: Disk,
    wanted: Option<u64>,
    ballot: u64,
    highest_vote: Option<(u64, u64)>,
    promises: BTreeSet<usize>,
    votes: BTreeSet<usize>,
    ticks: u64,
    outbox: Vec<(usize, Message)>,
}

#[derive(Clone, Default)]
struct Disk {
    round: u64,
    promised: u64,
    vote: Option<(u64, u64)>,
    decided: Option<u64>,
}

#[derive(Clone, Copy, Debug)]
enum Message {
    Prepare(u64),
    Promise(u64, Option<(u64, u64)>),
    Accept(u64, u64),
    Accepted(u64, u64),
    Decided(u64),
}

impl Paxos {
    fn broadcast(&mut self, message: Message) {
        self.outbox.extend((0..self.nodes).map(|node| (node, message)));
    }

    fn tick(&mut self) {
        self.ticks += 1;
        if !self.ticks.is_multiple_of(3 + self.id as u64) {
            return;
        }
        if let Some(value) = self.disk.decided {
            self.broadcast(Message::Decided(value));
        } else if self.wanted.is_some() {
            self.disk.round = self.disk.round.max(self.disk.promised / 16) + 1;
            self.ballot = self.disk.round * 16 + self.id as u64;
            self.highest_vote = None;
            self.promises.clear();
            self.votes.clear();
            self.broadcast(Message::Prepare(self.ballot));
        }
    }

    fn receive(&mut self, from: usize, message: Message) {
        match message {
            Message::Prepare(ballot) if ballot >= self.disk.promised => {
                self.disk.promised = ballot;
                self.outbox.push((from, Message::Promise(ballot, self.disk.vote)));
            }
            Message::Promise(ballot, vote) if ballot == self.ballot && self.promises.insert(from) => {
                self.highest_vote = self.highest_vote.max(vote);
                if self.promises.len() == self.quorum {
                    let value = self.highest_vote.map(|(_, value)| value).or(self.wanted).unwrap();
                    self.broadcast(Message::Accept(ballot, value));
                }
            }
            Message::Accept(ballot, value) if ballot >= self.disk.promised => {
                (self.disk.promised, self.disk.vote) = (ballot, Some((ballot, value)));
                self.outbox.push((from, Message::Accepted(ballot, value)));
            }
            Message::Accepted(ballot, value)
                if ballot == self.ballot && self.votes.insert(from) && self.votes.len() == self.quorum =>
            {
                self.broadcast(Message::Decided(value));
            }
            Message::Decided(value) => self.disk.decided = Some(value),
            _ => {}
        }
    }
}

fn paxos(quorum: fn(usize) -> usize) -> Nodes<Paxos, Disk> {
    Nodes::new(
        Network::Datagrams,
        move |start, disk: &mut Disk| Paxos {
            id: start.id,
            nodes: start.nodes,
            quorum: quorum(start.nodes),
            disk: disk.clone(),
            wanted: None,
            ballot: 0,
            highest_vote: None,
            promises: BTreeSet::new(),
            votes: BTreeSet::new(),
            ticks: 0,
            outbox: Vec::new(),
        },
        |node| take(&mut node.outbox),
        Paxos::receive,
    )
    .crash(|node, disk, _| *disk = node.disk.clone())
    .tick(8, Paxos::tick)
    .consensus(|node, value| _ = node.wanted.get_or_insert(value), |node| node.disk.decided)
}

/// Node 0 grants leases. `end` is the end of the lease that a node has granted or holds.
struct Lease {
    id: usize,
    clock: Clock,
    offset: Duration,
    end: Option<Duration>,
    outbox: Vec<(usize, Duration)>,
}

impl Lease {
    fn now(&self) -> Duration {
        self.clock.now() + self.offset
    }
}

/// A grant has the time from which the lease counts: the client's own, or that of the server's clock.
fn leases(sends_own_time: bool, has_offsets: bool) -> Nodes<Lease, ()> {
    Nodes::new(
        Network::Datagrams,
        move |start, (): &mut ()| {
            let offset = Duration::from_secs(if has_offsets && start.id == 0 { 3_600 } else { 0 });
            Lease { id: start.id, clock: start.clock, offset, end: None, outbox: Vec::new() }
        },
        |node| take(&mut node.outbox),
        move |node: &mut Lease, from, time: Duration| {
            if node.id > 0 {
                node.end = Some(time + LEASE);
            } else if node.end.is_none() {
                node.end = Some(node.now() + LEASE + MARGIN);
                node.outbox.push((from, if sends_own_time { node.now() } else { time }));
            }
        },
    )
    .sizes([1])
    .clients(2)
    .without([Fault::Restart])
    .max_drift(0.0001)
    .deadline(LEASE + MARGIN, |node| node.end.map(|end| end.saturating_sub(node.offset)), |node| node.end = None)
    .lock(
        |node, _| node.outbox.push((0, node.now())),
        |node| node.end = None,
        |node| if node.end.is_some_and(|end| node.now() < end) { LockState::Exclusive(None) } else { LockState::Idle },
    )
}

const LEASE: Duration = Duration::from_secs(10);
const MARGIN: Duration = Duration::from_secs(2);
