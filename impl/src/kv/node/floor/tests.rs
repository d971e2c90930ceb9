use super::*;
use crate::drive::Identity;
use crate::kv::backup::Safeguards;
use crate::kv::node::{Host, Hosted};
use crate::kv::serve::restore::first_records;
use crate::kv::{self, Backup, Config, Consensus, ServeOptions, Store, Timer, backup};
use crate::locks::service::{Locks, Request};
use crate::paxos::Paxos;
use crate::raft::Raft;
use crate::replicated::Operation;
use proofmark_core::{Core, Input, MemoryLog, NodeId, Output};
use std::collections::{BTreeMap, VecDeque};

/// The only voter of a cluster, whose messages to itself arrive when the test says so.
struct Voter<L: Consensus> {
    node: Node<L>,
    disk: MemoryLog<L::Record>,
    messages: VecDeque<L::Message>,
}

impl<L: Consensus> Voter<L> {
    /// Starts an election.
    fn start(records: &[L::Record], epoch: Duration) -> Self {
        let (mut node, _) = Node::recover(&config::<L>(), records);
        node.set_host(Host { epoch, restore_lock_delay: DELAY, ..Host::default() });
        let mut voter = Self { node, disk: MemoryLog::new(), messages: VecDeque::new() };
        voter.step(Input::Fired(Timer::Log(L::ELECTION)));
        voter
    }

    fn step(&mut self, input: Input<Node<L>>) -> Vec<Reply> {
        let mut replies = Vec::new();
        for output in self.node.step(Time::default(), input).release(&mut self.disk).unwrap() {
            match output {
                Output::Send { message, .. } => self.messages.push_back(message),
                Output::Reply(reply) => replies.push(reply),
                _ => {}
            }
        }
        replies
    }

    /// Delivers the next message, and returns whether there was one.
    fn deliver(&mut self) -> bool {
        self.messages.pop_front().map(|message| self.step(Input::Receive { from: ID, message })).is_some()
    }

    fn open_session(&mut self) -> Vec<Reply> {
        let command = kv::Request::Lock(Request::Open { nonce: 1, lease_ms: 1_000 }).into();
        self.step(Input::Request(Operation { id: 1, command }))
    }
}

fn config<L: Consensus>() -> Config<L::Config> {
    let founders = BTreeMap::from([(ID, "a:1".to_owned())]);
    ServeOptions::new(ID, founders.clone(), "").config::<L>(&Identity { founders, ..Identity::default() })
}

fn check_first_election<L: Consensus>() {
    let backup = Backup::read(&backup::encode(&Store::default(), Safeguards::default())).unwrap();
    let mut records = first_records::<L>(&config::<L>(), backup).unwrap();
    let mut voter = Voter::<L>::start(&records, NOW);
    let mut has_refused_as_leader = false;
    while voter.node.store().tail.awaits_floor {
        let replies = voter.open_session();
        assert!(matches!(replies[..], [Reply::Busy { .. } | Reply::NotLeader { .. }]), "{replies:?}");
        has_refused_as_leader |= voter.node.leads;
        assert!(voter.deliver());
    }
    assert!(has_refused_as_leader);
    assert_eq!(u128::from(voter.node.store().revision()), NOW.as_micros() + 1);
    voter.open_session();
    while voter.deliver() {}
    let locks = voter.node.store().locks();
    assert_eq!((u128::from(locks.generation()), locks.counts().1), (NOW.as_micros(), 1));

    // The log is applied again under another clock.
    records.extend_from_slice(voter.disk.durable());
    let mut restarted = Voter::<L>::start(&records, 2 * NOW);
    while restarted.deliver() {}
    assert_eq!(restarted.node.store().locks(), locks);
    assert_eq!(restarted.node.store().revision(), voter.node.store().revision());
}

#[test]
fn no_session_enters_the_log_before_the_floor_is_committed() {
    check_first_election::<Raft<Entry>>();
    check_first_election::<Paxos<Entry>>();
}

#[test]
fn locks_wait_for_the_old_leases_whatever_the_clock_of_a_later_start_says() {
    let backup = Backup::read(&backup::encode(&Store::default(), Safeguards::default())).unwrap();
    let mut records = first_records::<Raft<Entry>>(&config::<Raft<Entry>>(), backup).unwrap();
    let elect = |records: &[_], epoch| {
        let mut voter = Voter::<Raft<Entry>>::start(records, epoch);
        while voter.deliver() {}
        voter
    };
    records.extend_from_slice(elect(&records, NOW).disk.durable());

    let left = |records: &[_], epoch, uptime| elect(records, epoch).node.restore_delay(DELAY, Time::default() + uptime);
    for epoch in [NOW, NOW + CLOCK_SKEW / 2, NOW / 2] {
        assert_eq!([DELAY / 2, DELAY].map(|uptime| left(&records, epoch, uptime)), [DELAY / 2, Duration::ZERO]);
    }
    assert!(left(&records, NOW + CLOCK_SKEW + DELAY, Duration::ZERO).is_zero());
    assert!(left(&[], Duration::ZERO, Duration::ZERO).is_zero(), "a new cluster has no old holders");
}

#[test]
fn a_cluster_that_was_not_restored_has_no_floor() {
    let mut voter = Voter::<Raft<Entry>>::start(&[], NOW);
    while voter.deliver() {}
    assert!(voter.node.store().tail.incarnation.is_some() && voter.node.store().locks().is_unused());
}

#[test]
fn a_clock_that_is_behind_still_skips_the_old_sequencers_and_tells_restores_apart() {
    let now = NOW.as_micros() as u64;
    let floor = |saved: u64, clock| {
        let bytes = postcard::to_vec(&(saved, 0_u8)).unwrap();
        let mut locks = Locks::restore(postcard::from_bytes(&bytes).unwrap());
        locks.set_floor(clock);
        locks.generation()
    };
    assert_eq!((floor(7, now), floor(now - 1, now)), (now, now));
    for (saved, clock) in [(7, 1_000), (now, 1_000), (now, now - 1_000)] {
        assert!(saved + (1 << 40) < floor(saved, clock) && floor(saved, clock) < floor(saved, clock + 1));
    }
}

const DELAY: Duration = Duration::from_secs(10);
const ID: NodeId = NodeId(1);
const NOW: Duration = Duration::from_hours(500_000);
