//! The extensions that the constants `read-only` and `one-phase` switch on.

use super::participants::commit_locally;
use super::{Bug, Guard, Kind, Phase, Report, State, Transactions};
use proofmark_model_parts::mutate;

/// Read-only participants (Mohan, Lindsay and Obermarck, section 3).
impl Transactions {
    /// A participant that has written nothing answers `Prepare` with a read-only vote. It needs its key only while it
    /// reads, so it keeps no lock.
    pub(super) fn vote_read_only(&self, s: &State, t: usize, p: usize) -> Result<State, Guard> {
        self.require(s.was_sent(t, Kind::Prepare), Guard::PrepareSent)?;
        self.require_can_vote(s, t, p)?;

        Ok(s.with_phase(t, p, Phase::ReadOnly).send(t, Kind::Read(p)))
    }

    /// Requires that the participant has not voted read-only, which excludes it from the second phase.
    pub(super) fn require_not_read_only(&self, s: &State, t: usize, p: usize) -> Result<(), Guard> {
        self.require(s.phase(t, p) != Phase::ReadOnly, Guard::NotReadOnly)
    }
}

/// One-phase commit: the single participant of a transaction decides its outcome.
impl Transactions {
    /// The coordinator asks the participant to commit. It logs nothing, since the participant is never in doubt and
    /// never sends an inquiry.
    pub(super) fn begin_one_phase(&self, s: &State, r: usize, t: usize, p: usize) -> Result<State, Guard> {
        let begun = self.mark_begun(s, r, t)?;

        Ok(State { alone: s.alone.with(t, Some(p as u8)), ..begun }.send(t, Kind::OnePhase))
    }

    /// The participant commits without preparing, and answers yes. It may refuse instead, as in two phases.
    pub(super) fn commit_alone(&self, s: &State, t: usize, p: usize) -> Result<State, Guard> {
        self.require(s.was_sent(t, Kind::OnePhase), Guard::OnePhaseSent)?;
        self.require_can_vote(s, t, p)?;

        Ok(commit_locally(s, t, p).send(t, Kind::Yes(p)))
    }

    /// The coordinator times out. The participant may have committed, so the outcome is unknown.
    pub(super) fn time_out_one_phase(&self, s: &State, r: usize, t: usize) -> Result<State, Guard> {
        let mut report = Report::Unknown;
        mutate!(self, TimeoutIsAbort => report = Report::Aborted);

        self.report_one_phase(s, r, t, report)
    }

    /// Sends the report that the application awaits from this leader.
    pub(super) fn report_one_phase(&self, s: &State, r: usize, t: usize, report: Report) -> Result<State, Guard> {
        self.require(s.leads(r), Guard::Leads)?;
        self.require(s.awaits_report(r, t), Guard::Open)?;

        Ok(s.reported(r, t, report))
    }
}

impl State {
    /// Returns whether the participant of a one-phase transaction has answered that it committed.
    pub(super) fn has_committed_in_one_phase(&self, t: usize) -> bool {
        self.alone.get(t).is_some_and(|p| self.was_sent(t, Kind::Yes(p.into())))
    }
}
