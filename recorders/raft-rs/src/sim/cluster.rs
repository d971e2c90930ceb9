//! The nodes, their clients and what happens to them.

use super::clients::Clients;
use super::disk_faults::DiskFaults;
use super::network::{Delivery, Faults, Network};
use super::node::{Done, Node};
use super::{Counts, Simulation};
use crate::Recorder;
use crate::parts::System;
use proofmark_conform::history::History;
use proofmark_conform::sim::SimRng;
use proofmark_raft_runs::{Operation, Trace};
use raft::eraftpb::{ConfChangeType, ConfChangeV2, MessageType};
use raft::{Config, INVALID_ID, NO_LIMIT, ReadOnlyOption, SnapshotStatus, Storage};
use raft_proto::new_conf_change_single;
use std::collections::BTreeMap;

pub(super) struct Cluster<'a, S: System> {
    system: &'a S,
    trace: Trace,
    nodes: BTreeMap<u64, Node<S>>,
    network: Network,
    clients: Clients,
    rates: Rates,
    faults: SimRng,
    disk_faults: DiskFaults,
    /// The nodes' election timeout, in ticks of their own.
    election_tick: u64,
    requests: SimRng,
    now: u64,
    counts: Counts,
}

/// Rates of events, per thousand ticks.
struct Rates {
    crashes: u16,
    restarts: u16,
    cuts: u16,
    heals: u16,
    changes: u16,
    transfers: u16,
    requests: u16,
    /// Entries after which a log is compacted.
    compaction: u64,
}

const NODES: u64 = 5;

impl<'a, S: System> Cluster<'a, S> {
    /// Returns a cluster whose nodes have not started yet. Without a configuration, the seed chooses one.
    pub(super) fn new(
        system: &'a S,
        seed: u64,
        config: Option<&Config>,
        reads_by_lease: bool,
        disk_faults: DiskFaults,
        trace: &Trace,
    ) -> Self {
        let mut dice = SimRng::of(seed, "cluster");
        let is_pipelined = dice.per_mille(500);
        let (check_quorum, pre_vote) = (reads_by_lease || dice.per_mille(500), dice.per_mille(500));
        let drawn = Config {
            election_tick: Simulation::ELECTION_TICKS as usize,
            heartbeat_tick: 2,
            check_quorum,
            pre_vote,
            read_only_option: if reads_by_lease { ReadOnlyOption::LeaseBased } else { ReadOnlyOption::Safe },
            batch_append: dice.per_mille(500),
            skip_bcast_commit: dice.per_mille(200),
            max_size_per_msg: if dice.per_mille(500) { NO_LIMIT } else { dice.below(200) },
            max_inflight_msgs: 1 + dice.below(16) as usize,
            ..Config::default()
        };
        let config = config.unwrap_or(&drawn);
        let new = |id| {
            let mut node = Node::new(system, Config { id, ..config.clone() }, seed, disk_faults.clone(), trace);
            node.is_pipelined = is_pipelined;
            (id, node)
        };
        let rates = Rates {
            crashes: dice.below(20) as u16,
            restarts: 20 + dice.below(200) as u16,
            cuts: dice.below(20) as u16,
            heals: 10 + dice.below(100) as u16,
            changes: dice.below(30) as u16,
            transfers: dice.below(20) as u16,
            requests: 50 + dice.below(300) as u16,
            compaction: 5 + dice.below(40),
        };
        let faults = Faults {
            loss: dice.below(100) as u16,
            duplicates: dice.below(100) as u16,
            delay: 1 + dice.below(6),
            late: dice.below(20) as u16,
        };
        Self {
            system,
            trace: trace.clone(),
            nodes: (1..=NODES).map(new).collect(),
            network: Network::new(seed, faults),
            clients: Clients::default(),
            rates,
            faults: SimRng::of(seed, "faults"),
            disk_faults,
            election_tick: config.election_tick as u64,
            requests: SimRng::of(seed, "requests"),
            now: 0,
            counts: Counts::default(),
        }
    }

    /// Starts all nodes that are down.
    pub(super) fn start(&mut self) {
        self.nodes.values_mut().for_each(|node| node.start(self.system, &self.trace));
    }

