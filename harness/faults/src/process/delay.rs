//! Measures how long the threads of a command have waited for a processor. Only Linux reports that: see the kernel's
//! `scheduler/sched-stats.rst`.

use super::Tree;
use std::collections::BTreeMap;
use std::time::Duration;

/// The threads of a command at one moment, by their IDs.
#[derive(Default)]
pub(crate) struct Threads(BTreeMap<i32, Thread>);

/// The times of a thread since its start.
#[derive(Clone, Copy, Default)]
struct Thread {
    ran: Duration,
    waited: Duration,
    is_runnable: bool,
}

impl Threads {
    #[cfg(target_os = "linux")]
    pub(crate) fn of(tree: Tree) -> Self {
        let read = |task: procfs::process::Task| {
            let times = task.schedstat().ok()?;
            let thread = Thread {
                ran: Duration::from_nanos(times.sum_exec_runtime),
                waited: Duration::from_nanos(times.run_delay),
                is_runnable: task.stat().ok()?.state == 'R',
            };
            Some((task.tid, thread))
        };
        Self(tree.threads().filter_map(read).collect())
    }

    #[cfg(not(target_os = "linux"))]
    pub(crate) fn of(_: Tree) -> Self {
        Self::default()
    }

    /// Takes the reading after an interval, and returns the longest time for which other programs held up a thread.
    pub(crate) fn advance(&mut self, mut now: Self, interval: Duration) -> Duration {
        let mut all_ran = Duration::ZERO;
        let mut longest_demand = Duration::ZERO;
        for (id, thread) in &mut now.0 {
            let before = self.0.get(id).copied().unwrap_or_default();
            let ran = thread.ran.saturating_sub(before.ran);
            // The kernel counts a wait only when it ends.
            let is_still_waiting = before.is_runnable && thread.is_runnable && ran.is_zero();
            thread.waited = thread.waited.max(if is_still_waiting { before.waited + interval } else { before.waited });

            all_ran += ran;
            longest_demand = longest_demand.max(ran + thread.waited.saturating_sub(before.waited));
        }
        *self = now;
        // Threads that wait for each other's turns, as in a livelock, have no excuse.
        longest_demand.saturating_sub(all_ran)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Takes readings that are 100 ms apart, with the milliseconds for which each thread has run and waited.
    fn delays(is_runnable: bool, readings: &[&[[u64; 2]]]) -> Vec<u128> {
        let thread = |times: &[u64; 2]| {
            let [ran, waited] = times.map(Duration::from_millis);
            Thread { ran, waited, is_runnable }
        };
        let mut threads = Threads::default();
        let readings = readings.iter().map(|reading| Threads((0..).zip(reading.iter().map(thread)).collect()));
        readings.map(|reading| threads.advance(reading, Duration::from_millis(100)).as_millis()).collect()
    }

    #[test]
    fn a_long_wait_counts_while_it_lasts_and_only_once() {
        assert_eq!(delays(true, &[&[[5, 0]], &[[5, 0]], &[[5, 0]], &[[9, 290]]]), [0, 100, 100, 90]);
    }

    #[test]
    fn a_deadlock_and_a_livelock_are_no_delay() {
        assert_eq!(delays(false, &[&[[5, 0]], &[[5, 0]]]), [0, 0]);
        assert_eq!(delays(true, &[&[[25, 75]; 4], &[[50, 150]; 4]]), [0, 0]);
    }
}
