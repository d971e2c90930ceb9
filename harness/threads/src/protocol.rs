//! The messages between a test and its child processes. They are files, since the object may print anything.

use crate::scenario::Scenario;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::{env, fs, process};

/// The work of a child process.
#[derive(Serialize, Deserialize)]
pub(crate) struct Job {
    /// The results of the test's earlier checks, which the child repeats without running them.
    pub earlier: Vec<Result<Summary, String>>,
    /// The place and the operations of the check, by which the child verifies that it has reached the same one.
    pub check: String,
    /// Without any scenario, the child tests the explorer instead, and sends one report.
    pub scenarios: Vec<Scenario>,
    /// Whether to skip a scenario that does the same as a smaller one.
    pub prunes: bool,
    /// Number of a failing execution whose switches the explorer is to trace.
    pub traced: Option<u64>,
}

/// The result of a check that has passed.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Summary {
    pub scenarios: u64,
    pub interleavings: u64,
    pub histories: u64,
    pub skipped: u64,
    pub text: String,
}

/// The result of one scenario, or of the self-test.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Report {
    pub interleavings: u64,
    pub histories: u64,
    /// The operations in the middle of which another thread has run.
    pub interrupted: BTreeSet<usize>,
    /// Whether the bound on preemptions was lowered to 1.
    pub has_lower_bound: bool,
    /// The operations of which a call has returned in a thread.
    pub returned: BTreeSet<usize>,
    /// Whether the self-test could not read the explorer's log.
    pub lacks_log: bool,
    pub skipped: Option<Skip>,
    pub failure: Option<Failure>,
}

#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(crate) enum Skip {
    /// Some call can never be made.
    Redundant,
    /// A thread may rightly block for ever, after which no explorer can continue.
    Blocks,
}

#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Failure {
    pub kind: Kind,
    pub text: String,
    /// Number of the failing execution in its pass.
    pub execution: Option<u64>,
}

#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(crate) enum Kind {
    NotLinearizable,
    Race,
    LostWakeup,
    Deadlock,
    Leak,
    Panic,
    Abort,
    Hang,
    Incomplete,
    /// The trace shows that the explorer has caused the failure.
    Unmodelled,
    Vacuous,
    Unusable,
}

impl Job {
    /// Returns the job of this process, if it is a child.
    pub(crate) fn of_this_process() -> Option<Self> {
        let text = fs::read(directory()?.join(JOB_FILE)).expect("the parent process has written a job");
        Some(serde_json::from_slice(&text).expect("the parent process is the same program"))
    }

    pub(crate) fn write(&self, directory: &Path) -> io::Result<()> {
        fs::write(directory.join(JOB_FILE), serde_json::to_vec(self)?)
    }
}

impl Report {
    /// Tells the parent that this child has reached its check.
    pub(crate) fn begin() {
        append("");
    }

    pub(crate) fn send(&self) {
        append(&(serde_json::to_string(self).unwrap_or_default() + "\n"));
    }

    /// Returns the reports of a child, or `None` if it has not reached its check.
    pub(crate) fn read_all(directory: &Path) -> Option<Vec<Self>> {
        let bytes = fs::read(directory.join(REPORT_FILE)).ok()?;
        Some(serde_json::Deserializer::from_slice(&bytes).into_iter().map_while(Result::ok).collect())
    }
}

impl Failure {
    pub(crate) fn new(kind: Kind, text: impl Into<String>) -> Self {
        Self { kind, text: text.into(), execution: None }
    }
}

impl Kind {
    pub(crate) fn verdict(self) -> &'static str {
        match self {
            Kind::NotLinearizable => "is not linearizable",
            Kind::Race => "has a data race",
            Kind::LostWakeup => "loses a wakeup",
            Kind::Deadlock => "deadlocks",
            Kind::Leak => "leaks",
            Kind::Panic => "panics",
            Kind::Abort => "aborts",
            Kind::Hang | Kind::Incomplete | Kind::Unmodelled => "is incomplete",
            Kind::Vacuous => "is vacuous",
            Kind::Unusable => "cannot run",
        }
    }

    pub(crate) fn is_bug(self) -> bool {
        !matches!(self, Kind::Hang | Kind::Incomplete | Kind::Unmodelled | Kind::Vacuous | Kind::Unusable)
    }
}

fn directory() -> Option<PathBuf> {
    env::var_os(DIRECTORY_VARIABLE).map(PathBuf::from)
}

fn append(text: &str) {
    let path = directory().unwrap_or_default().join(REPORT_FILE);
    let file = fs::File::options().create(true).append(true).open(&path);
    if let Err(error) = file.and_then(|mut file| file.write_all(text.as_bytes())) {
        eprintln!("cannot write {}: {error}", path.display());
        process::exit(CANNOT_REPORT);
    }
}

/// The environment variable that makes a process a child, and names the directory of its files.
pub(crate) const DIRECTORY_VARIABLE: &str = "PROOFMARK_THREADS_JOB";
/// Exit code of a child that cannot write its report: `EX_IOERR` of `sysexits.h`.
pub(crate) const CANNOT_REPORT: i32 = 74;
const JOB_FILE: &str = "job.json";
const REPORT_FILE: &str = "reports.jsonl";
