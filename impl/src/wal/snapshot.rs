//! Snapshots and compaction.

use std::io::{self, BufWriter, Write};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use super::directory::{BULK_SYNC_BYTES, Body, Directory};
use super::format::{FILE_HEADER_BYTES, FileHeader, Name, Position};
use super::{Bug, Damage, Error, mark};

/// The writer of one snapshot. It can run on another thread while the log is appended to.
///
/// It keeps the directory locked, even after the log is dropped. Dropping it abandons the snapshot.
#[derive(Debug)]
#[must_use = "no snapshot exists until `write` is called"]
pub struct SnapshotWriter {
    directory: Arc<Directory>,
    /// Position of the first frame that the snapshot does not cover.
    start: Position,
}

impl SnapshotWriter {
    pub(super) fn new(directory: Arc<Directory>, start: Position) -> Result<Self, Error> {
        if directory.has_snapshot_writer.swap(true, Ordering::Acquire) {
            return Err(Error::SnapshotInProgress);
        }
        Ok(Self { directory, start })
    }

    /// Replaces the previous snapshot atomically and durably, then frees the segments that the new one covers.
    ///
    /// # Errors
    ///
    /// [`Error::Full`] does not change the log and leaves no temporary file. Other errors poison the log.
    pub fn write(self, data: &[u8]) -> Result<(), Error> {
        self.write_from(&|out| out.write_all(data)).map(drop)
    }

    /// Does the same as [`Self::write`] with the data that a function writes, and returns its size. The function runs
    /// several times, first for the checksum. It must write the same bytes each time, and fail only if `out` does.
    pub(crate) fn write_from(self, data: &Body) -> Result<u64, Error> {
        mutate!(self.directory, DeletesBeforeSnapshot => self.directory.remove_segments_before(self.start.segment)?);
        let buffered = |out: &mut dyn Write| {
            let mut out = BufWriter::with_capacity(BULK_SYNC_BYTES, out);
            data(&mut out).and_then(|()| out.flush())
        };
        let mut summary = Summary::default();
        buffered(&mut summary).expect("the data of a snapshot can be encoded");
        let (data_checksum, file_bytes) = (summary.checksum.finalize(), FILE_HEADER_BYTES + summary.bytes);
        // While the old snapshot is open, the rename does not free its space.
        let mut old = self.directory.file_system.open(&self.directory.path(Name::Snapshot)).ok();
        mutate!(self.directory, OldSnapshotFreedEarly => self.free_now(old.take()));
        self.directory.create(
            Name::Snapshot,
            &FileHeader { data_checksum, file_bytes, start: self.start },
            &buffered,
        )?;
        mark::advance(&self.directory, Some(self.start.progress()))?;
        self.directory.pool.refill(&self.directory, self.start.segment)?;
        self.directory.remove_segments_before(self.start.segment)?;
        if let Some(old) = old {
            old.close_deleted();
        }
        Ok(summary.bytes as u64)
    }
}

/// Code that only planted bugs call.
impl SnapshotWriter {
    /// Frees the space of the snapshot that is still in use.
    fn free_now(&self, old: Option<Box<dyn super::File>>) {
        let Some(old) = old else { return };
        old.close_deleted();
        // The real file system spares a file that has a name, so truncate it.
        let _ = self.directory.file_system.create(&self.directory.path(Name::Snapshot));
    }
}

impl Drop for SnapshotWriter {
    fn drop(&mut self) {
        self.directory.has_snapshot_writer.store(false, Ordering::Release);
    }
}

/// The size and the checksum of the bytes that were written to it.
#[derive(Default)]
struct Summary {
    bytes: usize,
    checksum: crc32fast::Hasher,
}

impl Write for Summary {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.bytes += bytes.len();
        self.checksum.update(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Returns the position of the first frame after the snapshot, and the snapshot's data.
pub(super) fn read(directory: &Directory) -> Result<(Position, Vec<u8>), Error> {
    let (header, mut data) = directory.read(Name::Snapshot)?;
    data.drain(..FILE_HEADER_BYTES);
    if crc32fast::hash(&data) != header.data_checksum {
        return Err(directory.corrupt(Name::Snapshot, FILE_HEADER_BYTES, Damage::Checksum));
    }
    Ok((header.start, data))
}
