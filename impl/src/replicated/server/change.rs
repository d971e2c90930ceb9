//! Changes of the members of a server, which stores no addresses and forgets a change with its leadership.

use super::{ProposalOf, Server};
use crate::replicated::members::Role;
use crate::replicated::{AdminError, Change, Peers, ReplicatedLog, Request, StateMachine, Status};
use proofmark_core::{Effects, Input, Time};
use std::task::Poll;

impl<L: ReplicatedLog<ProposalOf<S>>, S: StateMachine + Default> Server<L, S> {
    /// Takes the next step of a change: see [`Service::change_members`](crate::replicated::Service::change_members).
    pub(super) fn continue_change(
        &mut self,
        now: Time,
        change: &mut Change,
        peers: &Peers,
        effects: &mut Effects<Self>,
    ) -> Result<Poll<()>, AdminError> {
        let status = self.log.status();
        if !change.has_begun {
            if !self.log.leads() {
                return Err(AdminError::NotLeader(status.leader));
            }
            if !status.is_settled {
                return Err(AdminError::InProgress);
            }
            change.check(&status, peers, |voters| self.log.voters_needed(voters))?;
            check_reachable(change, peers)?;
            change.has_begun = true;
        }
        // Multi-Paxos has no leader for a moment after each step of the change.
        if !change.is_complete(&status) && status.leader.is_some_and(|leader| leader != self.id) {
            return Err(AdminError::Unknown);
        }

        // Also a change that is complete replaces the target that an abandoned one has left in the log.
        if status.is_settled {
            self.step_log(now, Input::Request(request_for(change, status.clone())), effects);
        }
        Ok(if change.is_complete(&status) { Poll::Ready(()) } else { Poll::Pending })
    }
}

/// Checks that the network has the address of a new member, from its settings or from that node's handshake.
fn check_reachable(change: &Change, peers: &Peers) -> Result<(), AdminError> {
    let id = change.id;
    match (&change.address, peers.addresses.get(&id)) {
        (Some(_), None) => Err(AdminError::Unavailable(format!(
            "node {id} has not connected; a `Server` stores no addresses, so start it with those of all members"
        ))),
        (Some(address), Some(known)) if address != known => {
            Err(AdminError::Invalid(format!("node {id} has the address {known}, not {address}")))
        }
        _ => Ok(()),
    }
}

fn request_for<C>(change: &Change, Status { mut voters, mut learners, .. }: Status) -> Request<C> {
    voters.remove(&change.id);
    learners.remove(&change.id);
    match change.role {
        Role::Voter => voters.extend([change.id]),
        Role::Learner => learners.extend([change.id]),
        Role::Removed => {}
    }
    Request::SetMembers { voters, learners }
}
