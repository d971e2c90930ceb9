//! The files of counterexamples, which tests and the command line share.

use proofmark_check::counterexample_file::Saved;
use proofmark_check::internal::{WriteError, write_atomically};
use std::path::{Path, PathBuf};

/// Returns the directory of the counterexamples of a project.
pub fn directory(project: &Path) -> PathBuf {
    project.join(".proofmark").join("counterexamples")
}

/// Returns the path of the counterexample with that ID, whether or not it exists.
pub fn path(directory: &Path, id: &str) -> PathBuf {
    directory.join(format!("{id}.json"))
}

/// Writes a counterexample.
///
/// # Errors
/// If the file cannot be written.
pub fn write(directory: &Path, id: &str, saved: &Saved) -> Result<(), WriteError> {
    let text = serde_json::to_string_pretty(saved).unwrap_or_default() + "\n";
    write_atomically(&path(directory, id), text)
}

/// Saves the counterexample of a test, and returns its path.
pub(crate) fn save_for_test(id: &str, saved: &Saved) -> Result<PathBuf, WriteError> {
    // Cargo runs a test in its package's directory, which need not be the user's. So the path is absolute.
    let directory = directory(&std::env::current_dir().unwrap_or_default());
    // A test that is meant to fail must leave a clean checkout.
    if !directory.exists() {
        write_atomically(&directory.join(".gitignore"), "*\n")?;
    }
    write(&directory, id, saved)?;
    Ok(path(&directory, id))
}

/// Returns whether a name can be typed on a command line, and be part of a file's name.
pub fn is_valid_name(name: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
    !name.is_empty() && !name.starts_with(['-', '.']) && name.chars().all(is_allowed)
}
