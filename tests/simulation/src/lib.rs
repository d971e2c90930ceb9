//! Runs `kv::serve` with its driver and write-ahead log, `kv::Client` and the lock client under `proofmark-sim`.
//! `tests/conformance/kv/README.md` is the manual. The module `wal` tests the log alone, at every crash point.
//! The module `coordinator` tests the coordinator of two-phase commit.

#![cfg(test)]

mod coordinator;
mod durability;
mod holders;
mod host;
mod locks;
mod nodes;
mod relay;
mod scripted;
mod store;
#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod wal;

use proofmark_impl::Planted;
use proofmark_sim::internal::GAP_OF_PLATFORM;
use proofmark_sim::{FaultKind, Simulation, Verdict};
use std::cell::Cell;
use std::fmt::{Debug, Display};
use std::panic::{AssertUnwindSafe, catch_unwind};
use tokio::runtime::{Builder, Runtime};

/// Restricts a simulation of the store's nodes to the faults that these tests examine.
fn with_faults_of_nodes(simulation: Simulation) -> Simulation {
    simulation.without(IRRELEVANT_FAULTS).without(UNEXAMINED_FAULTS).socket_buffer(usize::MAX).accept(GAP_OF_PLATFORM)
}

/// Checks that the first seed that fails violates this property, and does so in the same way when it is repeated.
#[track_caller]
fn assert_killed(mutant: Simulation, property: &str) {
    let report = mutant.seeds(MUTANT_SEEDS).shrinking(false).run();
    println!("{report}");
    assert_eq!((report.verdict(), report.rule()), (Verdict::Violated, Some(property)));
}

/// Checks that a test panics with a bug, and that its report has all these parts.
#[track_caller]
fn assert_reports<B: Copy + Debug>(bug: B, test: impl FnOnce(Planted<B>), evidence: &[&str]) {
    let Err(panic) = catch_unwind(AssertUnwindSafe(|| test(Planted::some(bug)))) else { panic!("{bug:?} survives") };
    let report = panic.downcast::<String>().unwrap();
    assert!(evidence.iter().all(|part| report.contains(part)), "{bug:?} must show {evidence:?}:\n{report}");
}

/// Returns a runtime whose clock moves only when all tasks wait.
fn paused_runtime() -> Runtime {
    Builder::new_current_thread().enable_time().start_paused(true).build().unwrap()
}

/// Reports a violation, unless the run has a mutant that must be killed by another property.
fn violation(property: &str, explanation: impl Display) {
    if EVIDENCE.get().is_none_or(|evidence| evidence == property) {
        proofmark_sim::violation(property, explanation);
    }
}

/// Returns a random item.
fn pick<T: Copy>(items: &[T]) -> T {
    items[fastrand::usize(..items.len())]
}

thread_local! {
    /// The property that must kill the mutant of this thread's run, if it has one.
    static EVIDENCE: Cell<Option<&'static str>> = const { Cell::new(None) };
}

/// The kinds of fault that cannot affect a node. It sends no datagrams, and its disk tears writes at any crash.
const IRRELEVANT_FAULTS: [FaultKind; 3] = [FaultKind::Loss, FaultKind::Duplication, FaultKind::TornWrite];
/// The kinds of fault that the seeds of these tests leave out.
const UNEXAMINED_FAULTS: [FaultKind; 4] =
    [FaultKind::Pause, FaultKind::GracefulStop, FaultKind::WallClockJump, FaultKind::DiscardingSync];
/// The number of seeds for code without a planted bug, unless `PROOFMARK_SEEDS` is set.
const SEEDS: u64 = 5;
/// The number of seeds after which a mutant has survived.
const MUTANT_SEEDS: u64 = 1_000;
