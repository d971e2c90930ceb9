//! The field `raft` of a recorder. It owns the node, and records how the node's state changes.

use crate::configuration::after;
use crate::event::{Event, Shown, Variables, message, terms};
use crate::trace::NodeTrace;
use raft::eraftpb::{Message, MessageType};
use raft::raw_node::is_local_msg;
use raft::{INVALID_ID, Raft, RawNode, Result, Storage};
use serde_json::Value;
use std::collections::BTreeMap;
use std::ops::{Deref, DerefMut};

/// The type of [`Recorder::raft`](crate::Recorder::raft). It dereferences to [`Raft`], also mutably.
///
/// A change through it is recorded before the next call of the recorder. If a server may make that change without a
/// message, such as stepping down or a sole voter's `become_leader`, it is checked like any other. Otherwise the
/// trace has a gap, and its verdict is *incomplete*.
pub struct RecordedRaft<S: Storage> {
    // Users never get `&mut RawNode`, whose `ready` would bypass the trace.
    node: RawNode<S>,
    trace: NodeTrace,
    /// The variables of the latest event.
    shown: Variables,
    /// Set while changes through `deref_mut` are not recorded yet: what the node had received before them.
    before_borrow: Option<Received>,
}

/// The effects of received messages that [`Variables`] do not show.
struct Received {
    /// `match_index` of each other member.
    matched: BTreeMap<u64, u64>,
    /// Number of votes that other members have granted.
    votes: usize,
    /// Number of acknowledgements that wait for the next `Ready`.
    acknowledgements: usize,
}

impl<S: Storage> RecordedRaft<S> {
    /// See [`Raft::step`]. Records that the message was received.
    ///
    /// # Errors
    /// Those of [`Raft::step`].
    pub fn step(&mut self, received: Message) -> Result<()> {
        self.receive(received, |node, received| node.raft.step(received))
    }

    /// Records that a node starts or restarts.
    pub(crate) fn start(node: RawNode<S>, trace: NodeTrace) -> Self {
        let shown = Variables::of(&node.raft);
        let started = Variables { log: terms(&node.raft.raft_log), ..shown.clone() };
        trace.write(&Event { action: Some("Start"), state: Some(Shown::Node(&started)), ..Event::of(trace.id()) });
        Self { node, trace, shown, before_borrow: None }
    }

    pub(crate) const fn node(&self) -> &RawNode<S> {
        &self.node
    }

    /// Returns the node for a call that changes no variable of the trace.
    pub(crate) const fn unrecorded(&mut self) -> &mut RawNode<S> {
        &mut self.node
    }

    pub(crate) const fn trace(&self) -> &NodeTrace {
        &self.trace
    }

    /// Calls the node, and records what changes.
    pub(crate) fn call<R>(&mut self, call: impl FnOnce(&mut RawNode<S>) -> R) -> R {
        self.catch_up();
        let result = call(&mut self.node);
        self.record(None);
        result
    }

    /// Gives the node a message, and records it with what changes.
    pub(crate) fn receive(
        &mut self,
        received: Message,
        step: impl FnOnce(&mut RawNode<S>, Message) -> Result<()>,
    ) -> Result<()> {
        self.catch_up();
        let as_recorded = (!is_made_locally(&received, self.trace.id())).then(|| message(&received));
        let result = step(&mut self.node, received);
        self.record(as_recorded);
        result
    }

    /// Records what was changed through `deref_mut`.
    fn catch_up(&mut self) {
        let Some(before) = self.before_borrow.take() else { return };
        let raft = &self.node.raft;
        if Received::of(raft).exceeds(&before) || !needs_no_message(&self.shown, raft) {
            self.trace.write(&Event { action: Some("Gap"), ..Event::of(self.trace.id()) });
        }
        self.record(None);
    }

