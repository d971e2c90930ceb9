//! Reads a stored counterexample or a script, and replays it on the model of a registry that it names.

mod load;
mod migrate;

pub(crate) use load::{Spans, model_of, read};
pub use load::{current_property, load, parse_named};
pub use proofmark_row::replay::{
    Departure, Replay, ReplayedScript, Script, ScriptMismatch, ScriptOutcome, ScriptVerdict, Violation, departed,
    divergence, is_script,
};

use crate::Registry;
use proofmark_input::excerpt::FileError;
use std::path::Path;

/// Reads the script and steps it through the model that it names.
///
/// # Errors
/// If the file cannot be read, is not a script, names something that the registry lacks, or does not match the model.
pub fn run(registry: &Registry, path: &Path) -> Result<ReplayedScript, FileError> {
    run_text(registry, &path.display().to_string(), &proofmark_input::read(path)?)
}

/// Steps the script in the text of a file, which errors call `shown`.
///
/// # Errors
/// The same as [`run`], except for reading the file.
pub fn run_text(registry: &Registry, shown: &str, text: &str) -> Result<ReplayedScript, FileError> {
    proofmark_row::replay::run_script(&|name| registry.find(name), shown, text)
}

#[cfg(test)]
mod tests;