    /// A tick with faults.
    pub(super) fn tick(&mut self, requests: u64) {
        self.break_something();
        self.operate();
        for _ in 0..requests {
            if self.requests.per_mille(self.rates.requests) {
                self.ask();
            }
        }
        self.pass();
    }

    /// Ends all faults. Returns the ticks until a new command is answered, if that takes no longer than `most`.
    pub(super) fn settle(&mut self, most: u64) -> Option<u64> {
        self.network.faults = Faults { delay: 1, ..Faults::default() };
        self.network.cut.clear();
        self.disk_faults.end();
        self.start();
        let answered = self.counts.answered;
        (0..most).find(|_| {
            // A deposed leader that was also removed may never hear of its successor.
            let leaders = self.nodes.iter_mut().filter(|(_, node)| node.leads());
            if let Some((_, leader)) = leaders.filter_map(|(id, node)| Some((node.up()?.raft.term, *id))).max() {
                self.command(leader);
            }
            self.pass();
            self.counts.answered > answered
        })
    }

    pub(super) fn end(self) -> (History<Operation, Vec<u8>>, Counts) {
        let Network { lost, duplicated, .. } = self.network;
        (self.clients.history, Counts { lost, duplicated, ..self.counts })
    }

    /// Time passes for the nodes: messages arrive, disks sync, clocks tick.
    fn pass(&mut self) {
        self.now += 1;
        if self.now.is_multiple_of(10) {
            let after = self.rates.compaction;
            for id in 1..=NODES {
                self.with(id, |node| node.compact(after));
            }
        }
        for delivery in self.network.tick() {
            self.deliver(delivery);
        }
        // The nodes' clocks are scaled, so that faults relate to any election timeout in the same way.
        let clock = |now: u64| now * self.election_tick / Simulation::ELECTION_TICKS;
        let due = clock(self.now) - clock(self.now - 1);
        for id in 1..=NODES {
            let writes = self.faults.below(4) as usize;
            // Clocks differ a little.
            let ticks = if self.faults.per_mille(30) { 0 } else { due };
            self.with(id, |node| {
                node.disk_syncs(writes);
                for _ in 0..ticks {
                    node.call(Recorder::tick);
                }
            });
        }
    }

    fn deliver(&mut self, delivery: Delivery) {
        if self.nodes.get(&delivery.node()).is_some_and(Node::is_blocked) {
            return self.network.defer(delivery);
        }
        match delivery {
            Delivery::Message(envelope) => {
                let (from, to) = (envelope.message.from, envelope.to);
                let is_snapshot = envelope.message.get_msg_type() == MessageType::MsgSnapshot;
                let arrived = self.with(to, |node| node.receive(envelope.message)).is_some();
                if is_snapshot {
                    let status = if arrived { SnapshotStatus::Finish } else { SnapshotStatus::Failure };
                    self.network.report(from, to, status);
                }
            }
            Delivery::Snapshot { at, of, status } => {
                self.with(at, |node| node.call(|recorder| recorder.report_snapshot(of, status)));
            }
            Delivery::Unreachable { at, of } => {
                self.with(at, |node| node.call(|recorder| recorder.report_unreachable(of)));
            }
        }
    }

    /// Lets a node do something, then passes on what it has sent and answered. Returns nothing if it does not run.
    fn with<R>(&mut self, id: u64, act: impl FnOnce(&mut Node<S>) -> R) -> Option<R> {
        let node = self.nodes.get_mut(&id).filter(|node| node.is_up())?;
        let result = act(node);
        let Done { sent, answers, reads, restored, changes, slow_writes, interrupted_writes } =
            std::mem::take(&mut node.done);
        for number in reads {
            if let Some(answer) = self.clients.query(id, number).map(|query| node.read(query)) {
                self.counts.answered += u64::from(self.clients.answer(id, number, answer));
            }
        }
        for (number, answer) in answers {
            self.counts.answered += u64::from(self.clients.answer(id, number, answer));
        }
        self.counts.restored += restored;
        self.counts.changes += changes;
        self.counts.slow_writes += slow_writes;
        self.counts.interrupted_writes += interrupted_writes;
        for envelope in sent {
            self.network.send(id, envelope);
        }
        Some(result)
    }

