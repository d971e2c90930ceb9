//! How a leader hands over to another server (thesis, section 3.10).

use super::{Bug, Message, Outbox, Raft, Role, Timer};
use proofmark_core::{NodeId, Part, Wait};

impl<C: Part> Raft<C> {
    /// The leader takes no more commands, brings the server up to date, and tells it to stand for election.
    pub(super) fn transfer(&mut self, to: NodeId, out: &mut Outbox<C>) {
        let can_lead = to != self.config.id && self.members().is_voter(to);
        if !matches!(self.role, Role::Leader(_)) || !can_lead || self.transferee.is_some() {
            return;
        }
        self.transferee = Some(to);
        if !self.config.planted.is(Bug::TransferNeverEnds) {
            out.arm(Timer::Transfer, Wait::of(self.config.election.least));
        }
        self.hand_over(out);
    }

    /// Tells the next leader to stand once it has the whole log, and again with each heartbeat, since messages can be
    /// lost. Servers vote for it despite their promises, and the message can be late, so the lease ends for this term.
    pub(super) fn hand_over(&mut self, out: &mut Outbox<C>) {
        let Some(to) = self.transferee else { return };
        let is_caught_up = self.progress(to).is_some_and(|known| known.matched == self.log.last());
        if is_caught_up || self.config.planted.is(Bug::TransfersEarly) {
            self.yielded = self.config.lease.is_some() && !self.config.planted.is(Bug::TransferKeepsLease);
            out.send_early(to, Message::TimeoutNow { term: self.term });
        }
    }

    /// The other server was not elected within an election timeout, so this one goes on to lead.
    pub(super) fn abort_transfer(&mut self, out: &mut Outbox<C>) {
        self.transferee = None;
        self.yielded &= !self.config.planted.is(Bug::AbortRestoresLease);
        self.continue_change(out);
    }

    /// Stands for election without asking for pre-votes, which servers that hear from the leader would refuse.
    pub(super) fn handle_timeout_now(&mut self, term: u64, out: &mut Outbox<C>) {
        let is_of_term = term == self.term || term < self.term && self.config.planted.is(Bug::LateTimeoutNowObeyed);
        if is_of_term && matches!(self.role, Role::Follower) && self.may_stand() {
            self.leave_leader(out);
            self.campaign(out);
            self.is_successor = !self.config.planted.is(Bug::SuccessorIgnored);
        }
    }
}
