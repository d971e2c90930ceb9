//! Encoding of file names, file headers and frames, as specified in `impl/src/wal/README.md`. No I/O.

use std::fmt;

use bytes::{Buf, BufMut};

/// The name of one of the log's files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Name {
    Segment(u64),
    /// An obsolete segment in the pool, with its former number.
    Free(u64),
    Snapshot,
    Side(SideFile),
    Mark(Mark),
    TemporarySegment,
    TemporarySnapshot,
    TemporarySide(SideFile),
}

/// A small file beside the log, which is replaced whole. All but `Origin` belong to the driver.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SideFile {
    Origin,
    Peers,
    Progress,
    Roles,
    Schema,
    Settings,
}

/// The name of the empty file that records how far the log has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Mark {
    /// Number of times that the log has been opened with this mark.
    pub opens: u64,
    /// Start of the frames after the snapshot.
    pub start: Progress,
    /// End of the synced frames.
    pub end: Progress,
}

/// The start of the frames after a log's snapshot, and their end. Neither ever falls.
#[derive(Clone, Copy)]
pub(super) struct Extent {
    pub start: Progress,
    pub end: Progress,
}

/// A position as one number that grows with the log: the segment in the upper 32 bits, and the offset in the lower.
pub(crate) type Progress = u64;

impl Name {
    /// Accepts exactly the names that the log creates.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let segment = text.strip_suffix(".wal").and_then(|number| number.parse().ok()).map(Self::Segment);
        let free = text.strip_suffix(".wal.free").and_then(|number| number.parse().ok()).map(Self::Free);
        let mark = text.strip_suffix(".mark").and_then(Mark::parse).map(Self::Mark);
        let fixed = SideFile::ALL.into_iter().map(Self::Side).chain([Self::Snapshot]);
        let others = fixed.flat_map(|name| [name, name.temporary()]).chain([Self::TemporarySegment]);
        segment.into_iter().chain(free).chain(mark).chain(others).find(|name| name.to_string() == text)
    }

    pub(super) fn mark(self) -> Option<Mark> {
        if let Self::Mark(mark) = self { Some(mark) } else { None }
    }

    /// Returns whether recovery deletes the file.
    pub(super) fn is_temporary(self) -> bool {
        self == self.temporary() && self.mark().is_none()
    }

    pub(super) fn segment(self) -> Option<u64> {
        if let Self::Segment(number) = self { Some(number) } else { None }
    }

    /// Returns the name that the file has until it is complete.
    pub(super) fn temporary(self) -> Self {
        match self {
            Self::Segment(_) | Self::TemporarySegment => Self::TemporarySegment,
            Self::Free(_) | Self::Mark(_) => self,
            Self::Snapshot | Self::TemporarySnapshot => Self::TemporarySnapshot,
            Self::Side(file) | Self::TemporarySide(file) => Self::TemporarySide(file),
        }
    }

    fn magic(self) -> [u8; 8] {
        match self {
            Self::Segment(_) | Self::Free(_) | Self::TemporarySegment => *b"PMWALSEG",
            Self::Snapshot | Self::TemporarySnapshot => *b"PMWALSNP",
            Self::Side(file) | Self::TemporarySide(file) => *file.name_and_magic().1,
            Self::Mark(_) => unreachable!("a mark is empty"),
        }
    }
}

impl Extent {
    pub(super) fn is_ahead_of(self, other: Self) -> bool {
        self.start > other.start || self.end > other.end
    }
}

impl SideFile {
    const ALL: [Self; 6] = [Self::Origin, Self::Peers, Self::Progress, Self::Roles, Self::Schema, Self::Settings];

    fn name_and_magic(self) -> (&'static str, &'static [u8; 8]) {
        match self {
            Self::Origin => ("origin.wal", b"PMWALORG"),
            Self::Peers => ("peers.wal", b"PMWALPRS"),
            Self::Progress => ("progress.wal", b"PMWALPRG"),
            Self::Roles => ("roles.wal", b"PMWALROL"),
            Self::Schema => ("schema.wal", b"PMWALSCH"),
            Self::Settings => ("settings.wal", b"PMWALSET"),
        }
    }
}

impl Mark {
    pub(super) fn extent(self) -> Extent {
        Extent { start: self.start, end: self.end }
    }

    fn parse(text: &str) -> Option<Self> {
        let mut numbers = text.split('-').map(|number| u64::from_str_radix(number, 16).ok());
        Some(Self { opens: numbers.next()??, start: numbers.next()??, end: numbers.next()?? })
    }
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Segment(number) => write!(f, "{number:020}.wal"),
            Self::Free(number) => write!(f, "{number:020}.wal.free"),
            Self::Snapshot => f.write_str("snapshot.wal"),
            Self::TemporarySegment => f.write_str("segment.wal.tmp"),
            Self::TemporarySnapshot => f.write_str("snapshot.wal.tmp"),
            Self::Side(file) => f.write_str(file.name_and_magic().0),
            Self::TemporarySide(file) => write!(f, "{}.tmp", file.name_and_magic().0),
            Self::Mark(Mark { opens, start, end }) => write!(f, "{opens:x}-{start:x}-{end:x}.mark"),
        }
    }
}

/// A place in the log where a frame can start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Position {
    pub segment: u64,
    /// Random identity of the segment. Each of its frames starts with it.
    pub salt: u64,
    pub offset: usize,
}

impl Position {
    pub(super) fn progress(self) -> Progress {
        self.segment << 32 | self.offset as u64
    }
}

