//! The lock table under shuttle: random interleavings of the [cases], and of crowds that are too large for loom.
//!
//! This crate is internal to proofmark: do not depend on it directly.

#![forbid(unsafe_code)]

pub(crate) use shuttle as explorer;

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

/// Runs a case in a number of random interleavings, the same ones each time. Before each run, `begins` gets the
/// recorder of its history. Afterwards, `judge` gets the history.
///
/// # Panics
/// If the case fails or `judge` panics.
pub fn explore(
    case: &'static Case,
    schedules: u64,
    bug: Option<Bug>,
    begins: impl Fn(&Arc<Recorder>) + Send + Sync + 'static,
    judge: impl Fn(&History) + Send + Sync + 'static,
) {
    let random =
        shuttle::scheduler::RandomScheduler::new_from_seed(SEED, usize::try_from(schedules).unwrap_or(usize::MAX));
    let mut config = shuttle::Config::new();
    config.silence_warnings = true;
    config.failure_persistence = shuttle::FailurePersistence::None;
    shuttle::Runner::new(random, config).run(move || {
        judge(&case.run(bug, &begins));
    });
}

/// The seed of the schedules.
const SEED: u64 = 0x70_72_6f_6f_66;
