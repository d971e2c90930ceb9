//! Runs of many seeds.

use crate::Finding;
use proofmark_base::limits::processors;
use proofmark_base::parallel;
use std::fmt::Debug;

/// Does something with the first seeds, on all processors, and returns the results in the order of the seeds.
///
/// # Panics
/// If a run panics.
pub fn on_all_processors<R: Send>(seeds: u64, run: impl Fn(u64) -> R + Sync) -> Vec<R> {
    parallel::filter_map(processors(), seeds, |seed, _| Some(run(seed)))
}

/// Asserts that one of the first seeds shows a planted bug with this evidence. Earlier ones may show it in other ways.
///
/// # Panics
/// If none does.
#[track_caller]
pub fn assert_named(bug: &dyn Debug, evidence: &str, seeds: u64, run: &dyn Fn(u64) -> Option<Finding>) {
    let mut others = Vec::new();
    for seed in 0..seeds {
        match run(seed).map(|finding| finding.evidence) {
            Some(found) if found == evidence => return println!("{bug:?}: seed {seed}, before it {others:?}"),
            other => others.extend(other),
        }
    }
    panic!("{bug:?} does not show as {evidence}, but as {others:?}");
}
