//! The names of the locks that have changed last, so that the master need not look at all waiting calls in each step.

use super::Name;
use std::cmp::Ordering;
use std::collections::VecDeque;
use std::hash::{Hash, Hasher};

/// The latest changes. This is a cache of one node: snapshots omit it, and all journals compare as equal.
#[derive(Clone, Default)]
pub(super) struct Journal {
    recent: VecDeque<Name>,
    /// The number of all changes so far.
    end: u64,
}

impl Journal {
    pub(super) fn push(&mut self, name: Name) {
        if self.recent.len() == LENGTH {
            self.recent.pop_front();
        }
        self.recent.push_back(name);
        self.end += 1;
    }

    /// Returns the name of the lock that has changed last.
    pub(super) fn last(&self) -> Option<&Name> {
        self.recent.back()
    }

    pub(super) fn end(&self) -> u64 {
        self.end
    }

    /// Returns the changes since the journal ended at `position`, unless it has lost some.
    pub(super) fn since(&self, position: u64) -> Option<impl Iterator<Item = &Name>> {
        let new = self.end.checked_sub(position)? as usize;
        Some(self.recent.range(self.recent.len().checked_sub(new)?..))
    }
}

/// A position in a journal, which is no part of the state either.
#[derive(Clone, Copy, Default)]
pub(super) struct Position(pub(super) u64);

macro_rules! all_equal {
    ($($cache:ty),*) => {$(
        impl PartialEq for $cache {
            fn eq(&self, _: &Self) -> bool {
                true
            }
        }

        impl Eq for $cache {}

        impl PartialOrd for $cache {
            fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
                Some(self.cmp(other))
            }
        }

        impl Ord for $cache {
            fn cmp(&self, _: &Self) -> Ordering {
                Ordering::Equal
            }
        }

        impl Hash for $cache {
            fn hash<H: Hasher>(&self, _: &mut H) {}
        }

        impl std::fmt::Debug for $cache {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str("..")
            }
        }
    )*};
}

all_equal!(Journal, Position);

const LENGTH: usize = 1_024;
