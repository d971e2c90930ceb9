//! A node of the store with shards, without I/O: a member of the control group, the replicas that the placement gives
//! it, and a gateway for its clients.

mod control;
mod invariants;
mod snapshots;
mod status;
#[cfg(test)]
mod tests;

use super::backup::Backups;
use super::bundle::{Item, Lead, Pin, Step, Target};
use super::config::Settings;
use super::gate::{Gate, Held};
use super::gateway::Gateway;
use super::placement::{Placement, ReplicaId};
use super::record::RecordsByGroup;
use super::replica::{Entry, Replica};
use super::validate::{is_for_shards, is_possible, unsupported};
use super::{Answer, Bug, Bundle, Config, Group, MAX_SHARDS, Message, Origin, Record, ShardId, is_local, route};
use crate::kv::node::{Host, Hosted};
use crate::kv::{self, Call, Outcome, RaftNode, Rejection, Request, Response};
use crate::raft;
use crate::replicated::{self, Fingerprint, Operation, Prepared, ReplicatedLog, Service, Status, Task};
use control::{Continuation, Control};
use proofmark_core::{Core, Effects, Input, NodeId, Output, Time, Wait};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

/// A node of the store with shards. The identifiers of its clients' operations must be less than 2⁶³.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Node {
    settings: Arc<Settings>,
    control: Control,
    /// The latest placement that the node knows. It is in the node's log, unless it is the first one.
    ///
    /// Invariant: it is valid, or has no shards because the node has just joined. Its number never decreases.
    placement: Arc<Placement>,
    /// Invariant: these are exactly the replicas that the placement lists for the node.
    replicas: BTreeMap<ShardId, Replica>,
    gateway: Gateway,
    gate: Gate,
    backups: Backups,
    /// The preferred leader of each shard.
    ///
    /// Invariant: there is one for each shard of the placement. It is a voter of that shard, unless `rebalance_at` is
    /// set.
    preferred: Vec<NodeId>,
    /// The tick at which `preferred` is computed again. Each move postpones it, so a series changes the leaders once.
    ///
    /// Invariant: it is a future tick.
    rebalance_at: Option<u64>,
    /// The tick of the last bundle from each peer, unless that declined to lead.
    willing: BTreeMap<NodeId, u64>,
    /// The peers that the failure detector holds dead, each with the time since which it does.
    dead: BTreeMap<NodeId, Time>,
    /// The time of the last step.
    now: Time,
    ticks: u64,
    /// The delay of slow links by which no timers were postponed yet, because it is less than a tick.
    link_delay: Duration,
    is_disk_full: bool,
    /// Whether a replica is applying a long log in steps. The node then declines to lead, since a leader would have to
    /// apply the rest at once.
    is_replaying: bool,
    /// The tick until which the node declines to lead, because its driver has asked it to hand over.
    declines_until: u64,
    /// The shards whose leadership it began to transfer at that request.
    handed_over: Vec<ShardId>,
    /// The groups whose snapshots the next step installs.
    installing: Vec<Target>,
    /// The number of entries that its replicas have applied since it has started, at the last tick.
    applied: u64,
}

/// A timer of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Timer {
    /// A timer of the control group.
    Control(kv::Timer<raft::Timer>),
    /// The period of heartbeats is over. The timers of all shards count these ticks.
    Tick,
}

type Reply = replicated::Response<Outcome>;

impl Core for Node {
    type Config = Config;
    type Message = Bundle;
    type Record = Record;
    type Request = Operation<Call>;
    type Reply = Reply;
    type Timer = Timer;

