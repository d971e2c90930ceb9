//! The configuration of a server.

use super::{Bug, Membership};
use crate::Planted;
use proofmark_core::{NodeId, Wait};
use std::fmt;
use std::time::Duration;

/// The configuration of a server. Begin with [`Config::new`], and change its fields.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Config {
    /// The server. Never use an identifier again.
    pub id: NodeId,
    /// The first members of the cluster. All of them must be given the same ones, at each start. A server that joins
    /// later has none: it learns the members from the log.
    pub members: Membership,
    /// The election timeout. A new one is drawn from this range for every campaign.
    pub election: Wait,
    /// The time between two heartbeats.
    pub heartbeat: Wait,
    /// The limits of messages and memory.
    pub limits: Limits,
    /// Whether a server asks for pre-votes before it increments its term (thesis, section 9.6).
    pub pre_vote: bool,
    /// Whether a leader without a quorum steps down (section 6.2), and servers that hear from a leader ignore requests
    /// for votes (section 4.2.3). Without it, a server that was removed can disturb the others.
    pub check_quorum: bool,
    /// The time for which a leader answers reads at once, counted from the sending of messages that a quorum has
    /// answered. It must be shorter than the shortest election timeout of every server, by more than two clocks drift
    /// apart in that time. Clocks must neither jump nor stop, for example while a machine is suspended.
    ///
    /// Only servers with this setting count for the quorum. It needs `check_quorum`.
    pub lease: Option<Duration>,
    /// Whether a follower takes reads, which the leader confirms. Otherwise it refuses them and names the leader.
    pub follower_reads: bool,
    /// The planted bug.
    pub planted: Planted<Bug>,
}

/// Limits of messages and memory. [`ENTRY_BYTES`](super::ENTRY_BYTES) defines the size of an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Limits {
    /// Entries in a message.
    pub message_entries: u64,
    /// Bytes of entries in a message. A larger entry is sent alone.
    pub message_bytes: u64,
    /// Messages with entries or parts of a snapshot in flight to a follower.
    pub window_messages: u64,
    /// Entries in flight to a follower.
    pub window_entries: u64,
    /// Bytes of entries or of a snapshot in flight to a follower. The last entry or part may exceed it.
    pub window_bytes: u64,
    /// Uncommitted entries at which a leader refuses commands. The last request may exceed it.
    pub uncommitted_entries: u64,
    /// Bytes of uncommitted entries at which a leader refuses commands. The last request may exceed it.
    pub uncommitted_bytes: u64,
    /// Entries that a follower may lack without losing them to a snapshot.
    pub keep_entries: u64,
    /// Bytes of entries that a follower may lack without losing them to a snapshot.
    pub keep_bytes: u64,
    /// Bytes of a snapshot in a message.
    pub snapshot_part_bytes: u64,
    /// Unanswered reads at which a server refuses more. The last request may exceed it.
    pub reads: u64,
}

/// The reason why a configuration cannot work.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigError(String);

impl Config {
    /// Returns a configuration for a local network: heartbeats every 100 ms, elections after 300 to 600 ms, pre-vote,
    /// check-quorum, reads at followers, and no lease.
    pub fn new(id: NodeId, members: Membership) -> Self {
        let millis = Duration::from_millis;
        Self {
            id,
            members,
            election: Wait { least: millis(300), most: millis(600) },
            heartbeat: Wait::of(millis(100)),
            limits: Limits::default(),
            pre_vote: true,
            check_quorum: true,
            lease: None,
            follower_reads: true,
            planted: Planted::none(),
        }
    }

    /// Checks that the settings fit together.
    ///
    /// # Errors
    /// The first setting that is wrong.
    pub fn validate(&self) -> Result<(), ConfigError> {
        let Self { election, heartbeat, limits, lease, .. } = self;
        let positive = "must be greater than 0";
        let shorter = "must be shorter than `election.least`";
        let rules = [
            (!heartbeat.least.is_zero(), "heartbeat.least", positive),
            (heartbeat.least <= heartbeat.most, "heartbeat.least", "must not be longer than `heartbeat.most`"),
            (election.least < election.most, "election.least", "must be shorter than `election.most`"),
            (heartbeat.most < election.least, "heartbeat.most", shorter),
            (lease.is_none_or(|lease| lease < election.least), "lease", shorter),
            (lease.is_none() || self.check_quorum, "lease", "needs `check_quorum`"),
            (limits.message_entries > 0, "limits.message_entries", positive),
            (limits.window_messages > 0, "limits.window_messages", positive),
            (limits.window_entries > 0, "limits.window_entries", positive),
            (limits.window_bytes > 0, "limits.window_bytes", positive),
            (limits.uncommitted_entries > 0, "limits.uncommitted_entries", positive),
            (limits.uncommitted_bytes > 0, "limits.uncommitted_bytes", positive),
            (limits.snapshot_part_bytes > 0, "limits.snapshot_part_bytes", positive),
            (limits.reads > 0, "limits.reads", positive),
        ];
        let broken = rules.into_iter().find(|(holds, ..)| !holds);
        broken.map_or(Ok(()), |(_, setting, rule)| Err(ConfigError(format!("`{setting}` {rule}"))))
    }
}

impl Default for Limits {
    fn default() -> Self {
        const MIB: u64 = 1 << 20;
        Self {
            message_entries: 1_024,
            message_bytes: MIB,
            window_messages: 256,
            window_entries: 16_384,
            window_bytes: 16 * MIB,
            uncommitted_entries: 65_536,
            uncommitted_bytes: 64 * MIB,
            keep_entries: 65_536,
            keep_bytes: 64 * MIB,
            snapshot_part_bytes: MIB / 4,
            reads: 65_536,
        }
    }
}

impl fmt::Display for ConfigError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "invalid Raft configuration: {}", self.0)
    }
}

impl std::error::Error for ConfigError {}
