//! The log of decisions.
//!
//! Each frame of the write-ahead log, and its snapshot, has the bytes `2PC`, the version 2 as a byte, and an [`Entry`]
//! in postcard's format. A catalog replaces the earlier ones, and records add to the earlier ones. Each start writes a
//! catalog, in the same frame as the core's record of that start.
//!
//! An entry that stores identities of resources has the version 3, and is followed by a map from their nodes to them.
//! These add to the earlier ones, and a snapshot has them all. A reader of version 2 thus refuses a log with an
//! identity, instead of ignoring that.
//!
//! Two kinds of log do not prove that a transaction without a record has aborted. The frame of their next start
//! records that, so that all later starts know it.
//!
//! - A copy, unless its last run was closed: that run may have committed more. The original's later runs have other
//!   names, which the copy never takes for its own.
//! - A log of version 1, whose entries lack `is_last`. Its checkpoints have dropped the commits that had ended, and
//!   the frames do not show which transactions had begun by then. It also cannot tell whether it is a copy.

use super::catalog::{COORDINATOR, Catalog};
use super::identity::NewIdentity;
use super::{Bug, OpenError, Options};
use crate::two_phase::resources::{Config, Record, ResourceCoordinator};
use crate::wal;
use proofmark_core::{Core, Log, MemoryLog, NodeId, Wait};
use proofmark_protocols::internal::cause;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;
use std::sync::Arc;

pub(super) type Effects = proofmark_core::Effects<ResourceCoordinator>;
pub(super) type Output = proofmark_core::Output<ResourceCoordinator>;
type Identities = BTreeMap<NodeId, String>;

/// An open log. All its methods block.
pub(super) struct DecisionLog {
    wal: wal::Wal,
    catalog: Arc<Catalog>,
    /// The identities of the resources, also of those that this run was not given.
    identities: Identities,
    /// Size of the frames after the snapshot.
    frame_bytes: u64,
    /// Size of the snapshot.
    snapshot_bytes: u64,
    segment_bytes: u64,
    /// Whether a frame was written since the mark of the write-ahead log last advanced.
    is_ahead_of_mark: bool,
}

/// Records that replace the log.
pub(super) struct Checkpoint {
    pub(super) records: Vec<Record>,
    /// Whether the coordinator closes, and decides nothing more.
    pub(super) is_last: bool,
}

/// A core that has started, and whose start is durable.
pub(super) struct Started {
    pub(super) log: DecisionLog,
    pub(super) catalog: Arc<Catalog>,
    pub(super) core: ResourceCoordinator,
    pub(super) incarnation: u64,
    /// The nodes of the given resources, in their order.
    pub(super) nodes: Vec<NodeId>,
    pub(super) outputs: Vec<Output>,
}

#[derive(Serialize, Deserialize)]
struct Entry<C, R> {
    catalog: Option<C>,
    records: R,
    /// Whether the run has ended with this entry.
    is_last: bool,
}

/// All entries of a log, combined.
#[derive(Default)]
struct Contents {
    catalog: Option<Catalog>,
    identities: Identities,
    records: Vec<Record>,
    /// Whether the last run has been closed.
    is_closed: bool,
    /// Whether the last run has written version 1.
    is_version_1: bool,
}

