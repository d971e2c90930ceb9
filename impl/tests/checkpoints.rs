//! Servers that write snapshots by themselves, and whose driver also takes checkpoints.

use crate::support::Sum;
use proofmark_core::{Core, Effects, Input, MemoryLog, NodeId, Output, Time};
use proofmark_impl::paxos::{self, Paxos};
use proofmark_impl::raft::{self, Bytes, Membership, Raft, Record, Timer};
use proofmark_impl::replicated::{Config, Operation, Proposal, ReplicatedLog, Server, Service, StateMachine};
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;
use std::panic::{AssertUnwindSafe, catch_unwind};

type Node = Server<Raft<Proposal<u64>>, Sum>;
type Disk = Vec<Record<Proposal<u64>>>;

fn config(id: u16) -> Config<raft::Config> {
    let log = raft::Config::new(NodeId(id), Membership::new((0..3).map(NodeId), []));
    Config { id: NodeId(id), log, snapshot_every: 10_000 }
}

/// Gives server 0 an input, and delivers all messages that follow.
fn run(nodes: &mut [Node], disks: &mut [Disk], input: Input<Node>) {
    let mut queue = VecDeque::from([(NodeId(0), input)]);
    while let Some((at, input)) = queue.pop_front() {
        let mut log = MemoryLog::new();
        let outputs = nodes[at.index()].step(Time::default(), input).release(&mut log).unwrap();
        disks[at.index()].extend_from_slice(log.durable());
        for output in outputs {
            if let Output::Send { to, message } = output {
                queue.push_back((to, Input::Receive { from: at, message }));
            }
        }
    }
}

/// A follower defers its snapshots for 65,536 entries, so it writes them after a checkpoint that is newer.
#[test]
fn a_snapshot_that_is_older_than_the_checkpoint_loses_no_commands() {
    let mut nodes = [0, 1, 2].map(|id| Node::recover(&config(id), &[]).0);
    let mut disks = <[Disk; 3]>::default();
    run(&mut nodes, &mut disks, Input::Fired(Timer::Election));
    for id in 1..=85_000 {
        run(&mut nodes, &mut disks, Input::Request(Operation { id, command: 1 }));
        if id == 50_000 {
            disks[1] = nodes[1].checkpoint(Time::default(), &mut Effects::none());
        }
    }
    let index = |record: &Record<_>| if let Record::Snapshot { index, .. } = record { Some(*index) } else { None };
    assert_eq!(disks[1].iter().filter_map(index).collect::<Vec<_>>(), [50_000, 10_000]);

    nodes[1] = Node::recover(&config(1), &disks[1]).0;
    let mut compacted = disks[1].clone();
    Node::compact(&mut compacted);
    assert!(Node::recover(&config(1), &compacted).0 == nodes[1], "compaction changes the recovered server");

    for _ in 0..3 {
        run(&mut nodes, &mut disks, Input::Fired(Timer::Heartbeat));
    }
    assert_eq!(nodes.map(|node| (node.log().commit(), node.machine().0)), [(85_001, 85_000); 3]);
}

#[test]
#[should_panic(expected = "entry 1 is compacted or not committed")]
fn raft_refuses_a_checkpoint_of_an_entry_that_is_not_committed() {
    Raft::<u64>::recover(&config(0).log, &[]).0.checkpoint(1, Bytes::new());
}

#[test]
#[should_panic(expected = "`id` is 1, but `log` is for node 0")]
fn a_server_refuses_the_raft_log_of_another_node() {
    let _ = Node::recover(&Config { id: NodeId(1), ..config(0) }, &[]);
}

#[test]
#[should_panic(expected = "`id` is 1, but `log` is for node 0")]
fn a_server_refuses_the_paxos_log_of_another_node() {
    let log = paxos::Config::new(NodeId(0), paxos::Members::new([NodeId(0)], []));
    let _ = Server::<Paxos<_>, Sum>::recover(&Config { id: NodeId(1), log, snapshot_every: 1 }, &[]);
}

/// postcard writes the list only if it has numbers, but always expects it.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct Sparse {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    numbers: Vec<u64>,
}

impl StateMachine for Sparse {
    type Command = Vec<u64>;
    type Output = ();

    fn apply(&mut self, numbers: &Vec<u64>) {
        self.numbers.clone_from(numbers);
    }
}

#[test]
fn a_later_checkpoint_that_cannot_be_read_never_replaces_the_log() {
    let id = NodeId(0);
    let config = Config { id, log: raft::Config::new(id, Membership::new([id], [])), snapshot_every: u64::MAX };
    let (mut node, _) = Server::<Raft<_>, Sparse>::recover(&config, &[]);
    let run = |node: &mut Server<Raft<_>, Sparse>, input| {
        let mut inputs = VecDeque::from([input]);
        while let Some(input) = inputs.pop_front() {
            for output in node.step(Time::default(), input).release(&mut MemoryLog::new()).unwrap() {
                if let Output::Send { message, .. } = output {
                    inputs.push_back(Input::Receive { from: id, message });
                }
            }
        }
    };
    run(&mut node, Input::Fired(Timer::Election));
    run(&mut node, Input::Request(Operation { id: 1, command: vec![7] }));
    assert!(!node.begin_checkpoint(Time::default(), &mut Effects::none())().is_empty());

    run(&mut node, Input::Request(Operation { id: 2, command: Vec::new() }));
    let task = node.begin_checkpoint(Time::default(), &mut Effects::none());
    assert!(catch_unwind(AssertUnwindSafe(task)).is_err());
}
