//! The node's part in the control group, which is an unchanged node of the store without shards. Its keys hold the
//! placement, and no client reaches them.

use super::{Node, Reply, Timer};
use crate::kv::shards::bundle::{Item, Lead, Step, Target};
use crate::kv::shards::mover::{self, Mover};
use crate::kv::shards::{Answer, AttemptId, Origin, Record, ShardId};
use crate::kv::{Call, RaftNode, Rejection, Request, Response};
use crate::replicated::{Operation, ReplicatedLog};
use proofmark_core::{Core, Effects, Input, NodeId, Output};
use std::collections::BTreeMap;
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Control {
    pub(super) node: RaftNode,
    /// The mover, while the node leads.
    mover: Option<Mover>,
    /// The mover's operation, until it has an answer.
    ///
    /// Invariant: its identifier is above those of clients, and is not in `forwarded`.
    plan: Option<u64>,
    /// The operations that other nodes have forwarded.
    ///
    /// Invariant: their identifiers are above those of clients.
    forwarded: BTreeMap<u64, Origin>,
    /// The operations that stand for a `MemberRemove`, with its node.
    removals: BTreeMap<u64, NodeId>,
    /// The operations of clients that wait until the node has caught up with the control group.
    catching_up: BTreeMap<u64, Continuation>,
    /// The number of the node's own operations.
    operations: u32,
    /// The revision of the last stored placement that the node has read.
    placement_revision: u64,
    /// The last term whose leader the gateway was told.
    reported_term: u64,
}

/// The work that follows a linearizable read in the control group.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Continuation {
    /// Begin a download of a pinned attempt, with the node that has each shard's clone.
    Download(AttemptId, Vec<NodeId>),
    /// Forward a write whose session the node did not know.
    Write(ShardId, Call),
}

impl Control {
    pub(super) fn new(node: RaftNode) -> Self {
        Self {
            node,
            mover: None,
            plan: None,
            forwarded: BTreeMap::new(),
            removals: BTreeMap::new(),
            catching_up: BTreeMap::new(),
            operations: 0,
            placement_revision: 0,
            reported_term: 0,
        }
    }

    /// Handles a call that a gateway has forwarded to the control group.
    pub(super) fn handle_forwarded(&mut self, origin: Origin, call: Call, step: &mut Step) {
        if self.node.log().leads() {
            let id = self.submit(call, step);
            self.forwarded.insert(id, origin);
        }
    }

    /// Lets a client's operation continue once the node has applied all that the control group has committed.
    pub(super) fn catch_up(&mut self, id: u64, continuation: Continuation, step: &mut Step) {
        self.catching_up.insert(id, continuation);
        step.for_control.push(Operation { id, command: Request::MemberList.into() });
    }

    /// Returns whether a call is a write in a session that the node's log has not opened. The identifier of a session
    /// is at most the index of the entry that opens it.
    ///
    /// A shard accepts any session that it has not ended, and evicting one ends all unknown ones with lower
    /// identifiers. So a made-up, large identifier could end all sessions for good. A node with other roles also
    /// derives another identifier from the same call, under which a repeated write would take effect again.
    pub(super) fn lacks_session(&self, call: &Call) -> bool {
        call.request.writes() && call.session.is_some_and(|(session, _)| session > self.node.log().log().last())
    }

    pub(super) fn note_domain(&mut self, node: NodeId, domain: String) {
        if let Some(mover) = &mut self.mover {
            mover.announced.insert(node, domain);
        }
    }

    pub(super) fn note_move(&mut self, shard: ShardId, version: u64) {
        if let Some(mover) = &mut self.mover {
            mover.moved.insert(shard, version);
        }
    }

    pub(super) fn check_invariants(&self) {
        if let Some(plan) = self.plan {
            assert!(
                plan >= FIRST_OWN_ID && !self.forwarded.contains_key(&plan),
                "the mover would get another's answer"
            );
        }
        assert!(self.forwarded.range(..FIRST_OWN_ID).next().is_none(), "a peer would get the answer of a client");
    }

    /// Submits an operation of the leader. Its identifier is above those of clients, and no restart repeats its term.
    fn submit(&mut self, command: Call, step: &mut Step) -> u64 {
        self.operations = self.operations.wrapping_add(1);
        let id = FIRST_OWN_ID | self.node.log().term() << 32 | u64::from(self.operations);
        step.for_control.push(Operation { id, command });
        id
    }

    /// Returns whether the node leads, and its store has the members and all that earlier leaders have committed.
    fn is_current(&self) -> bool {
        let log = self.node.log();
        log.leads() && log.log().term(log.commit()) == log.term() && !self.node.store().members.0.is_empty()
    }
}

impl Node {
    /// Routes an operation of a client that is not about keys.
    pub(super) fn admit_to_control(&mut self, id: u64, mut call: Call, step: &mut Step) {
        let log = self.control.node.log();
        let store = self.control.node.store();
        match *call.request {
            // A redirection would bring all clients to one node.
            Request::SessionOpen | Request::SessionClose(_)
                if !log.leads() && log.leader().is_some() && !self.redirects(&call) =>
            {
                return self.gateway.start(id, Target::Control, call, step);
            }
            // Only founders know the first placement, so no other member may lead before that is stored.
            Request::MemberAdd { .. } if log.leads() && mover::stored_revision(store) == 0 => {
                return step.reply(Reply::Busy { id });
            }
            Request::MemberRemove(_) if log.leads() && !self.control.is_current() => {
                return step.reply(Reply::Busy { id });
            }
            Request::MemberRemove(node) => {
                call.request = Arc::new(mover::removal(store, node, self.control.removals.values().copied()));
                self.control.removals.insert(id, node);
            }
            _ => {}
        }
        step.for_control.push(Operation { id, command: call });
    }