impl DecisionLog {
    /// Opens or creates a log, and starts the core from it.
    pub(super) fn start(directory: &Path, resources: &[Arc<str>], options: &Options) -> Result<Started, OpenError> {
        let mut frames = Vec::new();
        let mut verified =
            wal::Verified::read(directory, options.wal.clone(), &mut |frame| frames.push(frame.to_vec()))?;
        // A backup may have left the mark out.
        if verified.is_unmarked()? {
            verified.evidence = Some(wal::CopyEvidence::MissingMark);
        }
        let snapshot = verified.snapshot.take();
        let mut contents = Contents::default();
        for bytes in snapshot.iter().chain(&frames) {
            contents.add(bytes).map_err(|problem| OpenError::Format { directory: directory.into(), problem })?;
        }
        let Contents { catalog, identities, records, is_closed, is_version_1 } = contents;
        let is_new = catalog.is_none();
        let random = || options.wal.file_system.random();
        let mut catalog = catalog.unwrap_or_else(|| Catalog::new(random()));

        let nodes: Option<Vec<_>> = resources.iter().map(|name| catalog.add_resource(name)).collect();
        let nodes = nodes.ok_or_else(|| OpenError::Invalid { problem: TOO_MANY_RESOURCES.to_owned() })?;

        let (mut core, mut effects) = ResourceCoordinator::recover(&core_config(&nodes, options), &records);
        let mut stale_copy = if is_closed || is_new { None } else { suspect_copy(&verified, options)? };
        mutate!(options, TrustsCopy => stale_copy = None);
        if stale_copy.is_some() || is_version_1 {
            effects = effects.then(core.doubt_earlier_runs());
        }
        let (start, outputs) = split(effects);
        let [Record::Started { incarnation }, ..] = start[..] else { unreachable!("a coordinator records each start") };
        let mut needed_starts = BTreeSet::new();
        for commit in core.in_doubt() {
            if let Some(&missing) = commit.waits_for.iter().find(|node| !nodes.contains(node)) {
                return Err(OpenError::MissingResource { resource: catalog.resource_name(missing).to_owned() });
            }
            needed_starts.insert(commit.transaction.incarnation);
        }
        catalog.add_start(incarnation, random(), &needed_starts);

        let catalog = Arc::new(catalog);
        let mut log = Self {
            wal: verified.repair()?,
            catalog: Arc::clone(&catalog),
            identities,
            frame_bytes: frames.iter().map(|frame| frame.len() as u64).sum(),
            snapshot_bytes: snapshot.map_or(0, |snapshot| snapshot.len() as u64),
            segment_bytes: options.wal.segment_bytes.min(wal::MAX_SEGMENT_BYTES),
            is_ahead_of_mark: false,
        };
        log.append_frame(&encode(Some(&catalog), &start, false, &Identities::new()))?;
        log.wal.sync()?;
        if let Some(evidence) = stale_copy {
            tracing::warn!(
                directory = %directory.display(),
                %evidence,
                "the log may be a copy that lacks commits, so no branch of an earlier run is presumed aborted; call \
                 `resolve` to learn which stay in doubt"
            );
        }
        // The log now records what it may lack, so these files can become the original.
        unless_full(log.wal.become_original(None).map(drop))?;
        Ok(Started { log, catalog, core, incarnation, nodes, outputs })
    }

    pub(super) fn identity(&self, node: NodeId) -> Option<String> {
        self.identities.get(&node).cloned()
    }

    /// Makes the first identity of each resource durable, and then answers the requests.
    pub(super) fn store_identities(&mut self, requests: Vec<NewIdentity>) -> io::Result<()> {
        let mut new = Identities::new();
        for request in requests.iter().filter(|request| !self.identities.contains_key(&request.node)) {
            new.entry(request.node).or_insert_with(|| request.identity.clone());
        }
        if !new.is_empty() {
            self.append_frame(&encode(None, &[], false, &new)).map_err(io::Error::other)?;
            self.sync()?;
            self.identities.append(&mut new);
        }
        for request in requests {
            // The call may have timed out.
            let _ = request.reply.send(self.identities[&request.node].clone());
        }
        Ok(())
    }

    /// Returns whether the frames outweigh the snapshot, so that the cost of compaction per record is constant.
    pub(super) fn needs_compaction(&self) -> bool {
        self.frame_bytes >= self.segment_bytes.max(self.snapshot_bytes)
    }

    pub(super) fn is_ahead_of_mark(&self) -> bool {
        self.is_ahead_of_mark
    }

    /// Lets the next start notice it if these files are overwritten with an earlier copy.
    pub(super) fn advance_mark(&mut self) -> io::Result<()> {
        self.is_ahead_of_mark = false;
        unless_full(self.wal.advance_mark()).map_err(io::Error::other)
    }