    /// # Panics
    /// If the configuration is invalid.
    fn recover(config: &Config, records: &[Record]) -> (Self, Effects<Self>) {
        assert!((1..=MAX_SHARDS).contains(&config.shards), "the number of shards must be from 1 to {MAX_SHARDS}");
        let RecordsByGroup { placement, control, replicas } = RecordsByGroup::new(records.iter().cloned());
        let first = || Arc::new(Placement::first(config.control.founders.keys().copied(), config.shards));
        let (control, recovered) = RaftNode::recover(&config.of_control_group(), &control);
        let mut node = Self {
            settings: Arc::new(Settings::new(config)),
            control: Control::new(control),
            placement: placement.unwrap_or_else(first),
            replicas: BTreeMap::new(),
            gateway: Gateway::default(),
            gate: Gate::default(),
            backups: Backups::default(),
            preferred: Vec::new(),
            rebalance_at: None,
            willing: BTreeMap::new(),
            dead: BTreeMap::new(),
            now: Time::default(),
            ticks: 0,
            link_delay: Duration::ZERO,
            is_disk_full: false,
            is_replaying: false,
            declines_until: 0,
            handed_over: Vec::new(),
            installing: Vec::new(),
            applied: 0,
        };
        let mut effects = Effects::none().arm(Timer::Tick, Wait::of(node.settings.tick()));
        node.run(Time::default(), &mut effects, |node, step| {
            node.update_replicas(|shard, id| replicas.get(&(shard, id)).map_or(&[], Vec::as_slice), step);
            node.react_to_control(recovered, step);
        });
        (node, effects)
    }

    fn step(&mut self, now: Time, input: Input<Self>) -> Effects<Self> {
        let mut effects = Effects::none();
        self.step_into(now, input, &mut effects);
        effects
    }

    fn step_into(&mut self, now: Time, input: Input<Self>, effects: &mut Effects<Self>) {
        self.ticks += u64::from(matches!(input, Input::Fired(Timer::Tick)));
        self.run(now, effects, |node, step| match input {
            Input::Request(operation) => node.admit(operation, step),
            Input::Receive { from, message } => node.receive(from, message, step),
            Input::Fired(Timer::Control(timer)) => node.step_control(Input::Fired(timer), step),
            Input::Fired(Timer::Tick) => node.tick(step),
        });
    }

    fn compact(records: &mut Vec<Record>) {
        let mut groups = RecordsByGroup::new(std::mem::take(records));
        groups.compact();
        *records = groups.into_records();
    }
}

impl Hosted for Node {
    fn set_host(&mut self, host: Host) {
        self.control.node.set_host(host);
    }
}

impl Service for Node {
    type Command = Call;
    type Output = Outcome;

    /// A vote, a decision or an answer can hold a full page of keys, and one more key with its value.
    const MESSAGE_BYTES: usize = 32 << 20;

    fn submit(&mut self, now: Time, operations: impl IntoIterator<Item = Self::Request>, effects: &mut Effects<Self>) {
        self.run(now, effects, |node, step| {
            for operation in operations {
                node.admit(operation, step);
            }
        });
    }

    fn writes(&self, call: &Call) -> bool {
        call.request.writes()
    }

    fn status(&self) -> Status {
        self.control().status()
    }

    fn applied_entries(&self) -> u64 {
        self.control().log().commit() + self.applied
    }

    fn checkpoint(&mut self, now: Time, effects: &mut Effects<Self>) -> Vec<Record> {
        self.run(now, effects, Self::checkpoint_now)
    }

    fn begin_checkpoint(&mut self, now: Time, effects: &mut Effects<Self>) -> Task<Vec<Record>> {
        self.run(now, effects, Self::checkpoint_task)
    }

    fn postpones_checkpoint(&self) -> bool {
        self.control().postpones_checkpoint() || self.replicas().any(|(_, group)| group.postpones_checkpoint())
    }

    fn maintain(&mut self, now: Time, effects: &mut Effects<Self>) -> Option<Task<Prepared<Bundle>>> {
        self.run(now, effects, Self::maintain_snapshots)
    }

    fn screen(&mut self, now: Time, from: NodeId, bundle: &mut Bundle) -> Option<Task<Prepared<Bundle>>> {
        self.screen_bundle(now, from, bundle)
    }

    fn finish(&mut self, prepared: Prepared<Bundle>) -> Option<(NodeId, Bundle)> {
        self.finish_tasks(prepared)
    }

    fn take_installed(&mut self) -> Option<Vec<Record>> {
        self.installed_checkpoint()
    }

