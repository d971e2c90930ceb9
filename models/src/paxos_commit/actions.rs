//! The actions of the specification `PaxosCommit`, in its order. An instance of Paxos has the number of its resource
//! manager, `rm`.
//!
//! Without the constant `crashes`, every node is up. Without `bundled`, the lines marked as an extension do nothing.

use super::encoding::AcceptorState;
use super::{Bug, Guard, Message, Node, PaxosCommit, Phase, State, Vote};
use proofmark_model_parts::{Few, mutate};

/// Actions of the resource managers.
impl PaxosCommit {
    /// `RMPrepare`: a working resource manager prepares, by sending a phase 2a message for ballot 0 with `Prepared`.
    pub(super) fn rm_prepare(&self, s: &State, rm: usize) -> Result<State, Guard> {
        self.require(s.rm_state.get(rm) == Phase::Working, Guard::WorkingToPrepare)?;
        self.require_up(s, Node::Manager(rm))?;

        let next = State { rm_state: s.rm_state.with(rm, Phase::Prepared), ..*s };
        Ok(self.send(&next, Message::Accept(rm, 0, Vote::Prepared)))
    }

    /// `RMChooseToAbort`: a working resource manager aborts spontaneously, and sends a phase 2a message for ballot 0
    /// with `Aborted`.
    pub(super) fn rm_choose_to_abort(&self, s: &State, rm: usize) -> Result<State, Guard> {
        let mut is_working = s.rm_state.get(rm) == Phase::Working;
        mutate!(self, HeuristicDecision if s.rm_state.get(rm) == Phase::Prepared => is_working = true);
        self.require(is_working, Guard::WorkingToAbort)?;
        self.require_up(s, Node::Manager(rm))?;

        let next = State { rm_state: s.rm_state.with(rm, Phase::Aborted), ..*s };
        mutate!(self, HeuristicDecision if s.rm_state.get(rm) == Phase::Prepared => return Ok(next));
        Ok(self.send(&next, Message::Accept(rm, 0, Vote::Aborted)))
    }

    /// `RMRcvCommitMsg`: a resource manager is told to commit. The message implies that it is prepared or has
    /// committed.
    pub(super) fn rm_rcv_commit_msg(&self, s: &State, rm: usize) -> Result<State, Guard> {
        self.require(self.is_sent(s, Message::Commit), Guard::CommitSent)?;
        self.require_up(s, Node::Manager(rm))?;

        Ok(State { rm_state: s.rm_state.with(rm, Phase::Committed), ..*s })
    }

    /// `RMRcvAbortMsg`: a resource manager is told to abort. The message implies that it has not committed.
    pub(super) fn rm_rcv_abort_msg(&self, s: &State, rm: usize) -> Result<State, Guard> {
        self.require(self.is_sent(s, Message::Abort), Guard::AbortSent)?;
        self.require_up(s, Node::Manager(rm))?;

        Ok(State { rm_state: s.rm_state.with(rm, Phase::Aborted), ..*s })
    }
}

/// Actions of the leaders. Each ballot has its own leader, and several leaders may act at once.
impl PaxosCommit {
    /// `Phase1a`: a leader times out, and starts a new ballot in an instance. It may do so at any time, and repeatedly.
    ///
    /// `actions` lists this action only for ballots above 0, since ballot 0 belongs to the resource manager.
    #[inline]
    pub(super) fn phase_1a(&self, s: &State, b: u8, rm: usize) -> Result<State, Guard> {
        self.require_up(s, Node::Leader(b))?;

        Ok(self.send(s, Message::Prepare(rm, b)))
    }

    /// `Phase2a`: a leader that has not proposed in its ballot has phase 1b messages from a majority. It proposes the
    /// value that they report with the highest ballot, since that may have been chosen. If they report none, it
    /// proposes `Aborted`, since only the resource manager itself may vote `Prepared`.
    ///
    /// `actions` lists this action only for ballots above 0, and only for the sets of `majorities`, which have more
    /// than half of the acceptors.
    #[inline]
    pub(super) fn phase_2a(&self, s: &State, b: u8, rm: usize, majority: Few) -> Result<State, Guard> {
        let has_proposed = Vote::ALL.iter().any(|&vote| self.is_sent(s, Message::Accept(rm, b, vote)));
        self.require(!has_proposed, Guard::NothingProposed)?;
        self.require(majority.iter().all(|a| self.promise(s, rm, a, b).is_some()), Guard::MajorityPromised)?;
        self.require_up(s, Node::Leader(b))?;

        // A report is a pair of a ballot and a value, so the greatest report has the highest ballot. The value breaks
        // no tie, since a ballot has only one.
        let reports = || majority.iter().filter_map(|a| self.promise(s, rm, a, b).flatten());
        let mut highest = reports().max();
        mutate!(self, AdoptsLowestReport => highest = reports().min());
        mutate!(self, PresumesAbort => highest = None);

        let vote = highest.map_or(Vote::Aborted, |(_ballot, vote)| vote);
        Ok(self.send(s, Message::Accept(rm, b, vote)))
    }

