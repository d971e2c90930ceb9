//! simple-raft: Raft without restarts. Messages may be repeated and reordered, but only broadcasts may be lost.

use std::mem::take;

use proofmark_testing::nodes::{Fault, Network, Nodes, Start};
use rand::{Rng, SeedableRng, rngs::SmallRng};
use simple_raft::log::{RaftLog, mem::RaftLogMemory};
use simple_raft::message::{LogEntry, RaftMessage, RaftMessageDestination, Rpc, SendableRaftMessage};
use simple_raft::node::{RaftConfig, RaftNode};

use crate::{bit, decode, encode};

/// Adapts a generator to the library's version of `rand_core`.
struct Random(SmallRng);

impl rand_core::RngCore for Random {
    fn next_u32(&mut self) -> u32 {
        self.0.next_u32()
    }

    fn next_u64(&mut self) -> u64 {
        self.0.next_u64()
    }

    fn fill_bytes(&mut self, bytes: &mut [u8]) {
        self.0.fill_bytes(bytes);
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), rand_core::Error> {
        self.0.fill_bytes(bytes);
        Ok(())
    }
}

struct Replica {
    raft: RaftNode<RaftLogMemory, Random, usize>,
    outbox: Vec<SendableRaftMessage<usize>>,
    /// Has a bit for each peer that misses the next broadcast.
    deaf: u64,
    committed: Vec<LogEntry>,
    values: Vec<u64>,
}

impl Replica {
    fn start(start: Start, _: &mut ()) -> Self {
        let replication_chunk_size = [1, 12, 28, 1000][start.run_seed as usize % 4];
        let config = RaftConfig { election_timeout_ticks: 5, heartbeat_interval_ticks: 2, replication_chunk_size };
        let random = Random(SmallRng::seed_from_u64(start.seed));
        let raft = RaftNode::new(start.id, (0..start.nodes).collect(), RaftLogMemory::new_unbounded(), random, config);
        Self { raft, outbox: Vec::new(), deaf: 0, committed: Vec::new(), values: Vec::new() }
    }

    fn outgoing(&mut self) -> Vec<(usize, RaftMessage)> {
        for entry in self.raft.take_committed() {
            self.values.extend(decode(&entry.data));
            self.committed.push(entry);
        }
        assert_eq!(self.committed.len() as u64, self.raft.last_committed_log_index().id);
        let mut messages = Vec::new();
        for SendableRaftMessage { message, dest } in self.outbox.drain(..) {
            if let Some(Rpc::AppendRequest(request)) = &message.rpc
                && request.entries.len() > 1
            {
                let size: usize = request.entries.iter().map(|entry| self.raft.log().entry_len(entry)).sum();
                assert!(size <= self.raft.config().replication_chunk_size, "a chunk is too large");
            }
            match dest {
                RaftMessageDestination::To(peer) => messages.push((peer, message)),
                RaftMessageDestination::Broadcast => {
                    let deaf = take(&mut self.deaf);
                    let peers = self.raft.peers().iter().filter(|&&peer| !bit(deaf, peer));
                    messages.extend(peers.map(|&peer| (peer, message.clone())));
                }
            }
        }
        messages
    }

    fn receive(&mut self, from: usize, message: RaftMessage) {
        self.outbox.extend(self.raft.receive(message, from));
    }

    fn propose(&mut self, value: u64) {
        self.outbox.extend(self.raft.append(encode(&[value])).into_iter().flatten());
    }
}

/// Unlike `agreement`, this also covers the empty entries of new leaders.
fn same_entries(nodes: &[Option<&Replica>]) -> bool {
    let logs = || nodes.iter().flatten().map(|node| &node.committed);
    let Some(longest) = logs().max_by_key(|log| log.len()) else { return true };
    logs().all(|log| log.last() == longest[..log.len()].last())
}

#[test]
fn passes() {
    Nodes::new(Network::Datagrams, Replica::start, Replica::outgoing, Replica::receive)
        .without([Fault::Loss, Fault::Restart])
        .tick(10, |node| node.outbox.extend(node.raft.timer_tick()))
        .call("lose a broadcast", |node, random| node.deaf = random)
        .replicated_log(Replica::propose, |node| node.values.clone())
        .at_most_once()
        .leaders(|node| node.raft.leader().1.id, |node| node.raft.is_leader())
        .invariant("same entries", same_entries)
        .assert_ok();
}
