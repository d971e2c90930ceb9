//! A segment that is open for writing.

use std::borrow::Cow;
use std::fmt;
use std::io::{self, Write};

use super::directory::Directory;
use super::format::{FILE_HEADER_BYTES, FileHeader, Frame, Name, Position, SALT_MARK, SEAL_BYTES, SECTOR_BYTES};
use super::stale::{self, SectorTable};
use super::{Bug, Error, File};

pub(super) struct Segment {
    file: Box<dyn File>,
    /// Length of the file without the sector table.
    capacity: usize,
    pub is_reused: bool,
    /// End of the durable frames.
    synced: Position,
    /// Encoded frames that the next sync writes.
    ///
    /// Invariant: they end within `capacity`, and all but the seal leave room for it. All builds assert that.
    group: Vec<u8>,
}

impl Segment {
    /// Creates a durable, empty segment with at least `room` free bytes. It has the configured size if that suffices.
    pub(super) fn create(directory: &Directory, number: u64, room: usize) -> Result<Self, Error> {
        let fits = FILE_HEADER_BYTES + room + SEAL_BYTES <= directory.segment_bytes;
        let file_bytes = directory.segment_bytes + if fits { 0 } else { room };
        let salt = directory.file_system.random() | SALT_MARK;
        let start = Position { segment: number, salt, offset: FILE_HEADER_BYTES };
        let reused = if fits { Self::reuse(directory, start)? } else { None };
        let segment = reused.map_or_else(|| Self::allocate(directory, start, file_bytes), Ok)?;
        directory.pool.set_reusable(number, fits);
        Ok(segment)
    }

    /// Creates a file of zeros.
    fn allocate(directory: &Directory, start: Position, file_bytes: usize) -> Result<Self, Error> {
        // `fallocate` would leave unwritten extents, and each sync that converts one would commit the journal.
        let zeros = |out: &mut dyn Write| {
            let mut offsets = (start.offset..file_bytes).step_by(ZEROS.len());
            offsets.try_for_each(|at| out.write_all(&ZEROS[..ZEROS.len().min(file_bytes - at)]))
        };
        let header = FileHeader { data_checksum: 0, file_bytes, start };
        let file = directory.create(Name::Segment(start.segment), &header, &zeros)?;
        Ok(Self { file, capacity: file_bytes, is_reused: false, synced: start, group: Vec::new() })
    }

    /// Gives a free segment a new header and sector table. Returns `None` if there is none, or it had to be deleted.
    fn reuse(directory: &Directory, start: Position) -> Result<Option<Self>, Error> {
        let Some(free) = directory.pool.take() else { return Ok(None) };
        let name = Name::Segment(start.segment);
        let capacity = directory.segment_bytes;
        // These contents are durable: every write to the file was either synced or repeated by recovery.
        let Some(table) = directory.read(free).ok().and_then(|(_, old)| old.get(..capacity).map(SectorTable::new))
        else {
            directory.check_poison()?;
            return directory.remove(|name| name == free).map(|()| None);
        };
        let header = FileHeader { data_checksum: table.checksum(), file_bytes: capacity + table.bytes().len(), start };
        let mut first_sector = header.encode(name);
        first_sector.resize(SECTOR_BYTES.min(capacity), 0);
        match directory.reuse(free, name, &[(0, &first_sector), (capacity, table.bytes())]) {
            Ok(file) => Ok(Some(Self { file, capacity, is_reused: true, synced: start, group: Vec::new() })),
            Err(error) if error.is_full() => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Opens a segment whose frames stop at `end`.
    pub(super) fn open(directory: &Directory, end: Position, capacity: usize, is_reused: bool) -> Result<Self, Error> {
        let path = directory.path(Name::Segment(end.segment));
        let file = directory.file_system.open(&path).map_err(|cause| directory.poison("open", &path, None, cause))?;
        Ok(Self { file, capacity, is_reused, synced: end, group: Vec::new() })
    }

    /// Returns the position of the next frame.
    pub(super) fn end(&self) -> Position {
        Position { offset: self.synced.offset + self.group.len(), ..self.synced }
    }

    /// Returns the number of bytes left for frames other than the seal.
    pub(super) fn room(&self) -> usize {
        self.capacity - SEAL_BYTES - self.end().offset
    }

    /// Returns whether a group of twice the pending size would not fit, and sealing would waste little space.
    pub(super) fn is_nearly_full(&self) -> bool {
        self.room() < (2 * self.group.len()).min(self.capacity / 8)
    }

    pub(super) fn append(&mut self, payload: &[u8]) {
        let mut payload = Cow::from(payload);
        if self.is_reused {
            stale::mask(payload.to_mut(), self.synced.salt);
        }
        let frame = Frame::data(self.synced.offset, &payload);
        assert!(frame.encoded_bytes() <= self.room(), "a frame would leave no room for the seal");
        frame.encode(self.end(), &mut self.group);
    }

    /// Appends the last frame, which refers to the `next` segment.
    pub(super) fn seal(&mut self, next: &Self) {
        assert_eq!(next.synced.segment, self.synced.segment + 1, "a seal would skip a segment");
        assert_eq!(next.end().offset, FILE_HEADER_BYTES, "a seal would lead to a segment that is not empty");
        Frame::seal(self.synced.offset, &next.synced.salt.to_le_bytes()).encode(self.end(), &mut self.group);
    }

    /// Writes and syncs the pending group.
    pub(super) fn sync(&mut self, directory: &Directory) -> Result<(), Error> {
        if self.group.is_empty() {
            return Ok(());
        }
        let offset = self.synced.offset;
        let end = self.end();
        assert!(end.offset <= self.capacity, "a group would be cut off at the end of its segment");
        // A sector must not mix new and stale bytes, so zeros fill the last one.
        self.group.resize(end.offset.next_multiple_of(SECTOR_BYTES).min(self.capacity) - offset, 0);
        let written = self.file.write(offset as u64, &self.group);
        self.group.truncate(end.offset - offset);
        written.map_err(|cause| self.poison(directory, "write", offset, cause))?;
        self.sync_file(directory).map_err(|cause| self.poison(directory, "sync", offset, cause))?;
        self.synced = end;
        directory.set_synced(end);
        self.group.clear();
        self.group.shrink_to(directory.segment_bytes);
        Ok(())
    }

    /// Syncs once. A failed sync must not be retried, since the kernel may have dropped the pages.
    fn sync_file(&mut self, directory: &Directory) -> std::io::Result<()> {
        mutate!(directory, NoSync => return Ok(()));
        let mut result = self.file.sync();
        mutate!(directory, FailedSyncRetried if result.is_err() => result = self.file.sync());
        result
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
