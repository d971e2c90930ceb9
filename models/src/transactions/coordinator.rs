//! The coordinator's actions in two-phase commit with presumed abort (Mohan, Lindsay and Obermarck, section 3).
//!
//! `r` is the replica of the coordinator that takes the action, and `t` is the transaction.

use super::{Bug, Entry, Guard, Kind, Report, State, Transactions};
use proofmark_model_parts::mutate;

impl Transactions {
    /// The coordinator begins a transaction, and sends `Prepare` to all participants. It logs nothing.
    pub(super) fn begin(&self, s: &State, r: usize, t: usize) -> Result<State, Guard> {
        let begun = self.mark_begun(s, r, t)?;

        Ok(State { open: s.open.with(t), ..begun }.send(t, Kind::Prepare))
    }

    /// Every participant has voted yes, so the coordinator force-writes the commit record. It announces the commit in a
    /// separate step, since it may crash in between.
    pub(super) fn commit(&self, s: &State, r: usize, t: usize) -> Result<State, Guard> {
        self.require(s.leads(r), Guard::Leads)?;
        self.require(s.is_open_at(t, r), Guard::Open)?;
        self.require(self.has_every_vote(s, t), Guard::EveryVoteYes)?;

        let logged = self.append(s, r, Entry::Commit(t))?;
        Ok(State { open: s.open.without(t), ..logged })
    }

    /// The coordinator sends `Commit` to the participants if its log has the commit record, which an earlier leader may
    /// have written. It also reports the commit to the application.
    pub(super) fn announce_commit(&self, s: &State, r: usize, t: usize) -> Result<State, Guard> {
        self.require(s.leads(r), Guard::Leads)?;
        mutate!(self, ReportsBeforeTheLog if self.is_unanimous(s, r, t) => return Ok(self.report_commit(s, r, t)));

        // Extension (one-phase commit): the coordinator only passes on the participant's decision.
        if s.has_committed_in_one_phase(t) {
            return Ok(s.reported(r, t, Report::Committed));
        }

        let mut is_committed = self.finds_commit(s, r, t);
        mutate!(self, LooksAfterItsOwn if s.begun.get(t) != s.reign.get(r) => is_committed = false);
        self.require(is_committed, Guard::CommitOnRecord)?;

        Ok(self.report_commit(&s.send(t, Kind::Commit), r, t))
    }

    /// Every participant that voted yes has acknowledged the commit, so the coordinator writes the end record and
    /// forgets the transaction. If all voted read-only, the application may not have its report yet.
    pub(super) fn end(&self, s: &State, r: usize, t: usize) -> Result<State, Guard> {
        let is_done = |p| !s.was_sent(t, Kind::Yes(p)) || s.was_sent(t, Kind::Acknowledged(p));
        self.require(s.leads(r), Guard::Leads)?;
        self.require(s.has_on_record(r, t), Guard::CommitOnRecord)?;
        self.require((0..self.participants).all(is_done), Guard::EveryCommitAcknowledged)?;

        let logged = self.append(s, r, Entry::End(t))?;
        Ok(self.report_commit(&logged, r, t))
    }

    /// The coordinator receives a no vote, and aborts.
    pub(super) fn abort_on_no(&self, s: &State, r: usize, t: usize) -> Result<State, Guard> {
        let is_refused = (0..self.participants).any(|p| s.was_sent(t, Kind::No(p)));
        self.require(is_refused, Guard::NoSent)?;

        // Extension (one-phase commit): the coordinator only passes on the participant's decision.
        if s.is_one_phase(t) {
            return self.report_one_phase(s, r, t, Report::Aborted);
        }
        self.abort(s, r, t)
    }

    /// The coordinator times out while it waits for votes, and aborts.
    pub(super) fn time_out(&self, s: &State, r: usize, t: usize) -> Result<State, Guard> {
        // Extension (one-phase commit): the coordinator cannot abort.
        if s.is_one_phase(t) {
            return self.time_out_one_phase(s, r, t);
        }

        let aborted = self.abort(s, r, t)?;
        Ok(State { timed_out: s.timed_out.with(t), ..aborted })
    }

    /// The coordinator answers an inquiry with `Abort` if it has no information about the transaction.
    ///
    /// An inquiry about a commit needs no action of its own, since `announce_commit` is enabled then.
    pub(super) fn answer_inquiry(&self, s: &State, r: usize, t: usize) -> Result<State, Guard> {
        let has_inquiry = (0..self.participants).any(|p| s.was_sent(t, Kind::Inquiry(p)));
        self.require(s.leads(r), Guard::Leads)?;
        self.require(has_inquiry, Guard::InquirySent)?;
        self.require(!self.finds_commit(s, r, t), Guard::NothingOnRecord)?;
        self.require(!s.is_open_at(t, r), Guard::NotOpen)?;

        // Extension (replication): a deposed leader must not answer for a transaction of its successor.
        let mut is_responsible = s.begun.get(t) <= s.reign.get(r);
        mutate!(self, LooksAfterItsOwn => is_responsible = s.begun.get(t) == s.reign.get(r));
        self.require(is_responsible, Guard::OfThePast)?;

        Ok(s.send(t, Kind::Abort))
    }

    /// Notes the reign in which a new transaction begins.
    pub(super) fn mark_begun(&self, s: &State, r: usize, t: usize) -> Result<State, Guard> {
        self.require(!s.has_begun(t), Guard::NotBegun)?;
        self.require(s.leads(r), Guard::Leads)?;

        Ok(State { begun: s.begun.with(t, s.reign.get(r)), ..*s })
    }

    /// Aborts an undecided transaction. With presumed abort, the coordinator logs nothing and forgets it at once.
    fn abort(&self, s: &State, r: usize, t: usize) -> Result<State, Guard> {
        self.require(s.leads(r), Guard::Leads)?;
        self.require(s.is_open_at(t, r), Guard::Open)?;

        let forgotten = State { open: s.open.without(t), ..*s };
        Ok(forgotten.send(t, Kind::Abort).reported(r, t, Report::Aborted))
    }

    /// Returns whether the leader finds the commit record in its log, whichever leader wrote it.
    fn finds_commit(&self, s: &State, r: usize, t: usize) -> bool {
        mutate!(self, UntoldIsAborted if is_inherited_and_unannounced(s, r, t) => return false);
        s.has_on_record(r, t)
    }

    /// Returns whether every participant has voted yes or read-only.
    pub(super) fn has_every_vote(&self, s: &State, t: usize) -> bool {
        self.participants_of(s, t).all(|p| s.was_sent(t, Kind::Yes(p)) || s.was_sent(t, Kind::Read(p)))
    }
}

// Code that only planted bugs call.

impl Transactions {
    fn is_unanimous(&self, s: &State, r: usize, t: usize) -> bool {
        s.is_open_at(t, r) && self.has_every_vote(s, t)
    }
}

/// Returns whether an earlier leader began the transaction, and no leader has announced its commit.
fn is_inherited_and_unannounced(s: &State, r: usize, t: usize) -> bool {
    s.begun.get(t) < s.reign.get(r) && !s.was_sent(t, Kind::Commit)
}
