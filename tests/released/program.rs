//! Runs the programs of a release.

use crate::project;
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// Runs a program: its exit code and standard output.
pub(crate) fn run(program: &Path, directory: &Path, arguments: &[&str]) -> (i32, String) {
    let output = Command::new(program).args(arguments).current_dir(directory).stdin(Stdio::null()).output();
    let output = output.unwrap_or_else(|error| panic!("{}: {error}", program.display()));
    let code = output.status.code().unwrap_or_else(|| panic!("{arguments:?}: {}", output.status));
    let text = String::from_utf8(output.stdout).expect("the program prints UTF-8");
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(code != 70, "{arguments:?}: internal error: {errors}");
    (code, if text.is_empty() { errors.into_owned() } else { text })
}

/// Runs a program and reads each line of its output as JSON.
pub(crate) fn run_json(program: &Path, directory: &Path, arguments: &[&str]) -> (i32, Vec<Value>) {
    let (code, text) = run(program, directory, arguments);
    let lines = text
        .lines()
        .map(|line| serde_json::from_str(line).unwrap_or_else(|error| panic!("{arguments:?}: {error}: {line}")));
    (code, lines.collect())
}

/// The path of a program that was built: `proofmark`, or one of a release's crate.
pub(crate) fn path_of(name: &str) -> PathBuf {
    if name == "proofmark" {
        return env!("CARGO_BIN_EXE_proofmark").into();
    }
    project::program(name)
}