    fn hand_over(&mut self, now: Time, to: &[NodeId], effects: &mut Effects<Self>) -> bool {
        self.declines_until = self.ticks + DECLINE_PAUSE * self.settings.election_ticks();
        self.run(now, effects, |node, step| {
            let is_fit = |peer| to.contains(&peer) && is_willing(&node.willing, peer, node.ticks);
            node.handed_over.clear();
            for (&shard, replica) in &mut node.replicas {
                if replica.leads() && replica.hand_over(is_fit, step) {
                    node.handed_over.push(shard);
                }
            }
            node.with_control(step, |control, inner| control.hand_over(now, to, inner))
        })
    }

    fn is_handing_over(&self) -> bool {
        let mut replicas = self.handed_over.iter().filter_map(|shard| self.replicas.get(shard));
        replicas.any(|replica| replica.leads() || replica.leader().is_none())
    }

    fn leader_failed(&mut self, now: Time, wait: Wait, effects: &mut Effects<Self>) {
        self.run(now, effects, |node, step| {
            node.with_control(step, |control, inner| control.leader_failed(now, wait, inner));
        });
    }

    fn set_peer_dead(&mut self, now: Time, peer: NodeId, is_dead: bool, wait: Wait, effects: &mut Effects<Self>) {
        if !is_dead {
            self.dead.remove(&peer);
            return;
        }
        self.dead.entry(peer).or_insert(now);
        self.run(now, effects, |node, step| {
            for replica in node.replicas.values_mut() {
                replica.node_failed(peer, wait, step);
            }
        });
    }

    fn set_disk_full(&mut self, is_full: bool) {
        self.is_disk_full = is_full;
        self.control.node.set_disk_full(is_full);
    }

    fn gauges(&self) -> Vec<(&'static str, u64)> {
        self.read_gauges()
    }

    fn incarnation(&self) -> Option<u64> {
        self.control().incarnation()
    }

    fn fingerprint(&self) -> Option<Fingerprint> {
        self.control().fingerprint()
    }

    fn postpone_timeouts(&mut self, slow_peers: &BTreeSet<NodeId>, delay: Duration) -> Vec<Timer> {
        let tick = self.settings.tick();
        self.link_delay += delay;
        while self.link_delay >= tick {
            self.link_delay -= tick;
            self.replicas.values_mut().for_each(|replica| replica.postpone_timeouts(slow_peers, tick));
        }
        self.control.node.postpone_timeouts(slow_peers, delay).into_iter().map(Timer::Control).collect()
    }

    fn strip_retransmission(bundle: &mut Bundle) -> bool {
        bundle.items.retain_mut(Item::strip_retransmission);
        !bundle.items.is_empty()
    }

    fn validate(call: &Call) -> Result<(), String> {
        match unsupported(call) {
            Some(problem) => Err(problem.to_owned()),
            None => kv::validate::validate(&call.request),
        }
    }

    fn addresses(&self) -> BTreeMap<NodeId, String> {
        self.control().addresses()
    }
}

impl Node {
    /// Returns the node's member of the control group.
    pub fn control(&self) -> &RaftNode {
        &self.control.node
    }

    /// Returns the node's replicas.
    pub fn replicas(&self) -> impl Iterator<Item = (ShardId, &Group)> {
        self.replicas.iter().map(|(shard, replica)| (*shard, &replica.server))
    }

    /// Takes a step: runs `work`, then the work that it has deferred, and sends the bundles.
    fn run<T>(&mut self, now: Time, effects: &mut Effects<Self>, work: impl FnOnce(&mut Self, &mut Step) -> T) -> T {
        self.now = now;
        let mut step = Step::new(self.settings.clone(), now, self.control.node.host().epoch, self.ticks, effects);
        let result = work(self, &mut step);
        self.run_deferred_work(&mut step);
        if step.checks_invariants() {
            self.check_invariants(&step);
        }
        step.finish(self.declines());
        result
    }

