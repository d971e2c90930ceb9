//! Our write-ahead log with its default settings.

use super::compaction::{Compaction, STEADY_SEGMENTS};
use super::{Log, Record, Recovered, SEGMENT_BYTES};
use anyhow::Result;
use proofmark_impl::wal::{Options, Wal};
use std::path::Path;

pub struct Framed {
    wal: Wal,
    records_per_frame: usize,
    compaction: Option<Compaction>,
}

impl Framed {
    pub fn create(directory: &Path, records_per_frame: usize) -> Result<Self> {
        Ok(Self { wal: Wal::open(directory, Options::default())?.0, records_per_frame, compaction: None })
    }

    /// Writes and discards garbage until segments are reused, and turns compaction on.
    pub fn into_steady_state(mut self) -> Result<Self> {
        // After the first snapshot, the current segment and the spare are still new ones.
        for segments in [STEADY_SEGMENTS, 2] {
            for _ in 0..segments * u64::from(SEGMENT_BYTES) / (16 << 10) {
                self.wal.append(&[1; 16 << 10])?;
            }
            self.wal.begin_snapshot()?.write(&[])?;
        }
        Ok(Self { compaction: Some(Compaction::default()), ..self })
    }
}

impl Log for Framed {
    fn append(&mut self, records: &[Record]) -> Result<()> {
        for frame in records.chunks(self.records_per_frame) {
            self.wal.append(frame.as_flattened())?;
        }
        self.wal.sync()?;
        let Some(compaction) = &mut self.compaction else { return Ok(()) };
        compaction.after_batch(records, || {
            let writer = self.wal.begin_snapshot()?;
            Ok(move || Ok(writer.write(&[])?))
        })
    }

    fn recover(mut self: Box<Self>, directory: &Path) -> Result<Recovered> {
        let checkpointed = self.compaction.as_mut().map_or(Ok(0), Compaction::finish)?;
        drop(self);
        Ok(Recovered { checkpointed, bytes: Wal::open(directory, Options::default())?.1.frames.concat() })
    }
}
