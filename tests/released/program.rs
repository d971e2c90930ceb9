//! Runs the programs of a release.

use crate::project;
use serde_json::Value;
use std::env;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// Runs a program: its exit code and standard output.
pub(crate) fn run(program: &Path, directory: &Path, arguments: &[&str]) -> (i32, String) {
    output_of(Command::new(program).args(arguments).current_dir(directory))
}

/// Runs a program and reads each line of its output as JSON.
pub(crate) fn run_json(command: &mut Command) -> (i32, Vec<Value>) {
    let (code, text) = output_of(command);
    let lines = text
        .lines()
        .map(|line| serde_json::from_str(line).unwrap_or_else(|error| panic!("{command:?}: {error}: {text}")));
    (code, lines.collect())
}

/// The path of a program that was built: `proofmark`, or one of a release's crate.
pub(crate) fn path_of(name: &str) -> PathBuf {
    if name == "proofmark" {
        return env!("CARGO_BIN_EXE_proofmark").into();
    }
    project::program(name)
}

/// Returns a value for `PATH` on which a program that was built comes first.
pub(crate) fn search_path(name: &str) -> OsString {
    let (first, others) = (path_of(name).with_file_name(""), env::var_os("PATH").unwrap_or_default());
    env::join_paths([first].into_iter().chain(env::split_paths(&others))).unwrap()
}

/// Returns the exit code of a command and its standard output, or its standard error if it has printed nothing else.
fn output_of(command: &mut Command) -> (i32, String) {
    let output = command.stdin(Stdio::null()).output().unwrap_or_else(|error| panic!("{command:?}: {error}"));
    let code = output.status.code().unwrap_or_else(|| panic!("{command:?}: {}", output.status));
    let text = String::from_utf8(output.stdout).expect("the program prints UTF-8");
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(code != 70, "{command:?}: internal error: {errors}");
    (code, if text.is_empty() { errors.into_owned() } else { text })
}
