//! The work of a replica while it leads: it runs the shard's [`Leader`], holds watches, changes the group's members,
//! and hands over when another replica should lead.

use super::Replica;
use crate::Planted;
use crate::kv::node::clock;
use crate::kv::shards::bundle::{Item, Lead, Pin, Step};
use crate::kv::shards::config::Settings;
use crate::kv::shards::placement::{ReplicaId, Replicas};
use crate::kv::shards::{
    Actions, Allowance, Answer, AttemptId, Branch, Command, Leader, LeaderConfig, Message, Operation, Origin, Output,
    Shard, ShardId,
};
use crate::kv::watches::{Detail, Watches};
use crate::kv::{CHECKED_ITEMS, Call, Outcome, Request, Store, WatchRequest};
use crate::replicated::{self, Response, Service};
use proofmark_core::NodeId;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// The state of a replica while it leads in one term. Gateways repeat the calls that it has not answered.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Leadership {
    shard: ShardId,
    pub(super) term: u64,
    /// The tick at which it began.
    since: u64,
    leader: Leader,
    /// The identifier of the last operation or watch. It begins with the term, so no restart repeats it.
    ///
    /// Invariant: no identifier in `pending` or `watchers` exceeds it.
    last_id: u64,
    /// The operations that go to the log at the end of the step.
    ///
    /// Invariant: while there are any, the shard is in [`Step::queued`]. So there are none between steps.
    queued: Vec<replicated::Operation<Command>>,
    /// The operations without a result.
    pending: BTreeMap<u64, Operation>,
    /// The names of the pending operations. A repetition is dropped, or each would put a slow log further behind.
    ///
    /// Invariant: it has one name for each pending operation that has a name, and no others.
    names: BTreeSet<Name>,
    /// The pending operations for which the log had no room, or which need space that transactions have reserved. If
    /// they were dropped, their transactions would keep their locks until the next retransmission.
    ///
    /// Invariant: all are in `pending`, and there are at most `MOST_POSTPONED`.
    postponed: Vec<u64>,
    /// The size of their commands.
    ///
    /// Invariant: it is 0 exactly if none is postponed.
    postponed_bytes: u64,
    watches: Watches,
    /// The receiver of each watch's answer.
    ///
    /// Invariant: there is one for each watch.
    watchers: BTreeMap<u64, Origin>,
    /// The revision at which the watches were last polled.
    ///
    /// Invariant: it is the store's revision.
    revision: u64,
    /// The commit index at the last tick. A replica that has this entry counts as caught up.
    recent_commit: u64,
    /// The tick before which it begins no other transfer. It takes no writes while it waits for a successor.
    next_transfer: u64,
    /// The last version of the placement whose voters it has seen as the group's committed members.
    settled_version: u64,
}

/// The identity of an operation, which its repetitions share.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Name {
    Execute(Origin),
    Prepare(AttemptId),
    Finish(AttemptId, Option<Branch>),
    Forget,
    Place(u64),
    SetFloor,
}

impl Name {
    fn of(operation: &Operation) -> Option<Self> {
        match &operation.command {
            Command::Execute(_) => operation.origin.map(Self::Execute),
            Command::Prepare(prepare) => Some(Self::Prepare(prepare.attempt)),
            Command::Finish(finish) => Some(Self::Finish(finish.attempt, finish.commit)),
            Command::Forget(_) => Some(Self::Forget),
            Command::Place { version, .. } => Some(Self::Place(*version)),
            Command::SetFloor(_) => Some(Self::SetFloor),
            Command::TakeOver(_) | Command::Decide { .. } | Command::Confirm(_) => None,
        }
    }
}

impl Leadership {
    pub(super) fn new(shard: ShardId, term: u64, step: &mut Step) -> Self {
        let Settings { shards, id: node, limits, planted, .. } = *step.settings;
        let mut actions = Actions::default();
        let mut leadership = Self {
            shard,
            term,
            since: step.ticks,
            leader: Leader::new(LeaderConfig { shard, shards, node, limits, planted }, &mut actions),
            last_id: term << 40,
            queued: Vec::new(),
            pending: BTreeMap::new(),
            names: BTreeSet::new(),
            postponed: Vec::new(),
            postponed_bytes: 0,
            watches: Watches::default(),
            watchers: BTreeMap::new(),
            revision: 0,
            recent_commit: u64::MAX,
            next_transfer: 0,
            settled_version: 0,
        };
        leadership.carry_out(actions, step);
        leadership
    }

