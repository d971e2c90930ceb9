//! The configuration of a server.

use super::{Bug, ConfigError, Limits, Members};
use crate::Planted;
use crate::replicated::fingerprint::{Protocol, Quorums};
use crate::replicated::{Fingerprint, settings};
use proofmark_core::{NodeId, Wait};
use std::time::Duration;

/// The configuration of a server. Begin with [`Config::new`], and change its fields.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Config {
    /// The server. Never use an identifier again.
    pub id: NodeId,
    /// The first members of the cluster, with their quorums. All of them must be given the same ones, at each start. A
    /// server that joins later has none: it learns the members from the log.
    pub members: Members,
    /// The election timeout. A new one is drawn from this range for every campaign.
    pub election: Wait,
    /// The time between two heartbeats.
    pub heartbeat: Wait,
    /// The limits of messages and memory. An entry is a slot.
    pub limits: Limits,
    /// Whether a server asks the others before it begins a ballot, and a leader without a quorum steps down. Without
    /// it, a server that is cut off or was removed deposes leaders.
    pub pre_vote: bool,
    /// The planted bug.
    pub planted: Planted<Bug>,
}

impl Config {
    /// Returns a configuration for a local network: heartbeats every 100 ms, elections after 300 to 600 ms, pre-vote.
    pub fn new(id: NodeId, members: Members) -> Self {
        let millis = Duration::from_millis;
        Self {
            id,
            members,
            election: Wait { least: millis(300), most: millis(600) },
            heartbeat: Wait::of(millis(100)),
            limits: Limits::default(),
            pre_vote: true,
            planted: Planted::none(),
        }
    }

    /// Checks that the settings fit together.
    ///
    /// # Errors
    /// The first setting that is wrong.
    pub fn validate(&self) -> Result<(), ConfigError> {
        let fits = self.members.accept_quorum.is_none_or(|size| (1..=self.members.voters().len()).contains(&size));
        let joins_with_quorum = self.members.voters().is_empty() && self.members.accept_quorum.is_some();
        let rules = [
            (!joins_with_quorum, "members", "must have no accept quorum on a server that joins later, which learns it"),
            (fits, "members", "must have an accept quorum between 1 and the number of voters"),
        ];
        settings::validate("Paxos", &self.election, &self.heartbeat, &self.limits, &rules)
    }

    /// Returns the settings that must fit those of the other servers: the first voters, and their quorums.
    pub fn fingerprint(&self) -> Fingerprint {
        let quorums = Quorums { accept: self.members.accept_quorum(), prepare: self.members.prepare_quorum() };
        Fingerprint { voters: self.members.voters().iter().copied().collect(), protocol: Protocol::Paxos(quorums) }
    }
}
