//! The events of one node, from its start to its crash.

mod defects;
mod known;

use crate::faults::Faults;
use crate::message::Message;
use known::Known;
use proofmark_raft_runs::Trace;
use proofmark_raft_runs::sim::lock;
use serde_json::{Value, json};
use std::fmt::Display;
use std::sync::{Arc, Mutex, MutexGuard};

/// Records a node of openraft, from its start to its crash. Make a new one when the node restarts.
///
/// It wraps the storage and the network that you give to `Raft::new`.
#[derive(Clone)]
pub struct Recorder {
    shared: Arc<Mutex<Known>>,
    trace: Trace,
    id: Value,
    faults: Option<Faults>,
    /// Whether each node records its own responses.
    is_separate: bool,
    avoids_defects: bool,
}

/// An entry of the log. Traces count entries from 1, and openraft from 0.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Entry {
    pub(crate) index: u64,
    pub(crate) term: Value,
    /// The voters of the configuration that it has, if it has one.
    pub(crate) voters: Option<Value>,
}

/// A vote, as openraft stores it: the term, the candidate or leader whose term it is, and whether it leads.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Vote {
    pub(crate) term: Value,
    pub(crate) of: Option<Value>,
    pub(crate) leads: bool,
}

/// A part of the storage that openraft reads when it starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Read {
    Vote,
    Log,
    #[cfg(feature = "v0_10")]
    Snapshot,
}

impl Recorder {
    /// Returns a recorder for a node that starts. All nodes run in one process and share the trace.
    pub fn new(trace: &Trace, id: impl Display) -> Self {
        let (shared, trace, id) = (Arc::default(), trace.clone(), name(id));
        Self { shared, trace, id, faults: None, is_separate: false, avoids_defects: false }
    }

    /// Returns a recorder for a node that starts and has a trace of its own, such as [`Trace::append_to`] returns.
    ///
    /// All nodes of the cluster must use this, and must pass the requests that they receive through
    /// [`server`](Self::server).
    pub fn separate(trace: &Trace, id: impl Display) -> Self {
        Self { is_separate: true, ..Self::new(trace, id) }
    }

    /// Lets the network of the node have faults.
    #[must_use]
    pub fn faults(self, faults: &Faults) -> Self {
        Self { faults: Some(faults.clone()), ..self }
    }

    /// Ends the node as a crash does: what it does from now on has no effect, and its tasks wait for ever.
    pub fn crash(&self) {
        self.known().has_crashed = true;
    }

    /// Returns only if the node has not crashed.
    pub(crate) async fn lives(&self) {
        if self.known().has_crashed {
            std::future::pending::<()>().await;
        }
    }

    pub(crate) fn network_faults(&self) -> Option<&Faults> {
        self.faults.as_ref()
    }

    pub(crate) const fn id(&self) -> &Value {
        &self.id
    }

    pub(crate) fn finds_vote(&self, vote: Option<Vote>) {
        self.found(|known| known.vote = vote);
        self.reads(Read::Vote);
    }

    /// The disk has these entries. The first may stand for all before it, which were purged.
    pub(crate) fn finds_log(&self, entries: &[Entry]) {
        self.found(|known| known.replace_log(entries));
        self.reads(Read::Log);
    }

    pub(crate) fn reads(&self, part: Read) {
        self.found(|known| _ = known.read.insert(part));
    }

    pub(crate) fn finds_committed(&self, index: u64) {
        self.found(|known| known.commit = known.commit.max(index));
    }

    /// The state machine contains this entry and all before it, and has this digest.
    ///
    /// Records the start if the node has read the `other` parts too, since it can respond to requests without any
    /// further call of its storage. An empty node cannot, and its start waits: it may get the first configuration.
    pub(crate) fn finds_machine(&self, machine: Option<(Entry, String)>, other: &[Read]) {
        self.found(|known| known.machine = machine);
        let known = self.known();
        let is_complete = other.iter().all(|part| known.read.contains(part)) && !known.is_empty();
        drop(known);
        if is_complete {
            drop(self.started());
        }
    }

    pub(crate) fn has_started(&self) -> bool {
        self.known().has_started
    }

    /// The node gives its disk a vote. Returns the number of the write.
    pub(crate) fn votes(&self, vote: Vote) -> u64 {
        let mut known = self.started();
        let mut state = json!({ "current_term": vote.term });
        match &vote.of {
            Some(node) if *node == self.id => {
                state["role"] = if vote.leads { "leader" } else { "candidate" }.into();
            }
            Some(node) => state["supports"] = node.clone(),
            None => {}
        }
        known.vote = Some(vote);
        known.may_lead = false;
        self.store(&mut known, state)
    }

    /// The node gives its disk entries. Returns the number of the write.
    pub(crate) fn appends(&self, entries: &[Entry]) -> u64 {
        // A node that has heard of no term has not got the entry from anybody: the program has initialised the cluster.
        let is_first = entries.first().is_some_and(|entry| entry.index == 1) && self.known().vote.is_none();
        if is_first {
            self.found(|known| known.voters = entries[0].voters.clone().map(|voters| (1, voters)));
        }
        let mut known = self.started();
        // Each entry is a write of its own, since a crash may keep any prefix of them.
        for entry in entries {
            known.append(entry);
            let mut state = known.end();
            if known.leads(&self.id) {
                state["role"] = "leader".into();
            }
            if let Some(voters) = &entry.voters {
                state["latest_voters"] = voters.clone();
            }
            self.store(&mut known, state);
        }
        known.writes
    }

