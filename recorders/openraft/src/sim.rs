//! Simulated clusters. A seed decides everything that happens in a run.

mod cluster;
mod host;
mod log_range;
mod process;
mod run;

pub(crate) use host::{Host, Hosted, Hosts};
pub(crate) use process::Method;
pub use run::{Counts, Run, StoreRun};

use crate::recorder::Recorder;
use cluster::Cluster;
use proofmark_conform::sim::SimRng;
use proofmark_raft_runs::{Finding, Trace, assert_seeds};
use run::{TIMES, settling};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};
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
        act(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner))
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
    /// Time between heartbeats, and the range of the election timeout, in milliseconds.
    pub(crate) times: [u64; 3],
    pub(crate) entries_in_message: u64,
    /// Entries after which a snapshot is made, and those that are kept behind it.
    pub(crate) snapshots: [u64; 2],
    /// Whether a leader that restarts leads on. openraft 0.9 has no such setting, and always lets it.
    #[cfg_attr(not(feature = "v0_10"), expect(dead_code))]
    pub(crate) leads_on: bool,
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
    leads_on: bool,
    seeds: u64,
}

impl Default for Simulation {
    fn default() -> Self {
        Self::new()
    }
}

impl Simulation {
    /// Returns a simulation with ten seconds of faults.
    pub const fn new() -> Self {
        Self { faulty: Duration::from_secs(10), removes_leaders: false, fails_over: false, leads_on: false, seeds: 100 }
    }

    /// Returns a simulation with one fault: the first leader crashes and does not come back.
    pub const fn fail_over() -> Self {
        Self { faulty: Duration::ZERO, fails_over: true, ..Self::new() }
    }

    /// Sets the number of runs of `assert_store`, which is 100 by default.
    #[must_use]
    pub const fn seeds(self, seeds: u64) -> Self {
        Self { seeds, ..self }
    }

    /// Sets the time with faults, for a greatest election timeout of 300 ms. It grows with that timeout.
    #[must_use]
    pub const fn faulty(self, faulty: Duration) -> Self {
        Self { faulty, ..self }
    }

    /// Lets a leader remove itself from the members. openraft 0.9 does not withstand this (`docs/reference/defects.md`).
    #[must_use]
    pub const fn removes_leaders(self) -> Self {
        Self { removes_leaders: true, ..self }
    }

    /// Lets a leader of openraft 0.10 lead on after a restart, which is its default. This is not safe if the storage
    /// syncs entries late (`docs/reference/defects.md`). A `Store` takes this setting from its `Config` instead.
    #[must_use]
    pub const fn leads_on(self) -> Self {
        Self { leads_on: true, ..self }
    }

    pub(crate) fn drive(&self, driver: impl Driver, seed: u64) -> Run {
        runtime().block_on(self.play(driver, seed, TIMES, None, &Trace::in_memory()))
    }

    /// Runs a store. `times` are those of [`Settings`], from the user's configuration.
    pub(crate) fn drive_store<D: Driver>(
        &self,
        times: [u64; 3],
        seed: u64,
        driver: impl FnOnce(Hosts) -> D,
    ) -> StoreRun {
        assert!(times[0] >= 10, "`heartbeat_interval` is {} ms; the simulation needs at least 10", times[0]);
        let (trace, (hosts, work)) = (Trace::in_memory(), Hosts::new(seed, times[0]));
        let run = self.play(driver(hosts.clone()), seed, times, Some(hosts.clone()), &trace);
        let run = hosts.block_on(&runtime(), work, run);
        let (trace, failure) = (trace.text(), hosts.failure());
        let finding = match &run {
            Some(run) => {
                let time = format!("{:?}", settling(times));
                Finding::of_run(&trace, run.panic.as_deref(), run.settled.is_some(), &time)
            }
            None if trace.is_empty() => None,
            None => Finding::of_trace(&trace),
        };
        StoreRun { trace, finding: finding.or(failure), counts: hosts.counts(run.map(|run| run.counts)) }
    }

    #[track_caller]
    pub(crate) fn assert_runs(&self, file: &Path, run: impl Fn(u64) -> StoreRun + Sync) {
        assert_seeds(self.seeds, file, |seed| {
            let StoreRun { trace, finding, .. } = run(seed);
            (trace, finding)
        });
    }

    async fn play(&self, driver: impl Driver, seed: u64, times: [u64; 3], hosts: Option<Hosts>, trace: &Trace) -> Run {
        RANDOM.set(SimRng::of(seed, "nodes"));
        let mut cluster = Cluster::new(driver, seed, self, times, hosts, trace).await;
        cluster.disturb(self.faulty * times[2] as u32 / TIMES[2] as u32).await;
        if self.fails_over {
            cluster.fail_over().await;
        }
        let settled = cluster.settle().await;
        let settled = cluster.all_answer().await.then_some(settled).flatten();
        let (panic, history, counts) = cluster.end();
        Run { trace: trace.text(), history, panic, settled, counts }
    }
}

/// Returns a runtime on one thread, whose clock advances only when all tasks wait.
fn runtime() -> Runtime {
    let runtime = Builder::new_current_thread().enable_time().start_paused(true).build();
    runtime.expect("a runtime without threads and files can be built")
}

thread_local! {
    static RANDOM: RefCell<SimRng> = RefCell::new(SimRng::of(0, "nodes"));
}

/// Returns a random number for a node, from the seed of the run.
pub(crate) fn random() -> u64 {
    RANDOM.with_borrow_mut(|dice| dice.below(u64::MAX))
}
