//! Snapshots and compaction.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use super::directory::{BULK_SYNC_BYTES, Directory};
use super::format::{FILE_HEADER_BYTES, FileHeader, Name, Position};
use super::{Bug, Damage, Error};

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
        mutate!(self.directory, DeletesBeforeSnapshot => self.directory.remove_segments_before(self.start.segment)?);
        let file_bytes = FILE_HEADER_BYTES + data.len();
        let header = FileHeader { data_checksum: crc32fast::hash(data), file_bytes, start: self.start };
        self.directory.create(Name::Snapshot, &header, &data.chunks(BULK_SYNC_BYTES))?;
        self.directory.pool.refill(&self.directory, self.start.segment)?;
        self.directory.remove_segments_before(self.start.segment)
    }
}

impl Drop for SnapshotWriter {
    fn drop(&mut self) {
        self.directory.has_snapshot_writer.store(false, Ordering::Release);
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
