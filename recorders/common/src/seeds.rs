//! Runs of many seeds.

use proofmark_base::limits::processors;
use proofmark_base::parallel;

/// Does something with the first seeds, on all processors, and returns the results in the order of the seeds.
///
/// # Panics
/// If a run panics.
pub fn on_all_processors<R: Send>(seeds: u64, run: impl Fn(u64) -> R + Sync) -> Vec<R> {
    parallel::filter_map(processors(), seeds, |seed, _| Some(run(seed)))
}
