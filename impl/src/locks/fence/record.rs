//! The contents of a fence's file: one record, whose fields are separated by spaces, and which ends with a line feed.
//!
//! | Fence | Fields |
//! | --- | --- |
//! | without an owner | `proofmark-fence-1`, the sequencer, and the CRC-32 of its 8 little-endian bytes |
//! | with an owner | `proofmark-fence-2`, the sequencer, the [`Owner`], and the CRC-32 of all bytes before that field |
//!
//! The sequencer has 20 digits, and the CRC has 8 hex digits. Zero bytes may follow the record. Release `f92a1dbb`
//! knows only version 1, and refuses any other file.
//!
//! Callers wait for the lock of the file itself, so it cannot be replaced by a rename. Instead, it is overwritten
//! within its first sector, which a power loss does not tear.

use super::Owner;
use std::fs::File;
use std::io::{self, Read, Seek, Write};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Record {
    pub(super) greatest: u64,
    pub(super) owner: Option<Owner>,
}

impl Record {
    /// Returns the record of a regular file, unless that is damaged or is no fence.
    pub(super) fn read(file: &File) -> io::Result<Option<Self>> {
        let mut bytes = Vec::new();
        file.take(SECTOR_BYTES as u64 + 1).read_to_end(&mut bytes)?;
        let text = str::from_utf8(&bytes).ok().filter(|text| text.len() <= SECTOR_BYTES);
        Ok(text.and_then(|text| Self::parse(text.trim_end_matches('\0'))))
    }

    /// Replaces the previous record of a file, if any. The caller must sync the file.
    pub(super) fn write(&self, mut file: &File, previous: Option<&Self>) -> io::Result<()> {
        let mut bytes = self.text().into_bytes();
        if bytes.len() > SECTOR_BYTES {
            return Err(io::Error::new(io::ErrorKind::InvalidInput, "the name is too long for a lock"));
        }
        let grows = previous.is_some_and(|previous| previous.text().len() < bytes.len());
        bytes.resize(bytes.len().max(file.metadata()?.len() as usize), 0);
        // A power loss could otherwise keep the new bytes with the old length, and so destroy both records.
        if grows {
            file.set_len(bytes.len() as u64)?;
            file.sync_data()?;
        }
        file.rewind()?;
        file.write_all(&bytes)
    }

    fn text(&self) -> String {
        let Self { greatest, owner } = self;
        let Some(owner) = owner else {
            return format!("proofmark-fence-1 {greatest:020} {:08x}\n", crc32fast::hash(&greatest.to_le_bytes()));
        };
        let fields = format!("proofmark-fence-2 {greatest:020} {owner} ");
        format!("{fields}{:08x}\n", crc32fast::hash(fields.as_bytes()))
    }

    fn parse(text: &str) -> Option<Self> {
        let (fields, _crc) = text.rsplit_once(' ')?;
        let mut fields = fields.splitn(3, ' ').skip(1);
        let record = Self { greatest: fields.next()?.parse().ok()?, owner: fields.next().and_then(Owner::parse) };
        // This also checks the version and the CRC.
        (record.text() == text).then_some(record)
    }
}

/// The size of the smallest sector. It has room for the longest name of a lock.
const SECTOR_BYTES: usize = 512;
