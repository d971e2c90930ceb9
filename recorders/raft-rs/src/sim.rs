//! Simulated clusters. A fault plan decides everything that happens in a run, and a seed decides its plan.

mod clients;
mod cluster;
mod crash_points;
mod network;
mod node;
mod store_system;

pub use proofmark_conform::history::History;
pub use proofmark_raft_runs::{Finding, Operation, wrong_answer};

pub(crate) use crash_points::CrashPoints;

use crate::parts::{Machine, System};
use crate::store::{Store, StoreContext, StoreResult};
use cluster::Cluster;
use proofmark_raft_runs::sim::{Campaign, Outcome, Plan, Schedule, Timing, message_of};
use proofmark_raft_runs::{Registers, Trace};
use raft::Config;
use std::hash::Hash;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use store_system::{Open, StoreSystem};

/// A simulation of five nodes, of which three are voters at first.
///
/// A run begins with faults: lost, delayed and duplicated messages, partitions, slow disks, and crashes, also inside
/// storage calls. Meanwhile members are added and removed, leadership is transferred, and logs are compacted. Then the
/// faults end, and the cluster must answer a new command.
///
/// Time is simulated, and stands still during a call of the storage, however long that takes. In a fault plan, a tick
/// counts as a millisecond.
#[derive(Clone, Copy, Debug)]
pub struct Simulation {
    campaign: Campaign,
    ticks: u64,
    requests: u64,
    reads_by_lease: bool,
}

/// The result of a run.
pub struct Run {
    /// The trace, as lines of JSON.
    pub trace: String,
    /// The requests of clients, and their answers.
    pub history: History<Operation, Vec<u8>>,
    /// The message of a panic, which ended the run.
    pub panic: Option<String>,
    /// The ticks that passed after the last fault until a new command was answered, if one was.
    pub settled: Option<u64>,
    /// Numbers of events.
    pub counts: Counts,
}

/// Numbers of events in a run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Counts {
    /// Messages that were lost.
    pub lost: u64,
    /// Messages that were duplicated.
    pub duplicated: u64,
    /// Partitions of the network.
    pub partitions: u64,
    /// Crashes of nodes between storage calls.
    pub crashes: u64,
    /// Crashes of nodes inside a storage call.
    pub interrupted_writes: u64,
    /// Writes whose sync was delayed.
    pub slow_writes: u64,
    /// Snapshots that a follower has installed.
    pub restored: u64,
    /// Changes of members that a node has applied.
    pub changes: u64,
    /// Commands and queries that were answered.
    pub answered: u64,
}

impl Default for Simulation {
    fn default() -> Self {
        Self::new()
    }
}

impl Simulation {
    /// Number of ticks in an election timeout. With another `election_tick`, the nodes' clocks are scaled to fit.
    pub const ELECTION_TICKS: u64 = 10;

    /// Number of ticks without faults in which a cluster must answer a new command.
    pub const SETTLING_TICKS: u64 = 40 * Self::ELECTION_TICKS;

    /// Returns a simulation with 600 ticks of faults in each run, and 100 seeds.
    pub const fn new() -> Self {
        Self { campaign: Campaign::DEFAULT, ticks: 600, requests: 1, reads_by_lease: false }
    }

    /// Sets the number of seeds that [`Simulation::assert_store`] and [`Simulation::assert_system`] run.
    #[must_use]
    pub const fn seeds(mut self, seeds: u64) -> Self {
        self.campaign.seeds = seeds;
        self
    }

    /// Sets whether the plan of a seed that fails is shrunk, which takes up to 200 runs. The default is true.
    #[must_use]
    pub const fn shrinking(mut self, shrinks: bool) -> Self {
        self.campaign.shrinks = shrinks;
        self
    }

