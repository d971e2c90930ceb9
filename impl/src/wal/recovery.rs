//! Recovery: reads and verifies the whole log, and only then repairs it.

use std::borrow::Cow;
use std::path::Path;
use std::sync::Arc;

use bytes::Buf;

use super::directory::Directory;
use super::format::{
    Extent, FILE_HEADER_BYTES, FIRST_SEGMENT, FRAME_HEADER_BYTES, Frame, Name, Position, SEAL_BYTES, SECTOR_BYTES,
};
use super::mark::{self, Marking};
use super::origin::Original;
use super::segment::Segment;
use super::spare::Spare;
use super::stale::{self, SectorTable};
use super::{Acceptance, Bug, CopyEvidence, Damage, Error, Options, Wal, snapshot};

/// A log that is locked, read and verified. No file has changed yet, so its owner can still refuse it without a trace.
/// Its contents are known to be durable only after [`Self::repair`].
pub(crate) struct Verified {
    pub(super) directory: Arc<Directory>,
    /// `None` if the directory has no log yet.
    segments: Option<Segments>,
    pub snapshot: Option<Vec<u8>>,
    /// Length of the torn tail, up to its last nonzero byte.
    pub torn_bytes: u64,
    /// Reason why the files count as a copy.
    pub evidence: Option<CopyEvidence>,
}

/// The segments that a repair writes to.
struct Segments {
    /// Position of the first frame after the snapshot.
    start: Position,
    /// The segment before the tail, unless a snapshot covers it.
    sealed: Option<Reader>,
    tail: Reader,
    spare: Option<Reader>,
}

impl Verified {
    /// Locks and reads a directory, and passes the payload of each frame to `take`.
    pub(crate) fn read(path: &Path, options: Options, take: &mut dyn FnMut(&[u8])) -> Result<Self, Error> {
        let directory = Arc::new(Directory::open(path, options)?);
        let names = directory.list()?;
        let last = names.iter().filter_map(|name| name.segment()).max();
        let (start, snapshot) =
            names.contains(&Name::Snapshot).then(|| snapshot::read(&directory)).transpose()?.unzip();
        let mut tail = match (start, last) {
            (Some(start), _) => Reader::open_at(&directory, start)?,
            (None, None) if !names.contains(&mark::ORIGIN) => {
                return Ok(Self { directory, segments: None, snapshot, torn_bytes: 0, evidence: None });
            }
            (None, _) => Reader::open(&directory, FIRST_SEGMENT)?,
        };
        let start = tail.at;

        let mut sealed = None;
        while let Some(next) = tail.read_frames(take) {
            sealed = Some(std::mem::replace(&mut tail, Reader::open_at(&directory, next)?));
        }
        tail.clear_stale();
        let torn_bytes = tail.verify_torn_tail()? as u64;
        let spare = tail.verify_spare(last.unwrap_or(start.segment))?;
        let segments = Segments { start, sealed, tail, spare };
        let evidence = mark::examine(&directory, &names, segments.extent())?;
        Ok(Self { directory, segments: Some(segments), snapshot, torn_bytes, evidence })
    }

    /// Returns `None` if the directory has no log yet.
    pub(super) fn extent(&self) -> Option<Extent> {
        self.segments.as_ref().map(Segments::extent)
    }

    /// Fails if the files are a copy.
    pub(crate) fn check_original(&self) -> Result<(), Error> {
        self.evidence.map_or(Ok(()), |evidence| Err(self.directory.copied(evidence)))
    }

    /// Returns whether there is a log without `origin.wal`, although its file system can have one.
    #[cfg(feature = "coordinator")]
    pub(crate) fn is_unmarked(&self) -> Result<bool, Error> {
        let can_have_mark = self.segments.is_some() && self.directory.identify(None)?.is_some();
        Ok(can_have_mark && !self.directory.list()?.contains(&mark::ORIGIN))
    }

    /// Does the same as [`Wal::notices_copies`].
    #[cfg(feature = "coordinator")]
    pub(crate) fn notices_copies(&self) -> Result<bool, Error> {
        self.directory.has_identity()
    }

    /// Passes the payloads to `take` again. The last two segments come from memory: their ends may not be durable, and
    /// the system can drop such pages after a failed sync.
    #[cfg(feature = "drive")]
    pub(crate) fn read_again(&mut self, take: &mut dyn FnMut(&[u8])) -> Result<(), Error> {
        let Some(Segments { start, sealed, tail, .. }) = &mut self.segments else { return Ok(()) };
        let mut next = *start;
        while next.segment < sealed.as_ref().unwrap_or(tail).at.segment {
            let mut reader = Reader::open_at(&self.directory, next)?;
            next = reader.read_frames(take).ok_or_else(|| reader.corrupt(Damage::Checksum))?;
        }
        for reader in sealed.iter_mut().chain([tail]) {
            reader.at = next;
            next = reader.read_frames(take).unwrap_or(next);
        }
        Ok(())
    }

