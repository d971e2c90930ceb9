//! Extends the protection of real files to the runtime of a `#[tokio::test]`.
//!
//! The test's own thread polls that runtime's tasks, so no hook sees a wake. Instead, the work of hosts waits in
//! its queue until the simulation has ended.

use proofmark_hooks::Fence;
use std::path::PathBuf;
use tokio::runtime::{Handle, RuntimeFlavor};
use tokio::task;

/// The protection of real files from the runs that this thread starts.
pub(crate) struct TestFence {
    fence: Fence,
    queued_before: usize,
}

impl TestFence {
    /// Protects all real files but those at or below these absolute paths.
    pub(crate) fn new(named: &[PathBuf]) -> Self {
        Self { fence: Fence::new(named), queued_before: queued_tasks() }
    }

    /// Returns a sentence about the writes of outside threads that were discarded. This is no gap, since it depends on
    /// real time whether they come before the end of the test.
    pub(crate) fn discarded(&self) -> Option<String> {
        self.fence.discarded()
    }
}

impl Drop for TestFence {
    fn drop(&mut self) {
        // If the test is a task itself, it cannot be told from the others.
        if queued_tasks() > self.queued_before && !is_in_task() {
            self.fence.taint_tasks(is_in_task);
        }
    }
}

/// Returns the number of tasks that other threads have started or woken for this thread to poll.
fn queued_tasks() -> usize {
    match Handle::try_current() {
        Ok(handle) if handle.runtime_flavor() == RuntimeFlavor::CurrentThread => handle.metrics().global_queue_depth(),
        _ => 0,
    }
}

fn is_in_task() -> bool {
    task::try_id().is_some()
}
