//! A write-ahead log with preallocated segments, checksummed frames, group commit and snapshots.
//!
//! ```
//! use proofmark_impl::wal::{Options, Wal};
//!
//! let directory = tempfile::tempdir()?;
//! let (mut wal, _) = Wal::open(directory.path(), Options::default())?;
//! wal.append(b"x = 1")?;
//! wal.begin_snapshot()?.write(b"{x: 1}")?;
//! wal.append(b"y = 2")?;
//! wal.sync()?;
//! drop(wal);
//!
//! let (_, recovered) = Wal::open(directory.path(), Options::default())?;
//! assert_eq!(recovered.snapshot.unwrap(), b"{x: 1}");
//! assert_eq!(recovered.frames, [b"y = 2"]);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! Recovery relies on four invariants:
//!
//! 1. A file gets its final name only when it is complete and durable. It keeps its length while it has that name.
//! 2. A group of frames is written only when all earlier groups are durable, so only the last group can be torn.
//! 3. A group overwrites only durable zeros or sectors with a recorded checksum, so a lost write can be recognized.
//! 4. A segment is sealed only when its successor is durable, so a missing successor is never the result of a crash.
//!
#![doc = include_str!("wal/README.md")]

mod bug;
mod directory;
mod error;
mod file_system;
mod format;
mod identity;
mod mark;
#[cfg(feature = "drive")]
mod peers;
mod pool;
mod recovery;
#[cfg(feature = "drive")]
mod schema;
mod segment;
mod snapshot;
mod spare;
mod stale;
#[cfg(feature = "mutants")]
pub mod testing;
// The feature of `proofmark-protocols` counts too. The declaration above is for rustfmt, which does not expand macros.
#[cfg(not(feature = "mutants"))]
if_mutants! { pub mod testing; }

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;

pub use bug::Bug;
pub use error::{Damage, Error};
pub use file_system::{Disk, File, FileSystem, Lock};
pub use identity::FileId;
pub use mark::CopyEvidence;
pub use snapshot::SnapshotWriter;

#[cfg(feature = "coordinator")]
pub(crate) use directory::MAX_SEGMENT_BYTES;
pub(crate) use format::Position;
pub(crate) use recovery::IfCopied;
#[cfg(feature = "drive")]
pub(crate) use {format::Progress, peers::PeersFile, peers::Synced};

use crate::Planted;
use directory::Directory;
use mark::Marking;
use recovery::Repaired;
use segment::Segment;
use spare::Spare;

/// An open write-ahead log. Dropping it discards the frames that have not been synced.
#[derive(Debug)]
pub struct Wal {
    directory: Arc<Directory>,
    tail: Segment,
    spare: Spare,
    /// Start of the frames after the snapshot, at the time of recovery.
    start: Position,
}

impl Wal {
    /// Locks `directory` and recovers the log in it, creating both if necessary. Everything returned is durable.
    ///
    /// # Errors
    ///
    /// Fails if the log is in use, damaged, a copy or of an unknown version, and changes no file in these cases. Also
    /// fails on an I/O error, and if there is no space for a new log. An existing log opens on a full disk.
    pub fn open(directory: &Path, options: Options) -> Result<(Self, Recovered), Error> {
        Self::open_and_collect(directory, options, IfCopied::Refuse)
    }

    /// Does the same as [`Self::open`], but also opens a copy, which may lack synced frames. Ask
    /// [`Self::copy_evidence`] whether it is one. It stays a copy until [`Self::accept_copy`] is called.
    ///
    /// # Errors
    ///
    /// Fails like [`Self::open`], but never with [`Error::Copied`].
    pub fn open_even_if_copied(directory: &Path, options: Options) -> Result<(Self, Recovered), Error> {
        Self::open_and_collect(directory, options, IfCopied::Open)
    }

    pub(crate) fn open_and_collect(
        directory: &Path,
        options: Options,
        if_copied: IfCopied,
    ) -> Result<(Self, Recovered), Error> {
        let mut frames = Vec::new();
        let (wal, recovered, _) =
            Self::open_with(directory, options, if_copied, &mut |frame| frames.push(frame.to_vec()))?;
        Ok((wal, Recovered { frames, ..recovered }))
    }

    /// Does the same as [`Self::open`], but passes the frames to `take` instead of keeping them in memory. Also
    /// returns the position of the first one.
    pub(crate) fn open_with(
        directory: &Path,
        options: Options,
        if_copied: IfCopied,
        take: &mut dyn FnMut(&[u8]),
    ) -> Result<(Self, Recovered, Position), Error> {
        let directory = Arc::new(Directory::open(directory, options)?);
        let Repaired { start, tail, spare, recovered } = recovery::recover(&directory, if_copied, take)?;
        let spare = Spare::new(Arc::clone(&directory), tail.end().segment + 1, spare)?;
        Ok((Self { directory, tail, spare, start }, recovered, start))
    }

    /// Returns the reason why the files count as a copy, if they do.
    pub fn copy_evidence(&self) -> Option<CopyEvidence> {
        match *self.directory.marking.lock() {
            Marking::Copy(evidence) => Some(evidence),
            Marking::Original(_) | Marking::Unmarked => None,
        }
    }

    /// Returns whether the file system identifies the directory. If not, a whole copy of it looks like the original.
    ///
    /// # Errors
    ///
    /// If the directory cannot be examined, which poisons the log.
    pub fn notices_copies(&self) -> Result<bool, Error> {
        Ok(self.directory.identify(None)?.is_some_and(|identity| identity != FileId::default()))
    }

