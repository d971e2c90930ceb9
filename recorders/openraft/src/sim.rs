//! Simulated clusters. A fault plan decides everything that happens in a run, and a seed decides its plan.

mod cluster;
mod host;
mod log_range;
mod process;
mod run;

pub(crate) use host::{Digested, Host, Hosted, Hosts};
pub(crate) use process::Method;
pub(crate) use run::Times;
pub use run::{Counts, Run, StoreRun};

use crate::recorder::Recorder;
use cluster::Cluster;

use proofmark_conform::sim::SimRng;
use proofmark_raft_runs::sim::{Campaign, LEADER_REMOVAL, Outcome, Plan, Schedule, Timing, lock};
use proofmark_raft_runs::{Finding, Trace};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::runtime::{Builder, Runtime};

/// The nodes that run, for the network to deliver messages to.
pub struct Peers<N>(Arc<Mutex<BTreeMap<u64, N>>>);

impl<N> Clone for Peers<N> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

impl<N: Clone> Peers<N> {
    /// Returns a node, if it runs.
    pub fn get(&self, id: u64) -> Option<N> {
        self.with(|nodes| nodes.get(&id).cloned())
    }

    fn with<R>(&self, act: impl FnOnce(&mut BTreeMap<u64, N>) -> R) -> R {
        act(&mut lock(&self.0))
    }
}

/// A system with its version of openraft.
pub(crate) trait Driver: Send + Sync + 'static {
    /// A node that runs.
    type Node: Node;

    /// Starts a node with what its disk has, or says why it does not start.
    fn start(
        &self,
        id: u64,
        recorder: &Recorder,
        peers: &Peers<Self::Node>,
        settings: Settings,
    ) -> impl Future<Output = Result<Self::Node, String>> + Send;

    /// A node crashes. What it has written and not synced is lost.
    fn crash(&self, id: u64) -> impl Future<Output = ()> + Send;

    fn command(&self, number: u64, dice: &mut SimRng) -> Vec<u8>;

    /// Returns the next query of a client, if the system answers queries.
    fn query(&self, _: &mut SimRng) -> Option<Vec<u8>> {
        None
    }

    fn write(&self, node: &Self::Node, command: Vec<u8>) -> impl Future<Output = Option<Vec<u8>>> + Send;

    fn read(&self, _id: u64, _: &Self::Node, _query: Vec<u8>) -> impl Future<Output = Option<Vec<u8>>> + Send {
        async { None }
    }
}

/// The `Raft` of a version of openraft.
pub(crate) trait Node: Clone + Send + Sync + 'static {
    /// Returns the term that the node leads, if it leads one.
    fn leads(&self) -> Option<u64>;

    /// Returns why the node has stopped by itself, if it has. This waits while the node is busy.
    fn stopped(&self) -> impl Future<Output = Option<String>> + Send;

    /// Makes these nodes the first members.
    fn initialize(&self, members: BTreeSet<u64>) -> impl Future<Output = ()> + Send;

    /// Makes these nodes the members. Returns whether that was done.
    fn change(&self, members: BTreeSet<u64>, keeps_learners: bool) -> impl Future<Output = bool> + Send;
}

/// The settings of the nodes of a run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Settings {
    pub(crate) times: Times,
    pub(crate) entries_in_message: u64,
    /// Entries after which a snapshot is made, and those that are kept behind it.
    pub(crate) snapshots: [u64; 2],
}

/// A simulation of five nodes, of which three are voters at first.
///
/// For some time there are faults: messages are lost, delayed and duplicated, the network is cut, nodes crash. Members
/// are added and removed, and logs are compacted. Then the faults stop.
#[derive(Clone, Copy, Debug)]
pub struct Simulation {
    faulty: Duration,
    removes_leaders: bool,
    fails_over: bool,
    campaign: Campaign,
}

impl Default for Simulation {
    fn default() -> Self {
        Self::new()
    }
}

impl Simulation {
    /// Returns a simulation with ten seconds of faults.
    pub const fn new() -> Self {
        Self { faulty: Duration::from_secs(10), removes_leaders: false, fails_over: false, campaign: Campaign::DEFAULT }
    }

    /// Returns a simulation with one fault: the first leader crashes and does not come back.
    pub const fn fail_over() -> Self {
        Self { faulty: Duration::ZERO, fails_over: true, ..Self::new() }
    }

    /// Sets the number of runs of `assert_store`, which is 100 by default.
    #[must_use]
    pub const fn seeds(mut self, seeds: u64) -> Self {
        self.campaign.seeds = seeds;
        self
    }

    /// Sets whether `assert_store` shrinks the plan of a seed that fails, which takes up to 200 runs. The default is
    /// true.
    #[must_use]
    pub const fn shrinking(mut self, shrinks: bool) -> Self {
        self.campaign.shrinks = shrinks;
        self
    }

    /// Adds a saved plan as a regression test, which `assert_store` runs before the seeds. Pass its text with
    /// `include_str!`.
    ///
    /// # Panics
    /// If the text is no plan, or has hosts or kinds of fault that the simulation lacks.
    #[must_use]
    #[track_caller]
    pub fn pin(mut self, json: &str) -> Self {
        self.campaign.pin(json);
        self
    }