    /// The node deletes all entries behind an index. openraft does not require a sync of this, so it counts as durable
    /// only with a later write.
    pub(crate) fn truncates(&self, last: u64) {
        let mut known = self.started();
        known.truncate(last);
        let state = known.end();
        self.store(&mut known, state);
    }

    /// The node replaces its state machine by a snapshot, whose last entry this is. Returns the number of the write.
    pub(crate) fn restores(&self, last: Entry) -> u64 {
        let mut known = self.started();
        known.restore(last);
        let mut state = known.end();
        state["commit_index"] = known.commit.into();
        self.store(&mut known, state)
    }

    /// Does a write, and records that the disk has it once the storage answers.
    pub(crate) async fn syncs<T, E>(&self, write: u64, act: impl Future<Output = Result<T, E>>) -> Result<T, E> {
        let done = act.await?;
        self.lives().await;
        self.synced(write);
        Ok(done)
    }

    /// The disk has all writes up to this one.
    pub(crate) fn synced(&self, write: u64) {
        self.write(&json!({ "node": self.id, "action": "Sync", "state": { "write": write } }));
    }

    pub(crate) fn commits(&self, index: u64) {
        let mut known = self.started();
        if index > known.commit {
            known.commit = index;
            self.resumes(&mut known);
            self.write(&json!({ "node": self.id, "state": { "commit_index": index } }));
        }
    }

    /// The state machine has applied all entries up to an index.
    pub(crate) fn applied(&self, index: u64, digest: &str) {
        self.commits(index);
        self.known().applied = index;
        self.write(&json!({ "node": self.id, "state": { "last_applied": index, "digest": digest } }));
    }

    /// The node sends a request.
    pub(crate) fn sends(&self, to: &Value, request: &Message) {
        let mut known = self.started();
        if !request.is_request_vote() {
            self.resumes(&mut known);
        }
        let mut sent = vec![request.between(&self.id, to)];
        sent.extend(self.is_separate.then(|| request.call(&self.id, to)));
        self.write(&json!({ "node": self.id, "sent": sent }));
    }

    /// A response arrives. In a shared trace its sender has not recorded it, so that is done here.
    pub(crate) fn receives(&self, from: &Value, response: &Message) {
        drop(self.started());
        let response = response.between(from, &self.id);
        if !self.is_separate {
            self.write(&json!({ "node": from, "sent": [response] }));
        }
        self.write(&json!({ "node": self.id, "received": response }));
    }

    /// A request arrives.
    pub(crate) async fn is_called(&self, from: &Value, request: &Message) {
        self.lives().await;
        if self.is_separate {
            drop(self.started());
            self.write(&json!({ "node": self.id, "received": request.call(from, &self.id) }));
        }
    }

    /// The node responds to a request.
    pub(crate) async fn responds(&self, to: &Value, response: &Message) {
        self.lives().await;
        if self.is_separate {
            drop(self.started());
            self.write(&json!({ "node": self.id, "sent": [response.between(&self.id, to)] }));
        }
    }

    #[cfg(feature = "v0_10")]
    pub(crate) const fn is_separate(&self) -> bool {
        self.is_separate
    }

    /// Records that a restarted leader leads on. It has done what only a leader does without storing another vote.
    fn resumes(&self, known: &mut Known) {
        if std::mem::take(&mut known.may_lead) {
            self.write(&json!({ "node": self.id, "state": { "role": "leader" } }));
        }
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        // Nobody panics while it is locked.
        lock(&self.shared)
    }

    /// Notes what is on the disk, unless the node has started already.
    fn found(&self, note: impl FnOnce(&mut Known)) {
        let mut known = self.known();
        if !known.has_started {
            note(&mut known);
        }
    }

    /// Records that the node starts, unless that is done.
    fn started(&self) -> MutexGuard<'_, Known> {
        let mut known = self.known();
        if !std::mem::replace(&mut known.has_started, true) {
            self.write(&json!({ "node": self.id, "action": "Start", "state": known.start() }));
            if let Some((last, digest)) = &known.machine {
                self.write(&json!({ "node": self.id, "state": { "last_applied": last.index, "digest": digest } }));
            }
            known.may_lead = known.leads(&self.id);
        }
        known
    }

    fn store(&self, known: &mut Known, mut state: Value) -> u64 {
        known.writes += 1;
        state["write"] = known.writes.into();
        self.write(&json!({ "node": self.id, "action": "Store", "state": state }));
        known.writes
    }

    fn write(&self, event: &Value) {
        self.trace.write(event);
    }
}

/// Returns a name as traces have it: a number, if it is one.
pub(crate) fn name(id: impl Display) -> Value {
    let text = id.to_string();
    text.parse::<i64>().map_or(Value::String(text), Value::from)
}
