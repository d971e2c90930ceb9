//! Spreads numbered jobs over threads, with results that do not depend on the number of threads.
//!
//! Jobs start in the order of their indices. So when one cuts off the later ones, all earlier ones have started.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::{panic, thread};

/// The lowest index of a job that is not needed.
pub struct Cutoff(AtomicU64);

impl Cutoff {
    /// Cancels the jobs after this one, and drops their results.
    pub fn end_after(&self, index: u64) {
        self.0.fetch_min(index + 1, Relaxed);
    }

    /// Returns whether this job is cancelled.
    pub fn excludes(&self, index: u64) -> bool {
        index >= self.0.load(Relaxed)
    }
}

/// Runs the jobs below `count` on new threads, and returns the results up to the cutoff, in the order of the jobs.
///
/// # Panics
/// If a job does, with the same payload.
pub fn filter_map<T: Send>(threads: usize, count: u64, job: impl Fn(u64, &Cutoff) -> Option<T> + Sync) -> Vec<T> {
    let next = AtomicU64::new(0);
    let cutoff = Cutoff(AtomicU64::new(count));
    let work = || {
        let mut results = Vec::new();
        loop {
            let index = next.fetch_add(1, Relaxed);
            if cutoff.excludes(index) {
                return results;
            }
            results.extend(job(index, &cutoff).map(|result| (index, result)));
        }
    };

    let mut results = Vec::new();
    thread::scope(|scope| {
        let workers: Vec<_> = (0..count.min(threads as u64)).map(|_| scope.spawn(work)).collect();
        for worker in workers {
            results.extend(worker.join().unwrap_or_else(|panic| panic::resume_unwind(panic)));
        }
    });
    results.sort_unstable_by_key(|(index, _)| *index);
    results.into_iter().filter(|(index, _)| !cutoff.excludes(*index)).map(|(_, result)| result).collect()
}

/// Returns the result of the lowest index below `count` that has one. Higher indices may be skipped.
pub fn find_first<T: Send>(threads: usize, count: u64, test: impl Fn(u64) -> Option<T> + Sync) -> Option<T> {
    filter_map(threads, count, |index, cutoff| test(index).inspect(|_| cutoff.end_after(index))).pop()
}

#[cfg(test)]
mod tests {
    use super::{filter_map, find_first};

    #[test]
    fn the_number_of_threads_changes_no_result() {
        for threads in [1, 2, 7] {
            assert_eq!(find_first(threads, 100, |index| index.checked_sub(41)), Some(0));
            assert_eq!(find_first(threads, 41, |index| index.checked_sub(41)), None);
            let even = filter_map(threads, 100, |index, cutoff| {
                cutoff.end_after(index + 6);
                index.is_multiple_of(2).then_some(index)
            });
            assert_eq!(even, [0, 2, 4, 6]);
        }
    }
}
