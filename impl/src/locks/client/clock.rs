//! A clock that nobody can set, and that keeps running while the machine is suspended.

use crate::drive::host::{self, Host};
use proofmark_core::Time;
use std::time::Duration;

/// Returns the time.
pub(super) fn now() -> Time {
    Time::default() + host::simulated().map_or_else(uptime, Host::uptime)
}

/// `std::time::Instant` would stop in a suspend, on Linux and on macOS.
#[cfg(unix)]
fn uptime() -> Duration {
    use rustix::time::{ClockId, clock_gettime};
    #[cfg(any(target_os = "linux", target_os = "android"))]
    let time = clock_gettime(ClockId::Boottime);
    #[cfg(not(any(target_os = "linux", target_os = "android")))]
    let time = clock_gettime(ClockId::Monotonic);
    Duration::new(time.tv_sec.cast_unsigned(), time.tv_nsec.unsigned_abs() as u32)
}

#[cfg(not(unix))]
fn uptime() -> Duration {
    static START: std::sync::LazyLock<std::time::Instant> = std::sync::LazyLock::new(std::time::Instant::now);
    START.elapsed()
}

/// Sleeps until a time, or for a tenth of a second if that is shorter: tokio's timers may stop in a suspend.
pub(super) async fn nap(until: Time) {
    tokio::time::sleep((until - now()).min(NAP)).await;
}

pub(super) const NAP: Duration = Duration::from_millis(100);
