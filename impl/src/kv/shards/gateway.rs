//! Forwards the calls of a node's clients to the leaders of their groups, and repeats them until they have an answer.
//!
//! The gateway knows the leader of the latest term that it has heard of. If that node is silent, it asks all replicas.

use super::bundle::{Item, Lead, Step, Target};
use super::placement::Placement;
use super::rivals::{Next, Rivals};
use super::{Answer, Bug, ShardId, is_local, route};
use crate::kv::{self, Call, Rejection, Request, watches};
use crate::replicated::Response;
use proofmark_core::{NodeId, Time};
use std::collections::BTreeMap;
use std::mem::discriminant;
use std::sync::Arc;
use std::time::Duration;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Gateway {
    /// The calls without an answer, by their operations.
    ///
    /// Invariant: with those that wait for rivals, there are at most `MOST_CALLS`.
    calls: BTreeMap<u64, Pending>,
    rivals: Rivals,
    /// The leader of each group. In term 0, it is a guess.
    ///
    /// Invariant: it has only shards that exist.
    leaders: BTreeMap<Target, Lead>,
    /// The shards whose leaders have sent nothing since they were sent a message, with the tick of that message.
    ///
    /// Invariant: it has only shards that exist, and no future tick.
    silent: BTreeMap<ShardId, u64>,
}

/// A call without an answer. It has been sent, so it may have taken effect.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Pending {
    target: Target,
    call: Call,
    /// Whether the client's request is a transaction over several shards. `call` may be its substitute.
    spans_shards: bool,
    is_repeated: bool,
    repeat_at: Time,
    deadline: Time,
}

impl Gateway {
    pub(super) fn len(&self) -> usize {
        self.calls.len() + self.rivals.waiting()
    }

    /// Uses the preferred leaders as a guess for the shards whose leaders are unknown.
    pub(super) fn guess_leaders(&mut self, preferred: &[NodeId]) {
        for (shard, &node) in (0..).map(ShardId).zip(preferred) {
            self.leaders.entry(Target::Shard(shard)).or_insert(Lead { term: 0, node });
        }
    }

    pub(super) fn start(&mut self, id: u64, target: Target, call: Call, step: &mut Step) {
        if self.len() >= tuned!(GatewayCalls, MOST_CALLS) {
            step.reply(Response::Busy { id });
        } else if matches!(*call.request, Request::Txn(_)) && !is_local(&call.request, step.settings.shards) {
            let next = self.rivals.admit(id, call, step);
            self.proceed(next, step);
        } else {
            self.forward(id, target, call, false, step);
        }
    }

    /// Takes the next steps of transactions over several shards.
    fn proceed(&mut self, steps: impl IntoIterator<Item = Next>, step: &mut Step) {
        for next in steps {
            match next {
                Next::Forward(id, call) => {
                    let target = Target::Shard(route(&call.request, step.settings.shards));
                    self.forward(id, target, call, true, step);
                }
                Next::Read(target, item) => self.send(target, item, step),
            }
        }
    }

    fn forward(&mut self, id: u64, target: Target, call: Call, spans_shards: bool, step: &mut Step) {
        let repeat_at = step.now + retransmission_delay(&call);
        let deadline = step.now + tuned!(GatewayTimeout, TIMEOUT);
        self.send(target, forwarded(target, id, &call), step);
        self.calls.insert(id, Pending { target, call, spans_shards, is_repeated: false, repeat_at, deadline });
    }

    /// Answers the client of a call.
    fn end(&mut self, id: u64, mut reply: Response<kv::Outcome>, step: &mut Step) {
        if let Some(Pending { call, spans_shards: true, .. }) = self.calls.remove(&id) {
            // A substitute is answered with the revision of one shard.
            if let Response::Done { output: Ok(kv::Response::Txn(txn)), .. } = &mut reply {
                txn.revision = 0;
            }
            let reads = self.rivals.end(id, &call, step.settings.shards);
            self.proceed(reads, step);
        }
        step.reply(reply);
    }

    /// Sends a message to the leader of a group.
    pub(super) fn send(&mut self, target: Target, item: Item, step: &mut Step) {
        if let Target::Shard(shard) = target {
            self.silent.entry(shard).or_insert(step.ticks);
        }
        if let Some(leader) = self.leaders.get(&target) {
            step.send(leader.node, item);
        }
    }

    /// Handles a leader's answer to a call.
    ///
    /// A refusal is about one copy of the call, and another copy may have taken effect. So the client of a write gets
    /// only a result, or *unknown*.
    pub(super) fn handle_answer(&mut self, from: NodeId, id: u64, answer: Answer, step: &mut Step) {
        let Some(pending) = self.calls.get_mut(&id) else {
            let next = self.rivals.handle_answer(id, &answer, step);
            return self.proceed(next, step);
        };
        let mut is_in_doubt = pending.call.request.writes();
        mutate!(step.settings, RefusesAfterSend => is_in_doubt = false);
        let reply = match answer {
            Answer::Done(Err(Rejection::SessionExpired)) if is_in_doubt && pending.is_repeated => {
                Some(Response::Unknown { id })
            }
            Answer::Done(output) => Some(Response::Done { id, output }),
            Answer::Busy | Answer::Pinned { .. } if is_in_doubt => None,
            Answer::Busy | Answer::Pinned { .. } => Some(Response::Busy { id }),
        };
        pending.repeat_at = step.now;
        let target = pending.target;
        self.note_heard_from(target, from);
        if let Some(reply) = reply {
            self.end(id, reply, step);
        }
    }

