//! Lets the code's threads catch up before a search passes.
//!
//! A short search on a busy machine can end before a thread of its first run has had a processor. That thread's panic
//! would come after the verdict. So the search waits for each thread that is ready to run, by the processor time that
//! the thread gets. The load of the machine then decides nothing, and code without threads does not wait.

use std::collections::{BTreeMap, BTreeSet};
use std::thread;
use std::time::{Duration, Instant};

/// The threads that start after a certain time. Some may be other tests', since only a thread can read its own tag.
pub(super) struct LateThreads {
    earlier: BTreeSet<i32>,
}

impl LateThreads {
    /// Selects the threads that start from now on.
    pub(super) fn from_now() -> Self {
        Self { earlier: system::threads().collect() }
    }

    /// Waits until each of them has ended, sleeps, or has had its share of a processor.
    pub(super) fn wait(&self) {
        let start = Instant::now();
        let mut first_ticks = BTreeMap::new();
        let mut is_behind = |thread| {
            system::ticks_if_ready(thread)
                .is_some_and(|ticks| ticks.saturating_sub(*first_ticks.entry(thread).or_insert(ticks)) < SHARE_TICKS)
        };
        let late = || system::threads().filter(|thread| !self.earlier.contains(thread));
        // Each pass asks every thread, so that all their shares begin at once.
        while late().filter(|&thread| is_behind(thread)).count() > 0 && start.elapsed() < MAX_WAIT {
            thread::sleep(PAUSE);
        }
    }
}

#[cfg(target_os = "linux")]
mod system {
    use procfs::process::Process;

    pub(super) fn threads() -> impl Iterator<Item = i32> {
        let tasks = Process::myself().and_then(|process| process.tasks());
        tasks.into_iter().flatten().flatten().map(|task| task.tid)
    }

    /// Returns the processor time of a thread that is running, or that waits only for a processor or a disk.
    pub(super) fn ticks_if_ready(thread: i32) -> Option<u64> {
        let stat = Process::myself().ok()?.task_from_tid(thread).ok()?.stat().ok()?;
        matches!(stat.state, 'R' | 'D').then_some(stat.utime + stat.stime)
    }
}

/// Other systems cannot tell to which run a thread belongs, so its panic would not count.
#[cfg(not(target_os = "linux"))]
mod system {
    pub(super) fn threads() -> impl Iterator<Item = i32> {
        std::iter::empty()
    }

    pub(super) fn ticks_if_ready(_: i32) -> Option<u64> {
        None
    }
}

/// Processor time that a thread gets, in ticks of 10 ms. The ticks are rounded, so it gets at least 10 ms.
const SHARE_TICKS: u64 = 3;
/// Limit for code that keeps starting threads.
const MAX_WAIT: Duration = Duration::from_secs(5);
const PAUSE: Duration = Duration::from_micros(200);
