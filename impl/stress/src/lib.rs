//! The lock table on real threads. The operating system schedules the [cases], as in tests without an explorer.
//!
//! This crate is internal to proofmark: do not depend on it directly.

#![forbid(unsafe_code)]

pub(crate) use std as explorer;

// A package has copies of these modules, which `cargo package` makes from the symbolic links in this directory. A
// checkout does not use the links, because git on Windows writes them as text files.
#[cfg_attr(not(packaged), path = "../../cases/mod.rs")]
pub mod cases;
#[cfg_attr(not(packaged), path = "../../protocols/src/planted.rs")]
#[macro_use]
pub mod planted;
#[cfg_attr(not(packaged), path = "../../protocols/src/sync.rs")]
mod sync;
#[cfg_attr(not(packaged), path = "../../protocols/src/locks/table/mod.rs")]
pub mod table;

use cases::{Bug, Case, History, Recorder};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

/// Runs a case a number of times. Before each run, `begins` gets the recorder of its history. Afterwards, `judge` gets
/// the history.
///
/// # Panics
/// If the case fails or `judge` panics. A watchdog thread panics if there is no progress for some seconds.
pub fn explore(
    case: &'static Case,
    times: u64,
    bug: Option<Bug>,
    begins: impl Fn(&Arc<Recorder>),
    judge: impl Fn(&History),
) {
    let moves = Arc::new(AtomicU64::new(0));
    let watched = Arc::downgrade(&moves);
    std::thread::spawn(move || {
        let (mut seen, mut still) = (u64::MAX, 0);
        while let Some(now) = watched.upgrade().map(|moves| moves.load(Ordering::Relaxed)) {
            // An odd number while the case runs; its judge may take its time.
            still = if now == seen && now % 2 == 1 { still + 1 } else { 0 };
            seen = now;
            assert!(still < PATIENCE, "deadlock! no thread has moved for {PATIENCE} ticks of {} ms", TICK.as_millis());
            // A tick that comes late is one of a machine that stood still, and says nothing of its threads.
            let slept = Instant::now();
            std::thread::sleep(TICK);
            if slept.elapsed() > 2 * TICK {
                still = 0;
            }
        }
    });
    for _ in 0..times {
        moves.fetch_add(1, Ordering::Relaxed);
        let history = case.run(bug, &begins);
        moves.fetch_add(1, Ordering::Relaxed);
        judge(&history);
    }
}

/// The interval at which the watchdog checks for progress.
const TICK: Duration = Duration::from_millis(100);
/// For how many ticks in a row nothing may move: a case takes less than a millisecond on an idle machine.
const PATIENCE: u32 = 30;