    /// Records what a call has changed.
    fn record(&mut self, received: Option<Value>) {
        let raft = &self.node.raft;
        let mut now = Variables::of(raft);
        if now.role == "leader" && now.last_log_index > self.shown.last_log_index {
            let known = self.shown.last_log_index;
            for entry in raft.raft_log.unstable_entries().iter().filter(|entry| entry.index > known) {
                let Some(latest_voters) = after(raft.prs(), entry) else { continue };
                if entry.index == now.last_log_index {
                    now.latest_voters = Some(latest_voters);
                    continue;
                }
                // An event shows one configuration, at the end of the log.
                let state = Shown::Entry { role: now.role, last_log_index: entry.index, latest_voters };
                self.trace.write(&Event { state: Some(state), ..Event::of(self.trace.id()) });
            }
        }
        if received.is_some() || now != self.shown {
            let state = Some(Shown::Node(&now));
            self.trace.write(&Event { state, received, ..Event::of(self.trace.id()) });
        }
        self.shown = Variables { latest_voters: None, ..now };
    }
}

impl<S: Storage> Deref for RecordedRaft<S> {
    type Target = Raft<S>;

    fn deref(&self) -> &Raft<S> {
        &self.node.raft
    }
}

impl<S: Storage> DerefMut for RecordedRaft<S> {
    fn deref_mut(&mut self) -> &mut Raft<S> {
        self.before_borrow.get_or_insert_with(|| Received::of(&self.node.raft));
        &mut self.node.raft
    }
}

impl Received {
    fn of<S: Storage>(raft: &Raft<S>) -> Self {
        let others = raft.prs().iter().filter(|(id, _)| **id != raft.id);
        let is_acknowledgement = |sent: &&Message| sent.get_msg_type() == MessageType::MsgAppendResponse;
        Self {
            matched: others.map(|(id, progress)| (*id, progress.matched)).collect(),
            votes: raft.prs().votes().iter().filter(|(id, granted)| **id != raft.id && **granted).count(),
            acknowledgements: raft.msgs.iter().filter(is_acknowledgement).count(),
        }
    }

    /// Returns whether the node must have received a message since `before`.
    fn exceeds(&self, before: &Self) -> bool {
        self.matched.iter().any(|(id, matched)| matched > before.matched.get(id).unwrap_or(&0))
            || self.votes > before.votes
            || self.acknowledgements > before.acknowledgements
    }
}

/// Returns whether a server can get from the variables `before` to its present ones without receiving a message.
fn needs_no_message<S: Storage>(before: &Variables, raft: &Raft<S>) -> bool {
    let now = Variables::of(raft);
    let has_same_vote = (now.current_term, &now.voted_for) == (before.current_term, &before.voted_for);
    let is_next_term = now.current_term == before.current_term + 1;
    let has_stood = is_next_term && raft.vote == raft.id && raft.promotable() && before.role != "leader";
    let is_sole_voter = raft.promotable() && raft.prs().is_singleton();
    let is_role_explained = match now.role {
        role if role == before.role && has_same_vote => true,
        "candidate" => has_stood,
        "leader" => is_sole_voter && (has_stood || has_same_vote && before.role == "candidate"),
        _ => has_same_vote,
    };
    let has_same_log = (now.last_log_index, now.last_log_term) == (before.last_log_index, before.last_log_term);
    let has_appended = now.role == "leader" && now.last_log_index > before.last_log_index;
    // A leader commits what its quorum has acknowledged earlier. The check compares that with the trace.
    let has_committed = now.role == "leader" && now.commit_index > before.commit_index;
    is_role_explained && (has_same_log || has_appended) && (now.commit_index == before.commit_index || has_committed)
}

/// Returns whether a message is a request of the node's own program, which no node has sent.
fn is_made_locally(message: &Message, id: u64) -> bool {
    match message.get_msg_type() {
        MessageType::MsgPropose | MessageType::MsgReadIndex | MessageType::MsgTransferLeader => {
            message.to == INVALID_ID || [INVALID_ID, id].contains(&message.from)
        }
        kind => is_local_msg(kind),
    }
}