    /// Makes a copy the original, durably. A later copy of it is noticed again. Does nothing if the log is no copy.
    ///
    /// # Errors
    ///
    /// After [`Error::Full`] the log is usable, and still a copy. Other errors poison it.
    pub fn accept_copy(&mut self) -> Result<(), Error> {
        self.directory.check_poison()?;
        if self.copy_evidence().is_none() {
            return Ok(());
        }
        mark::create(&self.directory, self.start.progress())
    }

    /// Records how far the log is synced, so that a restore of earlier files into this directory is noticed even after
    /// a crash. Costs one rename and no sync, or nothing if no frame has been synced since. Call it every second.
    ///
    /// The log does this by itself when it is opened and dropped, and for each snapshot and each new segment.
    ///
    /// # Errors
    ///
    /// An error poisons the log. Lack of space is none: the mark then stays where it is.
    pub fn advance_mark(&mut self) -> Result<(), Error> {
        mark::advance(&self.directory, None)
    }

    /// Reads the frames that recovery has found again. Call it before the first append.
    #[cfg(feature = "drive")]
    pub(crate) fn read_again(&self, start: Position, take: &mut dyn FnMut(&[u8])) -> Result<(), Error> {
        recovery::read_again(&self.directory, (start, self.tail.end()), take)
    }

    /// Appends one frame, which is durable after the next [`sync`](Self::sync) at the latest.
    ///
    /// Only copies to memory, unless the frame does not fit in the current segment.
    ///
    /// # Errors
    ///
    /// After [`Error::Full`] and [`Error::TooLarge`] the log is unchanged and usable. Other errors poison it.
    pub fn append(&mut self, payload: &[u8]) -> Result<(), Error> {
        self.directory.check_poison()?;
        if payload.len() > MAX_FRAME_BYTES {
            return Err(Error::TooLarge { bytes: payload.len() });
        }
        let bytes = format::FRAME_HEADER_BYTES + payload.len();
        if bytes > self.tail.room() {
            self.change_segment(bytes)?;
        }
        self.tail.append(payload);
        Ok(())
    }

    /// Makes all appended frames durable with one write and one `fdatasync`. Does no I/O if they already are.
    ///
    /// # Errors
    ///
    /// An error poisons the log: all later calls fail. Recovery may find any prefix of the unsynced frames.
    pub fn sync(&mut self) -> Result<(), Error> {
        self.directory.check_poison()?;
        // If the next group is unlikely to fit, seal now: the seal then needs no sync of its own.
        if self.tail.is_nearly_full() && self.spare.is_ready() {
            self.change_segment(0)
        } else {
            self.tail.sync(&self.directory)
        }
    }

    /// Returns false if there was no space for the next segment, or if the log is poisoned. Never waits for the disk.
    ///
    /// The next segment is allocated as soon as the current one is started, so most of the current one is normally
    /// still free when this turns false. Further calls retry in the background, at most twice per second.
    pub fn has_reserve(&mut self) -> bool {
        self.directory.check_poison().is_ok() && self.spare.has_space()
    }

    /// Syncs the log and returns the writer of a snapshot that replaces all frames appended so far.
    ///
    /// # Errors
    ///
    /// Fails like [`sync`](Self::sync), and with [`Error::SnapshotInProgress`] while another writer exists.
    pub fn begin_snapshot(&mut self) -> Result<SnapshotWriter, Error> {
        self.sync()?;
        SnapshotWriter::new(Arc::clone(&self.directory), self.tail.end())
    }

    /// Seals and syncs the current segment, and continues in one with at least `room` free bytes.
    fn change_segment(&mut self, room: usize) -> Result<(), Error> {
        self.directory.is_segment_awaited.store(true, Ordering::Relaxed);
        let next = self.spare.take(room);
        self.directory.is_segment_awaited.store(false, Ordering::Relaxed);
        let next = next?;
        self.tail.seal(&next);
        self.tail.sync(&self.directory)?;
        self.tail = next;
        self.spare.prepare();
        Ok(())
    }
}

impl Drop for Wal {
    fn drop(&mut self) {
        // A mark that stays behind is only weaker evidence.
        let _ = self.advance_mark();
    }
}

/// Settings of a log. They may differ each time it is opened.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Options {
    /// File system that holds the log. The default is [`Disk`].
    pub file_system: Arc<dyn FileSystem>,
    /// Size of new segments, clamped to between 256 bytes and 1 GiB. The default is 8 MiB.
    pub segment_bytes: u64,
    /// Planted bug, if any.
    pub planted: Planted<Bug>,
}

impl Default for Options {
    fn default() -> Self {
        Self { file_system: Arc::new(Disk), segment_bytes: 8 << 20, planted: Planted::none() }
    }
}

/// Contents of a log at the time it was opened.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Recovered {
    /// Latest snapshot.
    pub snapshot: Option<Vec<u8>>,
    /// Payloads of the frames after the snapshot, oldest first.
    pub frames: Vec<Vec<u8>>,
    /// Length of the torn tail that was erased, up to its last nonzero byte.
    pub torn_bytes: u64,
}

/// Largest payload of a frame: 1 GiB.
pub const MAX_FRAME_BYTES: usize = 1 << 30;
