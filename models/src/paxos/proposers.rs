//! Actions of the proposers. Sections are those of *Paxos Made Simple*.

use super::{Bug, Guard, NO_OP, Paxos, Phase, Proposer, Record, State, Vote};
use proofmark_model_parts::{Few, mutate};

/// Phase 1, which a proposer runs once for all slots (section 3).
impl Paxos {
    /// Phase 1a: a proposer selects a ballot and sends a prepare request (section 2.2). The ballot is higher than any
    /// that it has used, which it remembers in stable storage (section 2.5).
    pub(super) fn prepare(&self, s: &State, b: u8) -> Result<State, Guard> {
        let p = self.owner(b);
        self.require_up(s, p)?;
        self.require_disk(s, p)?;

        // A proposer stores a ballot in the step in which it sends the request. So its own requests in `prepares`,
        // which survive a crash, stand for its stable storage.
        let has_used = |c: u8| self.owner(c) == p && s.prepares.contains(c.into());
        let mut is_new = !self.all_ballots().any(|c| c >= b && has_used(c));
        mutate!(self, BallotNotPersisted => is_new = s.proposers[p].phase == Phase::Idle || s.proposers[p].ballot < b);
        self.require(is_new, Guard::BallotUnused)?;

        let mut next = State { prepares: s.prepares.with(b.into()), ..*s };
        next.proposers[p] = Proposer { phase: Phase::Preparing, ballot: b, ..Proposer::default() };

        // Extension (reads): a read that the proposer began in its previous ballot is abandoned.
        next.read = s.read_elsewhere(p);
        Ok(next)
    }

    /// A proposer with the promises of a quorum becomes the leader, which may begin phase 2 (sections 2.2 and 3).
    ///
    /// The size of `quorum` is not tested here: `ballots_and_slots` lists this action only for the sets of
    /// `prepare_quorum` acceptors.
    pub(super) fn become_leader(&self, s: &State, b: u8, quorum: Few) -> Result<State, Guard> {
        let p = self.owner(b);
        self.require_up(s, p)?;
        self.require(s.proposers[p].phase == Phase::Preparing && s.proposers[p].ballot == b, Guard::Preparing)?;
        self.require(quorum.iter().all(|a| self.promise_of(s, b, a).is_some()), Guard::QuorumPromised)?;

        let mut next = *s;
        next.proposers[p] = Proposer { phase: Phase::Leading, ballot: b, quorum, proposed: Few::default() };
        mutate!(self, WaitsForOldLeader if !self.has_old_leaders(&next, b) => return Err(Guard::QuorumPromised));
        Ok(next)
    }
}

/// Phase 2a, which has three cases for a log (section 3).
impl Paxos {
    /// If the promises report votes for the slot, the leader proposes the value of the highest ballot (section 2.2). No
    /// other value can have been chosen.
    pub(super) fn adopt(&self, s: &State, b: u8, slot: usize, v: u8) -> Result<State, Guard> {
        self.require_open(s, b, slot)?;

        let is_for_value = |vote: Vote| vote.get().is_some_and(|(_, value)| value == v);
        let mut is_highest = is_for_value(self.highest(s, b, slot));
        mutate!(self, AdoptsAnyReport => is_highest = self.reports(s, b, slot).any(is_for_value));
        self.require(is_highest, Guard::HighestAccepted)?;

        Ok(self.send_proposal(s, b, slot, v))
    }

    /// If they report votes only for a later slot, the leader fills the gap with a no-op (section 3). Otherwise the
    /// later values could never be applied.
    pub(super) fn fill_gap(&self, s: &State, b: u8, slot: usize) -> Result<State, Guard> {
        self.require_open(s, b, slot)?;

        let is_reported = |slot| self.highest(s, b, slot) != Vote::default();
        self.require(!is_reported(slot) && (slot + 1..self.slots).any(is_reported), Guard::Gap)?;

        Ok(self.send_proposal(s, b, slot, NO_OP))
    }

    /// After the reported slots, the leader is free to propose a client's command for the next slot. It does not wait
    /// until earlier slots are chosen (section 3): the paper's window α is as large as the log.
    pub(super) fn propose(&self, s: &State, b: u8, slot: usize, c: u8) -> Result<State, Guard> {
        let p = self.owner(b);
        self.require_open(s, b, slot)?;
        self.require(slot >= self.end_of_reports(s, b), Guard::BeyondReports)?;

        let proposed = s.proposers[p].proposed;
        self.require((self.first_slot(s, b)..slot).all(|earlier| proposed.contains(earlier)), Guard::InOrder)?;
        self.require(!proposed.iter().any(|other| self.is_proposed(s, b, other, c)), Guard::NotInLog)?;
        self.require(s.arrived[p].contains(c.into()), Guard::CommandArrived)?;

        Ok(self.send_proposal(s, b, slot, c))
    }

