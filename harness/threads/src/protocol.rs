//! The messages between a test and its child processes.
//!
//! The object may print anything, so they are in a file. That has no name, so nothing is left behind if the processes
//! are killed. The child gets it as its standard input. It starts with the job, and the child appends a newline when it
//! reaches the check, and then its reports.

use crate::explorer::{Extent, Purpose};
use crate::failure::{Failure, Kind};
use crate::output::{PROBE, duplicate};
use crate::scenario::Scenario;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{self, BufRead as _, BufReader, Read as _, Seek as _, SeekFrom, Write as _};
use std::ops::Range;
use std::time::Duration;
use std::{env, fmt, process, thread};

/// The work of a child process.
#[derive(Clone, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "the options are independent")]
pub(crate) struct Job {
    /// The results of the test's earlier checks, which the child repeats without running them.
    pub earlier: Vec<Result<Coverage, String>>,
    /// The place and the operations of the check, by which the child verifies that it has reached the same one.
    pub check: String,
    /// Without any scenario, the child tests the explorer instead, and sends one report.
    pub scenarios: Vec<Scenario>,
    /// Whether to skip a scenario that does the same as a smaller one.
    pub prunes: bool,
    pub purpose: Purpose,
    /// The seed of the random interleavings.
    pub seed: u64,
    /// The functions whose weak exchanges may fail.
    pub weak_exchanges: Vec<Range<isize>>,
    /// The time until the `time_limit`. The scheduler then stops, so that the histories so far can still be judged.
    pub time_left: Duration,
    /// Whether to go on after a wrong result.
    pub continues: bool,
    /// Number of a failing execution whose switches the explorer is to trace.
    pub traced: Option<u64>,
    /// Whether a failure gets the output of its execution.
    pub records_output: bool,
    /// The places at which a write to a `Value` must not pause.
    pub unpaused: Vec<String>,
    /// Whether to hide each `Value` from the explorer, so that a race does not end the scenario.
    pub ignores_races: bool,
}

/// The counts of a test that has passed. `Display` also states its bounds and the results of each operation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Coverage {
    /// Number of scenarios that were checked.
    pub scenarios: u64,
    /// Number of interleavings that have run, including repeated ones.
    pub interleavings: u64,
    /// Number of histories that were judged.
    pub histories: u64,
    /// Number of scenarios that were left out because a thread may rightly block for ever.
    pub skipped: u64,
    /// A line for each gap that the test has [accepted](crate::Threads::accept).
    pub reservations: Vec<String>,
    pub(crate) text: String,
}

impl fmt::Display for Coverage {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.text)
    }
}

/// The result of one scenario, or of the self-test.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Report {
    pub interleavings: u64,
    pub histories: u64,
    /// The operations in the middle of which another thread has run.
    pub interrupted: BTreeSet<usize>,
    /// The operations in which the explorer could switch threads, even if it had no reason to.
    pub interruptible: BTreeSet<usize>,
    /// The operations that have read the scheduler's clock before or after the threads.
    pub clock_readers: BTreeSet<usize>,
    /// The operations that have succeeded in a thread. On real threads, a call before or after them counts too.
    pub successes: BTreeSet<usize>,
    /// The operations that have used a `Value` that lives both before and after the call.
    pub value_users: BTreeSet<usize>,
    /// The operations that have used such a value in the same interleaving as another thread.
    pub value_sharers: BTreeSet<usize>,
    pub extent: Extent,
    /// Whether a yield has kept the explorer from trying some interleavings.
    pub has_yielded: bool,
    /// The digests of the distinct responses of each operation that has returned in a thread.
    pub results: BTreeMap<usize, BTreeSet<String>>,
    /// Whether the self-test could not read the explorer's log.
    pub lacks_log: bool,
    /// Whether the self-test has made a weak exchange fail.
    pub fails_weak_exchanges: bool,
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

impl Job {
    /// Returns the job of this process, if it is a child.
    pub(crate) fn of_this_process() -> Option<Self> {
        env::var_os(CHILD_VARIABLE)?;
        let read = || -> io::Result<Self> {
            let mut file = duplicate(io::stdin())?;
            file.rewind()?;
            let mut line = String::new();
            BufReader::new(file).read_line(&mut line)?;
            Ok(serde_json::from_str(&line)?)
        };
        Some(read().expect("the parent process has written a job"))
    }

    /// Returns the file for a child with this job.
    pub(crate) fn to_file(&self) -> io::Result<File> {
        let mut file = tempfile::tempfile()?;
        file.write_all(&serde_json::to_vec(self)?)?;
        Ok(file)
    }
}

impl Report {
    /// Tells the parent that this child has reached its check.
    pub(crate) fn begin() {
        append("\n");
    }

    /// Returns whether a child ends after this report. Any failure but a wrong result may leave threads and locks behind.
    pub(crate) fn is_last(&self, job: &Job) -> bool {
        self.failure.as_ref().is_some_and(|failure| !(job.continues && failure.kind == Kind::NotLinearizable))
    }

    pub(crate) fn send(&self) {
        append(&(serde_json::to_string(self).unwrap_or_default() + "\n"));
    }

    /// Returns the reports of a child, or `None` if it has not reached its check.
    pub(crate) fn read_all(mut file: File) -> io::Result<Option<Vec<Self>>> {
        let mut bytes = Vec::new();
        file.rewind()?;
        file.read_to_end(&mut bytes)?;
        let Some(end_of_job) = bytes.iter().position(|&byte| byte == b'\n') else { return Ok(None) };
        let reports = serde_json::Deserializer::from_slice(&bytes[end_of_job..]).into_iter();
        Ok(Some(reports.map_while(Result::ok).collect()))
    }
}

/// Ends this child process once its parent has died, which closes the pipe of the standard output.
pub(crate) fn exit_with_parent() {
    // An abandoned thread may hold the lock of `Stdout`.
    let mut output = duplicate(io::stdout()).expect("the parent process has opened a pipe");
    thread::spawn(move || {
        while output.write_all(&[PROBE]).is_ok() {
            thread::sleep(PROBE_INTERVAL);
        }
        process::exit(0);
    });
}

fn append(text: &str) {
    let written = duplicate(io::stdin()).and_then(|mut file| {
        file.seek(SeekFrom::End(0))?;
        file.write_all(text.as_bytes())
    });
    if let Err(error) = written {
        eprintln!("cannot write a report in {}: {error}", env::temp_dir().display());
        process::exit(CANNOT_REPORT);
    }
}

/// The environment variable that makes a process a child.
pub(crate) const CHILD_VARIABLE: &str = "PROOFMARK_THREADS_JOB";
/// Exit code of a child that cannot write its report: `EX_IOERR` of `sysexits.h`.
pub(crate) const CANNOT_REPORT: i32 = 74;
const PROBE_INTERVAL: Duration = Duration::from_millis(100);
