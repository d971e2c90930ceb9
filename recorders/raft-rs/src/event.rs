//! Events and messages as lines of a trace. `docs/reference/traces.md` has the format.

use crate::configuration::voters;
use fnv::FnvHasher;
use protobuf::Message as _;
use raft::eraftpb::{Message, MessageType};
use raft::{Raft, RaftLog, StateRole, Storage};
use serde::Serialize;
use serde_json::{Value, json};
use std::hash::Hasher;

/// An event of a node.
#[derive(Serialize)]
pub(crate) struct Event<'a> {
    pub(crate) node: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) action: Option<&'static str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) state: Option<Shown<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) received: Option<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) sent: Option<[Value; 1]>,
}

/// The fields of an event that are about its node.
#[derive(Serialize)]
#[serde(untagged)]
pub(crate) enum Shown<'a> {
    Node(&'a Variables),
    Machine { last_applied: u64, digest: String },
    Disk { write: u64 },
    Entry { role: &'static str, last_log_index: u64, latest_voters: Value },
}

/// The variables of a node that the rules of Raft are about.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub(crate) struct Variables {
    pub(crate) role: &'static str,
    pub(crate) current_term: u64,
    pub(crate) voted_for: Value,
    pub(crate) commit_index: u64,
    pub(crate) last_log_index: u64,
    pub(crate) last_log_term: u64,
    pub(crate) voters: Value,
    /// The voters of a configuration that was appended.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) latest_voters: Option<Value>,
    /// The terms of the entries, each with the index of its last one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) log: Option<Vec<(u64, u64)>>,
}

impl Event<'_> {
    pub(crate) const fn of(node: u64) -> Self {
        Self { node, action: None, state: None, received: None, sent: None }
    }

    /// Returns the event that a node gives its disk what a ready has.
    pub(crate) fn writes(node: u64, ready: u64) -> Self {
        Self { action: Some("Write"), state: Some(Shown::Disk { write: ready }), ..Self::of(node) }
    }

    pub(crate) fn applies(node: u64, last_applied: u64, digest: String) -> Self {
        Self { state: Some(Shown::Machine { last_applied, digest }), ..Self::of(node) }
    }
}

impl Variables {
    /// Returns the variables of a node.
    pub(crate) fn of<S: Storage>(raft: &Raft<S>) -> Self {
        Self {
            role: match raft.state {
                StateRole::Follower => "follower",
                StateRole::PreCandidate => "pre-candidate",
                StateRole::Candidate => "candidate",
                StateRole::Leader => "leader",
            },
            current_term: raft.term,
            voted_for: if raft.vote == raft::INVALID_ID { "none".into() } else { raft.vote.into() },
            commit_index: raft.raft_log.committed,
            last_log_index: raft.raft_log.last_index(),
            last_log_term: raft.raft_log.last_term(),
            voters: voters(&raft.prs().conf().to_conf_state()),
            latest_voters: None,
            log: None,
        }
    }
}

/// Returns the terms of a log, each with the index of its last entry. Nothing is known of the terms before a snapshot.
pub(crate) fn terms<S: Storage>(log: &RaftLog<S>) -> Option<Vec<(u64, u64)>> {
    let last = log.last_index();
    let mut terms: Vec<(u64, u64)> = Vec::new();
    let mut first = (log.first_index() - 1).max(1);
    while first <= last {
        let term = log.term(first).ok()?;
        let (mut end, mut beyond) = (first, last + 1);
        while end + 1 < beyond {
            let middle = end.midpoint(beyond);
            if log.term(middle).ok()? == term { end = middle } else { beyond = middle }
        }
        terms.push((term, end));
        first = beyond;
    }
    // A damaged log has no such list. Its last entry shows that it is damaged.
    terms.is_sorted_by(|one, next| one.0 < next.0).then_some(terms)
}

/// Returns a message as traces have it.
///
/// Heartbeats are messages of their own, and not `AppendEntries` without entries: they have no `prev_log_index`. What
/// they tell to be committed follows from the node's earlier answers.
pub(crate) fn message(message: &Message) -> Value {
    let kind = message.get_msg_type();
    let mut fields = match kind {
        MessageType::MsgRequestVote => json!({
            "type": "RequestVote",
            "last_log_index": message.index,
            "last_log_term": message.log_term,
            "commit_index": message.commit,
        }),
        MessageType::MsgRequestVoteResponse => json!({
            "type": "RequestVoteResponse",
            "vote_granted": !message.reject,
            "commit_index": message.commit,
        }),
        MessageType::MsgAppend => json!({
            "type": "AppendEntries",
            "prev_log_index": message.index,
            "prev_log_term": message.log_term,
            "entries": message.entries.len(),
            "leader_commit": message.commit,
        }),
        MessageType::MsgAppendResponse => json!({
            "type": "AppendEntriesResponse",
            "success": !message.reject,
            "match_index": message.index,
        }),
        MessageType::MsgSnapshot => json!({
            "type": "InstallSnapshot",
            "last_included_index": message.get_snapshot().get_metadata().index,
            "last_included_term": message.get_snapshot().get_metadata().term,
        }),
        MessageType::MsgRequestPreVote => json!({ "type": "PreVote", "commit_index": message.commit }),
        MessageType::MsgRequestPreVoteResponse => {
            json!({ "type": "PreVoteResponse", "vote_granted": !message.reject, "commit_index": message.commit })
        }
        _ => json!({ "type": format!("{kind:?}").trim_start_matches("Msg") }),
    };
    fields["from"] = message.from.into();
    fields["to"] = message.to.into();
    fields["term"] = message.term.into();
    fields["contents"] = contents(message).into();
    fields
}

/// Returns a hash of the whole message, so that a change on the way is seen, whatever it concerns.
fn contents(message: &Message) -> String {
    let mut hasher = FnvHasher::default();
    // A message that cannot be written cannot be sent either.
    hasher.write(&message.write_to_bytes().unwrap_or_default());
    format!("{:016x}", hasher.finish())
}
