//! A segment that is open for writing.

use std::{fmt, io};

use super::directory::Directory;
use super::format::{FILE_HEADER_BYTES, FileHeader, Frame, Name, Position, SALT_MARK, SEAL_BYTES};
use super::{Bug, Error, File};

pub(super) struct Segment {
    file: Box<dyn File>,
    file_bytes: usize,
    /// End of the durable frames.
    synced: Position,
    /// Encoded frames that the next sync writes.
    group: Vec<u8>,
}

impl Segment {
    /// Creates a durable, empty segment with at least `room` free bytes. It has the configured size if that suffices.
    pub(super) fn create(directory: &Directory, number: u64, room: usize) -> Result<Self, Error> {
        let fits = FILE_HEADER_BYTES + room + SEAL_BYTES <= directory.segment_bytes;
        let file_bytes = directory.segment_bytes + if fits { 0 } else { room };
        let salt = directory.file_system.random() | SALT_MARK;
        let start = Position { segment: number, salt, offset: FILE_HEADER_BYTES };
        // `fallocate` would leave unwritten extents, and each sync that converts one would commit the journal.
        let zeros =
            (start.offset..file_bytes).step_by(ZEROS.len()).map(|at| &ZEROS[..ZEROS.len().min(file_bytes - at)]);
        let file =
            directory.create(Name::Segment(number), &FileHeader { data_checksum: 0, file_bytes, start }, zeros)?;
        Ok(Self { file, file_bytes, synced: start, group: Vec::new() })
    }

    /// Opens a segment whose frames stop at `end`.
    pub(super) fn open(directory: &Directory, end: Position, file_bytes: usize) -> Result<Self, Error> {
        let path = directory.path(Name::Segment(end.segment));
        let file = directory.file_system.open(&path).map_err(|cause| directory.poison("open", &path, None, cause))?;
        Ok(Self { file, file_bytes, synced: end, group: Vec::new() })
    }

    /// Returns the position of the next frame.
    pub(super) fn end(&self) -> Position {
        Position { offset: self.synced.offset + self.group.len(), ..self.synced }
    }

    /// Returns the number of bytes left for frames other than the seal.
    pub(super) fn room(&self) -> usize {
        self.file_bytes - SEAL_BYTES - self.end().offset
    }

    /// Returns whether a group of twice the pending size would not fit, and sealing would waste little space.
    pub(super) fn is_nearly_full(&self) -> bool {
        self.room() < (2 * self.group.len()).min(self.file_bytes / 8)
    }

    pub(super) fn append(&mut self, payload: &[u8]) {
        let frame = Frame::data(self.synced.offset, payload);
        assert!(frame.encoded_bytes() <= self.room());
        frame.encode(self.end(), &mut self.group);
    }

    /// Appends the last frame, which refers to the `next` segment.
    pub(super) fn seal(&mut self, next: &Self) {
        assert_eq!(next.synced.segment, self.synced.segment + 1);
        Frame::seal(self.synced.offset, &next.synced.salt.to_le_bytes()).encode(self.end(), &mut self.group);
    }

    /// Writes and syncs the pending group.
    pub(super) fn sync(&mut self, directory: &Directory) -> Result<(), Error> {
        if self.group.is_empty() {
            return Ok(());
        }
        let offset = self.synced.offset;
        self.file.write(offset as u64, &self.group).map_err(|cause| self.poison(directory, "write", offset, cause))?;
        let mut result = if directory.planted.is(Bug::NoSync) { Ok(()) } else { self.file.sync() };
        if result.is_err() && directory.planted.is(Bug::FailedSyncRetried) {
            result = self.file.sync();
        }
        result.map_err(|cause| self.poison(directory, "sync", offset, cause))?;
        self.synced = self.end();
        self.group.clear();
        self.group.shrink_to(directory.segment_bytes);
        Ok(())
    }

    /// Overwrites a part of the file durably, for recovery.
    pub(super) fn rewrite(&mut self, directory: &Directory, offset: usize, bytes: &[u8]) -> Result<(), Error> {
        self.file.write(offset as u64, bytes).map_err(|cause| self.poison(directory, "write", offset, cause))?;
        self.file.sync().map_err(|cause| self.poison(directory, "sync", offset, cause))
    }

    fn poison(&self, directory: &Directory, operation: &'static str, offset: usize, cause: io::Error) -> Error {
        directory.poison(operation, &directory.path(Name::Segment(self.synced.segment)), Some(offset as u64), cause)
    }
}

/// Omits the salt and the payloads, which do not belong in diagnostics.
impl fmt::Debug for Segment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Position { segment, offset, .. } = self.synced;
        f.debug_struct("Segment").field("number", &segment).field("synced", &offset).finish_non_exhaustive()
    }
}

static ZEROS: [u8; 64 << 10] = [0; _];
