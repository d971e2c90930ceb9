//! How a leader hands over to another server (thesis, section 3.10).

use super::node::Effects;
use super::{Bug, Message, Raft, Role, Timer};
use proofmark_core::{NodeId, Part, Wait};

impl<C: Part> Raft<C> {
    /// The leader takes no more commands, brings the server up to date, and tells it to stand for election.
    pub(super) fn transfer(&mut self, to: NodeId) -> Effects<C> {
        let can_lead = to != self.config.id && self.members().is_voter(to);
        if !matches!(self.role, Role::Leader(_)) || !can_lead || self.transferee.is_some() {
            return Effects::none();
        }
        self.transferee = Some(to);
        let effects = if self.config.planted.is(Bug::TransferNeverEnds) {
            Effects::none()
        } else {
            Effects::none().arm(Timer::Transfer, Wait::of(self.config.election.least))
        };
        self.hand_over(effects)
    }

    /// Tells the next leader to stand once it has the whole log, and again with each heartbeat, since messages can be
    /// lost.
    pub(super) fn hand_over(&mut self, effects: Effects<C>) -> Effects<C> {
        let (Role::Leader(progress), Some(to)) = (&self.role, self.transferee) else { return effects };
        let is_caught_up = progress.get(&to).is_some_and(|known| known.matched == self.log.last());
        if is_caught_up || self.config.planted.is(Bug::TransfersEarly) {
            self.lease.yielded = self.config.lease.is_some();
            effects.send_early(to, Message::TimeoutNow { term: self.term })
        } else {
            effects
        }
    }

    /// The other server was not elected within an election timeout, so this one goes on to lead.
    pub(super) fn abort_transfer(&mut self) -> Effects<C> {
        self.transferee = None;
        self.continue_change(Effects::none())
    }

    /// Stands for election without asking for pre-votes, which servers that hear from the leader would refuse.
    pub(super) fn handle_timeout_now(&mut self, term: u64) -> Effects<C> {
        let is_of_term = term == self.term || term < self.term && self.config.planted.is(Bug::LateTimeoutNowObeyed);
        if !is_of_term || !matches!(self.role, Role::Follower) || !self.may_stand() {
            return Effects::none();
        }
        self.hears_leader = false;
        let refused = self.refuse_reads(Effects::none());
        let effects = refused.then(self.campaign()).disarm(Timer::Silence);
        self.is_successor = !self.config.planted.is(Bug::SuccessorIgnored);
        effects
    }
}
