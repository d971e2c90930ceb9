//! The contents of a data directory.

use super::wire::{decode, encode};
use super::{Error, UNNAMED_PROTOCOL, rollback};
use crate::wal::{self, Acceptance, SideFile, SnapshotWriter, Verified, Wal};
use proofmark_core::{NodeId, Part};
use proofmark_protocols::internal::cause;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;
use std::io;
use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::sync::Arc;

/// The durable state of a node. Its records are decoded only at recovery, so the identity can decide their type.
///
/// No file changes before [`Driver::recover`](super::Driver::recover) has made all its checks.
pub struct Storage {
    pub(super) identity: Identity,
    pub(super) directory: PathBuf,
    /// The encoded records of the checkpoint.
    checkpoint: Option<Vec<u8>>,
    /// The log, unless the storage is volatile. Its frames stay on the disk until they are decoded.
    log: Option<Verified>,
    pub(super) sizes: Sizes,
    /// The settings that replace the stored ones when the log is repaired.
    new_settings: Option<SideValue>,
}

/// The encoded contents of a file beside the log.
pub(crate) struct SideValue {
    file: SideFile,
    data: Vec<u8>,
}

/// The owner of a data directory. It never changes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Identity {
    /// The cluster.
    pub cluster: ClusterId,
    /// The node.
    pub node: NodeId,
    /// The first members of the cluster, with their addresses. A node that joined later has none.
    pub founders: BTreeMap<NodeId, String>,
    /// The name of the consensus protocol, which determines the types of records and messages. Peers with different
    /// ones reject each other.
    pub protocol: String,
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

/// The part of a log that a directory has, judged by the names of its files.
enum Contents {
    NoLog,
    OnlySegments,
    Checkpoint,
}

impl Storage {
    /// Prepares the data directory of a new node, with its owner and its first records, and closes it.
    ///
    /// Call this once for each node, from a command that an operator runs on purpose. Never call it because
    /// [`Self::open`] has found no data: a wrong path or a missing volume would then found an empty cluster. After an
    /// interruption, the directory is either complete or can be prepared again.
    ///
    /// # Errors
    /// [`Error::HasData`] if the directory was prepared before, in which case nothing changes. It also fails if the
    /// directory is in use or has a damaged log, or if the disk fails or is full.
    pub fn create<R: Part>(
        directory: &Path,
        options: wal::Options,
        identity: &Identity,
        records: &[R],
    ) -> Result<(), Error> {
        Self::create_with(directory, options, identity, records, &[])
    }

    /// Does the same as [`Self::create`], and writes these files before the directory is complete.
    pub(crate) fn create_with<R: Part>(
        directory: &Path,
        options: wal::Options,
        identity: &Identity,
        records: &[R],
        side_files: &[SideValue],
    ) -> Result<(), Error> {
        Self::check_unused(directory, &options)?;
        let mut has_frames = false;
        let log = Verified::read(directory, options, &mut |_| has_frames = true)?;
        // Another process may have been faster, and a log that has lost its checkpoint is still data.
        if log.snapshot.is_some() || has_frames {
            return Err(Error::HasData { directory: directory.to_owned() });
        }
        log.check_original()?;
        let mut wal = log.repair()?;
        // If only the log was lost, the directory must not keep the ID under which peers know its votes.
        wal.remove_side_files(&[SideFile::Peers, SideFile::Progress, SideFile::Settings])?;
        for SideValue { file, data } in side_files {
            wal.side_writer(*file).write(data).expect("the log is open")?;
        }
        write_checkpoint(wal.begin_snapshot()?, identity, records)?;
        Ok(())
    }

    /// Fails if a directory has a checkpoint. It reads no file.
    pub(crate) fn check_unused(directory: &Path, options: &wal::Options) -> Result<(), Error> {
        match Contents::of(directory, options)? {
            Contents::Checkpoint => Err(Error::HasData { directory: directory.to_owned() }),
            Contents::OnlySegments | Contents::NoLog => Ok(()),
        }
    }

