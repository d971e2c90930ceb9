//! The configuration of a server.

use super::{Bug, ConfigError, Limits, Membership};
use crate::Planted;
use crate::replicated::fingerprint::{Lease, Protocol};
use crate::replicated::{Fingerprint, settings};
use proofmark_core::{NodeId, Wait};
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
        let rules = [
            (lease.is_none_or(|lease| lease < election.least), "lease", settings::SHORTER),
            (lease.is_none() || self.check_quorum, "lease", "needs `check_quorum`"),
        ];
        settings::validate("Raft", election, heartbeat, limits, &rules)
    }

    /// Returns the settings that must fit those of the other servers: the first voters, and the lease.
    pub fn fingerprint(&self) -> Fingerprint {
        let lease = self.lease.map(|duration| Lease { duration, election_timeout: self.election.least });
        Fingerprint { voters: self.members.voters().to_vec(), protocol: Protocol::Raft(lease) }
    }
}
