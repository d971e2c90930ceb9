//! Counts the instructions that a test of growth executes, which shows also a scan that allocates nothing.
//!
//! The test runs again in two child processes under Cachegrind, once for each size. So the code under test has no
//! counters, and the result does not depend on the load of the machine. This is much slower than a native run, so it
//! happens only if `PROOFMARK_INSTRUCTIONS` is set, as in `.ci/deep growth`.

use std::process::Command;
use std::{env, fs, thread};

/// Runs the checks of `natively`. If instructions are counted, it also asserts that `scenario` executes about ten times
/// as many at ten times the size. A test may call this only once.
pub(crate) fn assert_linear(scenario: impl FnOnce(u64), natively: impl FnOnce()) {
    if let Some(factor) = growth(scenario, natively) {
        assert!(factor <= MAX_FACTOR, "ten times the size executes {factor:.1} times the instructions");
    }
}

/// Returns the factor by which the instructions of `scenario` grow at ten times the size, if they are counted. A child
/// process runs only the scenario, and any other runs only `natively`.
pub(crate) fn growth(scenario: impl FnOnce(u64), natively: impl FnOnce()) -> Option<f64> {
    if let Ok(size) = env::var(CHILD_SIZE) {
        scenario(size.parse().expect("the size is a number"));
        return None;
    }
    natively();
    env::var_os("PROOFMARK_INSTRUCTIONS")?;

    let small = count(SIZE);
    let large = count(10 * SIZE);
    let factor = large / small;
    println!("the instructions grow from {small} to {large}, by a factor of {factor:.1}");
    assert!(factor >= MIN_FACTOR, "most of the {small} instructions do not depend on the size");
    Some(factor)
}

/// Returns the number of instructions of the current test at a size.
fn count(size: u64) -> f64 {
    let test = thread::current().name().expect("a test's thread has its name").to_owned();
    let profile = tempfile::NamedTempFile::new().unwrap();
    let output = Command::new("valgrind")
        .args(["--tool=cachegrind", "--cache-sim=no"])
        .arg(format!("--cachegrind-out-file={}", profile.path().display()))
        .arg(env::current_exe().unwrap())
        .args(["--exact", &test])
        .env(CHILD_SIZE, size.to_string())
        .output()
        .expect("Valgrind is installed");
    assert!(output.status.success(), "{test} fails at size {size}: {output:?}");

    let profile = fs::read_to_string(profile.path()).unwrap();
    let summary = profile.lines().find_map(|line| line.strip_prefix("summary:")).expect("the profile has a summary");
    summary.trim().parse().expect("the summary is one count")
}

/// The variable that gives a child process its size.
const CHILD_SIZE: &str = "PROOFMARK_GROWTH_SIZE";
/// The size of the smaller run. At ten times this size, a scan outweighs the rest of an operation.
const SIZE: u64 = 500;
/// Ten, times the growth of a logarithm between the two sizes.
pub(crate) const MAX_FACTOR: f64 = 14.0;
/// A smaller factor means that fixed costs are more than half of the smaller run, or that the child ran no test.
const MIN_FACTOR: f64 = 5.5;
