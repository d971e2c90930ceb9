//! The store's requests that change its [`Members`].

use super::{Bug, Member, Rejection, Role};
use crate::Planted;
use proofmark_core::NodeId;

pub(super) use crate::replicated::members::{MAX_MEMBERS as MOST, Members};

impl Members {
    pub(super) fn add(
        &mut self,
        id: NodeId,
        address: &str,
        role: Role,
        planted: Planted<Bug>,
    ) -> Result<(), Rejection> {
        mutate!(in planted, RemovedIdReused if self.is_removed(id) => self.0.remove(&id));
        self.try_insert(id, address, role).map_err(Rejection::Members)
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
}

fn no_member(id: NodeId) -> Rejection {
    Rejection::Members(format!("node {id} is not a member"))
}