    /// Makes the contents durable, or creates the log. A copy stays a copy.
    pub(crate) fn repair(self) -> Result<Wal, Error> {
        let Self { directory, segments, evidence, .. } = self;
        directory.make_durable()?;
        let (start, tail, spare) = if let Some(segments) = segments {
            segments.repair(&directory)?
        } else {
            let tail = Segment::create(&directory, FIRST_SEGMENT, 0)?;
            (tail.end(), tail, None)
        };

        directory.set_synced(tail.end());
        if evidence.is_some() {
            *directory.marking.lock() = Marking::Copy;
        } else {
            mark::resume(&directory, start.progress())?;
        }
        let spare = Spare::new(Arc::clone(&directory), tail.end().segment + 1, spare)?;
        Ok(Wal { directory, tail, spare, start })
    }

    /// Makes a copy the original, unless the files prove that it is not current.
    pub(crate) fn accept_copy(self) -> Result<Acceptance, Error> {
        let Some((evidence, extent)) = self.evidence.zip(self.extent()) else { return Ok(Acceptance::NoCopy) };
        if evidence == CopyEvidence::OlderContents {
            return Err(self.directory.copied(evidence));
        }
        let original = Original::find(&self.directory, extent)?;
        self.repair()?.become_original(original)
    }
}

impl Segments {
    fn extent(&self) -> Extent {
        Extent { start: self.start.progress(), end: self.tail.at.progress() }
    }

    /// Returns the start of the frames, the segment to append to, and the spare.
    fn repair(self, directory: &Directory) -> Result<(Position, Segment, Option<Segment>), Error> {
        let Self { start, sealed, tail, spare } = self;
        // The previous process may have died between a rename and the directory sync.
        directory.sync()?;
        // A seal is known to be durable only if a frame follows it.
        if let Some(sealed) = sealed
            && tail.at.offset == FILE_HEADER_BYTES
        {
            sealed.repair()?;
        }
        let tail = tail.repair()?;
        let spare = spare.map(|spare| spare.open_for_writing()).transpose()?;
        directory.remove(Name::is_temporary)?;
        directory.remove_segments_before(start.segment)?;
        Ok((start, tail, spare))
    }
}

/// A cursor over the contents of a segment.
struct Reader {
    directory: Arc<Directory>,
    /// Contents of the file without the sector table.
    bytes: Vec<u8>,
    /// Sector table, if the segment is a reused one.
    table: Option<SectorTable>,
    /// End of the valid frames read so far.
    at: Position,
    /// Offset up to which the file is known to be durable: the start of the last group read.
    durable: usize,
}

impl Reader {
    fn open(directory: &Arc<Directory>, number: u64) -> Result<Self, Error> {
        let name = Name::Segment(number);
        let (header, mut bytes) = directory.read(name)?;
        let table = (header.data_checksum != 0).then(|| SectorTable::split_off(&mut bytes));
        if table.as_ref().is_some_and(|table| table.checksum() != header.data_checksum) {
            return Err(directory.corrupt(name, bytes.len(), Damage::Checksum));
        }
        if header.start.offset != FILE_HEADER_BYTES || bytes.len() < FILE_HEADER_BYTES + SEAL_BYTES {
            return Err(directory.corrupt(name, 0, Damage::Header));
        }
        if header.start.segment != number {
            return Err(directory.corrupt(name, 0, Damage::WrongSegment));
        }
        directory.pool.set_reusable(number, bytes.len() == directory.segment_bytes);
        Ok(Self { directory: Arc::clone(directory), bytes, table, at: header.start, durable: FILE_HEADER_BYTES })
    }

    /// Follows a reference from a snapshot or a seal.
    fn open_at(directory: &Arc<Directory>, at: Position) -> Result<Self, Error> {
        let reader = Self::open(directory, at.segment)?;
        if reader.at.salt != at.salt || !(FILE_HEADER_BYTES..=reader.bytes.len() - SEAL_BYTES).contains(&at.offset) {
            return Err(directory.corrupt(Name::Segment(at.segment), 0, Damage::WrongSegment));
        }
        Ok(Self { at, durable: at.offset, ..reader })
    }

