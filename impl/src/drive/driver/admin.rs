//! The driver's side of the [calls of operators](super::super::admin). An action continues at each tick.

use super::Driver;
use crate::drive::admin::{Action, AdminCall};
use crate::drive::{AdminError, Network, NodeRole, NodeStatus};
use crate::replicated::{Change, Peers, Service, Status};
use proofmark_core::NodeId;
use std::collections::BTreeMap;
use std::task::Poll;
use std::time::Duration;
use tokio::sync::oneshot;
use tokio::time::Instant;

/// The state of the operators' calls.
pub(super) struct Admin {
    /// The calls that have arrived since the last step.
    pub(super) calls: Vec<AdminCall>,
    pending: Option<Pending>,
    /// The first members. The network may not tell the node its own address.
    founders: BTreeMap<NodeId, String>,
}

/// An action whose caller waits.
struct Pending {
    action: Action,
    began: Instant,
    caller: oneshot::Sender<Result<(), AdminError>>,
}

impl Admin {
    pub(super) fn new(founders: BTreeMap<NodeId, String>) -> Self {
        Self { calls: Vec::new(), pending: None, founders }
    }
}

impl<S: Service> Driver<S> {
    pub(super) fn take_admin_calls(&mut self, network: &dyn Network<S>) {
        for call in std::mem::take(&mut self.admin.calls) {
            match call {
                AdminCall::Status(caller) => drop(caller.send(self.describe(network))),
                AdminCall::Act(action, caller) => match self.begin_action(&action, network) {
                    Ok(()) => {
                        self.admin.pending = Some(Pending { action, began: self.now, caller });
                        self.continue_action(network);
                    }
                    Err(error) => drop(caller.send(Err(error))),
                },
            }
        }
    }

    /// Takes the next step of the pending action, and answers its caller if it has ended.
    pub(super) fn continue_action(&mut self, network: &dyn Network<S>) {
        let Some(mut pending) = self.admin.pending.take().filter(|pending| !pending.caller.is_closed()) else { return };
        let progress = match &mut pending.action {
            Action::Change(change) => self.continue_change(change, network),
            Action::Transfer(to) => self.await_transfer(*to, pending.began),
        };
        match progress {
            Ok(Poll::Pending) => self.admin.pending = Some(pending),
            ended => drop(pending.caller.send(ended.map(drop))),
        }
    }

    fn begin_action(&mut self, action: &Action, network: &dyn Network<S>) -> Result<(), AdminError> {
        if self.admin.pending.as_ref().is_some_and(|pending| !pending.caller.is_closed()) {
            return Err(AdminError::InProgress);
        }
        match action {
            Action::Change(_) => Ok(()),
            Action::Transfer(to) => self.begin_transfer(*to, network),
        }
    }

    fn continue_change(&mut self, change: &mut Change, network: &dyn Network<S>) -> Result<Poll<()>, AdminError> {
        let Status { voters, learners, .. } = self.node.status();
        let nodes = voters.union(&learners).copied().chain([change.id]);
        let peers = Peers {
            addresses: self.addresses_of(nodes, network),
            fit: voters.into_iter().filter(|&voter| self.is_fit(voter, network)).collect(),
        };
        let progress = self.step(|node, now, effects| node.change_members(now, change, &peers, effects));
        // All other errors promise that the call has no effect.
        progress.map_err(|error| if change.has_begun { AdminError::Unknown } else { error })
    }

    fn begin_transfer(&mut self, to: NodeId, network: &dyn Network<S>) -> Result<(), AdminError> {
        let status = self.node.status();
        if status.leader != Some(self.id) {
            return Err(AdminError::NotLeader(status.leader));
        }
        if to == self.id {
            return Ok(());
        }
        if !status.is_settled {
            return Err(AdminError::InProgress);
        }
        if !status.voters.contains(&to) {
            return Err(AdminError::Invalid(format!("node {to} is not a voter")));
        }
        // The leader refuses writes while it waits for the node.
        if !self.is_fit(to, network) || !self.step(|node, now, effects| node.hand_over(now, &[to], effects)) {
            return Err(AdminError::Unavailable(format!("node {to} is down or has a full disk")));
        }
        Ok(())
    }

    fn await_transfer(&self, to: NodeId, began: Instant) -> Result<Poll<()>, AdminError> {
        match self.node.status().leader {
            Some(leader) if leader == to => Ok(Poll::Ready(())),
            Some(leader) if leader != self.id => Err(AdminError::Unknown),
            _ if self.now - began >= LONGEST_TRANSFER => Err(AdminError::Unknown),
            _ => Ok(Poll::Pending),
        }
    }

    fn describe(&self, network: &dyn Network<S>) -> NodeStatus {
        let log = self.node.status();
        let role = if log.leader == Some(self.id) {
            NodeRole::Leader
        } else if log.voters.contains(&self.id) {
            NodeRole::Follower
        } else if log.learners.contains(&self.id) {
            NodeRole::Learner
        } else {
            NodeRole::NonMember
        };
        let addresses = self.addresses_of(log.voters.union(&log.learners).copied(), network);
        NodeStatus { id: self.id, role, log, applied_index: self.node.applied_entries(), addresses }
    }

    fn addresses_of(&self, nodes: impl Iterator<Item = NodeId>, network: &dyn Network<S>) -> BTreeMap<NodeId, String> {
        let stored = self.node.addresses();
        let address =
            |id| stored.get(&id).cloned().or_else(|| network.address(id)).or(self.admin.founders.get(&id).cloned());
        nodes.filter_map(|id| Some((id, address(id)?))).collect()
    }

    /// Returns whether a node is up and has disk space.
    fn is_fit(&self, node: NodeId, network: &dyn Network<S>) -> bool {
        if node == self.id { !self.space.is_full } else { network.ping(node).is_some_and(|ping| !ping.is_full) }
    }
}

/// The time after which the caller of a transfer learns that it is not complete.
const LONGEST_TRANSFER: Duration = Duration::from_secs(5);
