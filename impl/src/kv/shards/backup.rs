//! Backups of a sharded store, and the stores with which a restored cluster begins.
//!
//! A backup is a transaction that locks all keys. While it has the locks, the leader of each shard *pins* a clone of
//! its store. The client's node then reads the data of the lock service, and fetches one chunk of keys for each part
//! that the client asks for. So it never holds more than a chunk. A fetch names its first key, and is safe to repeat.

mod pins;
mod scans;
#[cfg(test)]
mod tests;

use super::bundle::{Item, Step};
use super::placement::Placement;
use super::{AttemptId, Config, Node, Record, Shard, ShardId, shard_of};
use crate::kv::backup::sharded::{Chunk, Writer, store_of};
use crate::kv::backup::{DOWNLOADS, IDLE, PART_BYTES, Safeguards, Selection, Trailer, warn_if_over_quota};
use crate::kv::{Backup, Outcome, Rejection, Request, Response, SnapshotResponse, Store};
use crate::replicated::{self, Bytes};
use pins::Pins;
use proofmark_core::{NodeId, Time};
use scans::Scans;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// The clones that a node has pinned, and the downloads and scans of its clients.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Backups {
    pins: Pins,
    /// The downloads, by the operation that has begun them.
    ///
    /// Invariant: there are at most `DOWNLOADS`.
    downloads: BTreeMap<u64, Download>,
    pub(super) scans: Scans,
}

/// A message between the client's node and one that has clones.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) struct Message {
    attempt: AttemptId,
    body: Body,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
enum Body {
    Fetch(Position),
    /// Answers `Fetch`. It has no chunk if the clone is lost.
    Fetched(Position, Option<Chunk>),
    /// The download will need the clones later.
    Keep,
    Release,
}

/// The start of a chunk.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct Position {
    shard: ShardId,
    key: Bytes,
}

/// The outputs of a step. A message may be for the node itself.
#[derive(Debug, Default)]
pub(super) struct Outputs {
    messages: Vec<(NodeId, Message)>,
    replies: Vec<replicated::Response<Outcome>>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Download {
    attempt: AttemptId,
    /// The node that has the clone of each shard.
    ///
    /// Invariant: there is one for each shard, so the file lacks none.
    nodes: Vec<NodeId>,
    writer: Writer,
    /// The next chunk, unless the file is complete.
    ///
    /// Invariant: its shard is in `nodes`.
    next: Option<Position>,
    /// The bytes from the start of the latest part on. A client asks for that part again if the answer is lost.
    buffer: Vec<u8>,
    /// The number of bytes before the buffer.
    offset: u64,
    /// The operation that waits for the next chunk.
    ///
    /// Invariant: one waits only while the buffer is empty and there is a next chunk.
    waiting: Option<u64>,
    /// The time of the latest request that did not repeat a waiting one.
    used: Time,
    /// The time of the latest reminder to the other nodes.
    reminded: Time,
}

impl Backups {
    /// Returns whether a new backup or scan must wait, if the node is `pinning` the shards for so many of its kind.
    pub(super) fn is_busy(&self, request: &Request, pinning: usize) -> bool {
        match request {
            Request::Scan(_) => self.scans.is_full(pinning),
            _ => pinning >= MAX_PINNING,
        }
    }

    /// Keeps a clone of a shard that this node leads, in a cluster with so many members.
    pub(super) fn pin(&mut self, now: Time, attempt: AttemptId, shard: ShardId, store: Store, members: usize) {
        self.pins.insert(now, attempt, shard, store, members);
    }

