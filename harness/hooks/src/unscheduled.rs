//! Stands in for `symbols::scheduled` in a build without hooks, where the scheduler refuses to run.

use std::io;

pub use crate::no_weak_exchanges::{fail_weak_exchanges, find_weak_exchanges};

/// Fails, since such a thread could not be scheduled.
pub fn start_thread(_stack_bytes: usize, _work: Box<dyn FnOnce() + Send>) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

/// Does nothing.
pub fn stay_on_processor() {}

/// Does nothing.
pub fn catch_crashes() {}

/// Returns `None`.
pub fn crash() -> Option<&'static str> {
    None
}
