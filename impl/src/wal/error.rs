//! Errors of the write-ahead log.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use super::format::VERSION;
use super::{CopyEvidence, MAX_FRAME_BYTES};

/// A failure of the write-ahead log. The message includes the cause.
#[derive(Clone, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// There is no space or quota for a new file. The log is unchanged, and the call can be repeated.
    #[error("no space for {path}; free some disk space")]
    Full {
        /// File that could not be created.
        path: PathBuf,
    },
    /// An operation of the file system failed. The log is poisoned: every later call returns the first such error.
    #[error("cannot {operation} {path}{}: {cause}", .offset.map_or_default(|at| format!(" at offset {at}")))]
    Io {
        /// Name of the operation.
        operation: &'static str,
        /// File or directory.
        path: PathBuf,
        /// Start of the bytes that were being written or synced.
        offset: Option<u64>,
        /// Error of the operating system.
        cause: Arc<io::Error>,
    },
    /// A file is damaged in a way that no crash explains.
    #[error("{path} is corrupt at offset {offset}: {damage}; the log cannot be repaired, so replace this node")]
    Corrupt {
        /// Damaged file.
        path: PathBuf,
        /// Start of the damaged header, frame or data.
        offset: u64,
        /// Kind of damage.
        damage: Damage,
    },
    /// A segment is missing, and no snapshot covers it.
    #[error("{path} is missing, or the snapshot.wal that covers it; the log cannot be repaired, so replace this node")]
    Missing {
        /// Missing segment.
        path: PathBuf,
    },
    /// The files are a copy, so they may lack frames that were synced.
    #[error(
        "{path} is a copy ({evidence}), so it may lack synced frames; open the original, or call `Wal::accept_copy` \
         if the copy is current"
    )]
    Copied {
        /// Directory of the log.
        path: PathBuf,
        /// Reason why it counts as a copy.
        evidence: CopyEvidence,
    },
    /// A copy is not current, because its original has later data.
    #[error("{path} is not current, since its original, {original}, has later data; use that, or copy it again")]
    BehindOriginal {
        /// Directory of the copy.
        path: PathBuf,
        /// Directory of the original.
        original: PathBuf,
    },
    /// Another copy has taken the place of this copy's original.
    #[error(
        "another copy, {successor}, has replaced the original of {path}; use that, or delete {original} if that is lost"
    )]
    OriginalReplaced {
        /// Directory of the copy.
        path: PathBuf,
        /// Directory of the original.
        original: PathBuf,
        /// Directory of the other copy.
        successor: PathBuf,
    },
    /// A file has an intact header of another format version.
    #[error("{path} has format version {version}, but this program reads {VERSION}; use the release that wrote it")]
    UnknownVersion {
        /// File with that header.
        path: PathBuf,
        /// Version in the header.
        version: u32,
    },
    /// The log is already open, in this process or another.
    #[error("{path} is in use; stop the process that has it open, or choose another directory")]
    Locked {
        /// Directory of the log.
        path: PathBuf,
    },
    /// A payload exceeds [`MAX_FRAME_BYTES`].
    #[error("a frame of {bytes} bytes exceeds the limit of {MAX_FRAME_BYTES}")]
    TooLarge {
        /// Length of the payload.
        bytes: usize,
    },
    /// The previous snapshot writer has neither finished nor been dropped.
    #[error("another snapshot is being written; wait until it is done")]
    SnapshotInProgress,
}

impl Error {
    /// Returns whether the call failed only for lack of space, which leaves the log usable.
    pub fn is_full(&self) -> bool {
        matches!(self, Self::Full { .. })
    }
}

/// The kind of damage in [`Error::Corrupt`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Damage {
    /// The file header is incomplete or invalid.
    #[error("invalid file header")]
    Header,
    /// The file does not have the length in its header, which is given here.
    #[error("the file should have {0} bytes")]
    Length(u64),
    /// The file is not the segment that its name, its predecessor or the snapshot refers to.
    #[error("the segment belongs to another log or position")]
    WrongSegment,
    /// A frame, sector table or snapshot fails its checksum, and does not look like a torn write.
    #[error("checksum mismatch")]
    Checksum,
    /// A frame is invalid, although later writes prove that it was synced.
    #[error("invalid frame before the end of the log")]
    Gap,
    /// The spare segment contains something other than zeros and stale sectors.
    #[error("data in an unused segment")]
    NotEmpty,
}
