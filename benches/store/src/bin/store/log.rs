//! The measurement of a log, in which one thread appends a batch and syncs it.

#[cfg(feature = "log")]
mod compaction;
#[cfg(feature = "log")]
mod peers;
#[cfg(feature = "log")]
mod proofmark;
mod raw;
#[cfg(feature = "log")]
pub mod suite;

use crate::interrupt;
use crate::results::Sample;
use anyhow::{Result, ensure};
use proofmark_bench_runner::options::Scratch;
use std::fs::File;
use std::path::Path;
use std::time::Instant;

/// Random bytes, except that the first eight hold the record's index, which starts at 1.
type Record = [u8; 256];

/// An open log.
trait Log {
    /// Appends records and makes them durable.
    fn append(&mut self, records: &[Record]) -> Result<()>;

    /// Closes the log, opens it again, and returns the bytes of its records.
    fn recover(self: Box<Self>, directory: &Path) -> Result<Recovered>;
}

#[derive(Default, Debug)]
struct Recovered {
    /// Number of batches at the start that the log has discarded after a checkpoint.
    checkpointed: usize,
    bytes: Vec<u8>,
}

impl From<Vec<u8>> for Recovered {
    fn from(bytes: Vec<u8>) -> Self {
        Self { checkpointed: 0, bytes }
    }
}

/// Measures the write and sync of one record in a preallocated file.
pub fn raw_sync(scratch: &Scratch) -> Result<Sample> {
    measure(|directory, bytes| Ok(Box::new(raw::Raw::create(directory, bytes)?)), 1, 1_000, scratch)
}

/// Measures a new log. `create` gets its directory, and the number of bytes that it will receive.
fn measure(
    create: impl FnOnce(&Path, u64) -> Result<Box<dyn Log>>,
    batch: usize,
    syncs: usize,
    scratch: &Scratch,
) -> Result<Sample> {
    let records: Vec<_> = (1..).map(record).take((syncs / 4 + syncs) * batch).collect();
    let (warm_up, timed) = records.split_at(syncs / 4 * batch);
    let directory = scratch.create()?;
    let mut log = create(directory.path(), records.as_flattened().len() as u64)?;
    append_all(log.as_mut(), warm_up, batch)?;
    let start = Instant::now();
    let latencies = append_all(log.as_mut(), timed, batch)?;
    let sample = Sample::new(start.elapsed(), latencies);
    let Recovered { checkpointed, bytes } = log.recover(directory.path())?;
    ensure!(bytes == records[checkpointed * batch..].as_flattened(), "recovery returned wrong records");
    // The next contender must not pay for the deletion.
    directory.close()?;
    File::open(&scratch.directory)?.sync_all()?;
    Ok(sample)
}

/// Returns the latency of each batch in seconds.
fn append_all(log: &mut dyn Log, records: &[Record], batch: usize) -> Result<Vec<f32>> {
    let append = |records| {
        interrupt::check()?;
        let start = Instant::now();
        log.append(records)?;
        Ok(start.elapsed().as_secs_f32())
    };
    records.chunks(batch).map(append).collect()
}

fn record(index: u64) -> Record {
    let mut record = [0; _];
    fastrand::Rng::with_seed(index).fill(&mut record);
    record[..8].copy_from_slice(&index.to_le_bytes());
    record
}

fn index(record: &[u8]) -> u64 {
    u64::from_le_bytes(*record.first_chunk().expect("a record starts with its index"))
}

/// Default size of our segments.
const SEGMENT_BYTES: u32 = 8 << 20;