    /// Returns the number of pending requests of the same kind as this one.
    pub(super) fn count_like(&self, request: &Request) -> usize {
        self.calls.values().filter(|pending| discriminant(&*pending.call.request) == discriminant(request)).count()
    }

    /// Forgets and returns a pending request for a backup or a scan, which the node answers from the pinned clones.
    pub(super) fn end_pinning(&mut self, id: u64) -> Option<Arc<Request>> {
        let pins = matches!(*self.calls.get(&id)?.call.request, Request::Snapshot | Request::Scan(_));
        if pins { self.calls.remove(&id).map(|pending| pending.call.request) } else { None }
    }

    /// Learns of a group's leader from a node. If that leader is new, it gets the group's calls.
    pub(super) fn learn_leader(&mut self, target: Target, leader: Lead, from: NodeId, step: &mut Step) {
        if self.leaders.get(&target).is_none_or(|known| known.term < leader.term) {
            self.leaders.insert(target, leader);
            self.retransmit(|pending| pending.target == target, step);
        } else if self.leaders[&target] == leader {
            self.note_heard_from(target, from);
        }
    }

    /// Times out or retransmits the calls that are due, and looks for the leaders of silent shards.
    pub(super) fn tick(&mut self, placement: &Placement, step: &mut Step) {
        let now = step.now;
        let overdue: Vec<_> =
            self.calls.iter().filter(|(_, pending)| pending.deadline <= now).map(|(id, _)| *id).collect();
        for id in overdue {
            let mut reply = Response::Unknown { id };
            mutate!(step.settings, RefusesAfterSend => reply = Response::Busy { id });
            self.end(id, reply, step);
        }
        let overdue = self.rivals.tick(step);
        self.proceed(overdue, step);
        self.retransmit(|pending| pending.repeat_at <= now, step);
        let ticks = step.ticks;
        let most = step.settings.ticks(TIMEOUT);
        self.silent.retain(|_, since| ticks - *since <= most);
        for (&shard, _) in self.silent.iter().filter(|(_, since)| ticks - **since >= SILENT_TICKS) {
            step.find_leader(shard, placement);
        }
    }

    pub(super) fn check_invariants(&self, step: &Step) {
        let end = ShardId(step.settings.shards);
        assert!(self.len() <= MOST_CALLS, "the gateway has too many calls");
        self.rivals.check_invariants(|id| self.calls.contains_key(&id));
        assert!(self.leaders.keys().next_back() < Some(&Target::Shard(end)), "an unknown shard has a leader");
        if let Some((shard, since)) = self.silent.last_key_value() {
            assert!(*shard < end, "the gateway waits for an unknown shard");
            assert!(*since <= step.ticks, "a shard is silent since a future tick");
        }
    }

    fn note_heard_from(&mut self, target: Target, from: NodeId) {
        if let Target::Shard(shard) = target
            && self.leaders.get(&target).is_some_and(|leader| leader.node == from)
        {
            self.silent.remove(&shard);
        }
    }

    fn retransmit(&mut self, is_due: impl Fn(&Pending) -> bool, step: &mut Step) {
        let mut calls = std::mem::take(&mut self.calls);
        for (&id, pending) in calls.iter_mut().filter(|(_, pending)| is_due(pending)) {
            pending.is_repeated = true;
            pending.repeat_at = step.now + retransmission_delay(&pending.call);
            mutate!(step.settings, ForwardsWithNewNumber => pending.call.session.iter_mut().for_each(|id| id.1 += 1));
            self.send(pending.target, forwarded(pending.target, id, &pending.call), step);
        }
        self.calls = calls;
    }
}

/// Returns the message for a call. The leaders pin their shards for a scan exactly as for a backup.
fn forwarded(to: Target, id: u64, call: &Call) -> Item {
    let call = if matches!(*call.request, Request::Scan(_)) { Request::Snapshot.into() } else { call.clone() };
    Item::Forward { to, id, call }
}

/// Returns the time after which a call is repeated. A leader holds a watch back on purpose.
fn retransmission_delay(call: &Call) -> Duration {
    match *call.request {
        Request::Watch(_) | Request::WatchWithPrevious(_) => REPEAT + watches::WAIT,
        _ => tuned!(GatewayRepeat, REPEAT),
    }
}

/// The number of calls without an answer at which more are refused as busy.
const MOST_CALLS: usize = 16_384;
const REPEAT: Duration = Duration::from_millis(500);
/// The time after which the outcome of a call is unknown.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The number of ticks without a message from a shard's leader after which its replicas are asked.
const SILENT_TICKS: u64 = 2;
