//! The fence of a build without hooks, which sees no real calls.

use std::path::{Path, PathBuf};

/// A fence that protects nothing.
pub struct Fence(());

impl Fence {
    /// Returns a fence.
    pub fn new(_named: &[PathBuf]) -> Self {
        Self(())
    }

    /// Does nothing.
    pub fn admit_thread() {}

    /// Returns `None`.
    pub fn refusal() -> Option<String> {
        None
    }

    /// Returns `false`.
    pub fn appends(_descriptor: i32) -> bool {
        false
    }

    /// Does nothing.
    pub fn note_discarded(_path: &Path) {}
}
