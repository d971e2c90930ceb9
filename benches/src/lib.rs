//! Benchmarks of model checkers and history checkers, one process for each measurement, and of lock tables under
//! contention.

use clap::{Parser, ValueEnum};
use std::io::Write;
use std::process::ExitCode;

pub mod histories;
pub mod locks;
pub mod replication;
pub mod sample;
pub mod subjects;

/// A measurement that runs in its own process.
#[derive(Clone, Copy, Debug, Parser)]
pub enum Task {
    /// Measures the check of a model.
    Check(sample::Measure),
    /// Measures the check of a history.
    History(histories::Judge),
}

impl Task {
    /// Does it, and prints the sample.
    pub fn run(self) -> ExitCode {
        match self {
            Task::Check(measure) => measure.run(),
            Task::History(judge) => judge.run(),
        }
    }
}

/// The name of a choice on the command line and in every output.
pub(crate) fn name(value: &impl ValueEnum) -> String {
    value.to_possible_value().map(|value| value.get_name().to_owned()).unwrap_or_default()
}

/// Prints a line of JSON.
///
/// # Errors
/// If standard output cannot be written.
pub fn print(line: &impl serde::Serialize) -> Result<(), String> {
    let line = serde_json::to_string(line).map_err(|error| error.to_string())?;
    writeln!(std::io::stdout(), "{line}").map_err(|error| format!("cannot print: {error}"))
}