    /// Begins a download, and answers operation `id` with its first part.
    ///
    /// `nodes` has the node with the clone of each shard. The `control` group must have been read after the shards were
    /// pinned, so that no key holds a later sequencer than the lock service in the same file.
    pub(super) fn start(
        &mut self,
        now: Time,
        id: u64,
        attempt: AttemptId,
        nodes: Vec<NodeId>,
        control: &Store,
        safeguards: Safeguards,
    ) -> Outputs {
        let mut outputs = Outputs::default();
        let mut download = Download {
            attempt,
            nodes,
            writer: Writer::default(),
            next: Some(Position { shard: ShardId(0), key: Bytes::new() }),
            buffer: Vec::new(),
            offset: 0,
            waiting: Some(id),
            used: now,
            reminded: now,
        };
        if self.downloads.len() >= tuned!(Downloads, DOWNLOADS) {
            download.broadcast(&Body::Release, &mut outputs);
            outputs.replies.push(replicated::Response::Busy { id });
            return outputs;
        }
        download.writer.begin(
            &mut download.buffer,
            control.locks(),
            Trailer::new(control, safeguards),
            download.nodes.len(),
        );
        download.broadcast(&Body::Keep, &mut outputs);
        self.downloads.insert(id, download);
        self.reply_or_fetch(id, &mut outputs);
        outputs
    }

    /// Answers operation `id` with the next part of a snapshot, or with the latest one again.
    pub(super) fn part(&mut self, now: Time, id: u64, snapshot: u64, offset: u64) -> Outputs {
        let mut outputs = Outputs::default();
        let has_offset = |download: &&mut Download| {
            offset.checked_sub(download.offset).is_some_and(|received| received <= download.buffer.len() as u64)
        };
        let Some(download) = self.downloads.get_mut(&snapshot).filter(has_offset) else {
            outputs.replies.push(not_found(id));
            return outputs;
        };
        download.buffer.drain(..(offset - download.offset) as usize);
        download.offset = offset;
        // A repetition does not count as a use, or the download would wait forever for a node that is gone.
        match download.waiting.replace(id) {
            Some(id) => outputs.replies.push(replicated::Response::Busy { id }),
            None => download.used = now,
        }
        self.reply_or_fetch(snapshot, &mut outputs);
        outputs
    }

    pub(super) fn receive(&mut self, now: Time, from: NodeId, Message { attempt, body }: Message) -> Outputs {
        let mut outputs = Outputs::default();
        match body {
            Body::Fetch(position) => {
                let store = self.pins.keep(now, attempt).and_then(|stores| stores.get(&position.shard));
                let chunk =
                    store.map(|store| Chunk::read(store, position.key.clone(), tuned!(ChunkBytes, PART_BYTES) as u64));
                outputs.messages.push((from, Message { attempt, body: Body::Fetched(position, chunk) }));
            }
            Body::Fetched(position, chunk) if self.scans.has(attempt) => {
                self.scans.handle_chunk(attempt, &position, chunk, &mut outputs);
            }
            Body::Fetched(position, chunk) => self.handle_chunk(attempt, &position, chunk, &mut outputs),
            Body::Keep => drop(self.pins.keep(now, attempt)),
            Body::Release => self.pins.remove(attempt),
        }
        outputs
    }

    /// Drops idle clones and downloads, and repeats messages.
    pub(super) fn tick(&mut self, now: Time) -> Outputs {
        let mut outputs = Outputs::default();
        self.pins.expire(now);
        self.scans.tick(now, &mut outputs);
        for (_, download) in
            self.downloads.extract_if(.., |_, download| now - download.used >= tuned!(DownloadIdle, IDLE))
        {
            download.end(&mut outputs);
        }
        for download in
            self.downloads.values_mut().filter(|download| now - download.reminded >= tuned!(DownloadReminder, REMINDER))
        {
            download.reminded = now;
            download.broadcast(&Body::Keep, &mut outputs);
            download.fetch(&mut outputs);
        }
        outputs
    }

    pub(super) fn check_invariants(&self, shards: u16) {
        self.pins.check_invariants();
        self.scans.check_invariants();
        assert!(self.downloads.len() <= DOWNLOADS, "too many downloads are running");
        for Download { nodes, next, buffer, waiting, .. } in self.downloads.values() {
            assert!(nodes.len() == usize::from(shards), "a download does not have one clone for each shard");
            assert!(next.as_ref().is_none_or(|next| next.shard.0 < shards), "a download is beyond the last shard");
            assert!(
                waiting.is_none() || buffer.is_empty() && next.is_some(),
                "a client waits for a part that is ready"
            );
        }
    }

