//! Our write-ahead log with its default settings.

use super::{Log, Record, Recovered};
use anyhow::Result;
use proofmark_impl::wal::{Options, Wal};
use std::path::Path;

pub struct Framed {
    wal: Wal,
    records_per_frame: usize,
}

impl Framed {
    pub fn create(directory: &Path, records_per_frame: usize) -> Result<Self> {
        Ok(Self { wal: Wal::open(directory, Options::default())?.0, records_per_frame })
    }
}

impl Log for Framed {
    fn append(&mut self, records: &[Record]) -> Result<()> {
        for frame in records.chunks(self.records_per_frame) {
            self.wal.append(frame.as_flattened())?;
        }
        Ok(self.wal.sync()?)
    }

    fn recover(self: Box<Self>, directory: &Path) -> Result<Recovered> {
        drop(self);
        Ok(Wal::open(directory, Options::default())?.1.frames.concat().into())
    }
}
