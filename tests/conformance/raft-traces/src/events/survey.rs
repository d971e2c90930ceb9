//! Facts about a whole trace that are needed before its first event is checked.

use super::Step;
use crate::names::{Names, term_pairs};
use crate::variables::known;
use proofmark_conform::external_trace::{Event, FileError};
use proofmark_vocabulary::{BitSet, Value};
use std::collections::BTreeSet;

/// The result of the first pass over a trace.
pub(super) struct Survey {
    servers: BTreeSet<Value>,
    term_pairs: BTreeSet<Value>,
    /// The servers that have a `Sync`.
    syncing: BTreeSet<Value>,
    /// The servers that do something which needs a sync before it.
    relying_on_disk: BTreeSet<Value>,
    /// Whether the latest configuration is always in force. Such a program starts with `latest_voters` alone.
    pub(super) at_once: bool,
    /// The variables that no event has had so far.
    missing: Vec<&'static str>,
}

impl Survey {
    pub(super) fn new() -> Self {
        Self {
            servers: BTreeSet::new(),
            term_pairs: BTreeSet::new(),
            syncing: BTreeSet::new(),
            relying_on_disk: BTreeSet::new(),
            at_once: false,
            missing: known().collect(),
        }
    }

    pub(super) fn add(&mut self, event: &Event) -> Result<(), String> {
        let [voters, latest_voters] = ["voters", "latest_voters"].map(|name| event.state.get(name));
        match Step::of(event)? {
            Some(Step::Sync) => insert(&mut self.syncing, &event.node),
            Some(Step::Start) => self.at_once |= voters.is_none() && latest_voters.is_some(),
            _ => {}
        }
        if relies_on_disk(event) {
            insert(&mut self.relying_on_disk, &event.node);
        }
        // A server may have joined and recorded nothing yet.
        let receivers = event.sent.iter().filter_map(|sent| match sent {
            Value::Record(fields) => fields.get("to"),
            _ => None,
        });
        let members = voters.into_iter().chain(latest_voters).flat_map(members);
        members.chain(receivers).chain([&event.node]).for_each(|server| insert(&mut self.servers, server));
        term_pairs(event).for_each(|pair| insert(&mut self.term_pairs, pair));
        self.missing.retain(|variable| !event.state.contains_key(*variable));
        Ok(())
    }

    /// Returns the names of the servers and terms.
    pub(super) fn names(&self) -> Result<Names, FileError> {
        let (servers, most) = (self.servers.len(), BitSet::<1>::CAPACITY);
        if servers > most {
            return Err(FileError::new(format!("the trace has {servers} servers; the limit is {most}")));
        }
        Ok(Names::of(self.servers.clone(), self.term_pairs.clone()))
    }

    /// Returns the servers whose writes are durable only after a `Sync`. If any server records syncs, these include a
    /// server that has never needed one: it may have crashed before its first.
    pub(super) fn syncing(&self) -> impl Iterator<Item = &Value> {
        self.servers.iter().filter(|&server| {
            self.syncing.contains(server) || !self.syncing.is_empty() && !self.relying_on_disk.contains(server)
        })
    }

    /// Returns the variables that no event has.
    pub(super) fn missing(&self) -> Vec<String> {
        self.missing.iter().map(|&variable| variable.to_owned()).collect()
    }
}

/// Returns whether the server of an event leads, grants a vote or acknowledges entries.
fn relies_on_disk(event: &Event) -> bool {
    let leads = matches!(event.state.get("role"), Some(Value::Text(role)) if role.eq_ignore_ascii_case("leader"));
    let is_promise = |message: &Value| {
        let Value::Record(fields) = message else { return false };
        let is_true = |name: &str| matches!(fields.get(name), Some(Value::Boolean(true)));
        let Some(Value::Text(kind)) = fields.get("type") else { return false };
        match kind.as_str() {
            "AppendEntries" | "InstallSnapshot" => true,
            "RequestVoteResponse" => is_true("vote_granted"),
            "AppendEntriesResponse" => is_true("success"),
            _ => false,
        }
    };
    leads || event.sent.iter().any(is_promise)
}

/// Inserts a value, and clones it only if it is new.
fn insert(set: &mut BTreeSet<Value>, value: &Value) {
    if !set.contains(value) {
        set.insert(value.clone());
    }
}

/// Returns the names in a list of voters, which is a list of two lists if the configuration is joint.
fn members(voters: &Value) -> Vec<&Value> {
    match voters {
        Value::List(names) => names.iter().flat_map(members).collect(),
        name => vec![name],
    }
}
