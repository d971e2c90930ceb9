//! Records the lock commands that each node commits, and checks them against the model `lock-service`.

use crate::paxos_trace::PaxosNode;
use crate::recording::violation;
use proofmark_conform::links::Link;
use proofmark_conform::outcome::{ConformVerdict, Conformance};
use proofmark_conform::steps::REFINES;
use proofmark_impl::Planted;
use proofmark_impl::drive::Observer;
use proofmark_impl::kv::{self, Entry, RaftNode, Store};
use proofmark_impl::locks::service::{Command, Locks, Request};
use proofmark_impl::replicated::SessionCommand;
use proofmark_mapping_services::lock_service::LogJudge;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::sync::atomic::{AtomicU64, Ordering};

/// Records one node from its start to its crash.
pub(crate) struct Recorder {
    /// Takes each line, without a line break.
    sink: Box<dyn Fn(String) + Send + Sync>,
    commit: AtomicU64,
}

/// An index of the log, and what a node has seen there. Lines sort in the order in which they are checked.
#[derive(PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Line(u64, Seen);

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
enum Seen {
    Command(Command),
    /// The hash of the lock service's state after the entry.
    State(u64),
}

/// Checks the lines of all nodes, in any order.
pub(crate) fn check(text: &str) -> Result<Conformance, String> {
    let parse = |line| serde_json::from_str::<Line>(line).map_err(|error| error.to_string());
    let mut lines = text.lines().map(parse).collect::<Result<Vec<_>, _>>()?;
    lines.sort();
    lines.dedup();
    let (mut judge, mut found) = (LogJudge::new(Planted::none()), Conformance::new("", Link::TraceValidation, 1, 0));
    for Line(index, seen) in &lines {
        found.steps += u64::from(matches!(seen, Seen::Command(_)));
        let (property, why) = match seen {
            Seen::Command(command) => (REFINES, judge.take(command).err()),
            Seen::State(state) => {
                (REPLICAS, (*state != hash(judge.locks())).then(|| "a node has another state".to_owned()))
            }
        };
        if let Some(why) = why {
            let mut divergence = violation(property, format_args!("entry {index}: {seen:?}"));
            (divergence.explanation, divergence.events) = (Some(why), found.steps as usize);
            (found.verdict, found.divergence) = (ConformVerdict::Diverged, Some(divergence));
            break;
        }
    }
    found.left_out = BTreeMap::from([("the lock has more parties than the model has clients", judge.undecided)]);
    found.witnessed = judge.witnessed;
    Ok(found)
}

impl Recorder {
    pub(crate) fn new(sink: impl Fn(String) + Send + Sync + 'static) -> Self {
        Self { sink: Box::new(sink), commit: AtomicU64::new(0) }
    }

    /// Records the entries after `known` up to `commit`, and the state after them. Entries that a snapshot has replaced
    /// were recorded by the node that took it.
    fn commit<'a>(&self, known: u64, entries: impl Iterator<Item = Option<&'a Entry>>, commit: u64, store: &Store) {
        for (index, entry) in (known + 1..=commit).zip(entries) {
            if let Some(command) = entry.and_then(lock_command) {
                self.record(index, Seen::Command(command));
            }
        }
        if commit > self.commit.swap(commit, Ordering::Relaxed) {
            self.record(commit, Seen::State(hash(store.locks())));
        }
    }

    fn record(&self, index: u64, seen: Seen) {
        (self.sink)(serde_json::to_string(&Line(index, seen)).expect("a line is plain data"));
    }
}

impl Observer<RaftNode> for Recorder {
    fn started(&self, node: &RaftNode) {
        self.stepped(node);
    }

    fn stepped(&self, node: &RaftNode) {
        let (log, commit) = (node.log().log(), node.log().commit());
        let known = self.commit.load(Ordering::Relaxed).max(log.start());
        self.commit(known, (known + 1..=commit).map(|index| log.get(index)?.command()), commit, node.store());
    }
}

impl Observer<PaxosNode> for Recorder {
    fn started(&self, node: &PaxosNode) {
        self.stepped(node);
    }

    fn stepped(&self, node: &PaxosNode) {
        let log = node.log().log();
        let known = self.commit.load(Ordering::Relaxed).max(log.start());
        self.commit(known, log.after(known).iter().map(|vote| vote.value.command()), log.chosen(), node.store());
    }
}

fn lock_command(entry: &Entry) -> Option<Command> {
    let SessionCommand::Idempotent(command) = entry.command() else { return None };
    let request = |request: &kv::Request| -> Option<Request> {
        if let kv::Request::Lock(request) = request { Some(request.clone()) } else { None }
    };
    match command {
        kv::Command::Lock(command) => Some(command.clone()),
        kv::Command::Client(client) => request(client).map(Command::Client),
        _ => None,
    }
}

/// Hashes the part of the state that snapshots have, which leaves out a planted bug.
fn hash(locks: &Locks) -> u64 {
    BuildHasherDefault::<DefaultHasher>::default().hash_one(postcard::to_vec(locks).expect("it is plain data"))
}

const REPLICAS: &str = "each node has the state that the log leads to";
