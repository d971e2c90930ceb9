//! The simulated runs of many seeds, on all threads.

use proofmark_check::{Progress, Watch, memory};
use proofmark_input::names::InputError;
use rayon::prelude::*;
use std::ops::{ControlFlow, Range};
use std::time::Instant;

/// Judges the runs of some seeds in batches. `take` gets each batch in the order of its seeds, so that the first run
/// that diverges is the one of the least seed. It returns the number of steps so far, or ends the search.
///
/// Returns whether the user stopped it.
///
/// # Errors
/// The first one of `judge`, unless the runs before it end the search.
pub fn judge_seeds<R: Send>(
    seeds: &Range<u64>,
    watch: &dyn Watch,
    judge: impl Fn(u64) -> Result<R, InputError> + Sync,
    mut take: impl FnMut(Vec<R>) -> ControlFlow<(), u64>,
) -> Result<bool, InputError> {
    let (started, mut left, mut steps) = (Instant::now(), seeds.clone(), 0);
    while !left.is_empty() {
        if watch.interrupted() {
            return Ok(true);
        }
        let batch = left.start..left.end.min(left.start.saturating_add(BATCH));
        left.start = batch.end;
        watch.progress(&Progress {
            phase: "runs",
            generated: steps,
            distinct: left.start - seeds.start,
            queue: Some(seeds.end - left.start),
            depth: 0,
            memory: memory::resident(),
            elapsed: started.elapsed(),
        });
        let mut runs: Vec<_> = batch.clone().map(|_| None).collect();
        let judge = &judge;
        in_order(batch.zip(&mut runs).map(|(seed, run)| Box::new(move || *run = Some(judge(seed))) as _).collect());
        let mut judged = Vec::new();
        let failure = runs.into_iter().flatten().try_for_each(|run| run.map(|run| judged.push(run)));
        match take(judged) {
            ControlFlow::Continue(so_far) => steps = so_far,
            ControlFlow::Break(()) => break,
        }
        failure?;
    }
    Ok(false)
}

/// Starts jobs in their order, on all threads, so that a divergence can spare the work on greater seeds.
fn in_order(jobs: Vec<Box<dyn FnOnce() + Send + '_>>) {
    jobs.into_iter().par_bridge().for_each(|job| job());
}

/// Runs in a batch.
const BATCH: u64 = 32;
