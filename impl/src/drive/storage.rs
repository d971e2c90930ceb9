//! The contents of a data directory.

use super::Error;
use super::wire::{decode, encode};
use crate::replicated::size;
use crate::wal::{self, Wal};
use proofmark_core::{NodeId, Part};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;
use std::path::Path;
use std::str::FromStr;

/// The durable state of a node, with records of type `R`.
pub struct Storage<R> {
    pub(super) identity: Identity,
    /// The records of the checkpoint, then those of each frame.
    pub(super) records: Vec<Vec<R>>,
    pub(super) wal: Option<Wal>,
    pub(super) sizes: Sizes,
}

/// An open data directory.
pub enum Opened<R> {
    /// A node has used it.
    Used(Storage<R>),
    /// No node has used it.
    Blank(Blank),
}

/// A data directory that no node has used.
pub struct Blank(Wal);

/// The owner of a data directory. It never changes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    /// The cluster.
    pub cluster: ClusterId,
    /// The node.
    pub node: NodeId,
    /// The first members of the cluster, with their addresses. A node that joined later has none.
    pub founders: BTreeMap<NodeId, String>,
}

/// The identifier of a cluster. It guards against mistakes, not against attackers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterId(pub u32);

/// The sizes that decide when a checkpoint is due, in bytes.
#[derive(Clone, Copy, Default)]
pub(super) struct Sizes {
    pub(super) checkpoint: u64,
    /// The frames since then.
    pub(super) frames: u64,
}

impl<R: Part> Storage<R> {
    /// Opens a data directory, or creates it. This blocks while the files are read.
    ///
    /// # Errors
    /// If it is in use, damaged, or of an unknown version.
    pub fn open(directory: &Path, options: wal::Options) -> Result<Opened<R>, Error> {
        let (wal, recovered) = Wal::open(directory, options)?;
        let refuse = |problem: String| Error::Format { directory: directory.to_owned(), problem };
        if recovered.torn_bytes > 0 {
            tracing::warn!(bytes = recovered.torn_bytes, "discarded an incomplete write at the end of the log");
        }
        let checkpoint = match recovered.snapshot {
            None if recovered.frames.is_empty() => return Ok(Opened::Blank(Blank(wal))),
            None => return Err(refuse("the log has no checkpoint, so it is not that of a node".to_owned())),
            Some(checkpoint) => checkpoint,
        };
        if let Some(version) = checkpoint.first().filter(|&&version| version != VERSION) {
            return Err(refuse(format!("the data has version {version}, but this program reads version {VERSION}")));
        }
        let (_, identity, first): (u8, _, _) =
            decode(&checkpoint).map_err(|error| refuse(format!("the checkpoint is of another service: {error}")))?;
        let (mut records, mut sizes) = (vec![first], Sizes { checkpoint: checkpoint.len() as u64, frames: 0 });
        for frame in recovered.frames {
            sizes.frames += frame.len() as u64;
            records.push(decode(&frame).map_err(|error| refuse(format!("the log is of another service: {error}")))?);
        }
        Ok(Opened::Used(Self { identity, records, wal: Some(wal), sizes }))
    }

    /// Returns a storage that keeps nothing, for tests and benchmarks. Its node must never start again. It takes no
    /// checkpoints, so the service must compact its own log.
    pub fn volatile(node: NodeId) -> Self {
        let identity = Identity { node, ..Identity::default() };
        Self { identity, records: Vec::new(), wal: None, sizes: Sizes::default() }
    }

    /// Returns its owner.
    pub fn identity(&self) -> &Identity {
        &self.identity
    }

    /// Closes it, and returns its records, for tools that read a stopped node.
    pub fn into_records(self) -> Vec<R> {
        self.records.into_iter().flatten().collect()
    }
}

impl Blank {
    /// Writes the owner and the first records atomically.
    ///
    /// # Errors
    /// If the disk fails or is full.
    pub fn initialize<R: Part>(mut self, identity: Identity, records: Vec<R>) -> Result<Storage<R>, Error> {
        let checkpoint = encode_checkpoint(&identity, &records);
        self.0.begin_snapshot()?.write(&checkpoint)?;
        let sizes = Sizes { checkpoint: checkpoint.len() as u64, frames: 0 };
        Ok(Storage { identity, records: vec![records], wal: Some(self.0), sizes })
    }
}

pub(super) fn encode_checkpoint<R: Part>(identity: &Identity, records: &[R]) -> Vec<u8> {
    let contents = (VERSION, identity, records);
    let mut bytes = Vec::with_capacity(size(&contents) as usize);
    encode(&contents, &mut bytes);
    bytes
}

impl fmt::Display for ClusterId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:08x}", self.0)
    }
}

impl FromStr for ClusterId {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let number = u32::from_str_radix(text, 16).ok().filter(|_| text.len() == 8);
        number.map(Self).ok_or("a cluster ID has 8 hexadecimal digits")
    }
}

/// The version of the contents of checkpoints and frames.
const VERSION: u8 = 1;
