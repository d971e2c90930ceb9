//! Spreads numbered tests over threads.

use std::num::NonZero;
use std::sync::atomic::{AtomicU64, Ordering};
use std::{panic, thread};

/// Returns the result of the lowest index below `count` that has one. Higher indices may be skipped.
pub fn find_first<T: Send>(threads: usize, count: u64, test: impl Fn(u64) -> Option<T> + Sync) -> Option<T> {
    let next = AtomicU64::new(0);
    let lowest = AtomicU64::new(count);
    let work = || loop {
        let index = next.fetch_add(1, Ordering::Relaxed);
        if index >= lowest.load(Ordering::Relaxed) {
            return None;
        }
        if let Some(result) = test(index) {
            lowest.fetch_min(index, Ordering::Relaxed);
            return Some((index, result));
        }
    };

    thread::scope(|scope| {
        let workers: Vec<_> = (0..threads).map(|_| scope.spawn(work)).collect();
        let found = workers.into_iter().map(|worker| worker.join().unwrap_or_else(|panic| panic::resume_unwind(panic)));
        found.flatten().min_by_key(|(index, _)| *index).map(|(_, result)| result)
    })
}

/// Returns the number of threads that use all processors.
pub fn processors() -> usize {
    thread::available_parallelism().map_or(1, NonZero::get)
}
