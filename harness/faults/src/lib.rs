//! Fault tests of real processes, on one machine and without privileges.

#[cfg(unix)]
mod cluster;
mod helper;
#[cfg(target_os = "linux")]
mod namespace;
#[cfg(unix)]
pub mod network;
mod page;
#[cfg(unix)]
pub mod process;
mod record;
mod report;
mod verdict;

#[cfg(unix)]
pub use cluster::{ActiveFault, Cluster, Impact, Schedule, Step};
pub use helper::run_if_helper;
pub use report::Report;
pub use verdict::Verdict;

/// Locks a mutex even after a panic, so that processes can still be killed.
#[cfg(unix)]
fn lock<T>(mutex: &std::sync::Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
}
