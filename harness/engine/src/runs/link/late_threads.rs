//! Lets the code's threads catch up before a search or a repeated run passes.
//!
//! A short search on a busy machine can end before a thread of its first run has had a processor. That thread's panic
//! would come after the verdict. So the wait for a thread that is ready to run is measured in the processor time that
//! the thread gets, and code without threads does not wait.

use std::collections::{BTreeMap, BTreeSet};
use std::thread;
use std::time::{Duration, Instant};

/// The threads of pools, and all that start after a certain time. Some may be other tests', since only a thread itself
/// can read its tag.
pub(super) struct LateThreads {
    earlier: BTreeSet<i32>,
}

impl LateThreads {
    /// Selects the threads that start from now on.
    pub(super) fn from_now() -> Self {
        Self { earlier: system::other_threads() }
    }

    /// Waits until each of them has ended, sleeps, or has had its share of a processor. Calls `tick` at each pause.
    pub(super) fn wait(&self, tick: &dyn Fn()) {
        let start = Instant::now();
        let mut first_ticks = BTreeMap::new();
        for _ in 0..ROUNDS {
            let threads = system::other_threads();
            let mut is_behind = |&&thread: &&i32| {
                system::ticks_if_ready(thread, self.earlier.contains(&thread)).is_some_and(|ticks| {
                    ticks.saturating_sub(*first_ticks.entry(thread).or_insert(ticks)) < SHARE_TICKS
                })
            };
            // Each pass asks every thread, so that all their shares begin at once.
            while threads.iter().filter(&mut is_behind).count() > 0 && start.elapsed() < MAX_WAIT {
                tick();
                thread::sleep(PAUSE);
            }
        }
    }
}

#[cfg(target_os = "linux")]
mod system {
    use crate::runs::link::thread_tags::is_name_of_pool;
    use procfs::process::Process;
    use std::collections::BTreeSet;

    pub(super) fn other_threads() -> BTreeSet<i32> {
        let own = rustix::thread::gettid().as_raw_pid();
        let tasks = Process::myself().and_then(|process| process.tasks());
        tasks.into_iter().flatten().flatten().map(|task| task.tid).filter(|&thread| thread != own).collect()
    }

    /// Returns the processor time of a thread that is running, or that waits only for a processor or a disk. An earlier
    /// thread counts only if it is one of a pool.
    pub(super) fn ticks_if_ready(thread: i32, is_earlier: bool) -> Option<u64> {
        let stat = Process::myself().ok()?.task_from_tid(thread).ok()?.stat().ok()?;
        let counts = !is_earlier || is_name_of_pool(&stat.comm);
        (counts && matches!(stat.state, 'R' | 'D')).then_some(stat.utime + stat.stime)
    }
}

/// Other systems have no tags, so most panics of the code's threads do not count there.
#[cfg(not(target_os = "linux"))]
mod system {
    use std::collections::BTreeSet;

    pub(super) fn other_threads() -> BTreeSet<i32> {
        BTreeSet::new()
    }

    pub(super) fn ticks_if_ready(_: i32, _: bool) -> Option<u64> {
        None
    }
}

/// Processor time that a thread gets, in ticks of 10 ms. Both of its parts are rounded, so it gets at least 10 ms.
const SHARE_TICKS: u64 = 3;
/// Number of times that the threads are listed. One may start or wake another just before it ends, but a wait for all
/// new threads would last as long as other tests keep starting.
const ROUNDS: usize = 3;
/// Limit for a thread that never gets a processor, or whose disk does not answer.
const MAX_WAIT: Duration = Duration::from_secs(10);
const PAUSE: Duration = Duration::from_micros(200);
