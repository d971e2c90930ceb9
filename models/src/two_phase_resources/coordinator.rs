//! The coordinator's actions in two-phase commit with presumed abort (Mohan, Lindsay and Obermarck, sections 2 and 3).

use super::{Bug, Guard, Id, Kind, Message, State, TwoPhaseResources, Votes};
use proofmark_model_parts::mutate;
use proofmark_vocabulary::BitSet;

impl TwoPhaseResources {
    /// The coordinator begins a transaction, and sends `Prepare` to its resources. Its incarnation must be durable
    /// first, or it would use the same ID again after a crash.
    pub(super) fn begin(&self, s: &State, asked: BitSet) -> Result<State, Guard> {
        let Id(incarnation, number) = s.next;
        self.require(s.durable.incarnation == incarnation, Guard::StartDurable)?;

        let mut after = State { next: Id(incarnation, number + 1), begun: s.begun + 1, ..s.clone() };
        after.undecided.insert(s.next, Votes { asked, missing: asked });
        after.send(Kind::Prepare, asked, s.next);
        Ok(after)
    }

    /// The coordinator receives a yes vote.
    ///
    /// `actions` lists this action only for a vote that an undecided transaction still lacks.
    pub(super) fn count_yes(&self, s: &State, resource: usize, id: Id) -> Result<State, Guard> {
        let mut has_voted_yes = s.has(Kind::Yes, resource, id);
        mutate!(self, NoCountsAsYes if s.has(Kind::No, resource, id) => has_voted_yes = true);
        self.require(has_voted_yes, Guard::YesSent)?;

        let mut after = s.clone();
        if let Some(votes) = after.undecided.get_mut(&id) {
            votes.missing.remove(resource);
        }
        Ok(after)
    }

    /// Every resource has voted yes, so the coordinator writes a commit record that names the resources. `sync` sends
    /// `Commit` once that record is durable.
    ///
    /// `actions` lists this action only for an undecided transaction.
    pub(super) fn commit(&self, s: &State, id: Id) -> Result<State, Guard> {
        let votes = s.undecided.get(&id).copied().unwrap_or_default();
        self.require(votes.missing.is_empty(), Guard::EveryVoteCounted)?;

        let mut after = s.clone();
        after.undecided.remove(&id);
        after.committed.insert(id, votes.asked);

        // The same write has the end records of the commits that were forgotten since the last one.
        after.written.commits.retain(|earlier, _| s.committed.contains_key(earlier));
        after.written.commits.insert(id, votes.asked);
        after.written.history.commits.insert(id);
        Ok(after)
    }

    /// The coordinator aborts an undecided transaction, which stands for a no vote, a failure or a timeout. It sends
    /// `Abort`, logs nothing, and forgets the transaction.
    ///
    /// `actions` lists this action only for an undecided transaction, so a commit is never aborted.
    pub(super) fn abort(s: &State, id: Id) -> State {
        let mut after = s.clone();
        let votes = after.undecided.remove(&id).unwrap_or_default();
        after.send(Kind::Abort, votes.asked, id);
        after
    }

    /// The coordinator sends a durable commit again, to the resources that have not acknowledged it.
    ///
    /// `actions` lists this action only for a commit that the coordinator still remembers.
    pub(super) fn resend(&self, s: &State, id: Id) -> Result<State, Guard> {
        self.require(s.durable.commits.contains_key(&id), Guard::CommitDurable)?;

        let mut after = s.clone();
        after.send(Kind::Commit, s.committed.get(&id).copied().unwrap_or_default(), id);
        Ok(after)
    }

    /// The coordinator receives an acknowledgement. Once it has all of them, only its history keeps the commit.
    ///
    /// `actions` lists this action only for an acknowledgement that the coordinator still awaits.
    pub(super) fn acknowledge(&self, s: &State, resource: usize, id: Id) -> Result<State, Guard> {
        self.require(s.has(Kind::Committed, resource, id), Guard::CommittedSent)?;

        let mut after = s.clone();
        if let Some(awaited) = after.committed.get_mut(&id) {
            awaited.remove(resource);
        }
        after.committed.retain(|_, awaited| !awaited.is_empty());
        Ok(after)
    }

    /// The coordinator presumes the abort of a listed transaction that its history proves not to have committed. The
    /// listing takes the place of the paper's inquiry.
    ///
    /// `actions` lists this action only if the resource has sent `Listed` for the transaction.
    pub(super) fn resolve(&self, s: &State, resource: usize, id: Id) -> Result<State, Guard> {
        self.require(!s.undecided.contains_key(&id), Guard::ListedIsDecided)?;
        let mut is_committed = s.written.history.commits.contains(&id);
        let mut is_complete = id >= s.written.history.complete_from;
        mutate!(self, PresumesAbort => (is_committed, is_complete) = (s.committed.contains_key(&id), true));
        self.require(!is_committed, Guard::ListedIsNotCommitted)?;
        self.require(is_complete, Guard::HistoryIsComplete)?;

        let mut after = s.clone();
        after.messages.insert(Message(Kind::Abort, resource, id));
        Ok(after)
    }

    /// The coordinator commits a listed transaction again, although the resource has acknowledged it. That shows that
    /// the record is durable. If the listing is merely old, the commit has no effect.
    ///
    /// `actions` lists this action only if the resource has sent `Listed` for the transaction.
    pub(super) fn recommit(&self, s: &State, resource: usize, id: Id) -> Result<State, Guard> {
        let is_awaited = s.committed.get(&id).is_some_and(|awaited| awaited.contains(resource));
        self.require(s.written.history.commits.contains(&id), Guard::ListedIsCommitted)?;
        self.require(!is_awaited, Guard::ListedIsAcknowledged)?;

        let mut after = s.clone();
        after.messages.insert(Message(Kind::Commit, resource, id));
        Ok(after)
    }
}
