//! Runs a test: once, several times, or to shrink its plan. Saves the files of a run.

mod budget;
mod capacity;
pub(crate) mod pool;
mod processors;
mod promises;
pub(crate) mod search;
pub(crate) mod shrink;
pub(crate) mod summary;
mod triage;

use crate::{Error, Report, Test, remains};
use proofmark_history::Limits;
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

/// An observer of a run, which can end it early. `()` does neither.
pub trait Watch {
    /// Returns whether the run must end. It is called every few milliseconds.
    fn is_interrupted(&self) -> bool {
        false
    }

    /// Takes a text that says what the run is doing. It may quote logs.
    fn progress(&self, _text: &str) {}

    /// Takes the limits of the history's check, for example to stop it if memory runs short. It is called every few
    /// milliseconds during the check.
    fn checking(&self, _limits: &Limits) {}

    /// Notes that the cluster has started, and that the faults begin.
    fn faults_begin(&self) {}

    /// Returns whether the rest of the plan must be skipped. The run then recovers, and is judged as usual.
    fn must_end_faults(&self) -> bool {
        false
    }

    /// Returns whether a cluster that has missed the limit of this rule gets more time. The run polls it.
    fn ask_for_second_chance(&self, _rule: &'static str) -> SecondChance {
        SecondChance::Denied
    }

    /// Notes that the cluster no longer needs its second chance.
    fn note_late_recovery(&self) {}
}

/// The answer to a cluster that has missed the limit of `progress` or `recovery`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SecondChance {
    /// The cluster gets no further time.
    Denied,
    /// The cluster stays up while the others end.
    Pending,
    /// The cluster is alone, and gets its whole time again.
    Granted,
}

impl Watch for () {}

impl Test {
    /// Runs a plan on a new cluster. No process is left when this returns.
    ///
    /// The program's `main` must begin with [`run_if_helper`](crate::run_if_helper).
    ///
    /// # Errors
    /// If the plan does not fit the test, the cluster does not start, a command fails, or a client breaks the protocol.
    pub fn run(&self, plan: &Plan, watch: &dyn Watch) -> Result<Run, Error> {
        self.validate(plan)?;
        crate::run::run(self, plan, watch)
    }
}

impl Run {
    /// Returns the run with the smallest plan that was seen to break the same rule, which may be this one.
    ///
    /// `run` runs a candidate. Timing is not repeated, so each candidate gets up to `attempts` runs. Shrinking ends at
    /// the first interruption.
    #[must_use]
    pub fn shrink(
        mut self,
        attempts: u64,
        watch: &dyn Watch,
        mut run: impl FnMut(&Plan) -> Result<Self, Error>,
    ) -> Self {
        let Some(rule) = triage::comparable_rule(&self) else { return self };
        let mut tried = Vec::new();
        self.plan.clone().shrink_coarsely(|candidate| {
            if tried.contains(candidate) {
                return false;
            }
            tried.push(candidate.clone());
            let mut runs = (1..=attempts).take_while(|_| !watch.is_interrupted()).filter_map(|number| {
                watch.progress(&format!("{}, run {number} of {attempts}", shrink::label(candidate, &self.plan)));
                // A candidate with which a user's command fails does not show the violation.
                let run = run(candidate).ok();
                let result = run.as_ref().map_or("error", |it| it.report.rule().unwrap_or(it.report.verdict().name()));
                watch.progress(&format!("shrinking: the result is `{result}`"));
                run
            });
            let failed = runs.find(|run| triage::comparable_rule(run).as_ref() == Some(&rule));
            failed.map(|run| self = run).is_some()
        });
        self
    }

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
