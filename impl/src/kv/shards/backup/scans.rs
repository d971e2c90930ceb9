//! Reads of large ranges, from clones that are pinned as for a backup.
//!
//! The client's node fetches one chunk for each request, and keeps only the nodes that have the clones. It filters each
//! chunk by the range of that request, so the right to read the range is all that a client needs.

use super::{AttemptId, Body, Message, Outputs, Position, REMINDER, ShardId, not_found};
use crate::kv::backup::IDLE;
use crate::kv::backup::sharded::Chunk;
use crate::kv::{Cursor, Response, ScanRequest, ScanResponse};
use crate::replicated;
use proofmark_core::{NodeId, Time};
use std::collections::BTreeMap;
use std::time::Duration;

/// The scans of a node's clients, by the attempts that have pinned their clones.
///
/// Invariant: there are at most `MAX_SCANS`, together with those that wait in the gateway for their clones.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::kv::shards) struct Scans(BTreeMap<AttemptId, Scan>);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Scan {
    /// The node that has the clone of each shard.
    nodes: Vec<NodeId>,
    waiting: Option<Waiting>,
    started: Time,
    /// The time of the latest request that did not replace a waiting one.
    used: Time,
    /// The time of the latest reminder to the other nodes.
    reminded: Time,
}

/// An operation that waits for a chunk.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Waiting {
    id: u64,
    request: ScanRequest,
    /// Invariant: its shard is in `nodes`.
    position: Position,
}

impl Scans {
    /// Returns whether there is no room for another scan, if so many still wait for their clones.
    pub(super) fn is_full(&self, pinning: usize) -> bool {
        self.0.len() + pinning >= MAX_SCANS
    }

    /// Begins a scan of pinned clones, and answers operation `id` with its first keys.
    pub(in crate::kv::shards) fn start(
        &mut self,
        now: Time,
        id: u64,
        attempt: AttemptId,
        nodes: Vec<NodeId>,
        request: &ScanRequest,
    ) -> Outputs {
        let mut outputs = Outputs::default();
        let position = Position { shard: ShardId(0), key: request.range.key.clone() };
        let waiting = Some(Waiting { id, request: request.clone(), position });
        let scan = Scan { nodes, waiting, started: now, used: now, reminded: now };
        scan.remind(attempt, &mut outputs);
        self.0.insert(attempt, scan);
        outputs
    }

    /// Answers operation `id` with the keys at its cursor.
    pub(in crate::kv::shards) fn next(&mut self, now: Time, id: u64, request: &ScanRequest) -> Outputs {
        let mut outputs = Outputs::default();
        let found = request.cursor.as_ref().and_then(|cursor| {
            let (attempt, scan) = self.0.iter_mut().find(|(attempt, _)| name_of(**attempt) == cursor.scan)?;
            (usize::from(cursor.shard) < scan.nodes.len()).then_some((*attempt, scan, cursor))
        });
        let Some((attempt, scan, cursor)) = found else {
            outputs.replies.push(not_found(id));
            return outputs;
        };
        let position = Position { shard: ShardId(cursor.shard), key: cursor.key.clone() };
        // A repetition does not count as a use, or the scan would wait forever for a node that is gone.
        match scan.waiting.replace(Waiting { id, request: request.clone(), position }) {
            Some(Waiting { id, .. }) => outputs.replies.push(replicated::Response::Busy { id }),
            None => scan.used = now,
        }
        scan.fetch(attempt, &mut outputs);
        outputs
    }

    pub(super) fn has(&self, attempt: AttemptId) -> bool {
        self.0.contains_key(&attempt)
    }

    pub(super) fn handle_chunk(
        &mut self,
        attempt: AttemptId,
        position: &Position,
        chunk: Option<Chunk>,
        outputs: &mut Outputs,
    ) {
        let Some(scan) = self.0.get_mut(&attempt) else { return };
        let Some(Waiting { id, request, .. }) = scan.waiting.take_if(|waiting| waiting.position == *position) else {
            return;
        };
        let Some(chunk) = chunk else {
            outputs.replies.push(not_found(id));
            return self.end(attempt, outputs);
        };

        let (shard, key) = match chunk.next_key() {
            Some(key) if request.range.contains(&key) => (position.shard.0, key),
            _ => (position.shard.0 + 1, request.range.key.clone()),
        };
        let next = (usize::from(shard) < scan.nodes.len()).then(|| Cursor { scan: name_of(attempt), shard, key });
        if next.is_none() {
            self.end(attempt, outputs);
        }

        let mut kvs = chunk.into_kvs();
        kvs.retain(|kv| request.range.contains(&kv.key));
        let count = kvs.len() as u64;
        if request.count_only {
            kvs.clear();
        }
        let output = Ok(Response::Scan(ScanResponse { kvs, count, next }));
        outputs.replies.push(replicated::Response::Done { id, output });
    }

    /// Ends the scans of slow clients, and repeats messages.
    pub(super) fn tick(&mut self, now: Time, outputs: &mut Outputs) {
        let is_over = |scan: &Scan| now - scan.used >= tuned!(DownloadIdle, IDLE) || now - scan.started >= MAX_DURATION;
        for (attempt, scan) in self.0.extract_if(.., |_, scan| is_over(scan)) {
            scan.end(attempt, outputs);
        }
        for (&attempt, scan) in &mut self.0 {
            if now - scan.reminded >= tuned!(DownloadReminder, REMINDER) {
                scan.reminded = now;
                scan.remind(attempt, outputs);
            }
        }
    }

    pub(super) fn check_invariants(&self) {
        assert!(self.0.len() <= MAX_SCANS, "too many scans are running");
    }

    fn end(&mut self, attempt: AttemptId, outputs: &mut Outputs) {
        if let Some(scan) = self.0.remove(&attempt) {
            scan.end(attempt, outputs);
        }
    }
}

impl Scan {
    /// Asks for the chunk that an operation waits for, if any.
    fn fetch(&self, attempt: AttemptId, outputs: &mut Outputs) {
        if let Some(Waiting { position, .. }) = &self.waiting {
            let body = Body::Fetch(position.clone());
            outputs.messages.push((self.nodes[position.shard.index()], Message { attempt, body }));
        }
    }

    fn remind(&self, attempt: AttemptId, outputs: &mut Outputs) {
        outputs.broadcast(&self.nodes, attempt, &Body::Keep);
        self.fetch(attempt, outputs);
    }

    fn end(self, attempt: AttemptId, outputs: &mut Outputs) {
        outputs.broadcast(&self.nodes, attempt, &Body::Release);
        if let Some(Waiting { id, .. }) = self.waiting {
            outputs.replies.push(not_found(id));
        }
    }
}

/// Returns the name of a scan in cursors. All attempts that pin the shards have the same coordinator.
fn name_of(attempt: AttemptId) -> (u64, u64) {
    (attempt.epoch, attempt.number)
}

/// The number of scans at one node at which more are refused as busy.
pub(super) const MAX_SCANS: usize = 2;
/// The time after which a scan ends, also if its client keeps asking. Its clones take more and more memory.
const MAX_DURATION: Duration = Duration::from_mins(10);
