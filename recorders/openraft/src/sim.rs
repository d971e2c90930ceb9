//! Simulated clusters. A seed decides everything that happens in a run.

mod cluster;
mod run;

pub use run::{Counts, Run};

use crate::recorder::Recorder;
use cluster::Cluster;
use proofmark_conform::sim::SimRng;
use proofmark_raft_runs::Trace;
use run::SETTLING;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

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
    type Node: Clone + Send + Sync + 'static;

    /// Starts a node with what its disk has, or says why it does not start.
    fn start(
        &self,
        id: u64,
        recorder: &Recorder,
        peers: &Peers<Self::Node>,
        settings: Settings,
    ) -> impl Future<Output = Result<Self::Node, String>> + Send;

    /// A node crashes. What it has written and not synced is lost.
    fn crash(&self, id: u64);

    /// Returns the term that a node leads, if it leads one.
    fn leads(node: &Self::Node) -> Option<u64>;

    /// Returns why a node has stopped by itself, if it has.
    fn stopped(node: &Self::Node) -> impl Future<Output = Option<String>> + Send;

    /// Makes these nodes the first members.
    fn initialize(node: &Self::Node, members: BTreeSet<u64>) -> impl Future<Output = ()> + Send;

    /// Makes these nodes the members. Returns whether that was done.
    fn change(node: &Self::Node, members: BTreeSet<u64>, keeps_learners: bool) -> impl Future<Output = bool> + Send;

    fn command(&self, number: u64, dice: &mut SimRng) -> Vec<u8>;

    fn query(&self, dice: &mut SimRng) -> Vec<u8>;

    fn write(&self, node: &Self::Node, command: Vec<u8>) -> impl Future<Output = Option<Vec<u8>>> + Send;

    fn read(&self, id: u64, node: &Self::Node, query: Vec<u8>) -> impl Future<Output = Option<Vec<u8>>> + Send;
}

/// The time in which a node that runs answers.
pub(crate) const LONGEST_ANSWER: Duration = Duration::from_millis(1);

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
}

impl Default for Simulation {
    fn default() -> Self {
        Self::new()
    }
}

impl Simulation {
    /// Returns a simulation with ten seconds of faults.
    pub const fn new() -> Self {
        Self { faulty: Duration::from_secs(10), removes_leaders: false, fails_over: false, leads_on: false }
    }

    /// Returns a simulation with one fault: the first leader crashes and does not come back.
    pub const fn fail_over() -> Self {
        Self { faulty: Duration::ZERO, fails_over: true, ..Self::new() }
    }

    /// Sets the time with faults.
    #[must_use]
    pub const fn faulty(self, faulty: Duration) -> Self {
        Self { faulty, ..self }
    }

    /// Lets a leader remove itself from the members. openraft 0.9 does not withstand this
    /// (`docs/reference/defects.md`).
    #[must_use]
    pub const fn removes_leaders(self) -> Self {
        Self { removes_leaders: true, ..self }
    }

    /// Lets a leader of openraft 0.10 lead on after a restart, which is its default. This is not safe if the storage syncs
    /// entries late (`docs/reference/defects.md`).
    #[must_use]
    pub const fn leads_on(self) -> Self {
        Self { leads_on: true, ..self }
    }

    pub(crate) fn drive(&self, driver: impl Driver, seed: u64) -> Run {
        RANDOM.set(SimRng::of(seed, "nodes"));
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
        let runtime = runtime.expect("a runtime without threads and files can be built");
        let trace = Trace::in_memory();
        let Self { faulty, removes_leaders, fails_over, leads_on } = *self;
        let (settled, (panic, history, counts)) = runtime.block_on(async {
            let mut cluster = Cluster::new(driver, seed, [removes_leaders, leads_on], &trace).await;
            cluster.disturb(faulty).await;
            if fails_over {
                cluster.fail_over().await;
            }
            (cluster.settle(SETTLING).await, cluster.end().await)
        });
        Run { trace: trace.text(), history, panic, settled, counts }
    }
}

thread_local! {
    static RANDOM: RefCell<SimRng> = RefCell::new(SimRng::of(0, "nodes"));
}

/// Returns a random number for a node, from the seed of the run.
pub(crate) fn random() -> u64 {
    RANDOM.with_borrow_mut(|dice| dice.below(u64::MAX))
}