    /// Handles the node's messages to itself first, so that each log gets as many operations at once as possible.
    fn run_deferred_work(&mut self, step: &mut Step) {
        loop {
            for Pin { attempt, shard, store } in step.pins.drain(..) {
                self.backups.pin(step.now, attempt, shard, store, self.placement.domains.len());
            }
            if let Some(item) = step.local.pop_front() {
                self.handle_item(self.settings.id, item, step);
            } else if let Some(shard) = step.queued.pop() {
                if let Some(replica) = self.replicas.get_mut(&shard) {
                    replica.submit_queued(step);
                }
            } else if !step.for_control.is_empty() {
                let operations = std::mem::take(&mut step.for_control);
                let now = step.now;
                self.with_control(step, |control, inner| control.submit(now, operations, inner));
            } else {
                return;
            }
        }
    }

    /// Routes an operation of one of the node's clients.
    fn admit(&mut self, Operation { id, command: call }: Operation<Call>, step: &mut Step) {
        // The driver has refused these calls already. Without one, they could reach the keys of the control group.
        if let Some(problem) = unsupported(&call) {
            return step.reply(Reply::Done { id, output: Err(Rejection::Members(problem.to_owned())) });
        }
        let shard = match &*call.request {
            &Request::SnapshotPart { id: snapshot, offset } => {
                return self.backups.part(step.now, id, snapshot, offset).send(step);
            }
            Request::Scan(scan) if scan.cursor.is_some() => {
                return self.backups.scans.next(step.now, id, scan).send(step);
            }
            request @ (Request::Snapshot | Request::Scan(_)) => {
                if self.backups.is_busy(request, self.gateway.count_like(request)) {
                    return step.reply(Reply::Busy { id });
                }
                route(&Request::Snapshot, self.settings.shards)
            }
            request if is_for_shards(request) => route(request, self.settings.shards),
            Request::Shards => {
                return step.reply(Reply::Done { id, output: Ok(Response::Shards(Box::new(self.describe()))) });
            }
            _ => return self.admit_to_control(id, call, step),
        };
        mutate!(self.settings, ReadsAtAnyReplica if self.read_locally(id, shard, &call.request, step) => return);
        if self.placement.shards.is_empty() || self.redirects(&call) {
            let leader = self.control().log().leader().filter(|leader| *leader != self.settings.id);
            return step.reply(Reply::NotLeader { id, leader });
        }
        if self.control.lacks_session(&call) {
            return self.control.catch_up(id, Continuation::Write(shard, call), step);
        }
        self.gateway.start(id, Target::Shard(shard), call, step);
    }

    /// Returns whether the node sends a client to the leader of the control group, instead of forwarding its call. Only
    /// the driver of that leader tells clients that the cluster has no space.
    fn redirects(&self, call: &Call) -> bool {
        let lacks_space = self.is_disk_full && call.request.writes() && !self.control().log().leads();
        lacks_space || self.control().store().members.is_removed(self.settings.id)
    }

    fn receive(&mut self, from: NodeId, Bundle { declines, items }: Bundle, step: &mut Step) {
        if declines {
            self.willing.remove(&from);
        } else {
            self.willing.insert(from, self.ticks);
        }
        for item in items {
            self.handle_item(from, item, step);
        }
    }

