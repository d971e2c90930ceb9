//! Slow work that a node leaves to other threads.

use super::host;
use crate::replicated::Task;
use proofmark_protocols::internal::collect_garbage;
use std::collections::VecDeque;
use tokio::task::{self, JoinHandle};

/// The tasks of a node. Each needs as much memory as a snapshot, so they run one at a time.
pub(super) struct Tasks<T> {
    waiting: VecDeque<Task<T>>,
    running: Option<JoinHandle<T>>,
    finished: Option<T>,
}

impl<T: Send + 'static> Tasks<T> {
    pub(super) fn new() -> Self {
        Self { waiting: VecDeque::new(), running: None, finished: None }
    }

    pub(super) fn add(&mut self, task: Option<Task<T>>) {
        self.waiting.extend(task);
    }

    /// Starts the next task, unless the result of the last one was not taken yet.
    pub(super) fn start_next(&mut self) {
        if self.running.is_some() || self.finished.is_some() {
            return;
        }
        self.running = self.waiting.pop_front().map(|task| match host::simulated() {
            // So the task overlaps with some steps of the node.
            Some(host) => task::spawn(async move {
                tokio::time::sleep(host.sync_time() * fastrand::u32(..32)).await;
                task()
            }),
            None => task::spawn_blocking(task),
        });
    }

    pub(super) fn is_running(&self) -> bool {
        self.running.is_some()
    }

    /// Waits until a task ends. It is safe to cancel.
    pub(super) async fn ended(&mut self) {
        let Some(running) = &mut self.running else { return std::future::pending().await };
        let result = running.await;
        self.running = None;
        match result.map_err(task::JoinError::try_into_panic) {
            Ok(result) => self.finished = Some(result),
            Err(Ok(panic)) => std::panic::resume_unwind(panic),
            // The runtime is shutting down.
            Err(Err(_)) => {}
        }
    }

    pub(super) fn take_finished(&mut self) -> Option<T> {
        self.finished.take()
    }
}

/// Runs steps of a node, and frees the values that they discard on another thread.
pub(super) fn free_in_background<T>(steps: impl FnOnce() -> T) -> T {
    let (result, garbage) = collect_garbage(steps);
    if !garbage.is_empty() && host::simulated().is_none() {
        task::spawn_blocking(|| drop(garbage));
    }
    result
}
