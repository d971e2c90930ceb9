//! Locks, hashes and the pace of progress lines.

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// Returns a hash that is the same in every run.
pub(crate) fn hash(value: impl Hash) -> u64 {
    BuildHasherDefault::<DefaultHasher>::new().hash_one(value)
}

/// Locks a mutex, even if a thread has panicked with it.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The time after the start of a campaign at which it has last printed its progress.
#[derive(Default)]
pub(crate) struct Progress(Duration);

impl Progress {
    /// Returns whether to print it again. The intervals double from ten seconds up to a minute.
    pub(crate) fn is_due(&mut self, elapsed: Duration) -> bool {
        let is_due = elapsed >= self.0 + self.0.clamp(Duration::from_secs(10), Duration::from_secs(60));
        if is_due {
            self.0 = elapsed;
        }
        is_due
    }
}
