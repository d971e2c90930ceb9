//! The calls of operators: the status, changes of the members, and the transfer of the leadership.

use super::{AdminError, Handle};
use crate::replicated::members::{Role, check_address};
use crate::replicated::{Change, Service, Status};
use proofmark_core::NodeId;
use std::collections::BTreeMap;
use tokio::sync::oneshot;

/// A node's view of itself and its cluster. It needs no quorum, so it may be stale.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct NodeStatus {
    /// The node.
    pub id: NodeId,
    /// Its role.
    pub role: NodeRole,
    /// The leader, the term, the members and the commit index.
    pub log: Status,
    /// The index of the last entry that it has applied. A service with several logs gives the sum for all.
    pub applied_index: u64,
    /// The addresses of the members, as far as it knows them.
    pub addresses: BTreeMap<NodeId, String>,
}

/// The role of a node in its cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum NodeRole {
    /// The leader.
    Leader,
    /// A voter that follows a leader or takes part in an election.
    Follower,
    /// A member that only gets the log.
    Learner,
    /// A node that has not joined yet, or knows that it was removed.
    NonMember,
}

/// A call of an operator, with the way back to it.
pub(super) enum AdminCall {
    Status(oneshot::Sender<NodeStatus>),
    Act(Action, oneshot::Sender<Result<(), AdminError>>),
}

/// A call that takes time.
pub(super) enum Action {
    Change(Change),
    Transfer(NodeId),
}

/// Calls for operators. Only the leader changes anything, and it takes one such call at a time.
///
/// A change of the members waits without a time limit. Dropping its future lets the next call begin, but does not undo
/// the change. It is safe to repeat any of these calls.
#[expect(clippy::missing_errors_doc, reason = "all calls fail in the ways that `AdminError` describes")]
impl<S: Service> Handle<S> {
    /// Returns the node's status, or `None` if it has stopped.
    pub async fn status(&self) -> Option<NodeStatus> {
        let (sender, status) = oneshot::channel();
        self.admin.send(AdminCall::Status(sender)).await.ok()?;
        status.await.ok()
    }

    /// Adds the node at `host:port` as a voter, or promotes a learner, and waits until it votes. It does not count for
    /// quorums until it has caught up.
    ///
    /// Start a new node with an identifier that the cluster has never used, an empty directory, and no members in the
    /// configuration of its log. Unless the service is a [`Node`](crate::replicated::Node), which stores addresses, its
    /// [`TcpOptions`](super::TcpOptions) must list all other members at each start.
    pub async fn add_voter(&self, id: NodeId, address: impl Into<String>) -> Result<(), AdminError> {
        self.change(id, Role::Voter, Some(address.into())).await
    }

    /// Like [`Self::add_voter`], but adds a member that only gets the log. It does not wait until that has caught up.
    pub async fn add_learner(&self, id: NodeId, address: impl Into<String>) -> Result<(), AdminError> {
        self.change(id, Role::Learner, Some(address.into())).await
    }

    /// Removes a member other than the leader, and waits until it can be stopped. The remaining voters must have a
    /// quorum that is up.
    pub async fn remove_member(&self, id: NodeId) -> Result<(), AdminError> {
        self.change(id, Role::Removed, None).await
    }

    /// Transfers the leadership to a voter that is up, and waits for up to five seconds until that leads. The leader
    /// refuses writes meanwhile, but for no longer than an election timeout.
    pub async fn transfer_leadership(&self, to: NodeId) -> Result<(), AdminError> {
        self.act(Action::Transfer(to)).await
    }

    async fn change(&self, id: NodeId, role: Role, address: Option<String>) -> Result<(), AdminError> {
        if let Some(address) = &address {
            check_address(address).map_err(AdminError::Invalid)?;
        }
        self.act(Action::Change(Change { id, role, address, has_begun: false })).await
    }

    async fn act(&self, action: Action) -> Result<(), AdminError> {
        let (sender, result) = oneshot::channel();
        // If the node has stopped, the closed channel of the result says so.
        let _ = self.admin.send(AdminCall::Act(action, sender)).await;
        result.await.unwrap_or(Err(AdminError::Unknown))
    }
}
