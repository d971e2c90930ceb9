//! The conditions of a link's runs, which adapt to what the code does.

use super::thread_tags;
use crate::runs::pool;
use proofmark_check::Options;
use proofmark_check::internal::MemoryLimit;
use std::collections::BTreeSet;
use std::time::Duration;

/// The conditions of a link's runs. They start with those that are fastest.
#[derive(Default)]
pub(super) struct Conditions {
    /// Whether each run gets a new thread, since the code keeps state in thread-locals.
    pub(super) needs_new_threads: bool,
    /// The time that each run gives other threads to panic, both before and after it drops the code.
    pub(super) wait_for_threads: Duration,
    /// The place of the stray panics that count as those of the current run.
    pub(super) adopted: Option<String>,
    /// Number of the process's strays that need no further look, and the places of those that have had one.
    pub(super) judged_strays: u64,
    pub(super) investigated: BTreeSet<String>,
    memory_limit: Option<MemoryLimit>,
    /// The options of the model's check, which give that limit unless one is inherited.
    options: Options,
}

impl Conditions {
    pub(super) fn new(options: Options) -> Self {
        Self { judged_strays: thread_tags::stray_count(), options, ..Self::default() }
    }

    /// Gives the runs the limit that their test has had so far. A new default would claim most of the reserve that other
    /// processes have left.
    pub(super) fn inherit_memory_limit(&mut self, of_test: MemoryLimit) {
        self.memory_limit = Some(pool::memory_limit(of_test));
    }

    /// Returns the limit at which the runs must end.
    pub(super) fn memory_limit(&mut self) -> MemoryLimit {
        *self.memory_limit.get_or_insert_with(|| pool::memory_limit(MemoryLimit::of(&self.options)))
    }
}

/// The times in which another thread reacts, usually and on a busy machine.
pub(super) const SHORT_WAIT: Duration = Duration::from_millis(5);
pub(super) const LONG_WAIT: Duration = Duration::from_millis(100);
