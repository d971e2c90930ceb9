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
mod origin;
mod pool;
mod recovery;
mod segment;
#[cfg(feature = "drive")]
mod side_files;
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
pub use origin::Acceptance;
pub use snapshot::SnapshotWriter;

#[cfg(feature = "coordinator")]
pub(crate) use directory::MAX_SEGMENT_BYTES;
pub(crate) use recovery::Verified;
#[cfg(feature = "drive")]
pub(crate) use {format::Progress, format::SideFile, side_files::SideWriter, side_files::Synced};

use crate::Planted;
use directory::Directory;
use format::Position;
use origin::Original;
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
        let mut frames = Vec::new();
        let mut verified = Verified::read(directory, options, &mut |frame| frames.push(frame.to_vec()))?;
        verified.check_original()?;
        let recovered = Recovered { snapshot: verified.snapshot.take(), frames, torn_bytes: verified.torn_bytes };
        Ok((verified.repair()?, recovered))
    }

    /// States that a copy of a log is current, so that [`Self::open`] takes it. If the original is still at the path
    /// where it was last opened, it counts as a copy from now on. A later copy is refused again.
    ///
    /// Call this only when an operator asks for it, and never because `open` has failed.
    ///
    /// # Errors
    ///
    /// Fails like [`Self::open`], and if the copy or its original proves the statement false: with [`Error::Copied`],
    /// [`Error::BehindOriginal`] or [`Error::OriginalReplaced`], or with [`Error::Locked`] if the original is in use.
    /// No file changes in these cases.
    pub fn accept_copy(directory: &Path, options: Options) -> Result<Acceptance, Error> {
        Verified::read(directory, options, &mut |_| {})?.accept_copy()
    }

    /// Returns whether the file system identifies the directory. If not, a whole copy of it looks like the original.
    ///
    /// # Errors
    ///
    /// If the directory cannot be examined, which poisons the log.
    pub fn notices_copies(&self) -> Result<bool, Error> {
        self.directory.has_identity()
    }

    /// Makes a copy the original, durably. After [`Error::Full`] the log is usable, and still a copy.
    pub(crate) fn become_original(&mut self, former: Option<Original>) -> Result<Acceptance, Error> {
        self.directory.check_poison()?;
        if !matches!(*self.directory.marking.lock(), mark::Marking::Copy) {
            return Ok(Acceptance::NoCopy);
        }
        mark::create(&self.directory, self.start.progress(), former)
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