    /// Opens a data directory that [`Self::create`] has prepared. This blocks while the files are read.
    ///
    /// # Errors
    /// [`Error::NoData`] if the directory is missing or has no log, in which case nothing is created. It also fails if
    /// the directory is in use, damaged, of an unknown version, or a [copy](Error::Copied).
    pub fn open(directory: &Path, options: wal::Options) -> Result<Self, Error> {
        let storage = Self::read(directory, options)?;
        storage.check_original()?;
        Ok(storage)
    }

    /// Does the same as [`Self::open`], but also reads a copy.
    pub(crate) fn read(directory: &Path, options: wal::Options) -> Result<Self, Error> {
        let refuse = |problem: String| Error::Format { directory: directory.to_owned(), problem };
        Self::check_used(directory, &options)?;

        let mut frames = 0;
        let mut log = Verified::read(directory, options, &mut |frame| frames += frame.len() as u64)?;
        let mut checkpoint = log.snapshot.take().ok_or_else(|| refuse(NO_CHECKPOINT.to_owned()))?;
        let sizes = Sizes { checkpoint: checkpoint.len() as u64, frames };
        let (identity, records) = decode_header(&checkpoint).map_err(refuse)?;
        checkpoint.drain(..checkpoint.len() - records.len());
        let directory = directory.to_owned();
        Ok(Self { identity, directory, checkpoint: Some(checkpoint), log: Some(log), sizes, new_settings: None })
    }

    /// Fails if the files are a copy.
    pub(crate) fn check_original(&self) -> Result<(), Error> {
        let evidence = self.log.as_ref().and_then(|log| log.evidence);
        evidence.map_or(Ok(()), |evidence| Err(Error::Copied { directory: self.directory.clone(), evidence }))
    }

    /// Fails if the files or a peer have proved that the directory lacks data that its node once had.
    pub(crate) fn check_not_outdated(&self) -> Result<(), Error> {
        if self.log.as_ref().is_some_and(|log| log.evidence == Some(wal::CopyEvidence::OlderContents)) {
            return self.check_original();
        }
        rollback::History::read(self).map(drop)
    }

    /// States that a copy of a data directory is current, so that [`Self::open`] takes it. The statement holds for
    /// these files only: a later copy of them is refused again, and so is the original if it is still at its path.
    ///
    /// A copy is current if its node had stopped before the copy was made, and has not run since. Call this from a
    /// command that an operator runs on purpose, and never because `open` has failed: a node that starts from an old
    /// copy can undo acknowledged writes.
    ///
    /// # Errors
    /// Those of [`Wal::accept_copy`] and [`Self::open`], but [`Error::Copied`] only if the files prove that they are
    /// not current. It fails with [`Error::Outdated`] if a peer has proved that.
    pub fn accept_copy(directory: &Path, options: wal::Options) -> Result<Acceptance, Error> {
        let storage = Self::read(directory, options)?;
        storage.check_not_outdated()?;
        Ok(storage.log.map_or(Ok(Acceptance::NoCopy), Verified::accept_copy)?)
    }

    /// Fails unless a directory has a checkpoint. It does not lock the directory, which would create it.
    fn check_used(directory: &Path, options: &wal::Options) -> Result<(), Error> {
        match Contents::of(directory, options)? {
            Contents::Checkpoint => Ok(()),
            Contents::OnlySegments => {
                Err(Error::Format { directory: directory.to_owned(), problem: NO_CHECKPOINT.to_owned() })
            }
            Contents::NoLog => Err(Error::NoData { directory: directory.to_owned() }),
        }
    }

    /// Returns a storage that keeps nothing, for tests and benchmarks. Its node must never start again. It takes no
    /// checkpoints, so the service must compact its own log.
    pub fn volatile(node: NodeId) -> Self {
        let identity = Identity { node, ..Identity::default() };
        let sizes = Sizes::default();
        Self { identity, directory: PathBuf::new(), checkpoint: None, log: None, sizes, new_settings: None }
    }

