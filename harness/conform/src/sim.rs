//! The simulator: runs real cores in virtual time, and injects faults into the network, clocks and disks from a seed.
//!
//! A run is a behaviour of the system's [`Cluster`]. The simulator chooses when and how often a message arrives, when a
//! timer fires or a node crashes, and how much of a write reaches the disk. It adds only time and probabilities to the
//! model. The same seed gives the same run, byte for byte, on every machine: the simulator uses no floating point, no
//! iteration order that depends on addresses, and no random numbers of pointer width.
//!
//! Each run enables a random subset of the [`Faults`] that [can affect](Fault::of) the core, so some runs have no
//! faults and others only full disks. After the last request, faults continue for a while and then end: partitions
//! heal, disks have space, and nodes recover. The remaining events still happen, which shows whether the code makes
//! progress without faults.

mod clock;
mod course;
mod disk;
mod faults;
mod network;
mod queue;
mod recovery;
mod rng;
mod schedule;

pub(crate) use course::{Course, Fork};
pub use faults::{Fault, FaultCounts, Faults, RecurringFault};
pub use network::Network;
pub(crate) use recovery::RecoveryCheck;
pub use recovery::{Checkpoint, SAME_RECOVERY, compare_recoveries};
pub use rng::SimRng;

use crate::cluster::{Cluster, Envelope, Event, Member, Setup, System};
use proofmark_check::counterexample_file::hex;
use proofmark_core::{Core, NodeId, Time, Wait};
use schedule::Schedule;
use serde::Serialize;
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::ops::ControlFlow;
use std::time::Duration;

/// Settings that determine a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Options {
    /// Seed of all random choices.
    pub seed: u64,
    /// The faults that may occur. Each run enables a random subset of their kinds.
    pub faults: Faults,
    /// Latency of a message that is not delayed.
    pub latency: Wait,
    /// Number of requests, if clients make them at any time. Each is drawn from those that are possible at that moment.
    pub requests: usize,
    /// Pause between two requests.
    pub pause: Wait,
    /// Time for which faults continue after the last request.
    pub aftermath: Wait,
    /// Maximum number of events.
    pub most_events: u64,
    /// Maximum simulated time.
    pub most_time: Duration,
}

/// An event of a simulated run, with its effects.
///
/// The nodes start before the first event, and their first effects are part of the initial state of the [`Cluster`].
/// After that, each event is a step of that model.
#[derive(Clone, Copy, Debug)]
pub struct SimEvent<'a, C: Core> {
    /// Simulated time since the start of the run.
    pub at: Duration,
    /// Time on the node's own clock, as passed to the node.
    pub clock: Time,
    /// The event.
    pub event: &'a Event<C>,
    /// The node that it happened to.
    pub node: NodeId,
    /// The node and its disk after the event.
    pub after: &'a Member<C>,
    /// The messages that the node sent, including those that will be lost.
    pub sent: &'a [Envelope<C::Message>],
    /// The replies to clients.
    pub replies: &'a [C::Reply],
}

/// Summary of a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Summary {
    /// Number of events of each kind.
    pub events: BTreeMap<&'static str, u64>,
    /// Number of times that each fault fired.
    pub fired: FaultCounts,
    /// The reason why the run ended.
    pub end: End,
    /// Time of the last event.
    pub duration: Duration,
    /// SHA-256 of the run's transcript, in hexadecimal. Equal runs have equal fingerprints.
    pub fingerprint: String,
}

/// The reason why a run ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum End {
    /// The run is quiescent: every node is up, no message is in flight, and no timer is armed.
    Quiet,
    /// A limit of the options was reached.
    Limit,
    /// The observer stopped the run.
    Stopped,
}

impl Summary {
    /// Returns the total number of events.
    pub fn total(&self) -> u64 {
        self.events.values().sum()
    }
}

