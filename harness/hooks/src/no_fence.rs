//! The fence of a build without hooks, which sees no real calls.

use std::path::PathBuf;

/// A fence that protects nothing.
pub struct Fence(());

impl Fence {
    /// Returns a fence.
    pub fn new(_named: &[PathBuf]) -> Self {
        Self(())
    }

    /// Does nothing.
    pub fn admit_thread() {}

    /// Does nothing.
    pub fn taint_tasks(&self, _is_in_task: fn() -> bool) {}

    /// Returns `None`.
    pub fn refusal() -> Option<String> {
        None
    }

    /// Returns `false`.
    pub fn appends(_descriptor: i32) -> bool {
        false
    }

    /// Returns `None`.
    pub fn discarded(&self) -> Option<String> {
        None
    }
}
