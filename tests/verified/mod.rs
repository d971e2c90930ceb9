//! An earlier run of `verify`, which tests need not repeat.

use std::{env, fs};

/// Returns whether `VERIFY_OUTPUT` names a file with the output of `verify` for this checkout.
///
/// Panics unless that run has passed with the recorded numbers of states and interleavings, of which it only warns.
pub(crate) fn has_verified() -> bool {
    let Some(path) = env::var_os("VERIFY_OUTPUT") else { return false };
    let output = fs::read_to_string(path).unwrap();
    let has = |begin: &str| output.lines().any(|line| line.starts_with(begin));
    assert!(has("mutants: ") && has("ok: all properties hold"), "{output}");
    assert!(!output.contains("differ from the recorded ones") && !output.contains("recorded: "), "{output}");
    true
}
