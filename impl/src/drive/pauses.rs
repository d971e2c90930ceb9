//! The longest time for which a node's task has kept its thread busy.
//!
//! It is processor time, so other programs on the machine do not change it. Reading that clock takes a system call, so
//! a reading is used for up to a millisecond. A pause can appear longer by that much.

use super::host;
use metrics::gauge;
use std::cell::Cell;
use std::time::{Duration, Instant};

/// The longest pause since the node has started.
#[derive(Default)]
pub(super) struct Pauses {
    longest: Duration,
}

/// A moment, with the processor time that the thread had used shortly before it.
#[derive(Clone, Copy)]
pub(super) struct Start {
    at: Instant,
    used: Option<Duration>,
}

impl Pauses {
    /// Begins a pause, unless the thread runs a simulation.
    pub(super) fn begin() -> Option<Start> {
        let at = host::simulated().is_none().then(Instant::now)?;
        let recent = READING.get().filter(|reading| at - reading.at < Duration::from_millis(1));
        let reading = recent.unwrap_or_else(|| Start { at, used: thread_time() });
        READING.set(Some(reading));
        Some(Start { at, ..reading })
    }

    /// Ends a pause, on the thread that began it.
    pub(super) fn end(&mut self, Start { at, used }: Start) {
        let elapsed = at.elapsed();
        if elapsed <= self.longest {
            return;
        }
        let pause = thread_time().zip(used).map_or(elapsed, |(now, before)| now.saturating_sub(before).min(elapsed));
        if pause > self.longest {
            self.longest = pause;
            gauge!("proofmark_longest_pause_seconds").set(pause);
        }
    }
}

impl Start {
    /// Returns whether the pause is so long that further messages should wait for the next one.
    pub(super) fn is_long(self) -> bool {
        self.at.elapsed() >= Duration::from_millis(10)
    }
}

/// Returns the processor time of this thread, if the system tells it.
fn thread_time() -> Option<Duration> {
    cfg_select! {
        any(target_os = "linux", target_os = "macos", target_os = "freebsd") => {
            rustix::time::clock_gettime(rustix::time::ClockId::ThreadCPUTime).try_into().ok()
        }
        _ => None,
    }
}

thread_local! {
    static READING: Cell<Option<Start>> = const { Cell::new(None) };
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[test]
    fn a_pause_counts_work_and_not_sleep() {
        let (mut pauses, work) = (Pauses::default(), Duration::from_millis(20));
        let start = Pauses::begin().unwrap();
        std::thread::sleep(2 * work);
        pauses.end(start);
        assert!(pauses.longest < work, "{:?}", pauses.longest);

        let (start, before) = (Pauses::begin().unwrap(), thread_time().unwrap());
        while thread_time().unwrap() < before + 2 * work {}
        pauses.end(start);
        assert!(pauses.longest >= work, "{:?}", pauses.longest);
    }
}