    pub(super) fn check_invariants(&self, store: &Store, step: &Step) {
        let greatest_id = self.pending.keys().next_back().max(self.watchers.keys().next_back());
        assert!(greatest_id <= Some(&self.last_id), "an identifier will be used again");
        assert!(self.queued.is_empty() || step.queued.contains(&self.shard), "queued operations miss the log");

        let mut named = 0;
        for name in self.pending.values().take(CHECKED_ITEMS).filter_map(Name::of) {
            assert!(self.names.contains(&name), "a pending operation has lost its name");
            named += 1;
        }
        let unexamined = self.pending.len().saturating_sub(CHECKED_ITEMS);
        assert!((named..=named + unexamined).contains(&self.names.len()), "a name does not have exactly one operation");

        assert!(self.postponed.len() <= MOST_POSTPONED, "too many operations are postponed");
        assert!(self.postponed.is_empty() == (self.postponed_bytes == 0), "the size of postponed operations is wrong");
        for id in self.postponed.iter().rev().take(CHECKED_ITEMS) {
            assert!(self.pending.contains_key(id), "a postponed operation is not pending");
        }

        assert!(self.watchers.len() == self.watches.len(), "a watch does not have exactly one receiver");
        assert!(self.revision == store.revision(), "the watches were not polled");
        self.watches.check_invariants(store);
    }

    fn carry_out(&mut self, actions: Actions, step: &mut Step) {
        for operation in actions.operations {
            self.propose(operation, step);
        }
        let sender = Lead { term: self.term, node: step.settings.id };
        for (to, message) in actions.messages {
            step.local.push_back(Item::Transaction { from: self.shard, sender, to, hops: 0, message });
        }
        for (origin, answer) in actions.answers {
            send_answer(origin, answer, step);
        }
    }

    fn propose(&mut self, operation: Operation, step: &mut Step) {
        if Name::of(&operation).is_some_and(|name| !self.names.insert(name)) {
            return;
        }
        self.last_id += 1;
        self.queue(self.last_id, operation.command.clone(), step);
        self.pending.insert(self.last_id, operation);
    }

    /// Removes the writes that may take space which transactions have reserved, and returns their identifiers. In a
    /// restored shard, all other operations wait until the floor of its revisions is applied.
    fn hold_back(&self, operations: &mut Vec<replicated::Operation<Command>>, shard: &Shard) -> Vec<u64> {
        if shard.store().awaits_revision_floor() {
            let held = operations.extract_if(.., |operation| !matches!(operation.command, Command::SetFloor(_)));
            return held.map(|held| held.id).collect();
        }
        let mut allowance = Allowance::new(shard, self.pending.values().map(|operation| &operation.command));
        if allowance.is_unlimited() {
            return Vec::new();
        }
        let unlogged: BTreeSet<_> = operations.iter().map(|operation| &operation.id).chain(&self.postponed).collect();
        for (_, logged) in self.pending.iter().filter(|(id, _)| !unlogged.contains(id)) {
            allowance.count(&logged.command);
        }
        operations.extract_if(.., |operation| !allowance.take(&operation.command)).map(|held| held.id).collect()
    }

    /// Keeps an operation for which the log had no room, unless too many wait already. Returns whether it does.
    fn postpone(&mut self, id: u64) -> bool {
        let has_room =
            self.postponed.len() < tuned!(Postponed, MOST_POSTPONED) && self.postponed_bytes < MOST_POSTPONED_BYTES;
        if !has_room {
            return false;
        }
        let Some(operation) = self.pending.get(&id) else { return false };
        self.postponed_bytes += replicated::size(&operation.command);
        self.postponed.push(id);
        true
    }

    /// Offers the postponed operations to the log again, ahead of new ones.
    fn resubmit_postponed(&mut self, step: &mut Step) {
        self.postponed_bytes = 0;
        for id in std::mem::take(&mut self.postponed) {
            self.queue(id, self.pending[&id].command.clone(), step);
        }
    }

    fn queue(&mut self, id: u64, command: Command, step: &mut Step) {
        if self.queued.is_empty() {
            step.queued.push(self.shard);
        }
        self.queued.push(replicated::Operation { id, command });
    }

    fn watch(&mut self, origin: Origin, watch: &WatchRequest, detail: Detail, store: &Store, step: &mut Step) {
        if self.watches.is_full() {
            return send_answer(origin, Answer::Busy, step);
        }
        self.last_id += 1;
        self.watchers.insert(self.last_id, origin);
        if let Some(outcome) = self.watches.start(self.last_id, watch.clone(), detail, step.now, store) {
            answer_watch(&mut self.watchers, self.last_id, outcome, step);
        }
    }

    /// Answers the watches that have waited long enough. That needs no quorum: the answer skips no event, and a leader
    /// that is cut off steps down.
    fn end_watches(&mut self, store: &Store, step: &mut Step) {
        let overdue: Vec<_> = self.watches.overdue(step.now).map(|(id, watch)| (id, store.read(&watch))).collect();
        for (id, outcome) in overdue.into_iter().chain(self.watches.take_turn()) {
            answer_watch(&mut self.watchers, id, outcome, step);
        }
    }
}

