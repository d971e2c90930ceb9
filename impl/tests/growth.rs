//! Ten times the pending requests, lag, finished entries or sessions cost about ten times the work, and the memory
//! returns afterwards. Each test runs three servers with sessions, on Raft and on Multi-Paxos.
//!
//! Work is counted, not timed. A scan that neither allocates nor touches a command shows only in the count of
//! [`instructions`]. The unit tests of `Suffix` and `Sizes` count the moves within a log.

use crate::instructions;
use crate::protocol::Protocol;
use proofmark_core::{Core, Effects, Input, MemoryLog, NodeId, Output, Time};
use proofmark_impl::paxos::Paxos;
use proofmark_impl::raft::Raft;
use proofmark_impl::replicated::{
    Config, Limits, Operation, Proposal, Response, Server, Service, SessionCommand, SessionOutput, Sessions,
    StateMachine,
};
use serde::{Deserialize, Serialize, Serializer};
use std::cell::Cell;
use std::collections::VecDeque;

/// Defines a test for each protocol from a function that takes a cluster and a size.
macro_rules! growth_tests {
    ($($scenario:ident),* $(,)?) => {$(
        mod $scenario {
            #[test]
            fn raft() {
                super::check_growth::<super::Raft<_>>(super::$scenario);
            }

            #[test]
            fn paxos() {
                super::check_growth::<super::Paxos<_>>(super::$scenario);
            }
        }
    )*};
}

growth_tests!(
    pending_proposals,
    pending_proposals_of_a_failed_leader,
    pending_reads,
    lag_of_a_follower,
    finished_entries,
    open_sessions,
    replay_after_a_restart,
);

/// The servers take many snapshots while the rest of the proposals wait.
fn pending_proposals<L: Protocol<Entry>>(cluster: &mut Cluster<L>, size: u64) {
    for _ in 0..size {
        cluster.add(0);
        cluster.deliver(&[0]);
    }
    assert_eq!(cluster.answered, 0);
    cluster.deliver(ALL);
    assert_eq!(cluster.answered, size);
}

/// Server 1 has all proposals, and commits them as the next leader. Server 2 has none.
fn pending_proposals_of_a_failed_leader<L: Protocol<Entry>>(cluster: &mut Cluster<L>, size: u64) {
    let before = cluster.count(1);
    for _ in 0..size {
        cluster.add(0);
        // The leader does not hear from its own disk, so it commits nothing.
        cluster.inboxes[0].clear();
        cluster.deliver(&[0, 1]);
    }
    assert_eq!(cluster.count(1), before);

    cluster.inboxes = Default::default();
    cluster.fire(2, L::FORGET_LEADER);
    cluster.fire(1, L::FORGET_LEADER);
    cluster.fire(1, L::ELECTION);
    cluster.deliver(&[1, 2]);
    cluster.heartbeat(&[1, 2]);
    assert_eq!(cluster.count(2), before + size);
}

/// Half of the reads go to a follower, if the protocol takes them there.
fn pending_reads<L: Protocol<Entry>>(cluster: &mut Cluster<L>, size: u64) {
    for number in 0..size {
        let server = usize::from(L::READS_AT_FOLLOWERS && number % 2 == 0);
        cluster.submit(server, SessionCommand::Idempotent(Command::Read));
        if number % 10 == 0 {
            cluster.fire(0, L::HEARTBEAT);
        }
    }
    assert_eq!(cluster.answered, 0);
    cluster.deliver(ALL);
    cluster.heartbeat(ALL);
    assert_eq!(cluster.answered, size);
}

/// Server 2 is cut off, and then catches up from the log.
fn lag_of_a_follower<L: Protocol<Entry>>(cluster: &mut Cluster<L>, size: u64) {
    cluster.restart(u64::MAX);
    let before = cluster.count(2);
    for number in 0..size {
        cluster.add(0);
        if number % 10 == 0 {
            cluster.fire(0, L::HEARTBEAT);
        }
        cluster.deliver(&[0, 1]);
        cluster.inboxes[2].clear();
    }
    assert_eq!((cluster.answered, cluster.count(2)), (size, before));

    cluster.heartbeat(ALL);
    cluster.heartbeat(ALL);
    assert_eq!(cluster.count(2), before + size);
}

/// Each client abandons its session, so later ones evict it.
fn finished_entries<L: Protocol<Entry>>(cluster: &mut Cluster<L>, size: u64) {
    for _ in 0..size / 2 {
        let session = cluster.open_session(4);
        cluster.submit(0, SessionCommand::Apply { session, number: 1, command: Command::Add(Counted) });
        cluster.deliver(ALL);
    }
    assert_eq!(cluster.answered, size);
}

