//! The baseline: `pwrite` and `fdatasync` on a file of zeros, without frames or checksums.

use super::{Log, Record, Recovered, SEGMENT_BYTES};
use anyhow::Result;
use std::fs::File;
use std::os::unix::fs::FileExt;
use std::path::Path;

pub struct Raw {
    file: File,
    written: u64,
    allocated: u64,
}

impl Raw {
    /// Creates a file with room for `bytes`. It grows by a segment when it is full.
    pub fn create(directory: &Path, bytes: u64) -> Result<Self> {
        let mut raw = Self { file: File::create(directory.join(NAME))?, written: 0, allocated: 0 };
        raw.allocate(bytes)?;
        Ok(raw)
    }

    fn allocate(&mut self, bytes: u64) -> Result<()> {
        while self.allocated < bytes {
            self.file.write_all_at(&ZEROS, self.allocated)?;
            self.allocated += ZEROS.len() as u64;
        }
        Ok(self.file.sync_all()?)
    }
}

impl Log for Raw {
    fn append(&mut self, records: &[Record]) -> Result<()> {
        let end = self.written + size_of_val(records) as u64;
        if end > self.allocated {
            self.allocate(end.next_multiple_of(SEGMENT_BYTES.into()))?;
        }
        self.file.write_all_at(records.as_flattened(), self.written)?;
        self.written = end;
        Ok(self.file.sync_data()?)
    }

    fn recover(self: Box<Self>, directory: &Path) -> Result<Recovered> {
        let mut bytes = std::fs::read(directory.join(NAME))?;
        bytes.truncate(self.written.try_into()?);
        Ok(bytes.into())
    }
}

const NAME: &str = "raw";
static ZEROS: [u8; 64 << 10] = [0; _];
