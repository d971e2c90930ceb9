//! The write-ahead log, compared with a raw file and with other logs. One thread appends a batch and syncs it.

mod compaction;
mod peers;
mod proofmark;
mod raw;

use crate::interrupt;
use crate::results::{self, Sample};
use anyhow::{Context, Result, ensure};
use proofmark_measurement::json;
use proofmark_measurement::options::{Runs, Scratch, name};
use std::collections::BTreeMap;
use std::fs::File;
use std::num::NonZeroUsize;
use std::path::Path;
use std::time::Instant;

#[derive(clap::Args)]
#[command(mut_arg("runs", |runs| runs.default_value("9")))]
pub struct Options {
    /// Measure only these contenders
    #[arg(long, value_delimiter = ',')]
    only: Vec<Contender>,
    /// Numbers of records per sync
    #[arg(long, value_delimiter = ',', default_value = "1,64")]
    records: Vec<NonZeroUsize>,
    /// Number of timed syncs in a run; a quarter as many come first, to warm up
    #[arg(long, default_value = "4096")]
    syncs: NonZeroUsize,
    #[command(flatten)]
    runs: Runs,
    #[command(flatten)]
    scratch: Scratch,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, clap::ValueEnum)]
enum Contender {
    /// A file that is filled with zeros before the run
    Raw,
    /// A file that is filled with zeros during the run
    RawGrowing,
    /// Our log with one frame per sync, as the driver uses it
    Proofmark,
    /// Our log with one frame per record
    ProofmarkFrames,
    /// Our log before its first compaction, when it has no segments to reuse
    ProofmarkNew,
    Okaywal,
    RaftEngine,
    Redb,
}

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

/// Runs the suite and prints its measurements.
pub fn run(options: &Options) -> Result<()> {
    let mut results = BTreeMap::<_, Vec<_>>::new();
    for batch in options.records.iter().map(|records| records.get()) {
        for contender in options.runs.turns(&options.only) {
            if (batch, contender) == (1, Contender::ProofmarkFrames) {
                continue;
            }
            let sample = measure(contender, batch, options.syncs.get(), &options.scratch);
            let sample = sample.with_context(|| name(&contender))?;
            eprintln!("{}, {batch} per sync: {sample}", name(&contender));
            results.entry((batch, contender)).or_default().push(sample);
        }
    }
    for ((batch, contender), samples) in &results {
        results::print("log", &name(contender), &json!({ "records": batch }), "syncs/s", samples);
    }
    Ok(())
}

/// Measures the write and sync of one record in a preallocated file.
pub fn raw_sync(scratch: &Scratch) -> Result<Sample> {
    measure(Contender::Raw, 1, 1_000, scratch)
}

fn measure(contender: Contender, batch: usize, syncs: usize, scratch: &Scratch) -> Result<Sample> {
    let records: Vec<_> = (1..).map(record).take((syncs / 4 + syncs) * batch).collect();
    let (warm_up, timed) = records.split_at(syncs / 4 * batch);
    let directory = scratch.create()?;
    let mut log = create(contender, directory.path(), records.as_flattened().len() as u64)?;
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

/// Creates a log that will receive `bytes` of records.
fn create(contender: Contender, directory: &Path, bytes: u64) -> Result<Box<dyn Log>> {
    Ok(match contender {
        Contender::Raw => Box::new(raw::Raw::create(directory, bytes)?),
        Contender::RawGrowing => Box::new(raw::Raw::create(directory, 0)?),
        Contender::Proofmark => Box::new(proofmark::Framed::create(directory, usize::MAX)?.into_steady_state()?),
        Contender::ProofmarkFrames => Box::new(proofmark::Framed::create(directory, 1)?.into_steady_state()?),
        Contender::ProofmarkNew => Box::new(proofmark::Framed::create(directory, usize::MAX)?),
        Contender::Okaywal => Box::new(peers::Okaywal::open(directory, peers::Manager::default())?),
        Contender::RaftEngine => Box::new(peers::RaftEngine::create(directory)?),
        Contender::Redb => Box::new(peers::Redb::open(directory)?),
    })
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
