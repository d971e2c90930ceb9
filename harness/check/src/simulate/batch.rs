//! Runs a batch of walks on several threads.

use super::walker::{Plan, Walked};
use rayon::ThreadPool;
use std::ops::RangeInclusive;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

/// Time between two reports of progress.
pub(super) const REPORT_EVERY: Duration = Duration::from_millis(50);

/// Returns the numbers of the walks in the batch after `done` walks. Batches start small, so that the weights of
/// actions adapt early, and then double.
pub(super) fn numbers(done: u64, count: Option<u64>) -> RangeInclusive<u64> {
    done + 1..=(done + done.clamp(16, 1024)).min(count.unwrap_or(u64::MAX))
}

/// Runs the walks with these numbers. Calls `receive` on this thread with each result, in any order, and with `None`
/// when none has arrived for [`REPORT_EVERY`].
pub(super) fn run(
    pool: &ThreadPool,
    plan: &Plan<'_>,
    numbers: &RangeInclusive<u64>,
    mut receive: impl FnMut(Option<Walked>),
) {
    let next = &AtomicU64::new(*numbers.start());
    pool.in_place_scope(|scope| {
        let (sender, receiver) = mpsc::sync_channel(pool.current_num_threads() * 4);
        for sender in std::iter::repeat_n(sender, pool.current_num_threads()) {
            scope.spawn(move |_| {
                loop {
                    let number = next.fetch_add(1, Ordering::Relaxed);
                    if !numbers.contains(&number) || (plan.must_stop)() || sender.send(plan.walk(number)).is_err() {
                        return;
                    }
                }
            });
        }
        loop {
            match receiver.recv_timeout(REPORT_EVERY) {
                Err(RecvTimeoutError::Disconnected) => return,
                walked => receive(walked.ok()),
            }
        }
    });
}
