//! A replica of a shard: a Raft server whose timers count the node's ticks, and whose messages go into its bundles.

mod leadership;

use super::bundle::{Item, Lead, Step};
use super::placement::{ReplicaId, Replicas};
use super::{Command, Record, Shard, ShardId};
use crate::raft::{self, Raft};
use crate::replicated::{Proposal, ReplicatedLog, Server, Service};
use leadership::Leadership;
use proofmark_core::{Core, Effects, Input, NodeId, Output, Wait};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// A server of a shard's Raft group. Its identifiers are those of replicas, not of nodes.
pub type Group = Server<Raft<Entry>, Shard>;

/// The type of the commands in a shard's log.
pub(super) type Entry = Proposal<Command>;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Replica {
    shard: ShardId,
    pub(super) id: ReplicaId,
    pub(super) server: Group,
    /// The node of each replica. Messages add those that this node's placement does not have yet.
    nodes: BTreeMap<ReplicaId, NodeId>,
    /// The tick at which each timer fires.
    ///
    /// Invariant: none is in the past.
    timers: BTreeMap<raft::Timer, u64>,
    /// The last term whose leader the node's gateway was told.
    reported_term: u64,
    /// The commit index at the last call of [`Self::count_applied`].
    counted: u64,
    /// The state of a leader.
    ///
    /// Invariant: it exists exactly while the log leads, and has the log's term.
    leadership: Option<Box<Leadership>>,
}

impl Replica {
    pub(super) fn recover(shard: ShardId, id: ReplicaId, records: &[raft::Record<Entry>], step: &mut Step) -> Self {
        let (server, recovered) = Group::recover(&step.settings.of_replica(id), records);
        let mut replica = Self {
            shard,
            id,
            counted: server.log().commit(),
            server,
            nodes: BTreeMap::new(),
            timers: BTreeMap::new(),
            reported_term: 0,
            leadership: None,
        };
        replica.handle_effects(recovered, step);
        replica
    }

    /// Learns where the other replicas are.
    pub(super) fn update_nodes(&mut self, replicas: &Replicas) {
        let members = self.server.log().members();
        self.nodes.retain(|id, _| members.is_member(*id));
        self.nodes.extend(replicas.all());
    }

    pub(super) fn leads(&self) -> bool {
        self.leadership.is_some()
    }

    /// Returns the leader, if the replica knows one.
    pub(super) fn leader(&self) -> Option<Lead> {
        let log = self.server.log();
        Some(Lead { term: log.term(), node: *self.nodes.get(&log.leader()?)? })
    }

    /// Returns the number of entries that were applied since the last call.
    pub(super) fn count_applied(&mut self) -> u64 {
        let commit = self.server.log().commit();
        commit - std::mem::replace(&mut self.counted, commit)
    }

    pub(super) fn receive(&mut self, node: NodeId, from: ReplicaId, message: raft::Message<Entry>, step: &mut Step) {
        self.nodes.entry(from).or_insert(node);
        self.step_server(Input::Receive { from, message }, step);
    }

    /// Fires the timers that are due. The preferred leader of a new shard does not wait for its election timeout.
    pub(super) fn tick(&mut self, is_preferred: bool, step: &mut Step) {
        let log = self.server.log();
        if is_preferred && log.term() <= 1 && log.voted_for().is_none() && log.leader().is_none() {
            self.timers.insert(raft::Timer::Election, step.ticks);
        }
        while let Some(timer) = self.timers.iter().find(|(_, due)| **due <= step.ticks).map(|(timer, _)| *timer) {
            self.timers.remove(&timer);
            self.step_server(Input::Fired(timer), step);
        }
        self.server.machine_mut().tick();
    }

    /// Postpones the timers that wait for replicas on these nodes by one tick.
    pub(super) fn postpone_timeouts(&mut self, slow_nodes: &BTreeSet<NodeId>, tick: Duration) {
        let slow = self.nodes.iter().filter(|(_, node)| slow_nodes.contains(node)).map(|(id, _)| *id).collect();
        for timer in self.server.postpone_timeouts(&slow, tick) {
            self.timers.entry(timer).and_modify(|due| *due += 1);
        }
    }

