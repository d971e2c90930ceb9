//! A finished run, and the files that can be saved of it.

use crate::remains;
use crate::report::Report;
use proofmark_scenario::Plan;
use proofmark_scenario::run::history_lines;
use std::path::{Path, PathBuf};
use std::{fs, io};
use tempfile::TempDir;

/// A finished run. Dropping it deletes the nodes' directories.
#[non_exhaustive]
pub struct Run {
    /// The verdict with its reasons.
    pub report: Report,
    /// The plan that was run. A fault that has met a step of its choice names that step.
    pub plan: Plan,
    /// The files of the nodes' traces, if the test names any.
    pub traces: Vec<PathBuf>,
    pub(crate) directory: TempDir,
}

impl Run {
    /// Writes `plan.json`, `history.jsonl`, the hosts' logs and copies of the traces into a new directory below
    /// `parent`, and returns it. Its name is `name`, with a number if that is taken.
    ///
    /// # Errors
    /// If a file cannot be written.
    pub fn save(&self, parent: &Path, name: &str) -> io::Result<PathBuf> {
        let directory = remains::create_directory(parent, name)?;
        fs::write(directory.join("plan.json"), self.plan.to_json())?;
        fs::write(directory.join("history.jsonl"), history_lines(self.report.history(), &self.report.record.errors))?;
        for (trace, number) in self.traces.iter().zip(1..).filter(|(trace, _)| trace.is_file()) {
            fs::copy(trace, directory.join(format!("trace-{number}.jsonl")))?;
        }
        remains::save_logs(&self.report.record.logs, &directory)?;
        Ok(directory)
    }

    /// Copies the nodes' directories to `nodes` in this directory.
    ///
    /// # Errors
    /// If a file cannot be copied.
    pub fn save_directories(&self, directory: &Path) -> io::Result<()> {
        remains::save_directories(self.directory.path(), directory)
    }
}
