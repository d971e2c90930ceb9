//! Checks the client histories of any [`ReplicatedLog`]: the replies that each server gives to its application in a
//! simulated run. Also compares the log's checkpoints with its full log.
//!
//! This crate is internal to proofmark: do not depend on it directly.

#![forbid(unsafe_code)]

mod checkpoints;

pub use checkpoints::{Inspect, checkpoint, compare_disks};

use proofmark_conform::steps::{Event, FAULT_FREE_PERIOD, Run};
use proofmark_core::NodeId;
use proofmark_protocols::replicated::{ReplicatedLog, Reply, Request};
use std::collections::{BTreeMap, BTreeSet};

/// The properties that [`judge`] checks.
pub const PROPERTIES: &[&str] =
    &[AGREE, ONLY_REQUESTED_COMMANDS, IN_ORDER, RESTORES, READS_ALL, RECOVERS, READS_ANSWERED];
/// State machine safety.
pub const AGREE: &str = "all servers commit the same entries";
const ONLY_REQUESTED_COMMANDS: &str = "a committed command was requested";
/// The property that a server reports committed entries in order, without gaps or repetitions.
pub const IN_ORDER: &str = "a server reports each entry once, in order";
/// The integrity of snapshots, which clients make with [`snapshot`].
pub const RESTORES: &str = "a snapshot matches the entries that it replaces";
/// Linearizability of reads.
pub const READS_ALL: &str = "a read reflects all earlier commits";
/// Liveness of elections and replication.
pub const RECOVERS: &str = "a leader is elected and commits its log after faults cease";
const READS_ANSWERED: &str = "every read is answered or refused after faults cease";

/// Checks the properties of a run. `has_recovered` gets all servers at the end of the run, and returns whether one of
/// them leads and all members have committed its log.
///
/// # Errors
/// The name of the violated property, and the reason.
pub fn judge<L: ReplicatedLog<u8>>(
    run: &Run<L>,
    has_recovered: fn(&[&L]) -> bool,
) -> Result<(), (&'static str, String)> {
    let mut history = History { servers: vec![Application::default(); run.nodes().len()], ..History::default() };
    for step in run.steps() {
        let node = step.event.node();
        match &step.event {
            Event::Request(_, Request::Propose(commands)) => history.requested.extend(commands),
            Event::Request(_, Request::Read(reads)) => history.begin_reads(node, reads),
            Event::Restart(_) => history.servers[node.index()] = Application::default(),
            _ => {}
        }

        for reply in &step.replies {
            match reply {
                Reply::Restored { index, snapshot } => history.restore(node, *index, snapshot)?,
                Reply::Committed { first, commands } => history.commit(node, *first, commands)?,
                Reply::Readable(reads) => history.answer_reads(node, reads)?,
                Reply::ReadRefused { reads, .. } | Reply::ReadsBusy(reads) => {
                    history.servers[node.index()].end_reads(reads);
                }
                Reply::NotLeader { .. } | Reply::Busy(_) => {}
            }
        }
    }

    let servers: Vec<_> = run.nodes().iter().filter_map(|node| node.core()).collect();
    if servers.len() < run.nodes().len() || !has_recovered(&servers) {
        let states: Vec<_> = run.nodes().iter().map(|node| format!("{:?}", node.core())).collect();
        return Err((
            RECOVERS,
            format!("after {} s without faults: {}", FAULT_FREE_PERIOD.as_secs(), states.join("; ")),
        ));
    }
    history.check_end()
}

/// The requests and replies of all servers so far.
#[derive(Default)]
struct History {
    requested: BTreeSet<u8>,
    /// The commands that any server has reported, by their index.
    committed: BTreeMap<u64, Option<u8>>,
    /// The greatest index of a snapshot that a server has restored. This can exceed the last reported index for a
    /// while, since a server may commit and compact entries, and crash before it reports them.
    restored: u64,
    /// The server and the ID of each read so far. A repeated ID is not a new read, since its answer may be that of the
    /// earlier one.
    asked: BTreeSet<(NodeId, u64)>,
    servers: Vec<Application>,
}

/// The state of one server's application since its last start.
#[derive(Clone, Default)]
struct Application {
    /// The index of the last entry that its server has reported.
    last: u64,
    reads: Vec<PendingRead>,
}

/// A read that has no answer yet.
#[derive(Clone, Copy)]
struct PendingRead {
    id: u64,
    /// The last index that any server had reported when the read began.
    committed: u64,
}

impl Application {
    /// Removes the reads that a reply has answered or refused. Returns the index that their result must reflect.
    fn end_reads(&mut self, ids: &[u64]) -> u64 {
        let mut required = 0;
        for &id in ids {
            if let Some(position) = self.reads.iter().position(|read| read.id == id) {
                required = required.max(self.reads.remove(position).committed);
            }
        }
        required
    }
}

/// Returns the snapshot of the entries up to an index. Each part has one byte.
pub fn snapshot(index: u64, parts: usize) -> Vec<u8> {
    vec![index as u8; parts]
}

impl History {
    /// Returns the index of the last entry that any server has reported.
    fn last_committed(&self) -> u64 {
        self.committed.last_key_value().map_or(0, |(&index, _)| index)
    }

    fn begin_reads(&mut self, node: NodeId, reads: &[u64]) {
        let committed = self.last_committed();
        for &read in reads {
            if self.asked.insert((node, read)) {
                self.servers[node.index()].reads.push(PendingRead { id: read, committed });
            }
        }
    }

    /// Checks the properties of the end of a run.
    fn check_end(self) -> Result<(), (&'static str, String)> {
        for (node, server) in self.servers.iter().enumerate() {
            if let Some(read) = server.reads.first() {
                return Err((READS_ANSWERED, format!("server {node} has no answer to read {}", read.id)));
            }
        }

        let last = self.last_committed();
        if self.restored > last {
            let reason = format!("a snapshot replaces entry {}, but only {last} entries are committed", self.restored);
            return Err((RESTORES, reason));
        }
        Ok(())
    }

    fn restore(&mut self, node: NodeId, index: u64, found: &[u8]) -> Result<(), (&'static str, String)> {
        if found != snapshot(index, found.len()) {
            return Err((RESTORES, format!("server {node} restores the wrong snapshot {found:?} for index {index}")));
        }
        self.servers[node.index()].last = index;
        self.restored = self.restored.max(index);
        Ok(())
    }

    fn commit(&mut self, node: NodeId, first: u64, commands: &[Option<u8>]) -> Result<(), (&'static str, String)> {
        let last = &mut self.servers[node.index()].last;
        if first != *last + 1 {
            return Err((IN_ORDER, format!("server {node} reports entry {first} after entry {last}")));
        }
        *last += commands.len() as u64;

        for (index, command) in (first..).zip(commands) {
            if command.is_some_and(|command| !self.requested.contains(&command)) {
                return Err((ONLY_REQUESTED_COMMANDS, format!("server {node} commits {command:?} at index {index}")));
            }
            let known = self.committed.entry(index).or_insert(*command);
            if known != command {
                return Err((
                    AGREE,
                    format!("server {node} commits {command:?} at index {index}, where {known:?} was committed"),
                ));
            }
        }
        Ok(())
    }

    fn answer_reads(&mut self, node: NodeId, reads: &[u64]) -> Result<(), (&'static str, String)> {
        let server = &mut self.servers[node.index()];
        let required = server.end_reads(reads);
        let last = server.last;
        if last < required {
            let reason =
                format!("server {node} answers a read at index {last}, but entry {required} was committed before it");
            return Err((READS_ALL, reason));
        }
        Ok(())
    }
}