/// The inputs of a leader. A replica that does not lead ignores them.
impl Replica {
    pub(in crate::kv::shards) fn request(&mut self, origin: Origin, call: Call, step: &mut Step) {
        let Some(leadership) = &mut self.leadership else { return };
        let store = self.server.machine().store();
        match &*call.request {
            Request::Watch(watch) => leadership.watch(origin, watch, Detail::Events, store, step),
            Request::WatchWithPrevious(watch) => leadership.watch(origin, watch, Detail::WithPrevious, store, step),
            _ => self.with_leader(step, |leader, shard, actions| leader.request(shard, origin, call, actions)),
        }
        self.end_step(step);
    }

    pub(in crate::kv::shards) fn abort(&mut self, origin: Origin, call: Call, unavailable: ShardId, step: &mut Step) {
        self.with_leader(step, |leader, shard, actions| leader.abort(shard, origin, call, unavailable, actions));
        self.end_step(step);
    }

    pub(in crate::kv::shards) fn deliver(&mut self, from: ShardId, message: Message, step: &mut Step) {
        self.with_leader(step, |leader, shard, actions| leader.receive(shard, from, message, actions));
        self.end_step(step);
    }

    /// Gives the log all operations of the step at once, so that they share records and messages.
    pub(in crate::kv::shards) fn submit_queued(&mut self, step: &mut Step) {
        let Some(leadership) = &mut self.leadership else { return };
        if self.server.machine().store().awaits_revision_floor() && !leadership.queued.is_empty() {
            leadership.propose(Command::SetFloor(clock(step.epoch, step.now)).into(), step);
        }
        let mut operations = std::mem::take(&mut leadership.queued);
        let waiting = leadership.hold_back(&mut operations, self.server.machine());
        for id in waiting {
            self.handle_log_reply(Response::Busy { id }, step);
        }
        let now = step.now;
        self.with_server(step, |server, inner| server.submit(now, operations, inner));
    }

    pub(in crate::kv::shards) fn watches(&self) -> usize {
        self.leadership.as_ref().map_or(0, |leadership| leadership.watches.len())
    }

    /// Returns whether the replica leads, and the group has the voters of this version of the placement.
    pub(in crate::kv::shards) fn has_moved_to(&self, version: u64) -> bool {
        self.leadership.as_ref().is_some_and(|leadership| leadership.settled_version == version)
    }

    /// Does a leader's work of one tick. `is_fit` tells whether a node is up and willing to lead.
    pub(in crate::kv::shards) fn tick_leader(
        &mut self,
        replicas: &Replicas,
        preferred: Option<NodeId>,
        is_fit: &dyn Fn(NodeId) -> bool,
        step: &mut Step,
    ) {
        let Some(leadership) = &mut self.leadership else { return };
        let log = self.server.log();
        leadership.resubmit_postponed(step);
        leadership.end_watches(self.server.machine().store(), step);
        let age = step.ticks - leadership.since;
        let caught_up = std::mem::replace(&mut leadership.recent_commit, log.commit());
        // Until it has committed an entry of its own term, its state machine may lack the latest `Place`.
        if log.log().term(log.commit()) == log.term() && log.transferee().is_none() {
            let (placed_version, _) = *self.server.machine().placed();
            if placed_version < replicas.version {
                let voters = replicas.voters.keys().copied().collect();
                leadership.propose(Command::Place { version: replicas.version, voters }.into(), step);
            }
            // Two nodes whose placements differ must not pass the leadership to and fro.
            let is_stable = !replicas.is_moving && age >= step.settings.election_ticks();
            let preferred = if is_stable { preferred } else { None };
            match self.successor(preferred, is_fit, caught_up, step) {
                Some(successor) => self.transfer(successor, step),
                None => self.change_members(step),
            }
        }
        if age.is_multiple_of(tuned!(RepeatTicks, REPEAT_TICKS)) {
            self.with_leader(step, Leader::repeat);
        }
        if age > 0
            && age.is_multiple_of(
                step.settings.ticks(tuned!(AttemptExpiry, EXPIRE)).max(3 * tuned!(RepeatTicks, REPEAT_TICKS)),
            )
        {
            self.with_leader(step, Leader::expire);
        }
        self.end_step(step);
    }