    fn handle_chunk(&mut self, attempt: AttemptId, position: &Position, chunk: Option<Chunk>, outputs: &mut Outputs) {
        let expects = |download: &Download| {
            download.attempt == attempt && download.waiting.is_some() && download.next.as_ref() == Some(position)
        };
        let Some((&snapshot, download)) = self.downloads.iter_mut().find(|(_, download)| expects(download)) else {
            return;
        };
        let Some(chunk) = chunk else { return self.end(snapshot, outputs) };
        download.writer.push(&mut download.buffer, &chunk);
        let next = match chunk.next_key() {
            Some(key) => Position { shard: position.shard, key },
            None => Position { shard: ShardId(position.shard.0 + 1), key: Bytes::new() },
        };
        download.next = (next.shard.index() < download.nodes.len()).then_some(next);
        if download.next.is_none() {
            download.writer.end(&mut download.buffer, &[]);
        }
        self.reply_or_fetch(snapshot, outputs);
    }

    /// Answers the operation that waits, or asks for the chunk that it needs.
    fn reply_or_fetch(&mut self, snapshot: u64, outputs: &mut Outputs) {
        let Some(download) = self.downloads.get_mut(&snapshot) else { return };
        if download.buffer.is_empty() && download.next.is_some() {
            return download.fetch(outputs);
        }
        let (part, rest) = download.buffer.split_at(download.buffer.len().min(tuned!(ChunkBytes, PART_BYTES)));
        let remaining_bytes = rest.len() as u64 + u64::from(download.next.is_some());
        let part = SnapshotResponse { id: snapshot, blob: Bytes::copy_from_slice(part), remaining_bytes };
        if let Some(id) = download.waiting.take() {
            outputs.replies.push(replicated::Response::Done { id, output: Ok(Response::Snapshot(part)) });
        }
        if remaining_bytes == 0 {
            self.end(snapshot, outputs);
        }
    }

    fn end(&mut self, snapshot: u64, outputs: &mut Outputs) {
        if let Some(download) = self.downloads.remove(&snapshot) {
            download.end(outputs);
        }
    }
}

#[cfg(test)]
impl Message {
    /// Returns a message of each kind about a shard.
    pub(super) fn of_each_kind(attempt: AttemptId, shard: ShardId) -> [Self; 5] {
        let position = || Position { shard, key: Bytes::new() };
        let chunk = Chunk::read(&Store::default(), Bytes::new(), 1);
        let fetched = |chunk| Body::Fetched(position(), chunk);
        [Body::Fetch(position()), fetched(None), fetched(Some(chunk)), Body::Keep, Body::Release]
            .map(|body| Self { attempt, body })
    }
}

impl Outputs {
    /// Adds one message for each node that has clones.
    fn broadcast(&mut self, nodes: &[NodeId], attempt: AttemptId, body: &Body) {
        for &to in nodes.iter().collect::<BTreeSet<_>>() {
            self.messages.push((to, Message { attempt, body: body.clone() }));
        }
    }

    pub(super) fn send(self, step: &mut Step) {
        for (to, message) in self.messages {
            step.send(to, Item::Backup(message));
        }
        for reply in self.replies {
            step.reply(reply);
        }
    }
}

impl Download {
    /// Asks for the next chunk, if an operation waits for it.
    fn fetch(&self, outputs: &mut Outputs) {
        if self.waiting.is_some()
            && let Some(next) = self.next.clone()
        {
            let node = self.nodes[next.shard.index()];
            outputs.messages.push((node, Message { attempt: self.attempt, body: Body::Fetch(next) }));
        }
    }

    fn broadcast(&self, body: &Body, outputs: &mut Outputs) {
        outputs.broadcast(&self.nodes, self.attempt, body);
    }