    /// Adds a saved plan as a regression test, which runs before the seeds. Pass its text with `include_str!`.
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
    /// `duplication`, `delay` and `slow-disk`. Pinned plans keep their faults.
    ///
    /// # Panics
    /// If a name is unknown.
    #[must_use]
    #[track_caller]
    pub fn without<'a>(mut self, faults: impl IntoIterator<Item = &'a str>) -> Self {
        self.campaign.exclude(faults, &[]);
        self
    }

    /// Accepts gaps by the names that a failed test prints, such as `no-power-loss`. A gap is a promise of the test
    /// that its runs have not checked. A name that matches none is ignored.
    #[must_use]
    pub fn accept<'a>(mut self, names: impl IntoIterator<Item = &'a str>) -> Self {
        self.campaign.accept(names);
        self
    }

    /// Sets the number of ticks with faults.
    #[must_use]
    pub const fn ticks(self, ticks: u64) -> Self {
        Self { ticks, ..self }
    }

    /// Sets how many clients may ask something in each tick.
    #[must_use]
    pub const fn requests(self, requests: u64) -> Self {
        Self { requests, ..self }
    }

    /// Lets leaders answer queries by their lease in [`Simulation::run`]. The other methods take a `Config` for this.
    #[must_use]
    pub const fn reads_by_lease(self) -> Self {
        Self { reads_by_lease: true, ..self }
    }

    /// Fails a test unless a cluster on this store keeps the rules of Raft, is linearizable, and recovers from faults.
    ///
    /// `open` is called when a node starts, and must return an empty store the first time. All nodes get `config`, with
    /// their own `id` and `applied`.
    ///
    /// The plan of the lowest seed that fails is shrunk, and saved in `.proofmark/sim`. Its run is reported as by
    /// [`Trace::assert_valid`], which describes `file`, followed by the faults and the commands that repeat it. These
    /// environment variables change what is run:
    ///
    /// - `PROOFMARK_PLAN`: the plan in this file, without shrinking.
    /// - `PROOFMARK_SEED`: this seed.
    /// - `PROOFMARK_SEEDS`: this number of seeds.
    ///
    /// They replace the usual runs only in a test that `--exact` names. In any other, they can only add runs.
    ///
    /// # Panics
    /// If a run fails, the test has a gap that it has not [accepted](Self::accept), or raft-rs refuses the
    /// configuration.
    #[track_caller]
    pub fn assert_store<S: Store>(
        &self,
        open: impl Fn(&StoreContext) -> StoreResult<S> + Sync,
        config: &Config,
        file: impl AsRef<Path>,
    ) {
        validate(config);
        let simulator = |plan: &Plan| {
            let crash_points = self.crash_points(plan);
            let run = self.run_store_plan(&open, config, plan, &crash_points);
            run.judge(Registers::default(), crash_points.schedule(), S::LOSES_UNSYNCED_WRITES)
        };
        self.campaign.assert_ok(self.timing(), file.as_ref(), &simulator);
    }

    /// Does the same as [`Simulation::assert_store`] for a storage, a transport and a state machine of the user's.
    ///
    /// # Panics
    /// If a run fails, the test has a gap that it has not [accepted](Self::accept), or raft-rs refuses the
    /// configuration.
    #[track_caller]
    pub fn assert_system<S>(&self, system: &S, config: &Config, file: impl AsRef<Path>)
    where
        S: System<Machine: Clone + Eq + Hash> + Sync,
    {
        validate(config);
        let simulator = |plan: &Plan| {
            let crash_points = self.crash_points(plan);
            let run = self.run_plan(system, Some(config), plan, &crash_points);
            // Each `Disk` must lose its unsynced writes.
            run.judge(system.machine(VOTERS[0]), crash_points.schedule(), true)
        };
        self.campaign.assert_ok(self.timing(), file.as_ref(), &simulator);
    }

    /// Runs a system with a `Config` that the seed chooses. The same seed gives the same run.
    pub fn run<S: System>(&self, system: &S, seed: u64) -> Run {
        let plan = self.campaign.plan(seed, self.timing());
        self.run_plan(system, None, &plan, &self.crash_points(&plan))
    }

    /// Runs one seed of [`Simulation::assert_store`], and returns the run without judging it.
    ///
    /// # Panics
    /// If raft-rs refuses the configuration.
    pub fn run_store<S: Store>(
        &self,
        open: impl Fn(&StoreContext) -> StoreResult<S>,
        config: &Config,
        seed: u64,
    ) -> Run {
        validate(config);
        let plan = self.campaign.plan(seed, self.timing());
        self.run_store_plan(&open, config, &plan, &self.crash_points(&plan))
    }

    const fn timing(&self) -> Timing {
        Timing {
            timeout_ms: 2 * Self::ELECTION_TICKS,
            duration_ms: self.ticks,
            disk_delay_ms: 3 * Self::ELECTION_TICKS,
        }
    }

    fn crash_points(&self, plan: &Plan) -> CrashPoints {
        CrashPoints::new(Schedule::new(plan, self.timing().timeout_ms))
    }

    fn run_store_plan<S: Store>(
        &self,
        open: Open<'_, S>,
        config: &Config,
        plan: &Plan,
        crash_points: &CrashPoints,
    ) -> Run {
        self.run_plan(&StoreSystem::new(open, plan.seed, crash_points.clone()), Some(config), plan, crash_points)
    }

    fn run_plan<S: System>(&self, system: &S, config: Option<&Config>, plan: &Plan, crash_points: &CrashPoints) -> Run {
        // Elections take longer if the random timeout may exceed the default limit, which is twice `election_tick`.
        let slowdown = config.map_or(1, |config| config.max_election_tick().div_ceil(2 * config.election_tick));
        let trace = Trace::in_memory();
        let mut cluster = Cluster::new(system, config, self.reads_by_lease, crash_points, &trace);
        let ended = catch_unwind(AssertUnwindSafe(|| {
            cluster.start();
            (0..plan.duration_ms).for_each(|_| cluster.tick(self.requests));
            cluster.settle(Self::SETTLING_TICKS * slowdown as u64)
        }));
        let (settled, panic) = match ended {
            Ok(settled) => (settled, None),
            Err(panic) => (None, Some(message_of(&*panic).to_owned())),
        };
        let (history, counts) = cluster.end();
        Run { trace: trace.text(), history, panic, settled, counts }
    }
}

impl Run {
    /// Returns the first of these that applies: a rule of Raft was broken, a node panicked, or the cluster answered no
    /// command after the faults had ended.
    pub fn finding(&self) -> Option<Finding> {
        if let Some(panic) = self.panic.as_ref().filter(|_| self.trace.is_empty()) {
            // The first node could not start, so there is no trace to check.
            return Some(Finding { evidence: "panic".to_owned(), explanation: panic.clone() });
        }
        let time = format!("{} election timeouts", Simulation::SETTLING_TICKS / Simulation::ELECTION_TICKS);
        Finding::of_run(&self.trace, self.panic.as_deref(), self.settled.is_some(), &time)
    }

    /// Returns the trace, and the first finding, which may also be a wrong answer to a client.
    fn judge(self, initial: impl Machine + Clone + Eq + Hash, schedule: &Schedule, loses_unsynced: bool) -> Outcome {
        let finding = self.finding().or_else(|| wrong_answer(initial, &self.history));
        let mut coverage = schedule.coverage();
        coverage.can_lose_unsynced |= loses_unsynced;
        Outcome { trace: self.trace, finding, coverage }
    }
}

#[track_caller]
fn validate(config: &Config) {
    if let Err(error) = (Config { id: VOTERS[0], ..config.clone() }).validate() {
        panic!("raft-rs refuses the configuration: {error}");
    }
}

/// The initial voters.
const VOTERS: [u64; 3] = [1, 2, 3];
