//! Extension: leadership transfer (section 3.10).

use super::{Bug, Guard, Kind, Message, Raft, Role, State, TRANSFERS};
use proofmark_model_parts::mutate;

impl Raft {
    /// Starts a transfer to server `j`. Unlike in step 1 of the thesis, the leader still accepts requests.
    pub(super) fn transfer(s: &mut State, i: usize, j: usize) {
        Self::spend(s, TRANSFERS);
        s.transferee.set(i, Some(j as u8));
    }

    /// Sends `TimeoutNow` (step 3), once ordinary replication has given the target the whole log (step 2).
    pub(super) fn timeout_now(&self, s: &mut State, i: usize, j: usize) -> Result<(), Guard> {
        self.require(s.progress[i].matched(j) == s.log[i].last_index(), Guard::CaughtUp)?;

        s.network.insert(Message::new(Kind::TimeoutNow, i, j, s.current_term.get(i)));

        // Servers vote for the target in spite of their promises, so the leader gives up its lease (section 6.4.1).
        if self.leases {
            mutate!(self, TransferKeepsLease => return Ok(()));
            s.yielded = s.yielded.with(i);
        }
        Ok(())
    }

    /// Starts an election at once, without a pre-vote.
    pub(super) fn handle_timeout_now(&self, s: &mut State, request: Message) {
        let i = request.to();
        let term = s.current_term.get(i);
        let follows_sender = s.role.get(i) == Role::Follower && request.term() == term;
        if !follows_sender || term >= self.terms || self.require_eligible(s, i).is_err() {
            return;
        }

        self.campaign(s, i);
        s.ordered = s.ordered.with(i);
        s.fresh = s.fresh.without(i);
    }

    /// Aborts a transfer that has not completed in time. The lease stays given up, since `TimeoutNow` may still arrive.
    pub(super) fn abort_transfer(&self, s: &mut State, i: usize) {
        mutate!(self, TransferNeverAborted => return);
        s.transferee.set(i, None);
        mutate!(self, AbortRestoresLease => s.yielded = s.yielded.without(i));
    }
}
