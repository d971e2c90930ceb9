//! The write-ahead log, compared with a raw file and with other logs.

use super::{Log, measure, peers, proofmark, raw};
use crate::results;
use anyhow::{Context, Result};
use proofmark_bench_runner::json;
use proofmark_bench_runner::options::{Runs, Scratch, name};
use std::collections::BTreeMap;
use std::num::NonZeroUsize;
use std::path::Path;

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

/// Runs the suite and prints its measurements.
pub fn run(options: &Options) -> Result<()> {
    let mut results = BTreeMap::<_, Vec<_>>::new();
    for batch in options.records.iter().map(|records| records.get()) {
        for contender in options.runs.turns(&options.only) {
            if (batch, contender) == (1, Contender::ProofmarkFrames) {
                continue;
            }
            let create = |directory: &Path, bytes| create(contender, directory, bytes);
            let sample = measure(create, batch, options.syncs.get(), &options.scratch);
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
