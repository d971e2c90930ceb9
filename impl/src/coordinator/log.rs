//! The log of decisions.
//!
//! Each frame of the write-ahead log, and its snapshot, has the bytes `2PC`, the version 1 as a byte, and an [`Entry`]
//! in postcard's format. A catalog replaces the earlier ones, and records add to the earlier ones. Each start writes a
//! catalog, in the same frame as the core's record of that start.

use super::catalog::{COORDINATOR, Catalog};
use super::{OpenError, Options};
use crate::two_phase::Record;
use crate::two_phase::resources::{Config, ResourceCoordinator};
use crate::wal;
use proofmark_core::{Core, Log, MemoryLog, NodeId, Wait};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::io;
use std::path::Path;
use std::sync::Arc;

pub(super) type Effects = proofmark_core::Effects<ResourceCoordinator>;
pub(super) type Output = proofmark_core::Output<ResourceCoordinator>;

/// An open log. All its methods block.
pub(super) struct DecisionLog {
    wal: wal::Wal,
    catalog: Arc<Catalog>,
    /// Size of the frames after the snapshot.
    frame_bytes: u64,
    /// Size of the snapshot.
    snapshot_bytes: u64,
    segment_bytes: u64,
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
}

impl DecisionLog {
    /// Opens or creates a log, and starts the core from it.
    pub(super) fn start(directory: &Path, resources: &[Arc<str>], options: &Options) -> Result<Started, OpenError> {
        let (wal, recovered) = wal::Wal::open(directory, options.wal.clone())?;
        let (mut catalog, mut records) = (None, Vec::new());
        for bytes in recovered.snapshot.iter().chain(&recovered.frames) {
            let entry = decode(bytes).map_err(|problem| OpenError::Format { directory: directory.into(), problem })?;
            catalog = entry.catalog.or(catalog);
            records.extend(entry.records);
        }
        let random = || options.wal.file_system.random();
        let mut catalog = catalog.unwrap_or_else(|| Catalog::new(random()));

        let nodes: Option<Vec<_>> = resources.iter().map(|name| catalog.add_resource(name)).collect();
        let nodes = nodes.ok_or_else(|| OpenError::Invalid { problem: TOO_MANY_RESOURCES.to_owned() })?;

        let (core, effects) = ResourceCoordinator::recover(&core_config(&nodes, options), &records);
        let (start, outputs) = split(effects);
        let [Record::Started { incarnation }] = start[..] else { unreachable!("a coordinator records each start") };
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
            wal,
            catalog: Arc::clone(&catalog),
            frame_bytes: recovered.frames.iter().map(|frame| frame.len() as u64).sum(),
            snapshot_bytes: recovered.snapshot.map_or(0, |snapshot| snapshot.len() as u64),
            segment_bytes: options.wal.segment_bytes.min(wal::MAX_SEGMENT_BYTES),
        };
        log.append_entry(Some(&catalog), &start)?;
        log.wal.sync()?;
        Ok(Started { log, catalog, core, incarnation, nodes, outputs })
    }

    /// Returns whether the frames outweigh the snapshot, so that the cost of compaction per record is constant.
    pub(super) fn needs_compaction(&self) -> bool {
        self.frame_bytes >= self.segment_bytes.max(self.snapshot_bytes)
    }

    /// Makes a batch durable, and returns its outputs. A checkpoint replaces the log and the batch's records, unless
    /// the disk is too full for it.
    pub(super) fn write(&mut self, batch: Effects, checkpoint: Option<Vec<Record>>) -> io::Result<Vec<Output>> {
        let Some(checkpoint) = checkpoint else { return batch.release(self) };
        let snapshot = encode(Some(&self.catalog), &checkpoint);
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

    fn append_entry(&mut self, catalog: Option<&Catalog>, records: &[Record]) -> Result<(), wal::Error> {
        let frame = encode(catalog, records);
        self.wal.append(&frame)?;
        self.frame_bytes += frame.len() as u64;
        Ok(())
    }
}

impl Log<Record> for DecisionLog {
    fn append(&mut self, records: &[Record]) -> io::Result<()> {
        self.append_entry(None, records).map_err(io::Error::other)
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

fn encode(catalog: Option<&Catalog>, records: &[Record]) -> Vec<u8> {
    postcard::to_extend(&Entry { catalog, records }, HEADER.to_vec()).expect("an entry can be encoded")
}

fn decode(bytes: &[u8]) -> Result<Entry<Catalog, Vec<Record>>, String> {
    let entry = bytes.strip_prefix(HEADER).ok_or("an entry has an unknown header")?;
    postcard::from_bytes(entry).map_err(|error| format!("an entry cannot be decoded ({error})"))
}

const HEADER: &[u8] = b"2PC\x01";
const TOO_MANY_RESOURCES: &str = "one log can have at most 65,535 names of resources";
