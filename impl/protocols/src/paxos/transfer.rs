//! Leadership transfer, on request or because the leader is no longer a voter.

use super::leader::IfNoValues;
use super::{Ballot, Message, Outbox, Paxos, Role, Timer};
use proofmark_core::{NodeId, Part, Wait};

impl<C: Part> Paxos<C> {
    /// The leader takes no more commands until the other server leads or an election timeout has passed.
    pub(super) fn transfer_leadership(&mut self, to: NodeId, out: &mut Outbox<C>) {
        let can_lead = to != self.config.id && self.members().voters().contains(&to);
        if let Role::Leader(leader) = &mut self.role
            && can_lead
            && leader.transferee.is_none()
        {
            leader.transferee = Some(to);
            out.arm(Timer::Transfer, Wait::of(self.config.election.least));
            self.maybe_send_take_over(out);
        }
    }

    /// Tells the successor to take over, once all proposals are chosen and it has them. Safety needs neither, but so
    /// every client gets its answer.
    pub(super) fn maybe_send_take_over(&mut self, out: &mut Outbox<C>) {
        let Role::Leader(leader) = &self.role else { return };
        let (last, is_removed) = (self.log.accepted(), !leader.progress[0].is_voter);
        let successor = leader.progress.iter().position(|peer| {
            peer.is_voter && peer.accepted == last && (is_removed || leader.transferee == Some(peer.id))
        });
        let Some(position) = successor.filter(|_| self.log.chosen() == last) else { return };
        let to = leader.progress[position].id;
        self.send_accept(position, IfNoValues::SendEmpty, out);
        out.send_early(to, Message::TakeOver(self.log.promised()));
        if is_removed {
            self.step_down(out);
        }
    }

    pub(super) fn abort_transfer(&mut self, out: &mut Outbox<C>) {
        if let Role::Leader(leader) = &mut self.role {
            leader.transferee = None;
            self.continue_change(out);
        }
    }

    /// Begins a ballot without pre-votes, which servers that hear from the leader would refuse.
    pub(super) fn handle_take_over(&mut self, ballot: Ballot, out: &mut Outbox<C>) {
        if ballot == self.log.promised() && matches!(self.role, Role::Follower) && self.promotable() {
            self.prepare(out);
        }
    }
}
