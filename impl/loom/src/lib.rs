//! The lock table under loom: every interleaving of the [cases] that loom distinguishes, up to a bound on preemptions
//! where a case has one. `docs/how-to/threads.md` lists what loom does not explore.
//!
//! This crate is internal to proofmark: do not depend on it directly.

#![forbid(unsafe_code)]

pub(crate) use loom as explorer;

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
use loom::model::Builder;
use std::sync::Arc;

/// The public functions that threads can call on a table that they share, as `Type::function`.
pub const FUNCTIONS: &[&str] = include!(concat!(env!("OUT_DIR"), "/functions.rs"));

/// Runs a case in every interleaving with at most `preemptions` preemptions, or in all if that is `None`. Before each
/// run, `begins` gets the recorder of its history. Afterwards, `judge` gets the history.
///
/// # Panics
/// If the case fails or `judge` panics.
pub fn explore(
    case: &'static Case,
    preemptions: Option<usize>,
    bug: Option<Bug>,
    begins: impl Fn(&Arc<Recorder>) + Send + Sync + 'static,
    judge: impl Fn(&History) + Send + Sync + 'static,
) {
    let mut builder = Builder::new();
    builder.preemption_bound = preemptions;
    builder.max_branches = 20_000;
    builder.check(move || {
        judge(&case.run(bug, &begins));
    });
}
