//! Spreads numbered tests over threads.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use std::{panic, thread};

/// Returns the result of the lowest index below `count` that has one. Higher indices may be skipped.
pub(crate) fn find_first<T: Send>(threads: usize, count: u64, test: impl Fn(u64) -> Option<T> + Sync) -> Option<T> {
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

pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The time after the start of a campaign at which it has last printed its progress.
#[derive(Default)]
pub(crate) struct Progress(Duration);

impl Progress {
    /// Returns whether to print it again. The intervals double from ten seconds up to a minute.
    pub(crate) fn is_due(&mut self, elapsed: Duration) -> bool {
        let is_due = elapsed >= self.0 + self.0.clamp(Duration::from_secs(10), Duration::from_mins(1));
        if is_due {
            self.0 = elapsed;
        }
        is_due
    }
}