    fn handle_item(&mut self, node: NodeId, item: Item, step: &mut Step) {
        if !is_possible(&item, self.settings.shards) {
            return;
        }
        match item {
            Item::Control(message) => self.step_control(Input::Receive { from: node, message }, step),
            Item::Raft { shard, from, to, message } => {
                if let Some(replica) = self.replicas.get_mut(&shard).filter(|replica| replica.id == to) {
                    replica.receive(node, from, message, step);
                }
            }
            // The remaining disk space is reserved for handing over. The gateway repeats the call.
            Item::Forward { to: Target::Control, .. } if self.is_disk_full => {}
            Item::Forward { to: Target::Control, id, call } => {
                self.control.handle_forwarded(Origin { node, id }, call, step);
            }
            Item::Forward { to: Target::Shard(shard), id, call } => {
                self.handle_forwarded(shard, Origin { node, id }, call, step);
            }
            Item::Answer { id, answer: Answer::Pinned { attempt, nodes } }
                if let Some(request) = self.gateway.end_pinning(id) =>
            {
                match &*request {
                    Request::Scan(scan) => self.backups.scans.start(step.now, id, attempt, nodes, scan).send(step),
                    // Once all shards are pinned, a backup needs the current data of the locks.
                    _ => self.control.catch_up(id, Continuation::Download(attempt, nodes), step),
                }
            }
            Item::Answer { id, answer } => self.gateway.handle_answer(node, id, answer, step),
            Item::Transaction { from, sender, to, hops, message } => {
                self.gateway.learn_leader(Target::Shard(from), sender, sender.node, step);
                self.hear_leader(from, step);
                self.relay(from, sender, to, hops, message, step);
            }
            Item::FindLeader(shard) => self.send_leader_hint(shard, node, step),
            Item::Leader(shard, leader) => {
                self.gateway.learn_leader(Target::Shard(shard), leader, node, step);
                if leader.node == node {
                    self.hear_leader(shard, step);
                } else {
                    self.gate.follow_hint(shard, leader.node, &self.placement, step);
                }
            }
            Item::Announce(domain) => self.control.note_domain(node, domain),
            Item::Moved { shard, version } => self.control.note_move(shard, version),
            Item::Backup(message) => self.backups.receive(step.now, node, message).send(step),
        }
    }

    /// Handles a call that a gateway has forwarded to a shard.
    fn handle_forwarded(&mut self, shard: ShardId, origin: Origin, call: Call, step: &mut Step) {
        match self.replicas.get_mut(&shard).filter(|replica| replica.leads()) {
            // The remaining disk space is reserved for handing over, and for finishing transactions.
            Some(_) if self.is_disk_full && call.request.writes() => {
                step.send(origin.node, Item::Answer { id: origin.id, answer: Answer::Busy });
            }
            Some(replica) => {
                mutate!(step.settings, AsksUnavailableShards => return replica.request(origin, call, step));
                let needs_other_shards =
                    !is_local(&call.request, self.settings.shards) && !replica.server.machine().has_answered(&call);
                if !needs_other_shards || self.gate.admit(shard, origin, &call, &self.placement, step) {
                    replica.request(origin, call, step);
                }
            }
            None => self.send_leader_hint(shard, origin.node, step),
        }
    }

    /// Begins the requests that have waited for a sign of a shard's leader.
    fn hear_leader(&mut self, shard: ShardId, step: &mut Step) {
        for held in self.gate.hear(shard, self.ticks) {
            self.release(held, step);
        }
    }

    /// Gives a coordinator a request that the gate has held. If it no longer leads, the gateway repeats the request.
    fn release(&mut self, Held { coordinator, origin, call, silent, .. }: Held, step: &mut Step) {
        let Some(replica) = self.replicas.get_mut(&coordinator) else { return };
        match silent.first() {
            Some(&unavailable) => replica.abort(origin, call, unavailable, step),
            None => replica.request(origin, call, step),
        }
    }

    /// Delivers a message between shards to the leader of `to`. A node that gets it by mistake passes it on once, so
    /// that a change of leaders does not delay the transaction until the message is repeated.
    fn relay(&mut self, from: ShardId, sender: Lead, to: ShardId, hops: u8, message: Message, step: &mut Step) {
        if let Some(replica) = self.replicas.get_mut(&to).filter(|replica| replica.leads()) {
            return replica.deliver(from, message, step);
        }
        if hops > 0 {
            self.send_leader_hint(to, sender.node, step);
        }
        if hops < 2 {
            self.gateway.send(Target::Shard(to), Item::Transaction { from, sender, to, hops: hops + 1, message }, step);
        }
    }

    fn send_leader_hint(&self, shard: ShardId, to: NodeId, step: &mut Step) {
        if let Some(leader) = self.replicas.get(&shard).and_then(Replica::leader) {
            step.send(to, Item::Leader(shard, leader));
        }
    }

