//! The plain data of a finished run. All times count from one instant, as do those of the history and the logs.

use proofmark_base::gaps::{Accepted, Gap};
use proofmark_history::{CheckResult, Operation, Outcome, Place, RecordedHistory};
use proofmark_scenario::run::{Coverage, Ending, Errors, Failure, client_of, kind_name};
use proofmark_scenario::{Fault, FaultKind};
use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

/// Everything that the verdict, the report and the page need.
#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "these facts of a run are independent")]
pub(crate) struct Record {
    /// The name of the test, such as the path of its file.
    pub(crate) name: String,
    pub(crate) workload: String,
    pub(crate) seed: u64,
    /// The names of the nodes.
    pub(crate) nodes: Vec<String>,
    /// The name of each client, and that of its node if it has one. They take turns in the numbers of the processes.
    pub(crate) clients: Vec<(String, Option<String>)>,
    /// The nodes that each client is told about.
    pub(crate) known_nodes: Vec<Vec<String>>,
    /// The clients' operations, with their times in nanoseconds.
    pub(crate) history: RecordedHistory,
    /// The result of the workload's checker.
    pub(crate) checked: CheckResult,
    pub(crate) errors: Errors,
    /// The faults that began, in that order.
    pub(crate) faults: Vec<InjectedFault>,
    /// The shapes of their episodes.
    pub(crate) coverage: Coverage,
    /// The system's longest timeout.
    pub(crate) timeout: Duration,
    /// The time within which a majority must complete an update, if the test has one.
    pub(crate) progress: Option<Duration>,
    /// The start and the end of the phase with faults.
    pub(crate) faults_start: Duration,
    pub(crate) faults_end: Duration,
    /// Whether the test or the plan asks for any fault.
    pub(crate) expects_faults: bool,
    pub(crate) left_out: Vec<LeftOut>,
    pub(crate) accepted: Accepted,
    /// The gaps for what the nodes have done that their machines could not follow.
    pub(crate) unfollowed: Vec<Gap>,
    /// Whether the plan separates nodes, but no node ever reached another through the test's links.
    pub(crate) bypasses_links: bool,
    /// Whether the plan has disk faults, but no node ever wrote to a file in its directory.
    pub(crate) bypasses_disks: bool,
    /// The client or the function that did not succeed within the time limit after the last fault.
    pub(crate) unrecovered: Option<Failure>,
    /// Whether the cluster has missed a limit a second time, after all other clusters had ended.
    pub(crate) has_stalled_alone: bool,
    pub(crate) delays: Delays,
    /// Whether those have ended the run.
    pub(crate) is_starved: bool,
    pub(crate) deaths: Vec<Death>,
    pub(crate) logs: Vec<HostLog>,
    pub(crate) is_interrupted: bool,
    /// A sentence that says why else the run ended early, such as the bound of the history.
    pub(crate) truncated: Option<String>,
    /// Whether the run ended without final reads, since its history already had an anomaly.
    pub(crate) has_early_anomaly: bool,
    /// Whether the faults went on although no restarted node ever became ready.
    pub(crate) has_only_unfinished_restarts: bool,
    /// Whether `role` has found a leader, if any fault has asked for one.
    #[cfg_attr(not(unix), expect(dead_code, reason = "only Unix runs campaigns"))]
    pub(crate) has_found_leader: Option<bool>,
    pub(crate) steps: StepCounts,
    /// Sentences that qualify the verdict, such as why faults were left out.
    pub(crate) notes: Vec<String>,
}

impl Record {
    /// Returns how the run has ended. Ctrl-C can also end nodes, so a failed recovery does not count after it.
    pub(crate) fn ending(&self) -> Ending {
        match &self.unrecovered {
            Some(failure) if !self.is_interrupted => Ending::Stalled(failure.clone()),
            _ if self.is_interrupted || self.truncated.is_some() || !self.deaths.is_empty() => Ending::Early,
            _ if self.has_early_anomaly => Ending::Early,
            _ => Ending::Complete,
        }
    }

    /// Returns the kinds of fault that could not be injected.
    pub(crate) fn kinds_left_out(&self) -> Vec<&str> {
        self.left_out.iter().flat_map(|group| &group.kinds).map(String::as_str).collect()
    }

    /// Returns the client of an operation, and its node if it has one.
    pub(crate) fn client(&self, operation: usize) -> (&str, Option<&str>) {
        let (client, node) = &self.clients[self.client_index(operation)];
        (client, node.as_deref())
    }

    /// Returns the index of an operation's client.
    pub(crate) fn client_index(&self, operation: usize) -> usize {
        let process = &self.history.processes()[self.history.operations()[operation].process()];
        client_of(process.as_int().unwrap_or_default().unsigned_abs() as usize, self.clients.len())
    }
}