    /// Reads payloads up to the first invalid frame. Returns the start of the next segment if this one is sealed.
    fn read_frames(&mut self, take: &mut dyn FnMut(&[u8])) -> Option<Position> {
        loop {
            let mut frame = Frame::decode(&self.bytes, self.at)?;
            let mut is_intact = frame.is_intact();
            mutate!(self.directory, ChecksumIgnored if !frame.is_seal => is_intact = true);
            if !is_intact {
                return None;
            }
            self.at.offset += frame.encoded_bytes();
            self.durable = frame.group;
            if frame.is_seal {
                let salt = frame.payload.get_u64_le();
                return Some(Position { segment: self.at.segment + 1, salt, offset: FILE_HEADER_BYTES });
            }
            let mut payload = Cow::from(frame.payload);
            if self.table.is_some() {
                stale::mask(payload.to_mut(), self.at.salt);
            }
            take(&payload);
        }
    }

    /// Replaces the stale sectors after the cursor with zeros, in memory. A reused segment then looks like a new one.
    fn clear_stale(&mut self) {
        if let Some(table) = &self.table {
            table.clear_stale(&mut self.bytes, self.at.offset);
        }
    }

    /// Verifies that a crash explains the bytes after the valid frames. Returns their number without trailing zeros.
    fn verify_torn_tail(&self) -> Result<usize, Error> {
        let torn = self.remaining();
        mutate!(self.directory, CorruptionTruncated => return Ok(torn));
        if torn == 0 {
            Ok(torn)
        } else if self.remaining_frames().any(|frame| frame.group > self.at.offset) {
            // Frames of the same group prove nothing, as sectors reach the disk in any order. A later group does.
            Err(self.corrupt(Damage::Gap))
        } else if self.frame_has_unwritten_sector() {
            Ok(torn)
        } else {
            Err(self.corrupt(Damage::Checksum))
        }
    }

    /// Verifies that this unsealed segment is followed by at most one, which is empty, and returns that one.
    fn verify_spare(&self, last: u64) -> Result<Option<Self>, Error> {
        if last <= self.at.segment {
            return Ok(None);
        }
        let mut spare = Self::open(&self.directory, self.at.segment + 1)?;
        spare.clear_stale();
        if last > spare.at.segment || spare.remaining_frames().next().is_some() {
            Err(self.corrupt(Damage::Gap))
        } else if spare.remaining() > 0 {
            Err(spare.corrupt(Damage::NotEmpty))
        } else {
            Ok(Some(spare))
        }
    }

    /// Makes the last group durable, and erases everything after it.
    ///
    /// A sync alone is not enough. After a failed sync, Linux marks the pages clean and keeps serving them from the
    /// cache, so they must be written again. That includes zeros: the failed sync may have been an earlier repair.
    fn repair(mut self) -> Result<Segment, Error> {
        self.erase_torn_tail();
        let mut from = self.durable;
        mutate!(self.directory, RecoveryTrustsCache => from = self.at.offset);
        let mut segment = self.open_for_writing()?;
        segment.rewrite(&self.directory, from, &self.bytes[from..])?;
        Ok(segment)
    }

    fn erase_torn_tail(&mut self) {
        mutate!(self.directory, TornTailKept => return);
        self.bytes[self.at.offset..].fill(0);
    }

    fn open_for_writing(&self) -> Result<Segment, Error> {
        Segment::open(&self.directory, self.at, self.bytes.len(), self.table.is_some())
    }

    /// Returns the number of bytes from the cursor to the last nonzero byte.
    fn remaining(&self) -> usize {
        // Most of a segment may be unused, and whole sectors compare much faster than single bytes.
        let mut rest = &self.bytes[self.at.offset..];
        while let Some(shorter) = rest.strip_suffix(&[0; SECTOR_BYTES]) {
            rest = shorter;
        }
        rest.iter().rposition(|byte| *byte != 0).map_or(0, |index| index + 1)
    }

    /// Searches every remaining offset for a valid frame header. A payload cannot imitate one without the salt.
    fn remaining_frames(&self) -> impl Iterator<Item = Frame<'_>> {
        let offsets = self.at.offset..self.at.offset + self.remaining();
        offsets.filter_map(|offset| Frame::decode(&self.bytes, Position { offset, ..self.at }))
    }

    /// Returns whether one of the sectors of the invalid frame at the cursor holds only zeros after the cursor.
    fn frame_has_unwritten_sector(&self) -> bool {
        let start = self.at.offset;
        let end = start + Frame::decode(&self.bytes, self.at).map_or(FRAME_HEADER_BYTES, |frame| frame.encoded_bytes());
        (start - start % SECTOR_BYTES..end).step_by(SECTOR_BYTES).any(|sector| {
            self.bytes[sector.max(start)..self.bytes.len().min(sector + SECTOR_BYTES)].iter().all(|byte| *byte == 0)
        })
    }

    fn corrupt(&self, damage: Damage) -> Error {
        self.directory.corrupt(Name::Segment(self.at.segment), self.at.offset, damage)
    }
}
