//! The resources' actions. Each answers a call of the coordinator.

use super::{Bug, Guard, Id, Kind, Message, Phase, State, TwoPhaseResources};
use proofmark_model_parts::mutate;

impl TwoPhaseResources {
    /// `PREPARE TRANSACTION` succeeds: the resource prepares and votes yes.
    pub(super) fn prepare(&self, s: &State, resource: usize, id: Id) -> Result<State, Guard> {
        self.require_can_vote(s, resource, id)?;

        let mut after = s.clone();
        after.phases.insert((resource, id), Phase::Prepared);
        after.messages.insert(Message(Kind::Yes, resource, id));
        Ok(after)
    }

    /// `PREPARE TRANSACTION` fails: the resource aborts and votes no.
    pub(super) fn refuse(&self, s: &State, resource: usize, id: Id) -> Result<State, Guard> {
        self.require_can_vote(s, resource, id)?;

        let mut after = s.clone();
        after.phases.insert((resource, id), Phase::Aborted);
        after.messages.insert(Message(Kind::No, resource, id));
        Ok(after)
    }

    /// `COMMIT PREPARED`: the resource commits the transaction if it is prepared, and acknowledges in any case.
    pub(super) fn commit_prepared(&self, s: &State, resource: usize, id: Id) -> Result<State, Guard> {
        self.require(s.has(Kind::Commit, resource, id), Guard::CommitSent)?;

        let mut after = finish_if_prepared(s, resource, id, Phase::Committed);
        after.messages.insert(Message(Kind::Committed, resource, id));
        Ok(after)
    }

    /// `ROLLBACK PREPARED`: the resource aborts the transaction if it is prepared. It sends no acknowledgement.
    pub(super) fn rollback_prepared(&self, s: &State, resource: usize, id: Id) -> Result<State, Guard> {
        self.require(s.has(Kind::Abort, resource, id), Guard::AbortSent)?;

        Ok(finish_if_prepared(s, resource, id, Phase::Aborted))
    }

    /// `pg_prepared_xacts`: the resource lists its prepared transactions.
    pub(super) fn list(&self, s: &State, resource: usize) -> State {
        let mut after = s.clone();
        mutate!(self, NeverLists => return after);
        after.messages.extend(s.prepared(resource).map(|id| Message(Kind::Listed, resource, id)));
        after
    }

    /// Requires that the resource was asked to prepare, and has not voted yet.
    fn require_can_vote(&self, s: &State, resource: usize, id: Id) -> Result<(), Guard> {
        self.require(s.has(Kind::Prepare, resource, id), Guard::PrepareSent)?;
        self.require(s.phase(resource, id) == Phase::Working, Guard::VotesOnce)
    }
}

fn finish_if_prepared(s: &State, resource: usize, id: Id, outcome: Phase) -> State {
    let mut after = s.clone();
    if s.phase(resource, id) == Phase::Prepared {
        after.phases.insert((resource, id), outcome);
    }
    after
}