    /// Requires that the ballot has a leader, which has proposed nothing for the slot yet.
    fn require_open(&self, s: &State, b: u8, slot: usize) -> Result<(), Guard> {
        let p = self.owner(b);
        self.require_up(s, p)?;
        self.require(self.leads(s, b), Guard::Leading)?;
        self.require(!s.proposers[p].proposed.contains(slot), Guard::NothingProposed)?;

        // Extension (trimming): a trimmed slot is chosen, although no promise may report it.
        self.require(slot >= self.first_slot(s, b), Guard::NotKnownTrimmed)
    }

    /// Sends the accept request to all acceptors.
    fn send_proposal(&self, s: &State, b: u8, slot: usize, v: u8) -> State {
        let mut next = *s;
        let p = self.owner(b);
        next.proposers[p].proposed = s.proposers[p].proposed.with(slot);
        self.send_accept(&mut next, b, slot, v);
        next
    }

    pub(super) fn leads(&self, s: &State, b: u8) -> bool {
        let proposer = s.proposers[self.owner(b)];
        proposer.phase == Phase::Leading && proposer.ballot == b
    }
}

/// The promises that the proposer of ballot `b` has received.
impl Paxos {
    /// Returns the promise of acceptor `a`, if it has sent one.
    pub(super) fn promise_of(&self, s: &State, b: u8, a: usize) -> Option<Record> {
        let sent = |b: u8| Some(s.promises[usize::from(b)][a]).filter(|promise| promise.promised().is_some());
        let mut promise = sent(b);
        mutate!(self, StalePromiseCounted => promise = (0..=b).rev().find_map(sent));
        promise
    }

    /// Returns the promises of the quorum that made the proposer the leader.
    fn promises_of_quorum(&self, s: &State, b: u8) -> impl Iterator<Item = Record> {
        let quorum = s.proposers[self.owner(b)].quorum;
        quorum.iter().filter_map(move |a| self.promise_of(s, b, a))
    }

    /// Returns the votes that the quorum reports for the slot.
    fn reports(&self, s: &State, b: u8, slot: usize) -> impl Iterator<Item = Vote> {
        self.promises_of_quorum(s, b).filter_map(move |promise| {
            let mut index = slot;
            mutate!(self, MergeOffset => index = self.shifted(s, b, promise, slot)?);
            promise.votes.get(index).copied()
        })
    }

    /// Returns the reported vote of the highest ballot, or the default if there is none.
    fn highest(&self, s: &State, b: u8, slot: usize) -> Vote {
        self.reports(s, b, slot).max().unwrap_or_default()
    }

    /// Returns the slot after the last one for which the quorum reports a vote.
    pub(super) fn end_of_reports(&self, s: &State, b: u8) -> usize {
        (0..self.slots).rev().find(|&slot| self.highest(s, b, slot) != Vote::default()).map_or(0, |slot| slot + 1)
    }

    /// Returns the first slot that no member of the quorum has trimmed. Every replica has applied the earlier ones.
    pub(super) fn first_slot(&self, s: &State, b: u8) -> usize {
        let mut first = self.promises_of_quorum(s, b).map(|promise| promise.floor.into()).max().unwrap_or_default();
        mutate!(self, MergeOffset => first = self.own_floor(s, b));
        first
    }
}

/// Code that only planted bugs call.
impl Paxos {
    /// Returns whether the quorum includes the proposer of each vote that the leader must adopt.
    fn has_old_leaders(&self, s: &State, b: u8) -> bool {
        let quorum = s.proposers[self.owner(b)].quorum;
        let mut votes = (0..self.slots).filter_map(|slot| self.highest(s, b, slot).get());
        votes.all(|(old, _)| quorum.contains(self.owner(old)))
    }

    /// Returns the slot of a promise that is taken for `slot`, if its log is assumed to begin with the proposer's.
    fn shifted(&self, s: &State, b: u8, promise: Record, slot: usize) -> Option<usize> {
        (usize::from(promise.floor) + slot).checked_sub(self.own_floor(s, b))
    }

    /// Returns the first slot of the proposer's own log.
    fn own_floor(&self, s: &State, b: u8) -> usize {
        s.memory[self.owner(b)].floor.into()
    }
}