    /// `Decide`, first case: a leader announces the commit if every instance has chosen `Prepared`.
    ///
    /// `actions` lists both cases for the ballots of `announcers`.
    pub(super) fn decide_commit(&self, s: &State, b: u8) -> Result<State, Guard> {
        let mut can_commit = (0..self.managers).all(|rm| self.decided(s, rm, Vote::Prepared));
        mutate!(self, OnlyFirstLeaderCommits if b > 0 => can_commit = false);
        self.require(can_commit, Guard::EveryInstancePrepared)?;
        self.require_up(s, Node::Leader(b))?;

        Ok(self.send(s, Message::Commit))
    }

    /// `Decide`, second case: a leader announces the abort if some instance has chosen `Aborted`.
    pub(super) fn decide_abort(&self, s: &State, b: u8) -> Result<State, Guard> {
        let mut can_abort = (0..self.managers).any(|rm| self.decided(s, rm, Vote::Aborted));
        mutate!(self, AbortsOnSilence => can_abort = self.lacks_a_yes(s));
        self.require(can_abort, Guard::SomeInstanceAborted)?;
        self.require_up(s, Node::Leader(b))?;

        Ok(self.send(s, Message::Abort))
    }

    /// `Decided(rm, v)`: a majority of the acceptors has sent phase 2b messages with the value in one ballot.
    fn decided(&self, s: &State, rm: usize, vote: Vote) -> bool {
        let mut needed = self.majority();
        mutate!(self, MinorityDecides => needed = (self.acceptors - self.majority()).max(1));
        mutate!(self, WaitsForAllAcceptors => needed = self.acceptors);

        (0..self.ballots).any(|b| self.accepted(s, rm, b, vote).len() >= needed)
    }
}

/// Actions of the acceptors.
impl PaxosCommit {
    /// `Phase1b`: an acceptor receives a phase 1a message with a ballot above its `mbal`. It promises that ballot, and
    /// reports the ballot and the value that it accepted last.
    #[inline]
    pub(super) fn phase_1b(&self, s: &State, a: usize, b: u8, rm: usize) -> Result<State, Guard> {
        self.require(self.is_sent(s, Message::Prepare(rm, b)), Guard::PrepareSent)?;

        let acceptor = self.a_state(s, rm, a);
        let mut is_higher = acceptor.mbal < b;
        mutate!(self, LaterLeaderIgnored if acceptor.bal.is_some() => is_higher = false);
        self.require(is_higher, Guard::AbovePromise)?;
        self.require_up(s, Node::Acceptor(a))?;

        let mut report = acceptor.bal.zip(acceptor.val);
        mutate!(self, ReportsNothing => report = None);

        let next = self.with_a_state(s, rm, a, AcceptorState { mbal: b, ..acceptor });
        Ok(self.send(&next, Message::Promise(rm, a, b, report)))
    }

    /// `Phase2b`: an acceptor receives a phase 2a message, and accepts its value unless it has promised a higher
    /// ballot. It need not have promised this one.
    pub(super) fn phase_2b(&self, s: &State, a: usize, b: u8, rm: usize, vote: Vote) -> Result<State, Guard> {
        self.require(self.is_sent(s, Message::Accept(rm, b, vote)), Guard::AcceptSent)?;
        self.require(self.a_state(s, rm, a).mbal <= b, Guard::NotBelowPromise)?;
        self.require_up(s, Node::Acceptor(a))?;

        let mut next = self.with_a_state(s, rm, a, AcceptorState { mbal: b, bal: Some(b), val: Some(vote) });

        // Extension (bundling): an acceptor has one `mbal` for all instances.
        if self.bundled {
            self.promise_in_all_instances(&mut next, a, b);
        }
        Ok(self.send(&next, Message::Accepted(rm, a, b, vote)))
    }
}

/// Code that only planted bugs call.
impl PaxosCommit {
    /// Returns whether some instance has not chosen `Prepared` yet. A coordinator of two-phase commit could abort then.
    fn lacks_a_yes(&self, s: &State) -> bool {
        (0..self.managers).any(|rm| !self.decided(s, rm, Vote::Prepared))
    }
}
