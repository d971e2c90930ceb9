//! The participants' actions in two-phase commit with presumed abort (Mohan, Lindsay and Obermarck, section 3, who call
//! them subordinates).
//!
//! `p` is the participant that takes the action, and `t` is the transaction. A participant's phase is on disk.

use super::{Bug, Guard, Kind, Phase, State, Transactions};
use proofmark_model_parts::mutate;

impl Transactions {
    /// A participant receives `Prepare` and is willing to commit. It locks its key, force-writes a prepare record, and
    /// votes yes.
    pub(super) fn prepare(&self, s: &State, t: usize, p: usize) -> Result<State, Guard> {
        self.require(s.was_sent(t, Kind::Prepare), Guard::PrepareSent)?;
        self.require_can_vote(s, t, p)?;

        let locked = State { locks: s.locks.with(p, Some(t as u8)), ..*s };
        Ok(locked.with_phase(t, p, Phase::Prepared).send(t, Kind::Yes(p)))
    }

    /// A participant that has not voted aborts, and votes no. It may do so at any time, which stands for a failure of
    /// its work and for a timeout while it waits for `Prepare` or for its key.
    ///
    /// `actions` lists this action only for a transaction that has begun, and that involves the participant.
    pub(super) fn refuse(&self, s: &State, t: usize, p: usize) -> Result<State, Guard> {
        self.require(s.phase(t, p) == Phase::Working, Guard::Working)?;
        self.require_up(s, p)?;

        Ok(self.abort_locally(s, t, p).send(t, Kind::No(p)))
    }

    /// A prepared participant asks the coordinator for the outcome.
    pub(super) fn inquire(&self, s: &State, t: usize, p: usize) -> Result<State, Guard> {
        self.require(s.phase(t, p) == Phase::Prepared, Guard::InDoubt)?;
        self.require_up(s, p)?;

        Ok(s.send(t, Kind::Inquiry(p)))
    }

    /// A participant receives `Commit`, commits, and sends an acknowledgement. It only acknowledges a repeated message.
    pub(super) fn receive_commit(&self, s: &State, t: usize, p: usize) -> Result<State, Guard> {
        self.require(s.was_sent(t, Kind::Commit), Guard::CommitSent)?;
        self.require_not_read_only(s, t, p)?;
        self.require_up(s, p)?;
        mutate!(self, OutcomeIgnoredAfterRestart if s.recovered.contains(p) => return Ok(*s));

        let committed = if s.phase(t, p) == Phase::Committed { *s } else { commit_locally(s, t, p) };
        Ok(committed.send(t, Kind::Acknowledged(p)))
    }

    /// A participant receives `Abort`, and aborts without an acknowledgement. It does so even if it has not voted, so
    /// that it ignores a late `Prepare`.
    pub(super) fn receive_abort(&self, s: &State, t: usize, p: usize) -> Result<State, Guard> {
        self.require(s.was_sent(t, Kind::Abort), Guard::AbortSent)?;
        self.require_not_read_only(s, t, p)?;

        // A coordinator that has forgotten a commit answers a late inquiry with `Abort`.
        self.require(s.phase(t, p) != Phase::Committed, Guard::NotCommitted)?;
        self.require_up(s, p)?;
        mutate!(self, OutcomeIgnoredAfterRestart if s.recovered.contains(p) => return Ok(*s));

        Ok(if s.phase(t, p) == Phase::Aborted { *s } else { self.abort_locally(s, t, p) })
    }

    /// Requires that the participant is running and has not voted, and that its key is free.
    pub(super) fn require_can_vote(&self, s: &State, t: usize, p: usize) -> Result<(), Guard> {
        let mut is_working = s.phase(t, p) == Phase::Working;
        mutate!(self, ForgottenCommit if s.phase(t, p) == Phase::Committed => is_working = true);
        self.require(is_working, Guard::Working)?;
        self.require(s.locks.get(p).is_none(), Guard::KeyFree)?;
        self.require_up(s, p)
    }

    /// Records the abort at the participant, and releases its key.
    fn abort_locally(&self, s: &State, t: usize, p: usize) -> State {
        let mut next = s.with_phase(t, p, Phase::Aborted);
        mutate!(self, RollbackLeavesLocks => return next);
        release_key(&mut next, t, p);
        mutate!(self, CollapsedRecord => self.forget_other_aborts(&mut next, t, p));
        next
    }
}

/// Records the commit at the participant, applies the transaction's writes, and releases its key.
pub(super) fn commit_locally(s: &State, t: usize, p: usize) -> State {
    let mut next = s.with_phase(t, p, Phase::Committed).with_writes_applied(t, p);
    release_key(&mut next, t, p);
    next
}

fn release_key(s: &mut State, t: usize, p: usize) {
    if s.holds(t, p) {
        s.locks.set(p, None);
    }
}

/// Code that only planted bugs call.
impl Transactions {
    /// Deletes the participant's abort records of all transactions except `t`.
    fn forget_other_aborts(&self, s: &mut State, t: usize, p: usize) {
        for other in 0..self.transactions {
            if other != t && s.phase(other, p) == Phase::Aborted {
                *s = s.with_phase(other, p, Phase::Working);
            }
        }
    }
}
