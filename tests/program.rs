//! Runs the program `proofmark`. Spaces separate its arguments.

use serde_json::Value;
use std::path::Path;
use std::process::{Command, Output, Stdio};

/// Returns a command that has no input, and that appends GitHub's summary to a file in its directory.
pub(crate) fn proofmark(directory: &Path, arguments: &str) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_proofmark"));
    command.args(arguments.split_whitespace()).current_dir(directory).stdin(Stdio::null());
    command.env("GITHUB_STEP_SUMMARY", "summary.md").env_remove("RUST_BACKTRACE");
    command
}

/// Returns the exit code, the standard output and the standard error of a command.
pub(crate) fn run(directory: &Path, arguments: &str) -> (i32, String, String) {
    finish(&mut proofmark(directory, arguments))
}

/// Runs a prepared command like [`run`].
pub(crate) fn finish(command: &mut Command) -> (i32, String, String) {
    decode(command.output().unwrap())
}

/// Returns the result of a process like [`run`].
pub(crate) fn decode(Output { status, stdout, stderr }: Output) -> (i32, String, String) {
    let [out, err] = [stdout, stderr].map(|bytes| String::from_utf8(bytes).unwrap());
    (status.code().unwrap_or_else(|| panic!("{status}: {err}")), out, err)
}

/// Runs a command that must end with this code, and returns both its outputs.
#[track_caller]
pub(crate) fn expect(directory: &Path, arguments: &str, code: i32) -> String {
    let (found, out, err) = run(directory, arguments);
    assert_eq!(found, code, "{arguments}: {out}{err}");
    out + &err
}

/// Runs a command with `--format json`, requires an exit code, and returns the JSON that it has printed.
#[track_caller]
pub(crate) fn json(command: &mut Command, code: i32) -> Value {
    let (found, out, err) = finish(command.args(["--format", "json"]));
    assert_eq!(found, code, "{command:?}: {out}{err}");
    serde_json::from_str(&out).unwrap_or_else(|error| panic!("{command:?}: {error}: {out}{err}"))
}
