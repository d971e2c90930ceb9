//! Recovery: reads and verifies the whole log, and only then repairs it.

use std::borrow::Cow;

use bytes::Buf;

use super::directory::Directory;
use super::format::{
    FILE_HEADER_BYTES, FIRST_SEGMENT, FRAME_HEADER_BYTES, Frame, Name, Position, SEAL_BYTES, SECTOR_BYTES,
};
use super::mark::{self, Marking};
use super::segment::Segment;
use super::stale::{self, SectorTable};
use super::{Bug, Damage, Error, Recovered, snapshot};

/// A log that is verified and repaired.
pub(super) struct Repaired {
    /// Position of the first frame after the snapshot.
    pub start: Position,
    /// Segment to append to.
    pub tail: Segment,
    pub spare: Option<Segment>,
    /// Contents without the frames.
    pub recovered: Recovered,
}

/// The treatment of files that are a copy.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum IfCopied {
    Refuse,
    Open,
    /// Opens a copy, and also takes a log without `origin.wal` for one, since a backup may have left that file out.
    #[cfg(feature = "coordinator")]
    OpenAndSuspectUnmarked,
}

/// Recovers the log, and passes the payload of each frame to `take`.
pub(super) fn recover(
    directory: &Directory,
    if_copied: IfCopied,
    take: &mut dyn FnMut(&[u8]),
) -> Result<Repaired, Error> {
    let names = directory.list()?;
    let last = names.iter().filter_map(|name| name.segment()).max();
    let (start, snapshot) = names.contains(&Name::Snapshot).then(|| snapshot::read(directory)).transpose()?.unzip();
    let reader = match (start, last) {
        (Some(start), _) => Reader::open_at(directory, start)?,
        (None, None) if !names.contains(&Name::Origin) => {
            let tail = Segment::create(directory, FIRST_SEGMENT, 0)?;
            directory.set_synced(tail.end());
            mark::resume(directory, tail.end().progress())?;
            return Ok(Repaired { start: tail.end(), tail, spare: None, recovered: Recovered::default() });
        }
        (None, _) => Reader::open(directory, FIRST_SEGMENT)?,
    };
    let start = reader.at;

    let (sealed, mut tail) = reader.read_segments(take)?;
    tail.clear_stale();
    let torn_bytes = tail.verify_torn_tail()? as u64;
    let spare = tail.verify_spare(last.unwrap_or(start.segment))?;
    let evidence = mark::examine(directory, &names, start.progress(), tail.at.progress())?;
    #[cfg(feature = "coordinator")]
    let evidence = match if_copied {
        IfCopied::OpenAndSuspectUnmarked if mark::is_missing(directory, &names)? => {
            Some(mark::CopyEvidence::MissingMark)
        }
        _ => evidence,
    };
    if let Some(evidence) = evidence.filter(|_| if_copied == IfCopied::Refuse) {
        return Err(directory.copied(evidence));
    }

    // The previous process may have died between a rename and the directory sync.
    directory.sync()?;
    // A seal is known to be durable only if a frame follows it.
    if let Some(sealed) = sealed.filter(|_| tail.at.offset == FILE_HEADER_BYTES) {
        sealed.repair()?;
    }
    let tail = tail.repair()?;
    let spare = spare.map(|spare| spare.open_for_writing()).transpose()?;
    directory.remove(Name::is_temporary)?;
    directory.remove_segments_before(start.segment)?;

    directory.set_synced(tail.end());
    match evidence {
        Some(evidence) => *directory.marking.lock() = Marking::Copy(evidence),
        None => mark::resume(directory, start.progress())?,
    }
    Ok(Repaired { start, tail, spare, recovered: Recovered { snapshot, frames: Vec::new(), torn_bytes } })
}

/// Reads the frames of a repaired log again. They must end at `end`, as they did during recovery.
#[cfg(feature = "drive")]
pub(super) fn read_again(
    directory: &Directory,
    (start, end): (Position, Position),
    take: &mut dyn FnMut(&[u8]),
) -> Result<(), Error> {
    let (_, tail) = Reader::open_at(directory, start)?.read_segments(take)?;
    if tail.at == end { Ok(()) } else { Err(tail.corrupt(Damage::Checksum)) }
}

/// A cursor over the contents of a segment.
struct Reader<'a> {
    directory: &'a Directory,
    /// Contents of the file without the sector table.
    bytes: Vec<u8>,
    /// Sector table, if the segment is a reused one.
    table: Option<SectorTable>,
    /// End of the valid frames read so far.
    at: Position,
    /// Offset up to which the file is known to be durable: the start of the last group read.
    durable: usize,
}

impl<'a> Reader<'a> {
    fn open(directory: &'a Directory, number: u64) -> Result<Self, Error> {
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
        Ok(Self { directory, bytes, table, at: header.start, durable: FILE_HEADER_BYTES })
    }

    /// Follows a reference from a snapshot or a seal.
    fn open_at(directory: &'a Directory, at: Position) -> Result<Self, Error> {
        let reader = Self::open(directory, at.segment)?;
        if reader.at.salt != at.salt || !(FILE_HEADER_BYTES..=reader.bytes.len() - SEAL_BYTES).contains(&at.offset) {
            return Err(directory.corrupt(Name::Segment(at.segment), 0, Damage::WrongSegment));
        }
        Ok(Self { at, durable: at.offset, ..reader })
    }

    /// Reads all valid frames from here on. Returns the last sealed segment, if there is one, and the unsealed one.
    fn read_segments(mut self, take: &mut dyn FnMut(&[u8])) -> Result<(Option<Self>, Self), Error> {
        let mut sealed = None;
        while let Some(next) = self.read_frames(take) {
            let next = Self::open_at(self.directory, next)?;
            sealed = Some(std::mem::replace(&mut self, next));
        }
        Ok((sealed, self))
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
        let mut spare = Self::open(self.directory, self.at.segment + 1)?;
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
        segment.rewrite(self.directory, from, &self.bytes[from..])?;
        Ok(segment)
    }

    fn erase_torn_tail(&mut self) {
        mutate!(self.directory, TornTailKept => return);
        self.bytes[self.at.offset..].fill(0);
    }

    fn open_for_writing(&self) -> Result<Segment, Error> {
        Segment::open(self.directory, self.at, self.bytes.len(), self.table.is_some())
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
