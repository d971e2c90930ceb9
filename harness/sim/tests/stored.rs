//! The simulator's plans in `tests/data`, with the small systems in which they found their bugs.
//!
//! A plan names times, so a system must keep its sequence of socket and file operations.

mod append_only;
mod echo;
#[cfg(all(feature = "hooks", target_os = "linux", target_env = "gnu"))]
mod last_ticket;
#[cfg(all(feature = "hooks", target_os = "linux", target_env = "gnu"))]
mod records;
mod registers;

use proofmark_sim::{Plan, Simulation};
use std::fs;
use std::path::{Path, PathBuf};

/// Asserts that a pin breaks a rule in a system with its bug, and that its plan breaks none in the correct system. No
/// search follows the pin.
#[track_caller]
fn assert_catches(file: &str, rule: &str, broken: Simulation, correct: &Simulation) {
    let report = broken.seeds(0).shrinking(false).pin_file(path(file)).run();
    assert_eq!(report.rule(), Some(rule), "{file}: {report}");

    let report = correct.replay(&plan(file)).unwrap();
    assert_eq!(report.rule(), None, "{file}: {report}");
}

/// Reads a plan, and requires that nothing of it is lost.
#[track_caller]
fn plan(file: &str) -> Plan {
    let text = fs::read_to_string(path(file)).unwrap();
    let plan = Plan::from_json(&text).unwrap();
    let without_spaces = |json: &str| json.split_whitespace().collect::<String>();
    assert_eq!(without_spaces(&plan.to_json()), without_spaces(&text), "{file}");
    plan
}

fn path(file: &str) -> PathBuf {
    Path::new("../../tests/data/simulator-plans").join(file)
}