    /// Sets the number of further seeds under which each pinned plan runs, so that it still catches its bug when the
    /// timing shifts. Half of them also delay all its faults, by up to four election timeouts. The default is 200.
    #[must_use]
    pub const fn pin_seeds(mut self, seeds: u64) -> Self {
        self.campaign.pin_seeds = seeds;
        self
    }

    /// Excludes faults by their names: `crash`, `crash-in-call`, `partition`, `one-way-partition`, `loss`,
    /// `duplication`, `delay`, `slow-disk` and, with openraft 0.10, `leader-removal`. Pinned plans keep their faults.
    ///
    /// # Panics
    /// If a name is unknown.
    #[must_use]
    #[track_caller]
    pub fn without<'a>(mut self, faults: impl IntoIterator<Item = &'a str>) -> Self {
        self.campaign.exclude(faults, &[LEADER_REMOVAL]);
        self
    }

    /// Accepts gaps by the names that a failed test prints, such as `no-power-loss`. A gap is a promise of the test
    /// that its runs have not checked. A name that matches none is ignored.
    #[must_use]
    pub fn accept<'a>(mut self, names: impl IntoIterator<Item = &'a str>) -> Self {
        self.campaign.accept(names);
        self
    }

    /// Sets the time with faults, for a greatest election timeout of 300 ms. It grows with that timeout.
    #[must_use]
    pub const fn faulty(self, faulty: Duration) -> Self {
        Self { faulty, ..self }
    }

    /// Lets a leader remove itself from the members in each run. openraft 0.9 does not withstand this
    /// (`docs/reference/defects.md`). With 0.10, half of the seeds do it by default.
    #[must_use]
    pub const fn removes_leaders(self) -> Self {
        Self { removes_leaders: true, ..self }
    }

    /// Adds the faults that only openraft 0.10 withstands.
    #[cfg(feature = "v0_10")]
    pub(crate) const fn for_0_10(mut self) -> Self {
        self.campaign.removes_leaders = true;
        self
    }

    pub(crate) fn drive(&self, driver: impl Driver, seed: u64) -> Run {
        let plan = self.plan(Times::SYSTEM, seed);
        let schedule = Schedule::new(&plan, Times::SYSTEM.election_max);
        let cluster = Cluster::new(driver, schedule, self, Times::SYSTEM, None, &Trace::in_memory());
        runtime().block_on(cluster.run(plan.duration_ms, self.fails_over))
    }

    /// Runs a store. The times are those of the user's configuration.
    pub(crate) fn drive_store<D: Driver>(
        &self,
        times: Times,
        plan: &Plan,
        driver: impl FnOnce(Hosts) -> D,
    ) -> StoreRun {
        let heartbeat = times.heartbeat;
        assert!(heartbeat >= 10, "`heartbeat_interval` is {heartbeat} ms; the simulation needs at least 10");
        let trace = Trace::in_memory();
        let schedule = Schedule::new(plan, times.election_max);
        let (hosts, work) = Hosts::new(schedule.clone(), times);
        let cluster = Cluster::new(driver(hosts.clone()), schedule.clone(), self, times, Some(hosts.clone()), &trace);
        let run = cluster.run(plan.duration_ms, self.fails_over);
        let run = hosts.block_on(&runtime(), work, run);
        let (trace, failure) = (trace.text(), hosts.failure());
        let finding = match &run {
            Some(run) => {
                let time = format!("{:?}", times.settling());
                Finding::of_run(&trace, run.panic.as_deref(), run.settled.is_some(), &time)
            }
            None if trace.is_empty() => None,
            None => Finding::of_trace(&trace),
        };
        let counts = hosts.counts(run.map(|run| run.counts));
        StoreRun { trace, finding: finding.or(failure), counts, coverage: schedule.coverage() }
    }

    #[track_caller]
    pub(crate) fn assert_runs(
        &self,
        times: Times,
        loses_unsynced: bool,
        file: &Path,
        run: impl Fn(&Plan) -> StoreRun + Sync,
    ) {
        self.campaign.assert_ok(self.timing(times), file, &|plan| {
            let StoreRun { trace, finding, mut coverage, .. } = run(plan);
            coverage.can_lose_unsynced |= loses_unsynced;
            Outcome { trace, finding, coverage }
        });
    }

    pub(crate) fn plan(&self, times: Times, seed: u64) -> Plan {
        self.campaign.plan(seed, self.timing(times))
    }

    fn timing(&self, times: Times) -> Timing {
        let duration_ms = self.faulty.as_millis() as u64 * times.election_max / Times::SYSTEM.election_max;
        Timing { timeout_ms: times.election_max, duration_ms, disk_delay_ms: times.disk_delay() }
    }
}

/// Returns a runtime on one thread, whose clock advances only when all tasks wait.
fn runtime() -> Runtime {
    let runtime = Builder::new_current_thread().enable_time().start_paused(true).build();
    runtime.expect("a runtime without threads and files can be built")
}

thread_local! {
    /// The random numbers of the library. Each step of a run has its own.
    static RANDOM: RefCell<SimRng> = RefCell::new(SimRng::of(0, "nodes"));
}

/// Returns a random number for a node, from the plan of the run.
pub(crate) fn random() -> u64 {
    RANDOM.with_borrow_mut(|dice| dice.below(u64::MAX))
}
