//! The settings on which the safety of a replicated log depends.

use super::ConfigError;
use proofmark_core::NodeId;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The settings of a server that must fit those of all other servers. Otherwise they can commit different entries at
/// one index, or answer stale reads.
///
/// Send it when a connection begins, and take no message from a peer unless [`check`](Self::check) accepts the peer's
/// fingerprint. `proofmark_impl::drive` does that by itself. The encoding stays the same in later releases, and a
/// change of members does not change a fingerprint.
///
/// ```
/// use proofmark_core::NodeId;
/// use proofmark_protocols::paxos::{Config, Members};
///
/// let members = Members::new((1..=5).map(NodeId), []);
/// let own = Config::new(NodeId(1), members.clone()).fingerprint();
/// let other_quorum = Config::new(NodeId(2), members.with_accept_quorum(2)).fingerprint();
/// assert!(own.check(&other_quorum).is_err());
///
/// let joins_later = Config::new(NodeId(6), Members::default()).fingerprint();
/// assert!(own.check(&joins_later).is_ok());
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Fingerprint {
    /// The first voters, in ascending order. A server that joins later has none.
    pub(crate) voters: Vec<NodeId>,
    pub(crate) protocol: Protocol,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Protocol {
    Raft(Option<Lease>),
    Paxos(Quorums),
}

/// The settings of a Raft server that uses leases.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Lease {
    pub(crate) duration: Duration,
    /// The time for which the server promises not to vote.
    pub(crate) election_timeout: Duration,
}

/// The quorums of the first voters of Multi-Paxos.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Quorums {
    pub(crate) accept: usize,
    pub(crate) prepare: usize,
}

impl Fingerprint {
    /// Checks that two servers are safe together. Use this instead of `==`: a server that joins later has no first
    /// voters, and leases may differ.
    ///
    /// # Errors
    /// If they run different protocols, have different first voters or quorums, or if the lease of one is not shorter
    /// than the shortest election timeout of the other.
    pub fn check(&self, other: &Self) -> Result<(), ConfigError> {
        let are_founders = !self.voters.is_empty() && !other.voters.is_empty();
        if are_founders && self.voters != other.voters {
            return Err(ConfigError(format!(
                "the first voters differ: {} against {}; give all founders the same `members` at each start, and none \
                 to a server that joins later",
                self.list_voters(),
                other.list_voters()
            )));
        }
        match (self.protocol, other.protocol) {
            (Protocol::Raft(Some(own)), Protocol::Raft(Some(other))) => own.check(other).and(other.check(own)),
            (Protocol::Paxos(own), Protocol::Paxos(other)) if are_founders && own != other => {
                Err(ConfigError(format!(
                    "the quorums differ: {} votes and {} promises against {} votes and {} promises; give all founders \
                     the same accept quorum",
                    own.accept, own.prepare, other.accept, other.prepare
                )))
            }
            (Protocol::Raft(_), Protocol::Raft(_)) | (Protocol::Paxos(_), Protocol::Paxos(_)) => Ok(()),
            _ => Err(ConfigError("one server runs Raft, and the other Multi-Paxos".to_owned())),
        }
    }

    fn list_voters(&self) -> String {
        let voters: Vec<_> = self.voters.iter().map(ToString::to_string).collect();
        format!("[{}]", voters.join(", "))
    }
}

impl Lease {
    /// Checks that a follower keeps its promise for longer than this leader relies on it.
    fn check(self, follower: Self) -> Result<(), ConfigError> {
        if self.duration < follower.election_timeout {
            return Ok(());
        }
        Err(ConfigError(format!(
            "one server has a lease of {:?}, but the other may vote after {:?}; each `lease` must be shorter than \
             `election.least` of all servers that use leases",
            self.duration, follower.election_timeout
        )))
    }
}
