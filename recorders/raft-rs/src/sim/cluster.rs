//! The nodes, their clients and what happens to them.

use super::clients::Clients;
use super::crash_points::CrashPoints;
use super::network::{Delivery, Network};
use super::node::{Done, Node};
use super::{Counts, Simulation};
use crate::Recorder;
use crate::parts::System;
use proofmark_conform::history::History;
use proofmark_raft_runs::sim::{NODES, Purpose, Schedule};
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
    schedule: Schedule,
    /// The nodes' election timeout, in ticks of their own.
    election_tick: u64,
    now: u64,
    counts: Counts,
}

/// Rates of events, per thousand ticks.
struct Rates {
    changes: u64,
    transfers: u64,
    requests: u64,
    /// Entries after which a log is compacted.
    compaction: u64,
}

impl<'a, S: System> Cluster<'a, S> {
    /// Returns a cluster whose nodes have not started yet. Without a configuration, the seed chooses one.
    pub(super) fn new(
        system: &'a S,
        config: Option<&Config>,
        reads_by_lease: bool,
        crash_points: &CrashPoints,
        trace: &Trace,
    ) -> Self {
        let schedule = crash_points.schedule().clone();
        let mut rng = schedule.rng(Purpose::Settings, &[]);
        let is_pipelined = rng.one_in(2);
        let drawn = Config {
            election_tick: Simulation::ELECTION_TICKS as usize,
            heartbeat_tick: 2,
            check_quorum: rng.one_in(2) || reads_by_lease,
            pre_vote: rng.one_in(2),
            read_only_option: if reads_by_lease { ReadOnlyOption::LeaseBased } else { ReadOnlyOption::Safe },
            batch_append: rng.one_in(2),
            skip_bcast_commit: rng.one_in(5),
            max_size_per_msg: if rng.one_in(2) { NO_LIMIT } else { rng.below(200) },
            max_inflight_msgs: 1 + rng.below(16) as usize,
            ..Config::default()
        };
        let config = config.unwrap_or(&drawn);
        let new = |id| {
            let mut node = Node::new(system, Config { id, ..config.clone() }, crash_points.clone(), trace);
            node.is_pipelined = is_pipelined;
            (id, node)
        };
        let rates = Rates {
            changes: rng.below(30),
            transfers: rng.below(20),
            requests: 50 + rng.below(300),
            compaction: 5 + rng.below(40),
        };
        Self {
            system,
            trace: trace.clone(),
            nodes: (1..=NODES).map(new).collect(),
            network: Network::new(schedule.clone(), 1 + rng.below(6)),
            clients: Clients::default(),
            rates,
            schedule,
            election_tick: config.election_tick as u64,
            now: 0,
            counts: Counts::default(),
        }
    }

    /// Starts all nodes that are down.
    pub(super) fn start(&mut self) {
        self.nodes.values_mut().for_each(|node| node.start(self.system, &self.trace));
    }

    /// Runs a tick of the plan, which counts as one of its milliseconds.
    pub(super) fn tick(&mut self, requests: u64) {
        let leader = self.leader();
        self.schedule.begin_step(self.now..self.now + 1, leader);
        self.crash_and_restart();
        self.reconfigure();
        for _ in 0..requests {
            self.ask();
        }
        self.pass();
    }

    /// Ends all faults. Returns the ticks until a new command is answered, if that takes no longer than `most`.
    pub(super) fn settle(&mut self, most: u64) -> Option<u64> {
        self.schedule.end_faults(self.counts.answered);
        self.network.latency = 1;
        self.start();
        let answered = self.counts.answered;
        (0..most).find(|_| {
            if let Some(leader) = self.leader() {
                self.command(leader);
            }
            self.pass();
            self.counts.answered > answered
        })
    }

    pub(super) fn end(self) -> (History<Operation, Vec<u8>>, Counts) {
        let Network { lost, duplicated, .. } = self.network;
        (self.clients.history, Counts { lost, duplicated, partitions: self.schedule.partitions(), ..self.counts })
    }

    /// Returns the leader of the latest term. A deposed leader that was also removed may never hear of its successor.
    fn leader(&mut self) -> Option<u64> {
        let leaders = self.nodes.values_mut().filter(|node| node.leads()).filter_map(Node::up);
        leaders.max_by_key(|leader| leader.raft.term).map(|leader| leader.raft.id)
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
            let mut rng = self.schedule.rng(Purpose::Tick, &[id]);
            let writes = rng.below(4) as usize;
            // Clocks differ a little.
            let ticks = if rng.one_in(33) { 0 } else { due };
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
            return self.network.deliver_after(1, delivery);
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

    fn crash_and_restart(&mut self) {
        for id in 1..=NODES {
            if self.schedule.is_down(id) {
                self.counts.crashes += u64::from(self.with(id, Node::crash).is_some());
            } else if let Some(node) = self.nodes.get_mut(&id) {
                node.start(self.system, &self.trace);
            }
        }
    }

    /// Sometimes changes the members, or transfers the leadership.
    fn reconfigure(&mut self) {
        let mut rng = self.schedule.rng(Purpose::Members, &[]);
        let changes = rng.below(1_000) < self.rates.changes;
        let transfers = rng.below(1_000) < self.rates.transfers;
        let id = 1 + rng.below(NODES);
        let is_learner = rng.below(10) < 3;
        let is_joint = rng.below(10) < 3;
        let leaders: Vec<_> = self.nodes.iter().filter(|(_, node)| node.leads()).map(|(id, _)| *id).collect();
        for leader in leaders {
            if changes {
                self.with(leader, |node| node.call(|recorder| change_members(recorder, id, is_learner, is_joint)));
            }
            if transfers {
                self.with(leader, |node| node.call(|recorder| recorder.transfer_leader(id)));
            }
        }
    }

    /// Sometimes lets a client ask a node that knows a leader.
    fn ask(&mut self) {
        let mut rng = self.schedule.rng(Purpose::Client, &[]);
        if rng.below(1_000) >= self.rates.requests {
            return;
        }
        let id = 1 + rng.below(NODES);
        let node = self.nodes.get_mut(&id).filter(|node| !node.is_blocked()).and_then(Node::up);
        if node.is_none_or(|node| node.raft.leader_id == INVALID_ID) {
            return;
        }
        if rng.below(10) < 4 {
            let query = self.system.query(&mut self.schedule.dice(Purpose::Request));
            let number = self.clients.ask(id, Operation::Query(query));
            self.with(id, |node| node.call(|recorder| recorder.read_index(number.to_le_bytes().to_vec())));
        } else {
            self.command(id);
        }
    }

    fn command(&mut self, id: u64) {
        let command = self.system.command(self.clients.next(), &mut self.schedule.dice(Purpose::Request));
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