    /// Gives the leader the log's reply to one of its operations.
    pub(super) fn handle_log_reply(&mut self, reply: Response<Output>, step: &mut Step) {
        let Some(leadership) = &mut self.leadership else { return };
        let (id, output) = match reply {
            Response::Done { id, output } => {
                leadership.resubmit_postponed(step);
                (id, Some(output))
            }
            Response::Busy { id } if leadership.postpone(id) => return,
            Response::Busy { id } | Response::NotLeader { id, .. } => (id, None),
            // The leadership has ended.
            Response::Unknown { .. } => return,
        };
        if let Some(operation) = leadership.pending.remove(&id) {
            if let Some(name) = Name::of(&operation) {
                leadership.names.remove(&name);
            }
            self.with_leader(step, |leader, shard, actions| leader.completed(shard, operation, output, actions));
        }
    }

    pub(super) fn poll_watches(&mut self, step: &mut Step) {
        let Some(leadership) = self.leadership.as_deref_mut() else { return };
        let store = self.server.machine().store();
        let Leadership { watches, watchers, revision, .. } = leadership;
        if std::mem::replace(revision, store.revision()) != store.revision() {
            watches.poll(store, Planted::none(), |id, outcome| answer_watch(watchers, id, outcome, step));
        }
    }

    fn with_leader(&mut self, step: &mut Step, act: impl FnOnce(&mut Leader, &Shard, &mut Actions)) {
        let Some(leadership) = &mut self.leadership else { return };
        let mut actions = Actions::default();
        act(&mut leadership.leader, self.server.machine(), &mut actions);
        let store = self.server.machine().store();
        step.pins.extend(actions.pins.iter().map(|&attempt| Pin { attempt, shard: self.shard, store: store.clone() }));
        leadership.carry_out(actions, step);
    }

    /// Returns the replica to which the leader should hand over: the preferred one, or any if it must not go on. A
    /// leader that removed itself would leave the shard without one for an election timeout.
    fn successor(
        &self,
        preferred: Option<NodeId>,
        is_fit: &dyn Fn(NodeId) -> bool,
        caught_up: u64,
        step: &Step,
    ) -> Option<ReplicaId> {
        if step.ticks < self.leadership.as_ref()?.next_transfer {
            return None;
        }
        let log = self.server.log();
        let (version, voters) = self.server.machine().placed();
        let stays = |id: ReplicaId| *version == 0 || voters.contains(&id);
        let must_go = !stays(self.id) || !is_fit(step.settings.id);
        let has_entries = |id| log.progress(id).is_some_and(|peer| peer.matched >= caught_up);
        let is_ready = |id| id != self.id && stays(id) && log.members().is_voter(id) && has_entries(id);
        let wanted = self.nodes.iter().filter(|(_, node)| must_go || preferred == Some(**node));
        let ready = wanted.filter(|(id, node)| is_ready(**id) && is_fit(**node));
        ready.max_by_key(|(_, node)| preferred == Some(**node)).map(|(id, _)| *id)
    }

    fn transfer(&mut self, successor: ReplicaId, step: &mut Step) {
        let Some(leadership) = &mut self.leadership else { return };
        leadership.next_transfer = step.ticks + TRANSFER_PAUSE * step.settings.election_ticks();
        let inner = self.server.transfer(step.now, successor);
        self.handle_effects(inner, step);
    }

    /// Moves the members of the log towards those of the last `Place`. The leader itself stays until it has handed
    /// over.
    fn change_members(&mut self, step: &mut Step) {
        let &(version, ref voters) = self.server.machine().placed();
        if self.has_moved_to(version) {
            return;
        }
        let voters = voters.clone();
        let with_leader = voters.iter().copied().chain([self.id]).collect();
        let inner = self.server.set_members(step.now, with_leader, BTreeSet::new());
        self.handle_effects(inner, step);
        let status = self.server.status();
        if let Some(leadership) = &mut self.leadership
            && status.is_settled
            && status.voters == voters
            && status.learners.is_empty()
        {
            leadership.settled_version = version;
        }
    }
}

fn answer_watch(watchers: &mut BTreeMap<u64, Origin>, id: u64, outcome: Outcome, step: &mut Step) {
    if let Some(origin) = watchers.remove(&id) {
        send_answer(origin, Answer::Done(outcome), step);
    }
}

fn send_answer(Origin { node, id }: Origin, answer: Answer, step: &mut Step) {
    step.send(node, Item::Answer { id, answer });
}

/// The number of postponed operations at which more are refused.
const MOST_POSTPONED: usize = 1_024;
/// The size of the postponed operations at which more are refused.
const MOST_POSTPONED_BYTES: u64 = 16 << 20;
/// The ticks between two calls of [`Leader::repeat`].
const REPEAT_TICKS: u64 = 5;
/// The time between two calls of [`Leader::expire`], unless three calls of [`Leader::repeat`] take longer.
const EXPIRE: Duration = Duration::from_secs(3);
/// The election timeouts between two transfers that a leader begins.
const TRANSFER_PAUSE: u64 = 5;
