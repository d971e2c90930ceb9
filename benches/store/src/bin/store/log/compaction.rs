//! Compaction as in the store: on another thread, after every 8 segments.

use super::{Record, SEGMENT_BYTES};
use anyhow::Result;
use std::thread::{self, JoinHandle};

#[derive(Default)]
pub struct Compaction {
    batches: usize,
    /// Number of batches that the latest compaction discards.
    discarded: usize,
    job: Option<JoinHandle<Result<()>>>,
}

impl Compaction {
    /// Counts an appended batch. If a compaction is due, runs the job that `begin` returns in the background.
    pub fn after_batch<Job>(&mut self, records: &[Record], begin: impl FnOnce() -> Result<Job>) -> Result<()>
    where
        Job: FnOnce() -> Result<()> + Send + 'static,
    {
        self.batches += 1;
        if ((self.batches - self.discarded) * size_of_val(records)) as u64 >= INTERVAL * u64::from(SEGMENT_BYTES) {
            self.finish()?;
            self.discarded = self.batches;
            self.job = Some(thread::spawn(begin()?));
        }
        Ok(())
    }

    /// Waits for the job, and returns the number of discarded batches.
    pub fn finish(&mut self) -> Result<usize> {
        self.job.take().map_or(Ok(()), |job| job.join().expect("compaction does not panic"))?;
        Ok(self.discarded)
    }
}

/// Number of segments that a log cycles through in its steady state.
pub const STEADY_SEGMENTS: u64 = INTERVAL + 2;
/// Number of segments between two compactions.
const INTERVAL: u64 = 8;
