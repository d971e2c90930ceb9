//! The result of a simulated run.

use crate::faults;
use proofmark_conform::history::History;
use proofmark_raft_runs::sim::Coverage;
use proofmark_raft_runs::{Finding, Operation};
use std::time::Duration;

/// The heartbeat interval and the range of the election timeout, in milliseconds.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Times {
    pub(crate) heartbeat: u64,
    pub(crate) election_min: u64,
    pub(crate) election_max: u64,
}

impl Times {
    /// The times of a `System`.
    pub(crate) const SYSTEM: Self = Self { heartbeat: 50, election_min: 150, election_max: 300 };

    /// Returns the time without faults in which a cluster must answer a new command.
    pub(crate) const fn settling(self) -> Duration {
        Duration::from_millis(self.election_max).saturating_mul(40)
    }

    /// Returns the longest delay of a call of a store, in milliseconds.
    pub(crate) const fn disk_delay(self) -> u64 {
        self.heartbeat * 2 / 5
    }
}

/// The result of a simulated run of a store.
pub struct StoreRun {
    /// The trace, as lines of JSON.
    pub trace: String,
    /// The first thing that went wrong, if anything did.
    pub finding: Option<Finding>,
    /// Numbers of events.
    pub counts: Counts,
    pub(crate) coverage: Coverage,
}

/// The result of a simulated run.
pub struct Run {
    /// The trace, as lines of JSON.
    pub trace: String,
    /// The requests of clients, and their answers.
    pub history: History<Operation, Vec<u8>>,
    /// The node that has stopped by itself, and why.
    pub panic: Option<String>,
    /// The time after the last fault until a new command was answered, if one was.
    pub settled: Option<Duration>,
    /// Numbers of events.
    pub counts: Counts,
}

/// Numbers of events in a run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Counts {
    /// Network faults.
    pub network: faults::Counts,
    /// Times that the network was cut.
    pub partitions: u64,
    /// Crashes of nodes.
    pub crashes: u64,
    /// Changes of members that were completed.
    pub changes: u64,
    /// Commands and queries that were answered.
    pub answered: u64,
    /// Crashes in the middle of a call of a store.
    pub crashes_in_calls: u64,
    /// Snapshots that a store was asked to install.
    pub snapshots: u64,
}

impl Run {
    /// Returns what is wrong with the run: a rule of Raft was broken, a node has stopped, or the cluster does not
    /// answer any more though all faults have ended. The first of these counts.
    pub fn finding(&self) -> Option<Finding> {
        let time = format!("{:?}", Times::SYSTEM.settling());
        Finding::of_run(&self.trace, self.panic.as_deref(), self.settled.is_some(), &time)
    }
}