    /// Makes a batch durable, and returns its outputs. A checkpoint replaces the log and the batch's records, unless
    /// the disk is too full for it.
    pub(super) fn write(&mut self, batch: Effects, checkpoint: Option<Checkpoint>) -> io::Result<Vec<Output>> {
        let Some(checkpoint) = checkpoint else { return batch.release(self) };
        let snapshot = encode(Some(&self.catalog), &checkpoint.records, checkpoint.is_last, &self.identities);
        self.frame_bytes = 0;
        self.snapshot_bytes = snapshot.len() as u64;
        match self.wal.begin_snapshot().and_then(|writer| writer.write(&snapshot)) {
            Ok(()) => Ok(split(batch).1),
            Err(error) if error.is_full() => {
                tracing::warn!(%error, "cannot compact the log of decisions");
                batch.release(self)
            }
            Err(error) => Err(io::Error::other(error)),
        }
    }

    fn append_frame(&mut self, frame: &[u8]) -> Result<(), wal::Error> {
        self.wal.append(frame)?;
        self.frame_bytes += frame.len() as u64;
        self.is_ahead_of_mark = true;
        Ok(())
    }
}

impl Contents {
    fn add(&mut self, bytes: &[u8]) -> Result<(), String> {
        let entry: Result<Entry<Catalog, Vec<Record>>, _> = match bytes.strip_prefix(MAGIC) {
            Some([1, entry @ ..]) => {
                postcard::from_bytes(entry).map(|(catalog, records)| Entry { catalog, records, is_last: false })
            }
            Some([VERSION, entry @ ..]) => postcard::from_bytes(entry),
            Some([VERSION_WITH_IDENTITIES, entry @ ..]) => {
                postcard::from_bytes(entry).map(|(entry, mut identities): (_, Identities)| {
                    self.identities.append(&mut identities);
                    entry
                })
            }
            _ => return Err("an entry has an unknown header".to_owned()),
        };
        let entry = entry.map_err(|error| format!("an entry cannot be decoded: {}", cause(&error)))?;

        self.catalog = entry.catalog.or(self.catalog.take());
        self.records.extend(entry.records);
        self.is_closed = entry.is_last;
        self.is_version_1 = bytes[MAGIC.len()] == 1;
        Ok(())
    }
}

impl Log<Record> for DecisionLog {
    fn append(&mut self, records: &[Record]) -> io::Result<()> {
        self.append_frame(&encode(None, records, false, &Identities::new())).map_err(io::Error::other)
    }

    fn sync(&mut self) -> io::Result<()> {
        self.wal.sync().map_err(io::Error::other)
    }
}

/// Returns the records and the outputs of effects. The caller must make the records durable before it uses the outputs.
pub(super) fn split(effects: Effects) -> (Vec<Record>, Vec<Output>) {
    let mut records = MemoryLog::new();
    let outputs = effects.release(&mut records).expect("a log in memory cannot fail");
    (records.durable().to_vec(), outputs)
}

fn core_config(resources: &[NodeId], options: &Options) -> Config {
    let mut config = Config::new(COORDINATOR, resources.iter().copied());
    config.votes = Wait::of(options.timeout);
    config.poll = Wait::of(options.retry_interval);
    config
}

fn encode(catalog: Option<&Catalog>, records: &[Record], is_last: bool, identities: &Identities) -> Vec<u8> {
    let entry = Entry { catalog, records, is_last };
    let encoded = if identities.is_empty() {
        postcard::serialize_with_flavor(&entry, [MAGIC, &[VERSION]].concat())
    } else {
        postcard::serialize_with_flavor(&(entry, identities), [MAGIC, &[VERSION_WITH_IDENTITIES]].concat())
    };
    encoded.expect("an entry can be encoded")
}

/// Returns the reason why the files may be a copy, if there is one.
fn suspect_copy(wal: &wal::Verified, options: &Options) -> Result<Option<String>, wal::Error> {
    if let Some(evidence) = wal.evidence {
        return Ok(Some(evidence.to_string()));
    }
    let is_original = options.assumes_original || wal.notices_copies()?;
    Ok((!is_original).then(|| "this file system cannot show copies; see `Options::assumes_original`".to_owned()))
}

/// Ignores a full disk, after which the log is still usable.
fn unless_full(result: Result<(), wal::Error>) -> Result<(), wal::Error> {
    match result {
        Err(error) if error.is_full() => Ok(()),
        result => result,
    }
}

const MAGIC: &[u8] = b"2PC";
const VERSION: u8 = 2;
const VERSION_WITH_IDENTITIES: u8 = 3;
const TOO_MANY_RESOURCES: &str = "one log can have at most 65,535 names of resources";
