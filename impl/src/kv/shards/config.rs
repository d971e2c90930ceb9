//! The configuration of a node, and the settings of its groups that follow from it.

use super::Bug;
use super::placement::{Domains, REPLICAS, ReplicaId, targets};
use crate::kv::{self, Limits};
use crate::{Planted, raft, replicated};
use proofmark_core::NodeId;
use std::time::Duration;

/// The configuration of a node. Begin with [`Config::new`], and change its fields.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Config {
    /// The configuration that the node would have without shards. All groups have its timeouts. The quota holds for
    /// each shard, and the history and the memory of the log are divided among the shards.
    pub control: kv::Config<raft::Config>,
    /// The number of shards. It is the same on all nodes, and never changes.
    pub shards: u16,
    /// The node's failure domain. Without one, the node is a domain of its own.
    pub domain: Option<String>,
    /// The number of shards that move at once while this node leads the control group.
    pub moves: usize,
    /// The time after which this node removes a voter that the failure detector holds dead, or that has never answered
    /// it. Only the time for which this node has led the control group counts. At least three voters stay. Dead
    /// voters are removed one at a time, unless the replicas of the first would have to move to the second.
    pub remove_dead_after: Option<Duration>,
    /// The planted bug.
    pub planted: Planted<Bug>,
}

/// The settings that a node keeps.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Settings {
    pub(super) id: NodeId,
    pub(super) shards: u16,
    /// The failure domain. It is empty if the node is a domain of its own.
    pub(super) domain: String,
    pub(super) moves: usize,
    pub(super) remove_dead_after: Option<Duration>,
    /// The limits of one shard.
    pub(super) limits: Limits,
    pub(super) planted: Planted<Bug>,
    /// The configuration of the first replica of a shard.
    log: raft::Config,
    snapshot_every: u64,
}

impl Config {
    /// Returns a configuration without a failure domain, in which two shards move at once and dead members stay.
    pub fn new(control: kv::Config<raft::Config>, shards: u16) -> Self {
        Self { control, shards, domain: None, moves: 2, remove_dead_after: None, planted: Planted::none() }
    }

    if_mutants! {
        /// Returns the nodes to which this one would move the replicas of each shard, given the failure domain of each
        /// member. That is empty if the member is a domain of its own.
        pub fn targets(&self, members: &Domains) -> Vec<Vec<NodeId>> {
            Settings::new(self).targets(members)
        }
    }

    /// Returns the configuration of the control group. The user's limits must not keep the placement from changing.
    pub(super) fn of_control_group(&self) -> kv::Config<raft::Config> {
        kv::Config { limits: Limits { history_bytes: 0, ..Limits::default() }, ..self.control.clone() }
    }
}

impl Settings {
    pub(super) fn new(config: &Config) -> Self {
        let kv::Config { server, founders, limits, .. } = &config.control;
        let divide = |limit: u64, least: u64| (limit / u64::from(config.shards)).max(least.min(limit));
        let mut log = server.log.clone();
        log.members = raft::Membership::new((0..founders.len().min(REPLICAS) as u16).map(NodeId), []);
        // A timer that counts ticks can fire early, which would break a lease.
        log.lease = None;
        // Gateways send all reads to leaders.
        log.follower_reads = false;
        let of_log = &mut log.limits;
        for entries in [&mut of_log.keep_entries, &mut of_log.uncommitted_entries, &mut of_log.reads] {
            *entries = divide(*entries, LEAST_ENTRIES);
        }
        for bytes in [&mut of_log.keep_bytes, &mut of_log.uncommitted_bytes, &mut of_log.window_bytes] {
            *bytes = divide(*bytes, LEAST_BYTES);
        }
        Self {
            id: server.id,
            shards: config.shards,
            domain: config.domain.clone().unwrap_or_default(),
            moves: config.moves,
            remove_dead_after: config.remove_dead_after,
            limits: Limits { history_bytes: divide(limits.history_bytes, 0), ..*limits },
            planted: config.planted,
            log,
            snapshot_every: server.snapshot_every,
        }
    }

    /// Returns the configuration of a replica. One that is added to a shard learns the members from the log.
    pub(super) fn of_replica(&self, id: ReplicaId) -> replicated::Config<raft::Config> {
        let mut log = self.log.clone();
        log.id = id;
        if !log.members.is_voter(id) {
            log.members = raft::Membership::default();
        }
        replicated::Config { id, log, snapshot_every: self.snapshot_every }
    }

    /// Returns the nodes that should have the replicas of each shard.
    pub(super) fn targets(&self, members: &Domains) -> Vec<Vec<NodeId>> {
        mutate!(self, RingOfRanks => return targets_by_rank(members, self.shards));
        targets(members, self.shards)
    }

    /// Returns the time between two ticks, which is that between two heartbeats.
    pub(super) fn tick(&self) -> Duration {
        self.log.heartbeat.least
    }

    /// Returns the number of ticks that cover a duration. It is at least 1.
    pub(super) fn ticks(&self, duration: Duration) -> u64 {
        (duration.as_nanos() as u64).div_ceil(self.tick().as_nanos() as u64).max(1)
    }

    /// Returns the shortest election timeout.
    pub(super) fn election_timeout(&self) -> Duration {
        self.log.election.least
    }

    /// Returns the number of ticks in the shortest election timeout.
    pub(super) fn election_ticks(&self) -> u64 {
        self.ticks(self.election_timeout())
    }
}

/// Code that only planted bugs call.
fn targets_by_rank(members: &Domains, shards: u16) -> Vec<Vec<NodeId>> {
    let nodes: Vec<_> = members.keys().copied().collect();
    let ranks = (0..).map(NodeId).zip(members.values().cloned()).collect();
    targets(&ranks, shards).iter().map(|ranks| ranks.iter().map(|rank| nodes[rank.index()]).collect()).collect()
}

/// The least share of a limit on entries that a shard gets, so that one busy shard among many still works in batches.
const LEAST_ENTRIES: u64 = 2_048;
/// The least share of a limit on bytes that a shard gets.
const LEAST_BYTES: u64 = 2 << 20;