fn open_sessions<L: Protocol<Entry>>(cluster: &mut Cluster<L>, size: u64) {
    // A snapshot takes as much work as there are sessions, so the driver takes them less often as they grow.
    cluster.restart(u64::MAX);
    let sessions: Vec<_> = (0..size / 4).map(|_| cluster.open_session(u32::MAX)).collect();
    let before = cluster.count(0);
    for &session in sessions.iter().chain(&sessions) {
        cluster.submit(0, SessionCommand::Apply { session, number: 1, command: Command::Add(Counted) });
    }
    for session in sessions {
        cluster.submit(0, SessionCommand::Close { session });
    }
    cluster.deliver(ALL);
    assert_eq!((cluster.answered, cluster.count(0)), (size, before + size / 4));
}

fn replay_after_a_restart<L: Protocol<Entry>>(cluster: &mut Cluster<L>, size: u64) {
    cluster.restart(u64::MAX);
    let before = cluster.count(0);
    for _ in 0..size {
        cluster.add(0);
        cluster.deliver(ALL);
    }
    cluster.restart(u64::MAX);
    assert_eq!(cluster.count(2), before + size);
}

fn check_growth<L: Protocol<Entry>>(scenario: fn(&mut Cluster<L>, u64)) {
    instructions::assert_linear(|size| _ = measure(scenario, size), || check_costs(scenario));
}

fn check_costs<L: Protocol<Entry>>(scenario: fn(&mut Cluster<L>, u64)) {
    let small = measure(scenario, SIZE);
    let large = measure(scenario, 10 * SIZE);
    for ((name, small), (_, large)) in small.work.into_iter().zip(large.work) {
        // Larger indexes take a few more bytes.
        assert!(large <= 13 * small, "the {name} grow from {small} to {large}");
    }
    let (small, large) = (small.retained_bytes, large.retained_bytes);
    assert!(large <= small.max(0) + 1_024 && large <= 4 << 10, "the retained bytes grow from {small} to {large}");
}