    fn tick(&mut self, step: &mut Step) {
        step.effects.push(Output::Arm { timer: Timer::Tick, wait: Wait::of(self.settings.tick()) });
        if self.rebalance_at.take_if(|due| *due <= self.ticks).is_some() {
            self.preferred = self.placement.preferred_leaders();
            if step.checks_invariants() {
                self.check_placement();
            }
        }
        let id = self.settings.id;
        let declines = self.declines();
        let control_leader = self.control().log().leader();
        let is_fit = |node| if node == id { !declines } else { is_willing(&self.willing, node, self.ticks) };
        for (&shard, replica) in &mut self.replicas {
            let replicas = &self.placement.shards[shard.index()];
            let preferred = self.preferred[shard.index()];
            self.applied += replica.count_applied();
            replica.tick(preferred == id && replicas.version == 0, step);
            replica.tick_leader(replicas, self.rebalance_at.is_none().then_some(preferred), &is_fit, step);
            if replicas.is_moving
                && replica.has_moved_to(replicas.version)
                && let Some(to) = control_leader
            {
                step.send(to, Item::Moved { shard, version: replicas.version });
            }
        }
        for held in self.gate.tick(&self.placement, step) {
            self.release(held, step);
        }
        self.gateway.tick(&self.placement, step);
        self.tick_control(step);
        self.backups.tick(step.now).send(step);
    }

    /// Continues with a later placement. Its record precedes those of the new replicas, so a restart finds these.
    fn adopt(&mut self, placement: Placement, step: &mut Step) {
        assert!(placement.number > self.placement.number, "an earlier placement would bring deleted replicas back");
        if placement.shards != self.placement.shards {
            self.rebalance_at = Some(self.ticks + self.settings.election_ticks());
        }
        self.placement = Arc::new(placement);
        mutate!(self.settings, PlacementNotWritten => return self.update_replicas(|_, _| &[], step));
        step.effects.push_record(Record::of_placement(self.placement.clone()));
        self.update_replicas(|_, _| &[], step);
    }

    /// Deletes and creates replicas, so that the node has those that the placement lists for it.
    fn update_replicas<'a>(
        &mut self,
        records: impl Fn(ShardId, ReplicaId) -> &'a [raft::Record<Entry>],
        step: &mut Step,
    ) {
        for (shard, replicas) in self.placement.iter() {
            let mut wanted = replicas.on(self.settings.id);
            mutate!(self.settings, ReplicaDeletedEarly => wanted.take_if(|id| replicas.leaving.contains_key(id)));
            if self.replicas.get(&shard).map(|replica| replica.id) != wanted {
                replicated::discard(self.replicas.remove(&shard));
                if let Some(id) = wanted {
                    self.replicas.insert(shard, Replica::recover(shard, id, records(shard, id), step));
                }
            }
            if let Some(replica) = self.replicas.get_mut(&shard) {
                replica.update_nodes(replicas);
            }
        }
        if self.preferred.is_empty() {
            self.preferred = self.placement.preferred_leaders();
            self.gateway.guess_leaders(&self.preferred);
        }
        if step.checks_invariants() {
            self.check_placement();
        }
    }

    /// Returns whether the node wants to lead no shard.
    fn declines(&self) -> bool {
        self.is_disk_full || self.is_replaying || self.ticks < self.declines_until
    }
}

/// Returns whether a peer has just sent a bundle in which it did not decline to lead.
fn is_willing(willing: &BTreeMap<NodeId, u64>, peer: NodeId, ticks: u64) -> bool {
    willing.get(&peer).is_some_and(|heard| ticks - heard <= RECENT_TICKS)
}

/// Code that only planted bugs call.
impl Node {
    fn read_locally(&self, id: u64, shard: ShardId, request: &Request, step: &mut Step) -> bool {
        if !matches!(request, Request::Range(read) if read.range.range_end.is_empty()) {
            return false;
        }
        let Some(replica) = self.replicas.get(&shard) else { return false };
        step.reply(Reply::Done { id, output: replica.server.machine().store().read(request) });
        true
    }
}

/// The ticks for which a bundle shows that its sender is up.
const RECENT_TICKS: u64 = 3;
/// The election timeouts for which a node declines to lead after its driver has asked it to hand over.
const DECLINE_PAUSE: u64 = 3;
