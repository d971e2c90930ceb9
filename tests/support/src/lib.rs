//! Processes, ports, public data and reports of skipped tests, for all tests and benchmarks.
//!
//! Rust's test harness cannot skip a test at run time, so a test that lacks something passes and prints a line that
//! starts with `not tested:`. The scripts in `.ci` collect these lines in the file that `PROOFMARK_SKIPPED` names, and
//! list them at their end.

mod address_space;
mod capabilities;
mod ports;
#[cfg(unix)]
mod postgres;
mod process;
pub mod reports;

pub use address_space::with_address_space;
pub use capabilities::{allows_namespaces, has_ptrace};
pub use ports::{reserve_address, reserve_ports};
#[cfg(unix)]
pub use postgres::Postgres;
pub use process::{PATIENCE, Process, wait_for, wait_until};

use std::fs::File;
use std::io::{self, Write};
use std::path::PathBuf;
use std::{env, thread};

/// Returns whether `PROOFMARK_DEEP` is set, which asks for the slow and thorough form of each test.
pub fn is_deep() -> bool {
    env::var_os("PROOFMARK_DEEP").is_some()
}

/// Asserts that a text has all these parts.
///
/// # Panics
///
/// Panics with the first part that is missing.
#[track_caller]
pub fn assert_contains(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part:?} is missing in:\n{text}");
    }
}

/// Reports that the current test, or a part of it, does not run.
///
/// # Panics
///
/// Panics if `PROOFMARK_SKIPPED` names a file that cannot be written.
pub fn skip(reason: &str) {
    let line = format!("not tested: {}: {reason}\n", thread::current().name().unwrap_or("a test"));
    // The harness captures `eprintln!`, and shows it only if the test fails.
    let _ = io::stderr().write_all(line.as_bytes());
    if let Some(list) = env::var_os("PROOFMARK_SKIPPED") {
        let written = File::options().append(true).open(list).and_then(|mut file| file.write_all(line.as_bytes()));
        written.expect("PROOFMARK_SKIPPED names a file that can be written");
    }
}

/// Reports the cases that the current test runs only with `PROOFMARK_DEEP`, if there are any.
pub fn leave_to_deep(cases: &[String]) {
    if !cases.is_empty() {
        skip(&format!("{}; left to `.ci/deep tests`", cases.join(", ")));
    }
}

/// Reports that the current test does not run, because a program is missing.
///
/// # Panics
///
/// Panics if `CI` is set.
pub fn report_missing(program: &str) {
    let missing = format!("{program} is missing; .ci/install-tools installs it");
    assert!(env::var_os("CI").is_none(), "{missing}");
    skip(&missing);
}

/// Returns a path below `PROOFMARK_PUBLIC_DATA`, the directory of other people's histories and traces. If that variable
/// is empty or not set, this reports that the current test does not run.
///
/// # Panics
///
/// Panics if the variable is set and the path does not exist.
pub fn public_data(path: &str) -> Option<PathBuf> {
    let Some(directory) = env::var_os("PROOFMARK_PUBLIC_DATA").filter(|directory| !directory.is_empty()) else {
        skip(&format!("it reads {path} in PROOFMARK_PUBLIC_DATA, which is not set; see CONTRIBUTING.md"));
        return None;
    };
    let path = PathBuf::from(directory).join(path);
    let remedy = "set PROOFMARK_PUBLIC_DATA to an absolute path, or to nothing to skip this test";
    assert!(path.exists(), "{} is missing; {remedy}", path.display());
    Some(path)
}