/// The cost of a scenario for all three servers.
struct Cost {
    work: [(&'static str, u64); 6],
    /// The growth of the memory, after the cluster has become quiet again.
    retained_bytes: i64,
}

fn measure<L: Protocol<Entry>>(scenario: fn(&mut Cluster<L>, u64), size: u64) -> Cost {
    let mut cluster = Cluster::new();
    cluster.become_quiet();
    cluster.answered = 0;
    cluster.traffic = Traffic::default();
    TOUCHES.set(0);

    let allocated = allocation_counter::measure(|| scenario(&mut cluster, size));
    let work = [
        ("allocations", allocated.count_total),
        ("allocated bytes", allocated.bytes_total),
        ("messages", cluster.traffic.messages),
        ("bytes of messages", cluster.traffic.message_bytes),
        ("bytes of records", cluster.traffic.record_bytes),
        ("clones, comparisons and encodings of commands", TOUCHES.get()),
    ];
    let freed = allocation_counter::measure(|| cluster.become_quiet());
    Cost { work, retained_bytes: allocated.bytes_current + freed.bytes_current }
}

/// Three servers, of which server 0 leads at first. Each gets its messages when the test says so.
struct Cluster<L: Protocol<Entry>> {
    servers: Vec<Replica<L>>,
    disks: [Vec<L::Record>; 3],
    inboxes: [VecDeque<(NodeId, L::Message)>; 3],
    last_operation: u64,
    /// The number of operations that have taken effect.
    answered: u64,
    last_session: u64,
    traffic: Traffic,
}

#[derive(Default)]
struct Traffic {
    messages: u64,
    message_bytes: u64,
    record_bytes: u64,
}

type Entry = Proposal<SessionCommand<Command>>;
type Replica<L> = Server<L, Sessions<Counter>>;

impl<L: Protocol<Entry>> Cluster<L> {
    fn new() -> Self {
        let mut cluster = Self {
            servers: Vec::new(),
            disks: Default::default(),
            inboxes: Default::default(),
            last_operation: 0,
            answered: 0,
            last_session: 0,
            traffic: Traffic::default(),
        };
        cluster.restart(SNAPSHOT_EVERY);
        cluster
    }

    /// Recovers all servers from their disks, and elects server 0.
    fn restart(&mut self, snapshot_every: u64) {
        let mut limits = Limits::default();
        // Small messages and windows make a small test take as many steps as a cluster with large commands.
        limits.message_entries = 4;
        limits.window_messages = 8;
        // Servers keep this many entries for slow followers on purpose.
        limits.keep_entries = 2;
        self.servers.clear();
        for server in 0..3 {
            let id = NodeId(server as u16);
            let config = Config { id, log: L::configure(id, (0..3).map(NodeId).collect(), limits), snapshot_every };
            let (replica, effects) = Replica::recover(&config, &self.disks[server]);
            self.servers.push(replica);
            self.carry_out(server, effects);
        }
        self.fire(0, L::ELECTION);
        self.deliver(ALL);
        self.heartbeat(ALL);
    }

    /// Commits a few commands with a checkpoint after each, which lets every server drop its earlier entries.
    fn become_quiet(&mut self) {
        for _ in 0..6 {
            self.heartbeat(ALL);
            self.add(self.leader());
            self.deliver(ALL);
            for server in 0..3 {
                let mut effects = Effects::none();
                self.disks[server] = self.servers[server].checkpoint(Time::default(), &mut effects);
                self.carry_out(server, effects);
            }
        }
        self.heartbeat(ALL);
        self.inboxes = Default::default();
    }

    fn leader(&self) -> usize {
        (0..3).rfind(|&server| self.servers[server].log().leads()).expect("a server leads")
    }

    fn count(&self, server: usize) -> u64 {
        self.servers[server].machine().machine().0
    }

    fn open_session(&mut self, most: u32) -> u64 {
        self.submit(0, SessionCommand::Open { most });
        self.deliver(ALL);
        self.last_session
    }

    fn add(&mut self, server: usize) {
        self.submit(server, SessionCommand::Idempotent(Command::Add(Counted)));
    }

    fn submit(&mut self, server: usize, command: SessionCommand<Command>) {
        self.last_operation += 1;
        self.step(server, Input::Request(Operation { id: self.last_operation, command }));
    }

    fn heartbeat(&mut self, servers: &[usize]) {
        self.fire(self.leader(), L::HEARTBEAT);
        self.deliver(servers);
    }

    fn fire(&mut self, server: usize, timer: L::Timer) {
        self.step(server, Input::Fired(timer));
    }

    /// Delivers messages to these servers until they have none.
    fn deliver(&mut self, servers: &[usize]) {
        while let Some(&server) = servers.iter().find(|&&server| !self.inboxes[server].is_empty()) {
            let (from, message) = self.inboxes[server].pop_front().expect("the server has a message");
            self.step(server, Input::Receive { from, message });
        }
    }

    fn step(&mut self, server: usize, input: Input<Replica<L>>) {
        let effects = self.servers[server].step(Time::default(), input);
        self.carry_out(server, effects);
    }

    fn carry_out(&mut self, server: usize, effects: Effects<Replica<L>>) {
        self.traffic.record_bytes += effects.records().iter().map(encoded_bytes).sum::<u64>();
        self.disks[server].extend_from_slice(effects.records());
        for output in effects.release(&mut MemoryLog::new()).unwrap() {
            match output {
                Output::Send { to, message } => {
                    self.traffic.messages += 1;
                    self.traffic.message_bytes += encoded_bytes(&message);
                    self.inboxes[to.index()].push_back((NodeId(server as u16), message));
                }
                Output::Reply(Response::Done { output, .. }) => {
                    self.answered += 1;
                    if let SessionOutput::Opened { session } = output {
                        self.last_session = session;
                    }
                }
                _ => {}
            }
        }
    }
}

fn encoded_bytes(value: &impl Serialize) -> u64 {
    postcard::serialized_size(value).unwrap() as u64
}

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct Counter(u64);

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
enum Command {
    Add(Counted),
    Read,
}

impl StateMachine for Counter {
    type Command = Command;
    type Output = u64;

    fn apply(&mut self, command: &Command) -> u64 {
        if let Command::Add(_) = command {
            self.0 += 1;
        }
        self.0
    }

    fn query(&self, command: &Command) -> Option<u64> {
        matches!(command, Command::Read).then_some(self.0)
    }
}

/// A payload that counts its clones, comparisons and encodings, which need no allocation.
#[derive(Debug, Eq, PartialOrd, Ord, Hash, Deserialize)]
#[expect(clippy::derived_hash_with_manual_eq, reason = "all values are equal")]
struct Counted;

impl Clone for Counted {
    fn clone(&self) -> Self {
        TOUCHES.set(TOUCHES.get() + 1);
        Self
    }
}

impl PartialEq for Counted {
    fn eq(&self, _: &Self) -> bool {
        TOUCHES.set(TOUCHES.get() + 1);
        true
    }
}

impl Serialize for Counted {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        TOUCHES.set(TOUCHES.get() + 1);
        serializer.serialize_unit()
    }
}

thread_local! {
    static TOUCHES: Cell<u64> = const { Cell::new(0) };
}

const ALL: &[usize] = &[0, 1, 2];
/// The size of the smaller run.
const SIZE: u64 = 200;
const SNAPSHOT_EVERY: u64 = 8;
