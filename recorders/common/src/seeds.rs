//! Runs of many seeds.

use proofmark_scenario::search::processors;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;

/// Does something with the first seeds, on all processors, and returns the results in any order.
///
/// # Panics
/// If a run panics.
pub fn on_all_processors<R: Send>(seeds: u64, run: impl Fn(u64) -> R + Sync) -> Vec<R> {
    let next = AtomicU64::new(0);
    let work = || {
        let seeds = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed)).take_while(|seed| *seed < seeds);
        seeds.map(&run).collect::<Vec<_>>()
    };
    thread::scope(|scope| {
        let threads: Vec<_> = (0..processors()).map(|_| scope.spawn(work)).collect();
        threads.into_iter().flat_map(|thread| thread.join().expect("the run of a seed panicked")).collect()
    })
}
