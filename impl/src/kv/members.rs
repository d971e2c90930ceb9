//! The members that operators have asked for. They are in the state machine, so any leader can complete a change.

use super::{Bug, Member, Rejection, Role};
use crate::Planted;
use crate::replicated::Status;
use proofmark_core::NodeId;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// All members that the cluster has ever had.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) struct Members(pub(super) BTreeMap<NodeId, Member>);

impl Members {
    pub(super) fn insert(&mut self, id: NodeId, address: &str, role: Role) {
        self.0.insert(id, Member { address: address.to_owned(), role, has_started: false });
    }

    pub(super) fn add(
        &mut self,
        id: NodeId,
        address: &str,
        role: Role,
        planted: Planted<Bug>,
    ) -> Result<(), Rejection> {
        mutate!(in planted, RemovedIdReused if self.is_removed(id) => self.0.remove(&id));
        let mut current = self.0.iter().filter(|(_, member)| member.role != Role::Removed);
        let problem = if self.0.contains_key(&id) {
            format!("the ID {id} is taken; a cluster uses each ID only once")
        } else if current.clone().count() >= MOST {
            format!("a cluster can have {MOST} members")
        } else if let Some((other, _)) = current.find(|(_, member)| member.address.eq_ignore_ascii_case(address)) {
            format!("node {other} has the address {address}")
        } else {
            self.insert(id, address, role);
            return Ok(());
        };
        Err(Rejection::Members(problem))
    }

    /// Promotes or removes a member.
    pub(super) fn set_role(&mut self, id: NodeId, role: Role, planted: Planted<Bug>) -> Result<(), Rejection> {
        let stays =
            |(other, member): (&NodeId, &Member)| *other != id && member.role == Role::Voter && member.has_started;
        let mut is_last = role == Role::Removed && !self.0.iter().any(stays);
        mutate!(in planted, LastVoterRemoved => is_last = false);
        match self.0.get_mut(&id).filter(|member| member.role != Role::Removed) {
            None => Err(no_member(id)),
            Some(Member { role: Role::Voter, .. }) if is_last => {
                Err(Rejection::Members(format!("node {id} is the last voter")))
            }
            Some(member) => {
                member.role = role;
                Ok(())
            }
        }
    }

    pub(super) fn check_current(&self, id: NodeId) -> Result<(), Rejection> {
        if self.0.contains_key(&id) && !self.is_removed(id) { Ok(()) } else { Err(no_member(id)) }
    }

    pub(super) fn is_removed(&self, id: NodeId) -> bool {
        self.0.get(&id).is_some_and(|member| member.role == Role::Removed)
    }

    /// Returns the voters and the learners that the leader should ask its log for next.
    ///
    /// The log waits until all new voters have caught up. So a member that is down would hold up every other change,
    /// and is left a learner.
    pub(super) fn next(&self, log: &Status, caught_up: u64) -> (BTreeSet<NodeId>, BTreeSet<NodeId>) {
        let current = self.0.keys().filter(|&&id| !self.is_removed(id));
        let removes =
            log.voters.iter().any(|&id| self.is_removed(id)) && current.clone().any(|id| log.voters.contains(id));
        let is_ready =
            |id: &NodeId| !removes && log.match_index.get(id).is_some_and(|&index| index >= caught_up.max(1));
        current.partition(|id| log.voters.contains(id) || self.0[id].role == Role::Voter && is_ready(id))
    }

    /// Returns the addresses of all members that the log needs, or soon will.
    pub(super) fn addresses(&self, log: &Status) -> BTreeMap<NodeId, String> {
        let is_needed = |id: &NodeId| !self.is_removed(*id) || log.voters.contains(id) || log.learners.contains(id);
        self.0.iter().filter(|(id, _)| is_needed(id)).map(|(id, member)| (*id, member.address.clone())).collect()
    }
}

fn no_member(id: NodeId) -> Rejection {
    Rejection::Members(format!("node {id} is not a member"))
}

/// The greatest number of current members.
pub(super) const MOST: usize = 32;
