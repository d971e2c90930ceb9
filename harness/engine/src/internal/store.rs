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
    ensure_content(&path(directory, id), &text)
}

/// Saves the counterexample of a test, and returns its path.
pub(crate) fn save_for_test(id: &str, saved: &Saved) -> Result<PathBuf, WriteError> {
    // Cargo runs a test in its package's directory, which need not be the user's. So the path is absolute.
    let directory = directory(&std::env::current_dir().unwrap_or_default());
    // A test that is meant to fail must leave a clean checkout.
    if !directory.exists() {
        ensure_content(&directory.join(".gitignore"), "*\n")?;
    }
    write(&directory, id, saved)?;
    Ok(path(&directory, id))
}

/// Writes a file unless it already has this text. Several tests may save the same failure at once, and Windows cannot
/// replace a file while it is open.
fn ensure_content(path: &Path, text: &str) -> Result<(), WriteError> {
    let has_text = || path.is_file() && std::fs::read(path).is_ok_and(|bytes| bytes == text.as_bytes());
    if has_text() {
        return Ok(());
    }
    match write_atomically(path, text) {
        Err(_) if has_text() => Ok(()),
        result => result,
    }
}

/// Returns whether a name can be typed on a command line, and be part of a file's name.
pub fn is_valid_name(name: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
    !name.is_empty() && !name.starts_with(['-', '.']) && name.chars().all(is_allowed)
}
