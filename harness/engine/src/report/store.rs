//! The files of counterexamples, which tests and the command line share.

use proofmark_base::failure_file::{MAX_PIN_BYTES, read_text};
use proofmark_check::counterexample_file::{SCHEMA, SCHEMA_WITH_RUN, Saved, is_supported};
use proofmark_check::internal::{WriteError, write_atomically};
use serde::{Deserialize, Serialize};
use std::io;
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
    ensure_content(&path(directory, id), &file_text(saved))
}

/// Returns the text of a counterexample's file. It is indented, unless it would then be too large for a pin.
pub fn file_text(saved: &Saved) -> String {
    json_within(saved, MAX_PIN_BYTES)
}

/// Returns JSON with a final line break. It is indented if it then has at most `max_bytes`.
fn json_within(value: &impl Serialize, max_bytes: u64) -> String {
    let indented = || {
        let mut buffer = Bounded { bytes: Vec::new(), max_bytes: max_bytes - 1 };
        serde_json::to_writer_pretty(&mut buffer, value).ok()?;
        String::from_utf8(buffer.bytes).ok()
    };
    indented().or_else(|| serde_json::to_string(value).ok()).unwrap_or_default() + "\n"
}

/// A buffer that refuses to grow beyond a size.
struct Bounded {
    bytes: Vec<u8>,
    max_bytes: u64,
}

impl io::Write for Bounded {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if (self.bytes.len() + bytes.len()) as u64 > self.max_bytes {
            return Err(io::ErrorKind::FileTooLarge.into());
        }
        self.bytes.extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Reads a pinned failure, and migrates it.
///
/// # Errors
/// With a clause that says why it cannot be read.
pub fn read_pin(file: &Path) -> Result<Saved, String> {
    parse(&read_text(file)?)
}

/// Like [`read_pin`], but returns `None` for a fault plan of the simulator.
pub(super) fn read_pin_or_plan(file: &Path) -> Result<Option<Saved>, String> {
    let text = read_text(file)?;
    let is_plan = || serde_json::from_str::<serde_json::Value>(&text).is_ok_and(|json| json["seed"].is_u64());
    parse(&text).map(Some).or_else(|error| if is_plan() { Ok(None) } else { Err(error) })
}

fn parse(text: &str) -> Result<Saved, String> {
    #[derive(Deserialize)]
    struct Versioned {
        schema: u32,
    }
    if let Ok(Versioned { schema }) = serde_json::from_str(text)
        && !is_supported(schema)
    {
        let supported = format!("versions {SCHEMA} and {SCHEMA_WITH_RUN}");
        return Err(format!("it has version {schema} of the format, but this program reads {supported}"));
    }
    let saved: Saved = serde_json::from_str(text).map_err(|error| format!("it is not a saved failure: {error}"))?;
    saved.migrate()
}

/// Writes the [`file_text`] of a test's counterexample, and returns its path.
pub(super) fn save_for_test(id: &str, text: &str) -> Result<PathBuf, WriteError> {
    let file = path(&directory_for_test()?, id);
    ensure_content(&file, text)?;
    Ok(file)
}

/// Creates the directory in which a test saves its failures, and returns it.
pub(super) fn directory_for_test() -> Result<PathBuf, WriteError> {
    // Cargo runs a test in its package's directory, which need not be the user's. So the path is absolute.
    let directory = directory(&std::env::current_dir().unwrap_or_default());
    // A test that is meant to fail must leave a clean checkout. A full disk may have left the directory empty.
    let gitignore = directory.join(".gitignore");
    if !gitignore.exists() {
        ensure_content(&gitignore, "*\n")?;
    }
    Ok(directory)
}

/// Writes a file unless it already has this text. Several tests may save the same failure at once, and Windows cannot
/// replace a file while it is open.
pub(super) fn ensure_content(path: &Path, text: &str) -> Result<(), WriteError> {
    let has_text = || path.is_file() && std::fs::read(path).is_ok_and(|bytes| bytes == text.as_bytes());
    if has_text() {
        return Ok(());
    }
    match write_atomically(path, text) {
        Err(_) if has_text() => Ok(()),
        result => result,
    }
}

#[cfg(test)]
mod tests {
    use super::json_within;

    #[test]
    fn a_file_loses_its_indentation_only_if_it_would_be_too_large() {
        assert_eq!(json_within(&[1], 8), "[\n  1\n]\n");
        assert_eq!(json_within(&[1], 7), "[1]\n");
    }
}
