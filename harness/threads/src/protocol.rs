//! The messages between a test and its child processes.
//!
//! The object may print anything, so they are in a file. That has no name, so nothing is left behind if the processes
//! are killed. The child gets it as its standard input. It starts with the job, and the child appends a newline when it
//! reaches the check, and then its reports.

use crate::output::PROBE;
use crate::scenario::Scenario;
use crate::schedule::Schedule;
use crate::timeline::Timeline;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{self, BufRead as _, BufReader, Read as _, Seek as _, SeekFrom, Write as _};
use std::ops::Range;
use std::time::Duration;
use std::{env, process, thread};

/// The work of a child process.
#[derive(Clone, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "the options are independent")]
pub(crate) struct Job {
    /// The results of the test's earlier checks, which the child repeats without running them.
    pub earlier: Vec<Result<Summary, String>>,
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

/// The reason for which a scenario runs. It decides the scheduler's effort.
#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(crate) enum Purpose {
    Search,
    Pin,
    /// Only the scenario's schedule runs.
    Replay,
}

/// The part of a scenario's interleavings that has run.
#[derive(Clone, Copy, Default, Serialize, Deserialize)]
pub(crate) struct Extent {
    /// Whether loom's bound on preemptions was lowered to 1.
    pub has_lower_bound: bool,
    pub search: Option<Search>,
    /// Whether the scenario's schedule has a decision that the code never reaches.
    pub has_stale_schedule: bool,
    /// Whether the scheduler has stopped at the `time_limit`.
    pub is_late: bool,
    pub clock: Clock,
}

/// The object's use of the scheduler's clock. Of several executions, the highest counts.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Clock {
    #[default]
    Unread,
    Still,
    Advanced,
}

/// The search that the scheduler has finished.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Search {
    Random,
    /// The search was meant to be systematic, but the code took other steps under the same schedule.
    Unrepeatable,
    Systematic {
        preemptions: usize,
    },
}

/// The result of a check that has passed.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Summary {
    pub scenarios: u64,
    pub interleavings: u64,
    pub histories: u64,
    pub skipped: u64,
    pub text: String,
    /// A line for each gap that the test has accepted.
    pub reservations: Vec<String>,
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

#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Failure {
    pub kind: Kind,
    pub text: String,
    pub evidence: Box<Evidence>,
    /// The schedule of the failing execution.
    pub schedule: Option<Schedule>,
    /// The place of a panic, the lines at which a traced execution has switched threads, or else the operations to blame.
    /// They tell one bug from another of its kind.
    pub causes: BTreeSet<String>,
    /// The place of a write whose pause has caused the failure. The search then starts again without that pause.
    pub blocking_write: Option<String>,
    /// Whether the text names a saved file, which the user can pin.
    pub is_saved: bool,
    /// Whether the text says that the explorer's threads share their thread-locals.
    pub blames_thread_locals: bool,
}

/// The facts about a failing execution that its report and its page show.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Evidence {
    /// Number of the execution in its pass.
    pub execution: Option<u64>,
    /// Its number among all of its process.
    pub part_of_output: Option<u64>,
    /// The text that it has printed, if the job records that.
    pub output: String,
    pub timeline: Option<Timeline>,
    /// The calls to which the failure is due, each with a few words that say why.
    pub blamed: BTreeMap<usize, String>,
    /// The file, line and column of a panic.
    pub place: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(crate) enum Kind {
    NotLinearizable,
    Race,
    LostWakeup,
    Deadlock,
    /// All threads are blocked, but one waits with a timeout, which the explorer ignores.
    TimedWait,
    Leak,
    Panic,
    Abort,
    Hang,
    /// The failure proves no bug, but its schedule is worth showing, as for threads that seem to run for ever.
    Undecided,
    Incomplete,
    /// The trace shows that the explorer has caused the failure.
    Unmodelled,
    Vacuous,
    Unusable,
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

impl Failure {
    pub(crate) fn new(kind: Kind, text: impl Into<String>) -> Self {
        Self {
            kind,
            text: text.into(),
            evidence: Box::default(),
            schedule: None,
            causes: BTreeSet::new(),
            blocking_write: None,
            is_saved: false,
            blames_thread_locals: false,
        }
    }

    pub(crate) fn timeout() -> Self {
        Self::new(Kind::Incomplete, "the search has reached its `time_limit`")
    }

    /// Returns the text, followed by the table of the execution.
    pub(crate) fn with_table(&self) -> String {
        match &self.evidence.timeline {
            Some(timeline) => format!("{}\n\n{}", self.text, timeline.table()),
            None => self.text.clone(),
        }
    }

    pub(crate) fn blaming(mut self, calls: BTreeMap<usize, String>) -> Self {
        self.evidence.blamed = calls;
        self
    }

    pub(crate) fn with_timeline(mut self, timeline: Timeline) -> Self {
        self.evidence.timeline = Some(timeline);
        self
    }

    pub(crate) fn caused_by(self, causes: impl IntoIterator<Item = String>) -> Self {
        Self { causes: causes.into_iter().collect(), ..self }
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
            Kind::Hang | Kind::Undecided | Kind::Incomplete | Kind::TimedWait | Kind::Unmodelled => "is incomplete",
            Kind::Vacuous => "is vacuous",
            Kind::Unusable => "cannot run",
        }
    }

    /// Returns the name of the broken rule, for a saved file.
    pub(crate) fn rule(self) -> &'static str {
        match self {
            Kind::NotLinearizable => "linearizability",
            Kind::Race => "no data race",
            Kind::LostWakeup => "no lost wakeup",
            Kind::Deadlock => "no deadlock",
            Kind::Leak => "no leak",
            Kind::Panic => "no panic",
            Kind::Abort => "no abort",
            Kind::Hang => "no hang",
            _ => "a result for each scenario",
        }
    }

    /// Returns the place of a failure in a report that has several. The worst have the lowest.
    pub(crate) fn rank(self) -> u8 {
        match self {
            Kind::Abort | Kind::Race | Kind::Panic => 0,
            Kind::Deadlock | Kind::LostWakeup => 1,
            Kind::Leak => 2,
            Kind::NotLinearizable => 3,
            _ => 4,
        }
    }

    /// Returns whether a failure is hardly ever intended, unlike a wrong result or a deferred drop.
    pub(crate) fn is_severe(self) -> bool {
        self.rank() < Kind::Leak.rank()
    }

    /// Returns whether a failure is shrunk and gets a pin.
    pub(crate) fn is_bug(self) -> bool {
        !matches!(
            self,
            Kind::Hang | Kind::Incomplete | Kind::TimedWait | Kind::Unmodelled | Kind::Vacuous | Kind::Unusable
        )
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

#[cfg(not(windows))]
pub(crate) fn duplicate(stream: impl std::os::fd::AsFd) -> io::Result<File> {
    stream.as_fd().try_clone_to_owned().map(File::from)
}

#[cfg(windows)]
pub(crate) fn duplicate(stream: impl std::os::windows::io::AsHandle) -> io::Result<File> {
    stream.as_handle().try_clone_to_owned().map(File::from)
}

/// The environment variable that makes a process a child.
pub(crate) const CHILD_VARIABLE: &str = "PROOFMARK_THREADS_JOB";
/// Exit code of a child that cannot write its report: `EX_IOERR` of `sysexits.h`.
pub(crate) const CANNOT_REPORT: i32 = 74;
const PROBE_INTERVAL: Duration = Duration::from_millis(100);
