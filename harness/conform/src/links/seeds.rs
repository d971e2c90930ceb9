//! Checks the simulated runs of many seeds in parallel.

use proofmark_check::panics::isolate;
use proofmark_check::{Phase, Progress, Watch, memory};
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
///
/// # Panics
/// If `judge` does, with the same exception. So the result does not depend on which later seeds had been started.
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
            phase: Phase::Runs,
            generated: steps,
            distinct: left.start - seeds.start,
            queue: Some(seeds.end - left.start),
            depth: 0,
            memory: memory::resident(),
            elapsed: started.elapsed(),
        });
        let mut runs: Vec<_> = batch.clone().map(|_| None).collect();
        let judge = &|seed| isolate(|| judge(seed));
        in_order(batch.zip(&mut runs).map(|(seed, run)| Box::new(move || *run = Some(judge(seed))) as _).collect());
        let (mut judged, mut failure) = (Vec::new(), None);
        for run in runs.into_iter().flatten() {
            match run {
                Ok(Ok(run)) => judged.push(run),
                failed => {
                    failure = Some(failed);
                    break;
                }
            }
        }
        match take(judged) {
            ControlFlow::Continue(so_far) => steps = so_far,
            ControlFlow::Break(()) => break,
        }
        if let Some(failure) = failure {
            failure.unwrap_or_else(|panic| panic.pass_on(""))?;
        }
    }
    Ok(false)
}

/// Starts jobs in their order, on all threads, so that a divergence can spare the work on greater seeds.
fn in_order(jobs: Vec<Box<dyn FnOnce() + Send + '_>>) {
    jobs.into_iter().par_bridge().for_each(|job| job());
}

/// Runs in a batch.
const BATCH: u64 = 32;

#[cfg(test)]
mod tests {
    use super::*;
    use proofmark_check::panics::catch;

    /// Judges seeds until `last`. Seed 5 is an error or panics. Returns the seeds that were taken, and the failure.
    fn judge_until(last: u64, panics: bool) -> (Vec<u64>, Option<String>) {
        let judge = |seed| {
            assert!(!(panics && seed == 5), "seed 5 fails");
            if seed == 5 { Err(InputError::new("seed 5 fails")) } else { Ok(seed) }
        };
        let mut taken = Vec::new();
        let take = |batch: Vec<u64>| {
            taken.extend(batch);
            if taken.contains(&last) { ControlFlow::Break(()) } else { ControlFlow::Continue(0) }
        };
        let ended = catch(|| judge_seeds(&(0..100), &(), judge, take));
        assert_eq!(ended.is_err(), panics && last > 5);
        (taken, ended.and_then(|ended| ended.map_err(|error| error.to_string())).err())
    }

    #[test]
    fn a_failure_counts_only_if_no_earlier_seed_ends_the_search() {
        for panics in [false, true] {
            assert_eq!(judge_until(4, panics), (vec![0, 1, 2, 3, 4], None));
            assert_eq!(judge_until(6, panics), (vec![0, 1, 2, 3, 4], Some("seed 5 fails".to_owned())));
        }
    }
}
