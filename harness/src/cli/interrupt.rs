//! Reasons to end a run early: Ctrl-C or SIGTERM, and the time limit of the run. A second signal ends it at once.

use super::output::note;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// Listens for signals from now on.
pub(super) fn install() {
    let installed = ctrlc::set_handler(|| {
        if INTERRUPTED.swap(true, Ordering::SeqCst) || ENDS_AT_ONCE.load(Ordering::SeqCst) {
            std::process::exit(super::exit::INTERRUPTED.into());
        }
        note("stopping; press Ctrl-C again to stop at once");
    });
    if let Err(cause) = installed {
        note(format_args!("warning: Ctrl-C will end the program without a report: {cause}"));
    }
}

/// Does work that cannot be asked to stop and has nothing to save. Meanwhile, the first signal ends the program.
pub(super) fn ending_at_once<T>(work: impl FnOnce() -> T) -> T {
    ENDS_AT_ONCE.store(true, Ordering::SeqCst);
    if by_user() {
        std::process::exit(super::exit::INTERRUPTED.into());
    }
    let result = work();
    ENDS_AT_ONCE.store(false, Ordering::SeqCst);
    result
}

/// Limits the time of the whole run, from now on.
pub(super) fn limit(time: Duration) {
    if let Some(end) = Instant::now().checked_add(time) {
        // A process has one run.
        let _ = END.set(end);
    }
}

/// Returns the time that the run has left, where it is limited, in whole milliseconds: people read it.
pub(super) fn left() -> Option<Duration> {
    let left = END.get()?.saturating_duration_since(Instant::now());
    Some(Duration::from_millis(left.as_millis().try_into().unwrap_or(u64::MAX)))
}

/// Whether the run is to stop.
pub(super) fn requested() -> bool {
    by_user() || left() == Some(Duration::ZERO)
}

/// Whether the user asked to stop.
pub(super) fn by_user() -> bool {
    INTERRUPTED.load(Ordering::Relaxed)
}

static INTERRUPTED: AtomicBool = AtomicBool::new(false);
static ENDS_AT_ONCE: AtomicBool = AtomicBool::new(false);
static END: OnceLock<Instant> = OnceLock::new();