    /// Announces the node's domain until the placement has it, and lets the mover take its next step.
    pub(super) fn tick_control(&mut self, step: &mut Step) {
        let Self { control, settings, .. } = self;
        let is_announced = self.placement.domains.get(&settings.id).and_then(Option::as_ref) == Some(&settings.domain);
        if !is_announced && let Some(leader) = control.node.log().leader() {
            step.send(leader, Item::Announce(settings.domain.clone()));
        }
        let log = control.node.log();
        let is_current = control.is_current();
        control.mover.take_if(|mover| !is_current || mover.term != log.term());
        if is_current && control.plan.is_none() {
            let mover = control.mover.get_or_insert_with(|| Mover::new(log.term(), step.now));
            // A failure detector knows only the nodes that it has seen alive since it has started.
            let is_silent = |node: &&NodeId| log.progress(**node).is_some_and(|peer| peer.matched == 0);
            let silent = self.placement.domains.keys().filter(is_silent).map(|node| (*node, mover.since));
            // After a loss of the quorum, the nodes return one by one, and the first ones must not remove the others.
            let declared = self.dead.iter().map(|(node, time)| (*node, mover.since.max(*time)));
            let dead = silent.chain(declared).collect();
            let request = mover.plan(control.node.store(), &self.placement, &dead, step.now, settings);
            control.plan = request.map(|request| control.submit(request.into(), step));
        }
    }

    pub(super) fn step_control(&mut self, input: Input<RaftNode>, step: &mut Step) {
        let now = step.now;
        self.with_control(step, |control, inner| control.step_into(now, input, inner));
    }

    /// Lets the control group's node take a step, and reacts to it.
    pub(super) fn with_control<T>(
        &mut self,
        step: &mut Step,
        act: impl FnOnce(&mut RaftNode, &mut Effects<RaftNode>) -> T,
    ) -> T {
        let mut inner = Effects::none();
        let result = act(&mut self.control.node, &mut inner);
        self.react_to_control(inner, step);
        result
    }

    pub(super) fn react_to_control(&mut self, inner: Effects<RaftNode>, step: &mut Step) {
        for (output, is_early) in step.take_outputs(inner, Record::of_control) {
            match output {
                Output::Send { to, message } => step.send_as(to, Item::Control(message), is_early),
                Output::Arm { timer, wait } => step.effects.push(Output::Arm { timer: Timer::Control(timer), wait }),
                Output::Disarm(timer) => step.effects.push(Output::Disarm(Timer::Control(timer))),
                Output::Reply(reply) => self.handle_control_reply(reply, step),
            }
        }
        let Control { node, reported_term, placement_revision, .. } = &mut self.control;
        let term = node.log().term();
        if term > *reported_term
            && let Some(leader) = node.log().leader()
        {
            *reported_term = term;
            self.gateway.learn_leader(Target::Control, Lead { term, node: leader }, leader, step);
        }
        // After a restart, the control group replays placements that are older than the node's own.
        let revision = mover::stored_revision(node.store());
        if std::mem::replace(placement_revision, revision) != revision
            && let Some(placement) = mover::stored(node.store(), self.settings.shards)
            && placement.number > self.placement.number
        {
            self.adopt(placement, step);
        }
    }

    fn run_continuation(&mut self, id: u64, continuation: Continuation, step: &mut Step) {
        match continuation {
            Continuation::Download(attempt, nodes) => {
                let control = &self.control.node;
                self.backups.start(step.now, id, attempt, nodes, control.store(), control.host().safeguards).send(step);
            }
            Continuation::Write(_, call) if self.control.lacks_session(&call) => {
                step.reply(Reply::Done { id, output: Err(Rejection::SessionExpired) });
            }
            Continuation::Write(shard, call) => self.gateway.start(id, Target::Shard(shard), call, step),
        }
    }

    fn handle_control_reply(&mut self, reply: Reply, step: &mut Step) {
        let (Reply::Done { id, .. } | Reply::Busy { id } | Reply::NotLeader { id, .. } | Reply::Unknown { id }) = reply;
        if self.control.plan.take_if(|plan| *plan == id).is_some() {
            return;
        }
        if let Some(continuation) = self.control.catching_up.remove(&id) {
            let Reply::Done { .. } = reply else { return step.reply(reply) };
            return self.run_continuation(id, continuation, step);
        }
        if let Some(Origin { node, id }) = self.control.forwarded.remove(&id) {
            let answer = if let Reply::Done { output, .. } = reply { Answer::Done(output) } else { Answer::Busy };
            return step.send(node, Item::Answer { id, answer });
        }
        step.reply(match (reply, self.control.removals.remove(&id)) {
            (Reply::Done { output, .. }, Some(node)) => {
                Reply::Done { id, output: mover::removal_outcome(node, output) }
            }
            (Reply::Done { output: Ok(Response::Status(mut status)), .. }, None) => {
                status.revision = 0;
                status.db_size = self.size();
                Reply::Done { id, output: Ok(Response::Status(status)) }
            }
            (reply, _) => reply,
        });
    }
}

/// The least identifier of the operations that the node submits itself.
const FIRST_OWN_ID: u64 = 1 << 63;