/// The header of a segment or snapshot.
#[derive(Clone, Copy, Debug)]
pub(super) struct FileHeader {
    /// Checksum of a snapshot's data or of a reused segment's sector table; zero in a new segment.
    pub data_checksum: u32,
    pub file_bytes: usize,
    /// Position of the first frame in the segment, or of the first frame after the snapshot.
    pub start: Position,
}

pub(super) enum HeaderError {
    Invalid,
    Version(u32),
}

impl FileHeader {
    pub(super) fn encode(&self, name: Name) -> Vec<u8> {
        let mut out = Vec::with_capacity(FILE_HEADER_BYTES);
        out.put_slice(&name.magic());
        out.put_u32_le(VERSION);
        out.put_u32_le(self.data_checksum);
        out.put_u64_le(self.file_bytes as u64);
        out.put_u64_le(self.start.segment);
        out.put_u64_le(self.start.salt);
        out.put_u32_le(narrow(self.start.offset));
        out.put_u32_le(crc32fast::hash(&out));
        out
    }

    pub(super) fn decode(name: Name, file: &[u8]) -> Result<Self, HeaderError> {
        let header = file.get(..FILE_HEADER_BYTES).ok_or(HeaderError::Invalid)?;
        let (fields, mut checksum) = header.split_at(FILE_HEADER_BYTES - 4);
        // The checksum is verified first, so that a damaged version is not reported as an unknown one.
        if checksum.get_u32_le() != crc32fast::hash(fields) {
            return Err(HeaderError::Invalid);
        }
        let mut fields = fields.strip_prefix(&name.magic()).ok_or(HeaderError::Invalid)?;
        let version = fields.get_u32_le();
        if version != VERSION {
            return Err(HeaderError::Version(version));
        }
        let (data_checksum, file_bytes) = (fields.get_u32_le(), fields.get_u64_le() as usize);
        let (segment, salt, offset) = (fields.get_u64_le(), fields.get_u64_le(), fields.get_u32_le() as usize);
        Ok(Self { data_checksum, file_bytes, start: Position { segment, salt, offset } })
    }
}

/// A frame. Its header has a checksum of its own, so the length can be trusted when the payload is torn.
pub(super) struct Frame<'a> {
    /// Offset of the first frame of the same group. All bytes before it were durable when this frame was written.
    pub group: usize,
    /// True for the last frame of a segment, whose payload is the salt of the next segment.
    pub is_seal: bool,
    pub payload: &'a [u8],
    payload_checksum: u32,
}

impl<'a> Frame<'a> {
    pub(super) fn data(group: usize, payload: &'a [u8]) -> Self {
        Self { group, is_seal: false, payload, payload_checksum: crc32fast::hash(payload) }
    }

    pub(super) fn seal(group: usize, next_salt: &'a [u8; SALT_BYTES]) -> Self {
        Self { is_seal: true, ..Self::data(group, next_salt) }
    }

    /// Appends the frame to `out`. The encoding is valid only at the position `at`.
    pub(super) fn encode(&self, at: Position, out: &mut Vec<u8>) {
        let start = out.len();
        out.put_u64_le(at.salt);
        out.put_u32_le(if self.is_seal { SEAL_LENGTH } else { narrow(self.payload.len()) });
        out.put_u32_le(narrow(self.group));
        out.put_u32_le(self.payload_checksum);
        out.put_u32_le(header_checksum(&out[start..], at));
        out.put_slice(self.payload);
    }

    /// Returns the frame at `at` if its header is valid. The payload is verified by [`Self::is_intact`].
    pub(super) fn decode(file: &'a [u8], at: Position) -> Option<Self> {
        let (header, rest) = file.get(at.offset..)?.split_at_checked(FRAME_HEADER_BYTES)?;
        let (covered, mut checksum) = header.split_at(FRAME_HEADER_BYTES - 4);
        let mut fields = covered.strip_prefix(&at.salt.to_le_bytes())?;
        let (length, group) = (fields.get_u32_le(), fields.get_u32_le() as usize);
        if checksum.get_u32_le() != header_checksum(covered, at) || group > at.offset {
            return None;
        }
        let is_seal = length == SEAL_LENGTH;
        // Data always leaves room for the seal.
        let (length, reserved) = if is_seal { (SALT_BYTES, 0) } else { (length as usize, SEAL_BYTES) };
        let payload = rest[..rest.len().checked_sub(reserved)?].get(..length)?;
        Some(Self { group, is_seal, payload, payload_checksum: fields.get_u32_le() })
    }

    pub(super) fn is_intact(&self) -> bool {
        crc32fast::hash(self.payload) == self.payload_checksum
    }

    pub(super) fn encoded_bytes(&self) -> usize {
        FRAME_HEADER_BYTES + self.payload.len()
    }
}

/// Includes the offset, so that a copy of a frame elsewhere in the segment is invalid.
fn header_checksum(fields: &[u8], at: Position) -> u32 {
    crc32fast::hash(fields) ^ at.offset as u32
}

fn narrow(value: usize) -> u32 {
    u32::try_from(value).expect("a segment is smaller than 4 GiB")
}

pub(super) const VERSION: u32 = 1;
pub(super) const FIRST_SEGMENT: u64 = 1;
pub(super) const FILE_HEADER_BYTES: usize = 48;
pub(super) const FRAME_HEADER_BYTES: usize = 24;
pub(super) const SEAL_BYTES: usize = FRAME_HEADER_BYTES + SALT_BYTES;
/// Smallest unit that a disk writes atomically.
pub(super) const SECTOR_BYTES: usize = 512;
/// Bits that are set in every salt, so that the part of a frame in its first sector never looks unwritten.
pub(super) const SALT_MARK: u64 = 0xFF;
const SALT_BYTES: usize = 8;
const SEAL_LENGTH: u32 = u32::MAX;