    fn break_something(&mut self) {
        let rates = &self.rates;
        if self.faults.per_mille(rates.crashes) {
            let (id, survivors) = (1 + self.faults.below(NODES), self.faults.below(3) as usize);
            if self.with(id, |node| node.crash(survivors)).is_some() {
                self.counts.crashes += 1;
            }
        }
        for node in self.nodes.values_mut().filter(|node| !node.is_up()) {
            if self.faults.per_mille(self.rates.restarts) {
                node.start(self.system, &self.trace);
            }
        }
        if self.faults.per_mille(self.rates.cuts) {
            let (mut side, one_way) = (self.faults.below(1 << NODES), self.faults.per_mille(200));
            // A leader that is cut off from all others may not notice for a while that there is a new one.
            let leader = self.nodes.iter().find(|(_, node)| node.leads()).map(|(id, _)| *id);
            if let Some(leader) = leader.filter(|_| self.faults.per_mille(400)) {
                side = 1 << (leader - 1);
            }
            let is_here = |id: u64| side >> (id - 1) & 1 == 1;
            let pairs = (1..=NODES).flat_map(|from| (1..=NODES).map(move |to| (from, to)));
            let cut = pairs.filter(|&(from, to)| is_here(from) != is_here(to) && (!one_way || is_here(from)));
            self.network.cut = cut.collect();
            self.counts.partitions += u64::from(!self.network.cut.is_empty());
        } else if self.faults.per_mille(self.rates.heals) {
            self.network.cut.clear();
        }
    }

    /// Changes members and hands over.
    fn operate(&mut self) {
        let (changes, transfers) =
            (self.faults.per_mille(self.rates.changes), self.faults.per_mille(self.rates.transfers));
        let (id, is_learner) = (1 + self.faults.below(NODES), self.faults.per_mille(300));
        let leaders: Vec<_> = self.nodes.iter().filter(|(_, node)| node.leads()).map(|(id, _)| *id).collect();
        let is_joint = self.faults.per_mille(300);
        for leader in leaders {
            if changes {
                self.with(leader, |node| node.call(|recorder| change_members(recorder, id, is_learner, is_joint)));
            }
            if transfers {
                self.with(leader, |node| node.call(|recorder| recorder.transfer_leader(id)));
            }
        }
    }

    /// A client asks a node that knows a leader.
    fn ask(&mut self) {
        let (id, is_query) = (1 + self.requests.below(NODES), self.requests.per_mille(400));
        let node = self.nodes.get_mut(&id).filter(|node| !node.is_blocked()).and_then(Node::up);
        if node.is_none_or(|node| node.raft.leader_id == INVALID_ID) {
            return;
        }
        if is_query {
            let query = self.system.query(&mut self.requests);
            let number = self.clients.ask(id, Operation::Query(query));
            self.with(id, |node| node.call(|recorder| recorder.read_index(number.to_le_bytes().to_vec())));
        } else {
            self.command(id);
        }
    }

    fn command(&mut self, id: u64) {
        let command = self.system.command(self.clients.next(), &mut self.requests);
        let number = self.clients.ask(id, Operation::Command(command.clone()));
        // A proposal may be dropped. Its client waits in vain.
        self.with(id, |node| node.call(|recorder| recorder.propose(number.to_le_bytes().to_vec(), command).ok()));
    }
}

/// Adds or removes a member, and in a joint change adds another one.
fn change_members<D: Storage>(leader: &mut Recorder<D>, id: u64, is_learner: bool, is_joint: bool) {
    let members = leader.raft.prs().conf().to_conf_state();
    let kind = match members.voters.contains(&id) {
        // A sole voter of the library leads before its disk has its vote (`tests/sole_voter.rs`).
        true if members.voters.len() <= 2 => return,
        true => ConfChangeType::RemoveNode,
        false if is_learner => ConfChangeType::AddLearnerNode,
        false => ConfChangeType::AddNode,
    };
    let mut change = ConfChangeV2::default();
    if members.voters_outgoing.is_empty() {
        change.mut_changes().push(new_conf_change_single(id, kind));
        if is_joint {
            change.mut_changes().push(new_conf_change_single(id % NODES + 1, ConfChangeType::AddNode));
        }
    }
    // Without changes, it ends a joint configuration. The library does that too, unless the leader has changed.
    leader.propose_conf_change(Vec::new(), change).ok();
}
