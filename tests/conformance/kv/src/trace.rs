//! Records the Raft events of a node in the format of `docs/reference/traces.md`, and checks them against `raft-rules`.
//!
//! All nodes append to one trace, and record a message before it leaves. So the lines are in causal order, and messages
//! that the rules ignore can be left out.

use crate::recording::TRACE_FILE;
use proofmark_conform::external_trace::{Input, TraceResult, Traces};
use proofmark_conform::links::Link;
use proofmark_conform::outcome::Conformance;
use proofmark_core::NodeId;
use proofmark_impl::drive::Observer;
use proofmark_impl::kv::{Entry, RaftNode};
use proofmark_impl::raft::{Message, Raft, Role};
use proofmark_mapping_raft_traces::RaftTraces;
use std::fmt::Display;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// Records one node from its start to its crash.
pub(crate) struct Recorder {
    id: NodeId,
    /// Takes each line, without a line break.
    sink: Box<dyn Fn(String) + Send + Sync>,
    last: Mutex<Last>,
}

/// The state after the last step, and the input of the next.
#[derive(Default)]
struct Last {
    variables: String,
    commit: u64,
    /// The index of the latest membership.
    membership: u64,
    /// The term, if the node leads it.
    leads: Option<u64>,
    /// The field `received` with a comma, or nothing.
    received: String,
}

