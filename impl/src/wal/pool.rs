//! The pool of free segments, which a snapshot has made obsolete and which wait to be reused.

use std::collections::BTreeSet;

use parking_lot::Mutex;

use super::Error;
use super::directory::Directory;
use super::format::Name;

/// The free segments. Recovery deletes those of an earlier process: after a failed sync during reuse, their cached
/// contents may differ from the disk.
#[derive(Debug, Default)]
pub(super) struct Pool(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    /// Segments in use that have the configured size.
    reusable: BTreeSet<u64>,
    free: Vec<Name>,
    /// Number of free segments that were deleted for lack of space.
    released: usize,
}

impl Pool {
    /// Records whether a segment can join the pool when it is obsolete.
    pub(super) fn set_reusable(&self, number: u64, is_reusable: bool) {
        let reusable = &mut self.0.lock().reusable;
        if is_reusable {
            reusable.insert(number);
        } else {
            reusable.remove(&number);
        }
    }

    /// Fills the pool with segments before `first`, which a durable snapshot must cover.
    pub(super) fn refill(&self, directory: &Directory, first: u64) -> Result<(), Error> {
        let mut state = self.0.lock();
        let present = directory.list()?;
        let obsolete = state.reusable.range(..first).filter(|number| present.contains(&Name::Segment(**number)));
        let mut renamed = Vec::new();
        for &number in obsolete.take(MAX_FREE_SEGMENTS - state.free.len()) {
            match directory.rename(Name::Segment(number), Name::Free(number)) {
                Ok(()) => renamed.push(Name::Free(number)),
                Err(error) if error.is_full() => break,
                Err(error) => return Err(error),
            }
        }
        if !renamed.is_empty() {
            // A crash must not bring back an old name with new contents.
            directory.sync()?;
        }
        state.reusable.retain(|number| *number >= first);
        state.free.extend(renamed);
        Ok(())
    }

    /// Returns a free segment, which the caller must rename or delete.
    pub(super) fn take(&self) -> Option<Name> {
        self.0.lock().free.pop()
    }

    /// Runs `attempt`. If it lacks space that the pool held, deletes the free segments and runs it again.
    pub(super) fn with_space<T>(
        &self,
        directory: &Directory,
        attempt: impl Fn() -> Result<T, Error>,
    ) -> Result<T, Error> {
        loop {
            // The count also reveals that another thread has emptied the pool during the attempt.
            let released = self.0.lock().released;
            match attempt() {
                Err(error) if error.is_full() && self.release(directory)? > released => {}
                result => return result,
            }
        }
    }

    /// Deletes the free segments, and returns the number that all calls together have deleted.
    fn release(&self, directory: &Directory) -> Result<usize, Error> {
        let mut state = self.0.lock();
        let free = std::mem::take(&mut state.free);
        directory.remove(|name| free.contains(&name))?;
        state.released += free.len();
        Ok(state.released)
    }
}

/// Size of the pool. The driver writes about 8 segments between two snapshots.
const MAX_FREE_SEGMENTS: usize = 12;