    /// Returns its owner.
    pub fn identity(&self) -> &Identity {
        &self.identity
    }

    /// Closes it, and returns its records, for tools that read a stopped node.
    ///
    /// # Errors
    /// If they are not of this type, or cannot be read.
    pub fn into_records<R: Part>(mut self) -> Result<Vec<R>, Error> {
        Ok(self.take_checkpoint()?.into_iter().chain(self.read_frames()?.into_iter().flatten()).collect())
    }

    /// Fails if it belongs to another node than the configured one. Peers and the service would then count the votes
    /// of one server under different IDs.
    pub(super) fn check_owner(&self, configured: Option<NodeId>) -> Result<(), Error> {
        let owner = self.identity.node;
        let Some(other) = configured.filter(|&node| node != owner) else { return Ok(()) };
        Err(Error::Format {
            directory: self.directory.clone(),
            problem: format!("the storage belongs to node {owner}, but the configuration is for node {other}"),
        })
    }

    /// Decodes the records of the checkpoint, and frees its bytes.
    pub(super) fn take_checkpoint<R: Part>(&mut self) -> Result<Vec<R>, Error> {
        self.checkpoint.take().map_or(Ok(Vec::new()), |bytes| self.decode(&bytes))
    }

    /// Reads and decodes the records of each frame after the checkpoint.
    pub(super) fn read_frames<R: Part>(&mut self) -> Result<Vec<Vec<R>>, Error> {
        let mut frames = Vec::new();
        if let Some(log) = &mut self.log {
            log.read_again(&mut |frame| frames.push(decode(frame)))?;
        }
        frames.into_iter().collect::<Result<_, _>>().map_err(|error| self.foreign(&error))
    }

    /// Returns the value in a file beside the log, if that exists.
    pub(super) fn read_side_file<T: DeserializeOwned>(&self, file: SideFile) -> Result<Option<T>, Error> {
        let Some(log) = &self.log else { return Ok(None) };
        log.read_side_file(file)?.map(|data| self.decode(&data)).transpose()
    }

    /// Returns whether the node or a peer has had roles.
    pub(crate) fn needs_roles(&self) -> Result<bool, Error> {
        Ok(self.read_side_file(SideFile::Roles)?.unwrap_or(false))
    }

    /// Returns the settings that the service has stored.
    #[cfg(feature = "kv")]
    pub(crate) fn settings<T: DeserializeOwned>(&self) -> Result<Option<T>, Error> {
        self.read_side_file(SideFile::Settings)
    }

    /// Has the recovery store other settings after its checks, unless the disk is full.
    #[cfg(feature = "kv")]
    pub(crate) fn replace_settings(&mut self, settings: &impl Serialize) {
        self.new_settings = Some(SideValue::new(SideFile::Settings, settings));
    }

    /// Returns the end of the log's frames.
    #[cfg(feature = "kv")]
    pub(super) fn end_of_log(&self) -> wal::Progress {
        self.log.as_ref().map_or(0, Verified::end)
    }

    pub(super) fn is_volatile(&self) -> bool {
        self.log.is_none()
    }

    /// Makes the contents durable, and returns the log for writing. It is the first step that changes files.
    pub(super) fn repair(&mut self) -> Result<Option<Wal>, Error> {
        let Some(log) = self.log.take() else { return Ok(None) };
        if log.torn_bytes > 0 {
            tracing::warn!(bytes = log.torn_bytes, "discarded an incomplete write at the end of the log");
        }
        let wal = log.repair()?;
        if let Some(SideValue { file, data }) = self.new_settings.take() {
            wal.side_writer(file).write_if_possible(&data)?;
        }
        Ok(Some(wal))
    }

    fn decode<T: DeserializeOwned>(&self, bytes: &[u8]) -> Result<T, Error> {
        decode(bytes).map_err(|error| self.foreign(&error))
    }

    fn foreign(&self, error: &io::Error) -> Error {
        Error::Format { directory: self.directory.clone(), problem: format!("the log is of another service: {error}") }
    }
}