/// Checks a trace.
pub(crate) fn check(text: &str) -> Result<Conformance, String> {
    if text.is_empty() {
        return Ok(Conformance::new("", Link::TraceValidation, 1, 0));
    }
    let TraceResult { mut found, is_at_start, .. } =
        RaftTraces.judge(&[Input::text(TRACE_FILE, text)]).map_err(|error| error.to_string())?;
    // The variable that a faulty recovery gets wrong depends on the moment of the crash.
    if is_at_start && let Some(divergence) = &mut found.divergence {
        RECOVERY.clone_into(&mut divergence.evidence);
    }
    found.witnessed.insert("InstallSnapshot", text.matches(r#""received":{"type":"InstallSnapshot""#).count() as u64);
    Ok(found)
}

impl Recorder {
    pub(crate) fn new(id: NodeId, sink: impl Fn(String) + Send + Sync + 'static) -> Self {
        Self { id, sink: Box::new(sink), last: Mutex::default() }
    }

    fn last(&self) -> MutexGuard<'_, Last> {
        self.last.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn record(&self, fields: &str, state: impl Display) {
        (self.sink)(format!(r#"{{"node":{},{fields}"state":{{{state}}}}}"#, self.id));
    }
}

impl Observer<RaftNode> for Recorder {
    fn started(&self, node: &RaftNode) {
        self.record(r#""action":"Start","#, variables(node.log()) + &digest(node));
        // Without any sync in its trace, all writes of a node would count as durable.
        self.writing(0);
        self.synced(0);
    }

    fn receiving(&self, from: NodeId, message: &Message<Entry>) {
        if let Some(message) = describe(from, self.id, message) {
            self.last().received = format!(r#""received":{message},"#);
        }
    }

    fn stepped(&self, node: &RaftNode) {
        let (raft, mut last) = (node.log(), self.last());
        let (variables, commit, membership) = (variables(raft), raft.commit(), raft.log().membership().0);
        let leads = matches!(raft.role(), Role::Leader(_)).then_some(raft.term());
        // In one step, a leader can commit, change the members, append and step down. The rules need that order.
        if last.leads == Some(raft.term()) && (membership != last.membership || leads.is_none()) {
            self.record(&std::mem::take(&mut last.received), format_args!(r#""commit_index":{commit}"#));
            if membership != last.membership {
                self.record("", format_args!(r#""last_log_index":{membership}{}"#, voters(raft)));
            }
        }
        if variables != last.variables || !last.received.is_empty() {
            let digest = if commit == last.commit { String::new() } else { digest(node) };
            self.record(&last.received, format_args!("{variables}{digest}"));
        }
        *last = Last { variables, commit, membership, leads, received: String::new() };
    }

    fn writing(&self, write: u64) {
        self.record(r#""action":"Write","#, format_args!(r#""write":{write}"#));
    }

    fn synced(&self, write: u64) {
        self.record(r#""action":"Sync","#, format_args!(r#""write":{write}"#));
    }

    fn sending(&self, to: NodeId, message: &Message<Entry>) {
        if let Some(message) = describe(self.id, to, message) {
            (self.sink)(format!(r#"{{"node":{},"sent":[{message}]}}"#, self.id));
        }
    }
}

fn variables(raft: &Raft<Entry>) -> String {
    let role = match raft.role() {
        Role::Follower => "follower",
        Role::PreCandidate(_) => "pre-candidate",
        Role::Candidate(_) => "candidate",
        Role::Leader(_) => "leader",
    };
    let vote = raft.voted_for().map_or_else(|| r#""none""#.to_owned(), |id| id.to_string());
    let (term, commit, last, last_term) = (raft.term(), raft.commit(), raft.log().last(), raft.log().last_term());
    let voters = voters(raft);
    let log = format_args!(r#""commit_index":{commit},"last_log_index":{last},"last_log_term":{last_term}"#);
    format!(r#""role":"{role}","current_term":{term},"voted_for":{vote},{log}{voters}"#)
}

/// Returns a comma and the field `latest_voters`, or nothing.
fn voters(raft: &Raft<Entry>) -> String {
    let numbers = |ids: &[NodeId]| ids.iter().map(|id| id.0).collect::<Vec<_>>();
    match (raft.members().voters(), raft.members().outgoing()) {
        // No entry has the first voters, so a node that joins knows none until it gets a later membership.
        ([], _) if raft.log().last() > 0 => String::new(),
        (voters, []) => format!(r#","latest_voters":{:?}"#, numbers(voters)),
        (voters, outgoing) => format!(r#","latest_voters":{:?}"#, [voters, outgoing].map(numbers)),
    }
}

/// Returns the fields by which the stores of all nodes are compared. A node applies entries as soon as it commits them.
fn digest(node: &RaftNode) -> String {
    let digest = BuildHasherDefault::<DefaultHasher>::new().hash_one(node.store());
    format!(r#","last_applied":{},"digest":"{digest:x}""#, node.log().commit())
}

fn describe(from: NodeId, to: NodeId, message: &Message<Entry>) -> Option<String> {
    let (kind, term, fields) = match message {
        Message::RequestVote { term, last, last_term, .. } => {
            ("RequestVote", term, format!(r#""last_log_index":{last},"last_log_term":{last_term}"#))
        }
        Message::RequestVoteResponse { term, granted } => {
            ("RequestVoteResponse", term, format!(r#""vote_granted":{granted}"#))
        }
        Message::AppendEntries { term, previous, previous_term, entries, commit, .. } => {
            let previous = format_args!(r#""prev_log_index":{previous},"prev_log_term":{previous_term}"#);
            ("AppendEntries", term, format!(r#"{previous},"entries":{},"leader_commit":{commit}"#, entries.len()))
        }
        Message::Match { term, index, .. } => {
            ("AppendEntriesResponse", term, format!(r#""success":true,"match_index":{index}"#))
        }
        Message::Mismatch { term, .. } => ("AppendEntriesResponse", term, r#""success":false"#.to_owned()),
        Message::InstallSnapshot { term, index, last_term, .. } => {
            ("InstallSnapshot", term, format!(r#""last_included_index":{index},"last_included_term":{last_term}"#))
        }
        _ => return None,
    };
    Some(format!(r#"{{"type":"{kind}","from":{from},"to":{to},"term":{term},{fields}}}"#))
}

/// The evidence of a divergence at a restart.
pub(crate) const RECOVERY: &str = "recovery returns what was synced";

/// The actions and messages without which trace validation is vacuous.
pub(crate) const KINDS: &[&str] = &[
    "Timeout",
    "Vote",
    "CountVote",
    "BecomeLeader",
    "Append",
    "ChangeConfiguration",
    "Accept",
    "CountMatch",
    "AdvanceCommit",
    "LearnCommit",
    "InstallSnapshot",
];
