//! A change of one member, as a driver passes it to its service, and the reasons to refuse it.

use super::Status;
use super::members::Role;
use proofmark_core::NodeId;
use std::collections::{BTreeMap, BTreeSet};

/// The reason why a node has not changed the members or the leader. Except with `Unknown`, the call has no effect.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum AdminError {
    /// The node does not lead. It names the leader, if it knows one.
    #[error("the node is not the leader{}", .0.map_or(", and knows none".to_owned(), |id| format!("; ask node {id}")))]
    NotLeader(Option<NodeId>),
    /// An earlier change is not complete. Ask again later.
    #[error("another change of the members or the leader is in progress; ask again later")]
    InProgress,
    /// The change needs nodes that do not answer the leader, or whose disks are full.
    #[error("{0}")]
    Unavailable(String),
    /// The change is not allowed with the current members.
    #[error("{0}")]
    Invalid(String),
    /// The service changes its members in another way, or not at all.
    #[error("this service does not change its members through its handle")]
    Unsupported,
    /// The node has stopped or lost the leadership, or a transfer took too long. The change may still take effect, and
    /// it is safe to ask for it again.
    #[error("the change is not complete, but may still take effect; ask the leader again")]
    Unknown,
}

/// A new role for one node.
#[derive(Clone, Debug)]
pub struct Change {
    pub(crate) id: NodeId,
    pub(crate) role: Role,
    /// The node's address, unless it is removed.
    pub(crate) address: Option<String>,
    /// Whether the service has taken a step for it, so that it may take effect.
    pub(crate) has_begun: bool,
}

/// The driver's knowledge of the nodes, including its own.
#[derive(Clone, Debug)]
pub struct Peers {
    pub(crate) addresses: BTreeMap<NodeId, String>,
    /// The nodes that answer and have disk space.
    pub(crate) fit: BTreeSet<NodeId>,
}

impl Change {
    /// Returns whether the log has committed the new role.
    pub(super) fn is_complete(&self, log: &Status) -> bool {
        log.is_settled && role_in(log, self.id) == self.role
    }

    /// Checks that a leader with settled members can begin the change, and that the cluster keeps working after it.
    /// `needed` returns how many of a number of voters must be up.
    pub(super) fn check(&self, log: &Status, peers: &Peers, needed: impl Fn(usize) -> usize) -> Result<(), AdminError> {
        let id = self.id;
        if self.role == Role::Removed && log.leader == Some(id) {
            return Err(AdminError::Invalid(format!("node {id} is the leader; transfer the leadership first")));
        }
        if self.role == Role::Learner && log.voters.contains(&id) {
            return Err(AdminError::Invalid(format!("node {id} is a voter, and cannot become a learner")));
        }

        // A new voter begins as a learner, so it does not count yet.
        let mut voters = log.voters.clone();
        if self.role == Role::Removed {
            voters.remove(&id);
        }
        let needed = needed(voters.len());
        let unfit: Vec<_> = voters.difference(&peers.fit).map(|voter| format!("node {voter}")).collect();
        if voters.len() - unfit.len() < needed {
            return Err(AdminError::Unavailable(format!(
                "the change would stop the cluster: it needs {needed} of {} voters, and these are down or have a full \
                 disk: {}",
                voters.len(),
                unfit.join(", ")
            )));
        }
        Ok(())
    }
}

/// Returns the role of a node in the log. One that has never been a member counts as removed.
pub(super) fn role_in(log: &Status, id: NodeId) -> Role {
    if log.voters.contains(&id) {
        Role::Voter
    } else if log.learners.contains(&id) {
        Role::Learner
    } else {
        Role::Removed
    }
}