    /// Stops waiting for a leader on a node that the failure detector has declared dead.
    pub(super) fn node_failed(&mut self, node: NodeId, wait: Wait, step: &mut Step) {
        if self.leader().is_some_and(|leader| leader.node == node) {
            let now = step.now;
            self.with_server(step, |server, inner| server.leader_failed(now, wait, inner));
        }
    }

    /// Begins to transfer the leadership to a replica on one of these nodes. Returns whether it does.
    pub(super) fn hand_over(&mut self, is_fit: impl Fn(NodeId) -> bool, step: &mut Step) -> bool {
        let fit: Vec<_> = self.nodes.iter().filter(|(_, node)| is_fit(**node)).map(|(id, _)| *id).collect();
        let now = step.now;
        self.with_server(step, |server, inner| server.hand_over(now, &fit, inner))
    }

    /// Lets the server take a step, and reacts to it.
    pub(super) fn with_server<T>(
        &mut self,
        step: &mut Step,
        act: impl FnOnce(&mut Group, &mut Effects<Group>) -> T,
    ) -> T {
        let mut inner = Effects::none();
        let result = act(&mut self.server, &mut inner);
        self.handle_effects(inner, step);
        result
    }

    fn step_server(&mut self, input: Input<Group>, step: &mut Step) {
        let now = step.now;
        self.with_server(step, |server, inner| server.step_into(now, input, inner));
    }

    fn handle_effects(&mut self, inner: Effects<Group>, step: &mut Step) {
        self.server.machine_mut().plant(step.settings.planted);
        self.update_leadership(step);
        let Self { shard, id: from, .. } = *self;
        for (output, is_early) in step.take_outputs(inner, |record| Record::of_replica(shard, from, record)) {
            match output {
                Output::Send { to, message } => {
                    if let Some(&node) = self.nodes.get(&to) {
                        step.send_as(node, Item::Raft { shard, from, to, message }, is_early);
                    }
                }
                Output::Arm { timer, wait } => {
                    self.timers.insert(timer, step.ticks + self.draw_ticks(wait, step));
                }
                Output::Disarm(timer) => drop(self.timers.remove(&timer)),
                Output::Reply(reply) => self.handle_log_reply(reply, step),
            }
        }
        self.poll_watches(step);
        self.end_step(step);
    }

    fn end_step(&self, step: &Step) {
        if step.checks_invariants() {
            self.check_invariants(step);
        }
    }

    fn check_invariants(&self, step: &Step) {
        let log = self.server.log();
        assert!(self.timers.values().all(|due| *due >= step.ticks), "a timer has not fired");
        assert!(self.leads() == log.leads(), "the replica and its log disagree on whether it leads");
        if let Some(leadership) = &self.leadership {
            assert!(leadership.term == log.term(), "a leadership has outlived its term");
            leadership.check_invariants(self.server.machine().store(), step);
        }
    }

    /// Starts and ends the leadership with that of the log, and tells the node's gateway of a new leader.
    fn update_leadership(&mut self, step: &mut Step) {
        let log = self.server.log();
        self.leadership.take_if(|leadership| !log.leads() || leadership.term != log.term());
        if log.leads() && self.leadership.is_none() {
            self.leadership = Some(Box::new(Leadership::new(self.shard, log.term(), step)));
        }
        if log.term() > self.reported_term
            && let Some(leader) = self.leader()
        {
            self.reported_term = leader.term;
            step.local.push_back(Item::Leader(self.shard, leader));
        }
    }

    /// Draws a number of ticks from a range. A core has no random numbers, but no two replicas hash the same values.
    fn draw_ticks(&self, wait: Wait, step: &Step) -> u64 {
        let least = step.settings.ticks(wait.least);
        if wait.least == wait.most {
            return least;
        }
        let seed = [step.now.as_nanos(), step.ticks, self.shard.0.into(), step.settings.id.0.into()];
        let random = proofmark_ring_core::hash(seed.map(u64::to_le_bytes).as_flattened());
        least + random % (step.settings.ticks(wait.most) - least + 1)
    }
}
