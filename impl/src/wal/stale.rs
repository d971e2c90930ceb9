//! Recognition of stale sectors, which still hold the contents that a segment had before it was reused. No I/O.

use super::format::SECTOR_BYTES;

/// The checksum of each sector of a segment at the time of its reuse. It is stored at the end of the file.
pub(super) struct SectorTable(Vec<u8>);

impl SectorTable {
    pub(super) fn new(contents: &[u8]) -> Self {
        Self(contents.chunks(SECTOR_BYTES).flat_map(entry).collect())
    }

    /// Removes the table from the end of a reused segment's file.
    pub(super) fn split_off(file: &mut Vec<u8>) -> Self {
        let sectors = file.len().div_ceil(SECTOR_BYTES + ENTRY_BYTES);
        Self(file.split_off(file.len() - sectors * ENTRY_BYTES))
    }

    pub(super) fn bytes(&self) -> &[u8] {
        &self.0
    }

    /// Returns the checksum for the file header, in which zero means that there is no table.
    pub(super) fn checksum(&self) -> u32 {
        crc32fast::hash(&self.0).max(1)
    }

    /// Replaces the bytes from `start` on with zeros if their sector is stale.
    ///
    /// The sector of `start` can be stale too: the last bytes of a valid frame may equal the old ones by chance.
    pub(super) fn clear_stale(&self, contents: &mut [u8], start: usize) {
        let sectors = contents.chunks_mut(SECTOR_BYTES).zip(self.0.chunks(ENTRY_BYTES));
        for (index, (sector, old)) in sectors.enumerate().skip(start / SECTOR_BYTES) {
            // The first sector is never stale, as it has the new header.
            if index > 0 && entry(sector) == old {
                sector[start.saturating_sub(index * SECTOR_BYTES)..].fill(0);
            }
        }
    }
}

/// Masks or unmasks a payload in a reused segment, so that a sector does not look stale when payloads repeat.
pub(super) fn mask(payload: &mut [u8], salt: u64) {
    // With the salt itself as the key, a payload of zeros would turn into the start of a frame header.
    let key = salt.wrapping_mul(KEY_FACTOR);
    let (words, rest) = payload.as_chunks_mut();
    for word in words {
        *word = (u64::from_le_bytes(*word) ^ key).to_le_bytes();
    }
    for (byte, key) in rest.iter_mut().zip(key.to_le_bytes()) {
        *byte ^= key;
    }
}

fn entry(sector: &[u8]) -> [u8; ENTRY_BYTES] {
    crc32fast::hash(sector).to_le_bytes()
}

const ENTRY_BYTES: usize = 4;
const KEY_FACTOR: u64 = 0x9E37_79B9_7F4A_7C15;