/// Runs a cluster. Every event is shown to `see` once it has happened; the run stops where that says so.
///
/// After the cluster's maximum number of crashes, no node crashes and no disk fails.
pub fn run<S: System>(
    cluster: &Cluster<S>,
    options: &Options,
    see: &mut dyn FnMut(&SimEvent<'_, S::Core>) -> ControlFlow<()>,
) -> Summary {
    let mut transcript = Sha256::new();
    let summary = simulate(&cluster.setup, options, &mut |sim_event| {
        transcript.update(line(sim_event));
        see(sim_event)
    });
    Summary { fingerprint: hex(&transcript.finalize()), ..summary }
}

/// Runs a cluster as [`run`] does, but without a fingerprint, which takes a quarter of the time.
pub fn simulate<C: Core>(
    setup: &Setup<C>,
    options: &Options,
    see: &mut dyn FnMut(&SimEvent<'_, C>) -> ControlFlow<()>,
) -> Summary {
    follow(setup, options, &Course::of(options.seed), &mut |sim_event, _| see(sim_event))
}

/// Runs a cluster as [`simulate`] does, with the forks of a course. `see` also learns whether faults have ended.
pub(crate) fn follow<C: Core>(setup: &Setup<C>, options: &Options, course: &Course, see: &mut See<'_, C>) -> Summary {
    let mut schedule = Schedule::new(setup, options);
    let mut forks = course.forks.iter().peekable();
    let mut events = BTreeMap::new();
    let (mut duration, mut count) = (Duration::ZERO, 0);
    let end = loop {
        if let Some(fork) = forks.next_if(|fork| fork.events == count) {
            schedule.fork(fork.seed);
        }
        let early_end = schedule.faults_ended().filter(|_| course.ends_early);
        let most_time = early_end.map_or(options.most_time, |ended| ended + EARLY_END);
        if count >= options.most_events || schedule.next_at().is_some_and(|at| at > most_time) {
            break End::Limit;
        }
        let Some(due) = schedule.next() else { break End::Quiet };
        let Some(done) = schedule.execute(due) else { continue };
        let sim_event = schedule.sim_event(&done);
        count += 1;
        duration = sim_event.at;
        *events.entry(done.event.name()).or_default() += 1;
        if see(&sim_event, schedule.faults_ended().is_some()).is_break() {
            break End::Stopped;
        }
    };
    Summary { events, fired: schedule.fired().clone(), end, duration, fingerprint: String::new() }
}

type See<'a, C> = dyn FnMut(&SimEvent<'_, C>, bool) -> ControlFlow<()> + 'a;

/// Returns the transcript's line for an event. It omits the node's state, which follows from its inputs.
fn line<C: Core>(sim_event: &SimEvent<'_, C>) -> String {
    let SimEvent { at, clock, event, node, after, sent, replies } = sim_event;
    let (at, clock, up, disk) = (at.as_nanos(), clock.as_nanos(), after.core.is_some(), after.disk.len());
    let sent: Vec<_> = sent.iter().map(|sent| format!("{} {}", sent.to, json(&sent.message))).collect();
    format!("{at} {node} {clock} {} {up} {disk} {sent:?} {}\n", words(event), json(replies))
}

/// Formats an event without `Debug`, whose output may change with the compiler.
fn words<C: Core>(event: &Event<C>) -> String {
    let name = event.name();
    match event {
        Event::Receive(Envelope { from, message, .. }) => format!("{name} {from} {}", json(message)),
        Event::Request(_, request) => format!("{name} {}", json(request)),
        Event::Fire(_, timer) => format!("{name} {}", json(timer)),
        Event::Crash(_) | Event::Restart(_) => name.to_owned(),
        Event::Torn { cause, kept } => format!("{name} {kept} {}", words(cause)),
    }
}

/// Returns JSON, or the `Debug` text of a value that JSON cannot represent, such as a map whose keys are not strings.
fn json(part: &(impl Serialize + Debug + ?Sized)) -> String {
    serde_json::to_string(part).unwrap_or_else(|_| format!("{part:?}"))
}

/// Time from the end of faults to the end of a run that ends early.
const EARLY_END: Duration = Duration::from_millis(500);
