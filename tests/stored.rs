//! The files in `tests/data` open whole, with the results that they had when they were written.

mod counterexamples;
#[cfg(unix)]
mod faults;
mod histories;
mod index;
mod scripts;
mod server_lists;
mod traces;

use crate::program::{json, proofmark};
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use tempfile::TempDir;

/// Returns the path of a file in `tests/data`.
pub(crate) fn data(file: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data").join(file)
}

pub(crate) fn read_json(path: &Path) -> Value {
    let text = fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    serde_json::from_str(&text).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// A temporary directory with copies of stored files, in which the program runs.
struct Directory(TempDir);

impl Directory {
    fn with(files: &[&str]) -> Self {
        let directory = tempfile::tempdir().unwrap();
        for file in files {
            fs::copy(data(file), directory.path().join(name(file))).unwrap();
        }
        Self(directory)
    }

    fn join(&self, path: impl AsRef<Path>) -> PathBuf {
        self.0.path().join(path)
    }

    fn command(&self, arguments: &str) -> Command {
        proofmark(self.0.path(), arguments)
    }

    /// Runs the program, requires an exit code, and returns the JSON that it has printed.
    #[track_caller]
    fn run(&self, arguments: &str, code: i32) -> Value {
        json(&mut self.command(arguments), code)
    }
}

/// Returns a file's name without its folders.
fn name(file: &str) -> &str {
    file.rsplit_once('/').map_or(file, |(_, name)| name)
}

/// Asserts that a result has the expected fields. It may have others.
#[track_caller]
fn assert_fields(result: &Value, expected: &Value) {
    for (field, value) in expected.as_object().unwrap() {
        assert_eq!(result.get(field), Some(value), "`{field}` differs in {result}");
    }
}
