//! Drives three nodes of raft-rs with the model. Each delivery hands over the real message that another node has sent.
//!
//! After each step it compares the new messages, and each node's term, vote, log, role and leader. A message that is
//! sent again is not new, so the test does not notice if a node repeats one, or fails to.

use super::model::{Bound, Elections, Persistent, Role, Rpc, State};
use super::node::{Node, SaveHardState};
use proofmark_testing::driver::{Driver, Result};
use proofmark_testing::stateright::actor::{ActorModelAction as Action, Envelope, Id};
use raft::eraftpb::{Message, MessageType};
use raft::{INVALID_ID, StateRole};
use std::collections::{BTreeMap, BTreeSet};

pub(super) struct Cluster {
    nodes: Vec<Node>,
    /// Every real message so far, by its form in the model. The model decides which of them can still arrive.
    sent: BTreeMap<Envelope<Rpc>, Message>,
}

pub(super) fn driver(bound: Bound, save: SaveHardState) -> Driver<Elections, Cluster> {
    proofmark_testing::drive!(bound.model())
        .create(move |initial| {
            let mut nodes = Vec::new();
            for (id, server) in (1..).zip(&initial.actor_states) {
                nodes.push(Node::new(id, server.persistent.current_term, &server.persistent.log, save)?);
            }
            Ok(Cluster { nodes, sent: BTreeMap::new() })
        })
        .perform(|Cluster { nodes, sent }, action, step| {
            match *action {
                Action::Deliver { src, dst, msg } => {
                    nodes[usize::from(dst)].receive(sent[&Envelope { src, dst, msg }].clone())?;
                }
                Action::Timeout(id, _) => nodes[usize::from(id)].time_out(),
                Action::Crash(id) => nodes[usize::from(id)].crash(),
                Action::Recover(id) => nodes[usize::from(id)].start()?,
                Action::Drop(_) | Action::SelectRandom { .. } => unreachable!("the model has no such action"),
            }

            let mut new = BTreeSet::new();
            for node in nodes {
                for message in node.handle_ready()? {
                    let Some(envelope) = envelope(&message)? else { continue };
                    if sent.insert(envelope, message).is_none() {
                        new.insert(envelope);
                    }
                }
            }
            step.returns(new, |model| &in_flight(model.after) - &in_flight(model.before))
        })
        .agree(|cluster, model| {
            for (index, name) in ["server 0", "server 1", "server 2"].into_iter().enumerate() {
                model.equals(name, view_of_node(&cluster.nodes[index])?, |state| view_of_server(state, index))?;
            }
            Ok(())
        })
        .try_ignored(|action| matches!(action, Action::Deliver { .. }))
}

/// The compared state of a running server.
#[derive(Debug, PartialEq)]
struct View {
    persistent: Persistent,
    role: Role,
    leader: Option<Id>,
}

fn view_of_server(state: &State, index: usize) -> Option<View> {
    if state.crashed[index] {
        return None;
    }
    let server = &state.actor_states[index];
    Some(View { persistent: server.persistent.clone(), role: server.role, leader: server.leader })
}

fn view_of_node(node: &Node) -> Result<Option<View>> {
    let Some(raft::RawNode { raft, .. }) = &node.raw else { return Ok(None) };
    let role = match raft.state {
        StateRole::Follower => Role::Follower,
        StateRole::Candidate => Role::Candidate,
        StateRole::Leader => Role::Leader,
        StateRole::PreCandidate => return Err("the model has no pre-votes".into()),
    };
    let log = (1..=raft.raft_log.last_index()).map(|index| raft.raft_log.term(index)).collect::<raft::Result<_>>()?;
    let persistent = Persistent { current_term: raft.term, voted_for: server(raft.vote), log };
    Ok(Some(View { persistent, role, leader: server(raft.leader_id) }))
}

/// Returns the model's form of a message; `None` for an answer to `AppendEntries`, which the model omits.
fn envelope(message: &Message) -> Result<Option<Envelope<Rpc>>> {
    let Message { term, log_term, from, to, .. } = *message;
    let index = message.index as usize;
    let msg = match message.msg_type {
        MessageType::MsgRequestVote => Rpc::RequestVote { term, last_log_index: index, last_log_term: log_term },
        MessageType::MsgRequestVoteResponse => Rpc::Vote { term, granted: !message.reject },
        MessageType::MsgAppend => Rpc::AppendEntries { term, prev_log_index: index, prev_log_term: log_term },
        MessageType::MsgAppendResponse => return Ok(None),
        other => return Err(format!("the model has no {other:?}").into()),
    };
    Ok(Some(Envelope { src: server(from).ok_or("no sender")?, dst: server(to).ok_or("no receiver")?, msg }))
}

fn in_flight(state: &State) -> BTreeSet<Envelope<Rpc>> {
    state.network.iter_deliverable().map(|envelope| envelope.to_cloned_msg()).collect()
}

/// Converts an ID of raft-rs, which counts from 1, to one of Stateright, which counts from 0.
fn server(id: u64) -> Option<Id> {
    if id == INVALID_ID { None } else { Some(Id::from(id as usize - 1)) }
}