/// A fault of the plan, as it happened.
#[derive(Clone)]
pub(crate) struct InjectedFault {
    /// The fault, with the hosts that it really had. Its own times are those of the plan.
    pub(crate) fault: Fault,
    pub(crate) start: Duration,
    pub(crate) end: Duration,
    /// Whether it stopped a process or kept it stopped, ran a command, or affected any traffic.
    pub(crate) had_effect: bool,
    /// A clause for each change that it has undone, and for each file that it has damaged.
    pub(crate) losses: Vec<String>,
}

impl InjectedFault {
    pub(crate) fn new(fault: Fault, start: Duration, end: Duration, had_effect: bool) -> Self {
        Self { fault, start, end, had_effect, losses: Vec::new() }
    }

    /// Returns a kill that is not in the plan. `plan_ms` places it among the plan's faults, for the shapes of episodes.
    pub(crate) fn unplanned_kill(hosts: Vec<String>, plan_ms: u64, at: Duration) -> Self {
        let mut kill = Fault::new(FaultKind::Kill, plan_ms, plan_ms);
        kill.hosts = hosts;
        Self::new(kill, at, at, true)
    }
}

/// The numbers of faults that have waited for a line which the test or the plan names, and of those that met it.
#[derive(Clone, Copy, Default)]
pub(crate) struct StepCounts {
    pub(crate) awaited: usize,
    pub(crate) met: usize,
}

/// Kinds of fault that this system cannot inject, all for one reason.
pub(crate) struct LeftOut {
    pub(crate) kinds: Vec<String>,
    /// A clause that follows `since`.
    pub(crate) reason: String,
    /// A sentence that says what they need.
    pub(crate) remedy: &'static str,
}

impl LeftOut {
    pub(crate) fn explain(&self) -> String {
        format!("These faults are left out, since {}: {}.", self.reason, self.kinds.join(", "))
    }
}

/// The times for which the nodes and the clients have waited for a processor.
#[derive(Clone, Default)]
pub(crate) struct Delays {
    all: Vec<Delay>,
    total: Duration,
}

/// The longest wait of any host between two measurements.
#[derive(Clone)]
struct Delay {
    end: Duration,
    length: Duration,
    host: String,
}

#[cfg_attr(not(unix), allow(dead_code, reason = "only Unix runs tests"))]
impl Delays {
    pub(crate) fn add(&mut self, end: Duration, host: &str, length: Duration) {
        if !length.is_zero() {
            self.all.push(Delay { end, length, host: host.to_owned() });
            self.total += length;
        }
    }

    pub(crate) fn total(&self) -> Duration {
        self.total
    }

    pub(crate) fn within(&self, period: &Range<Duration>) -> Duration {
        self.all.iter().map(|delay| delay.within(period)).sum()
    }

    /// Returns a clause with the delay in a period, and the host that has most of it.
    pub(crate) fn describe(&self, period: &Range<Duration>) -> String {
        let mut by_host = BTreeMap::<&str, Duration>::new();
        for delay in &self.all {
            *by_host.entry(&delay.host).or_default() += delay.within(period);
        }
        let (host, _) = by_host.into_iter().max_by_key(|(_, time)| *time).unwrap_or_default();
        format!("the hosts, especially {host}, waited {:.1} s for a processor", self.within(period).as_secs_f64())
    }
}

impl Delay {
    fn within(&self, period: &Range<Duration>) -> Duration {
        let start = self.end.saturating_sub(self.length);
        self.end.min(period.end).saturating_sub(start.max(period.start))
    }
}

/// The end of a node that no fault killed.
pub(crate) struct Death {
    pub(crate) node: String,
    pub(crate) at: Duration,
    /// The exit status, as it is printed.
    pub(crate) status: String,
    /// Whether it got `SIGKILL`, which the kernel sends when memory runs out.
    #[cfg_attr(not(unix), expect(dead_code, reason = "only Unix runs campaigns"))]
    pub(crate) was_killed: bool,
}

/// The output of a node or a client.
pub(crate) struct HostLog {
    pub(crate) host: String,
    /// The lines, in the order of their times.
    pub(crate) lines: Vec<(Duration, String)>,
    /// Number of lines that the bound of the log has dropped.
    pub(crate) omitted: u64,
    /// Number of lines before those.
    #[cfg_attr(not(unix), expect(dead_code, reason = "only Unix runs tests"))]
    pub(crate) omitted_after: usize,
}

/// Returns the times of an operation's invocation and completion.
pub(crate) fn span(operation: &Operation) -> (Duration, Option<Duration>) {
    let time = |place: Place| Some(Duration::from_nanos(place.time()?.try_into().ok()?));
    (time(operation.invocation()).unwrap_or_default(), time(operation.completion()))
}

/// Returns the name of a fault's kind, as the file has it.
pub(crate) fn kind(fault: &Fault) -> String {
    if fault.kind == FaultKind::Command { fault.name.clone() } else { kind_name(fault.kind) }
}

pub(crate) fn seconds(time: Duration) -> String {
    format!("{:.3} s", time.as_secs_f64())
}

pub(crate) const OUTCOMES: [Outcome; 3] = [Outcome::Ok, Outcome::Fail, Outcome::Info];
pub(crate) const BUSY: &str = "Repeat the run on a machine that is less busy.";