    fn end(self, outputs: &mut Outputs) {
        self.broadcast(&Body::Release, outputs);
        if let Some(id) = self.waiting {
            outputs.replies.push(not_found(id));
        }
    }
}

/// Returns the first records of a founder whose cluster begins with a backup.
///
/// A running shard can exceed its quota, so a file that keeps its number of shards opens at any size. With another
/// number, the quota guards against shards that are larger than any that the cluster has held.
///
/// # Errors
/// If the backup does not fit into a cluster with this configuration.
pub fn restore(config: &Config, backup: Backup) -> Result<Vec<Record>, String> {
    let own = first_shards(config.control.server.id, config.control.founders.keys().copied(), config.shards);
    backup.selection.check_covers(Some((config.shards, &own)))?;
    let (quota, parts, is_sharded) = (config.control.limits.quota_bytes, backup.parts, backup.is_sharded);
    let limit = if parts == usize::from(config.shards) { u64::MAX } else { quota };
    let (mut control, mut stores) = split(backup, config.shards, limit).map_err(|problem| {
        // A file with shards has no leases, so the problem is the quota.
        if is_sharded { format!("{problem}, or --shards {parts} as in the snapshot") } else { problem }
    })?;
    for (shard, store) in stores.iter_mut().enumerate() {
        warn_if_over_quota(format_args!("shard {shard}"), store, quota);
        store.tail.awaits_revision_floor = true;
    }
    control.tail.awaits_floor = true;
    let shards: Vec<_> = stores.into_iter().map(Shard::from).collect();
    Ok(Node::first_records(config, &shards, Some(control)))
}

/// Returns the shards of which a founder has replicas when its cluster begins.
pub(in crate::kv) fn first_shards(
    id: NodeId,
    founders: impl Iterator<Item = NodeId>,
    shards: u16,
) -> BTreeSet<ShardId> {
    let placement = Placement::first(founders, shards);
    placement.iter().filter(|(_, replicas)| replicas.on(id).is_some()).map(|(shard, _)| shard).collect()
}

/// Returns the first stores of the control group and of each shard. All shards begin at the revision of the file, so no
/// key has a later one.
///
/// # Errors
/// If the file has leases, or a shard would exceed the quota.
pub(super) fn split(backup: Backup, shards: u16, quota_bytes: u64) -> Result<(Store, Vec<Store>), String> {
    if let leases @ 1.. = backup.store.leases.len() {
        return Err(format!(
            "a sharded store has no leases, but the snapshot has {leases}; revoke them or let them expire, and save \
             another snapshot"
        ));
    }
    let mut kvs = vec![Vec::new(); shards.into()];
    for kv in backup.store.keys.iter() {
        kvs[shard_of(&kv.key, shards).index()].push(kv.clone());
    }
    let stores: Vec<_> = kvs.into_iter().map(|kvs| store_of(kvs, backup.revision())).collect();
    // The shards of other nodes count too, so that all founders refuse the same files.
    let sizes = match &backup.selection {
        Selection::Shards { sizes, .. } => sizes.clone(),
        _ => stores.iter().map(Store::size).collect(),
    };
    if let Some((size, shard)) = sizes.into_iter().zip(0..shards).max()
        && size > quota_bytes
    {
        return Err(format!(
            "shard {shard} would get {size} bytes of the snapshot, but the quota is {quota_bytes}; use more shards or \
             a larger quota"
        ));
    }
    let mut control = Store::default();
    control.tail.lineage = backup.store.tail.lineage;
    control.tail.locks = backup.store.tail.locks;
    Ok((control, stores))
}

fn not_found(id: u64) -> replicated::Response<Outcome> {
    replicated::Response::Done { id, output: Err(Rejection::SnapshotNotFound) }
}

/// The number of backups that wait for their clones at one node, at which more are refused as busy. It exceeds
/// `DOWNLOADS`, since a client that retries leaves its earlier requests behind.
const MAX_PINNING: usize = 8;
/// The time after which a download repeats its messages.
const REMINDER: Duration = Duration::from_millis(500);
