//! Programs that use only tokio, the standard library and other people's crates.

mod clocks;
mod escapes;
mod files;
mod libraries;
mod preemption;
mod threads;

use crate::faults::Log;
use std::io;
use std::time::Duration;

/// Runs a blocking function on a further thread of the host.
async fn on_thread<T: Send + 'static>(
    log: &Log,
    work: impl FnOnce(&Log) -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    let log = log.clone();
    tokio::task::spawn_blocking(move || work(&log)).await?
}

const fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}