#[cfg(feature = "kv")]
impl SideValue {
    pub(crate) fn new(file: SideFile, value: &impl Serialize) -> Self {
        let mut data = Vec::new();
        encode(value, &mut data);
        Self { file, data }
    }
}

impl Contents {
    fn of(directory: &Path, options: &wal::Options) -> Result<Self, wal::Error> {
        let names = match options.file_system.list(directory) {
            Ok(names) => names,
            Err(cause) if cause.kind() == io::ErrorKind::NotFound => Vec::new(),
            Err(cause) => {
                let (path, cause) = (directory.to_owned(), Arc::new(cause));
                return Err(wal::Error::Io { operation: "list", path, offset: None, cause });
            }
        };
        let stems: Vec<_> = names.iter().filter_map(|name| name.to_str()?.strip_suffix(".wal")).collect();
        Ok(if stems.contains(&"snapshot") {
            Self::Checkpoint
        } else if stems.iter().any(|stem| stem.parse::<u64>().is_ok()) {
            Self::OnlySegments
        } else {
            Self::NoLog
        })
    }
}

/// Writes a checkpoint without a copy in memory, and returns its size.
pub(super) fn write_checkpoint<R: Part>(
    file: SnapshotWriter,
    identity: &Identity,
    records: &[R],
) -> Result<u64, wal::Error> {
    let header = encode_header(identity);
    file.write_from(&|out| {
        out.write_all(&header)?;
        postcard::serialize_with_flavor(records, Streamed(out)).map_err(|error| match error {
            postcard::SerializerError::PushError(error) => error,
            other => io::Error::other(other),
        })
    })
}

/// Lets postcard write to a file.
struct Streamed<'a>(&'a mut dyn io::Write);

impl postcard::ser_flavors::Flavor for Streamed<'_> {
    type Output = ();
    type PushError = io::Error;
    type FinalizeError = io::Error;

    fn try_push(&mut self, byte: u8) -> io::Result<()> {
        self.0.write_all(&[byte])
    }

    fn try_extend(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.0.write_all(bytes)
    }

    fn finalize(self) -> io::Result<()> {
        self.0.flush()
    }
}

/// Returns the start of a checkpoint. That of Raft has no name of a protocol.
fn encode_header(Identity { cluster, node, founders, protocol }: &Identity) -> Vec<u8> {
    let mut bytes = Vec::new();
    if protocol == UNNAMED_PROTOCOL {
        bytes.push(WITHOUT_PROTOCOL);
    } else {
        encode(&(WITH_PROTOCOL, protocol), &mut bytes);
    }
    encode(&(cluster, node, founders), &mut bytes);
    bytes
}

/// Returns the identity in a checkpoint, and the bytes after it.
fn decode_header(checkpoint: &[u8]) -> Result<(Identity, &[u8]), String> {
    let foreign = |error| format!("the checkpoint is of another service: {}", cause(&error));
    let (protocol, rest) = match postcard::take_from_bytes(checkpoint).map_err(foreign)? {
        (WITHOUT_PROTOCOL, rest) => (UNNAMED_PROTOCOL.to_owned(), rest),
        (WITH_PROTOCOL, rest) => postcard::take_from_bytes(rest).map_err(foreign)?,
        (version, _) => return Err(format!("the data has version {version}, but this program reads versions 1 and 2")),
    };
    let ((cluster, node, founders), rest) = postcard::take_from_bytes(rest).map_err(foreign)?;
    Ok((Identity { cluster, node, founders, protocol }, rest))
}

impl ClusterId {
    /// Returns an ID for a new cluster. Draw it once, and give it to all members.
    pub fn random() -> Self {
        Self(fastrand::u32(..))
    }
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

const NO_CHECKPOINT: &str = "the log has no snapshot.wal; if the directory's preparation was interrupted, repeat it, \
    and otherwise replace this node";

// The versions of checkpoints.
const WITHOUT_PROTOCOL: u8 = 1;
const WITH_PROTOCOL: u8 = 2;
