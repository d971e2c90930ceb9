//! The two phases of *Paxos Made Simple*, section 2.2, as the four actions of `Paxos.tla`.
//!
//! As there, `a` is an acceptor, `b` and `c` are ballots, and `v` and `w` are values. A ballot is the paper's proposal
//! number.

use super::{Bug, Guard, Message, SingleDecreePaxos, State};
use proofmark_model_parts::mutate;
use proofmark_vocabulary::BitSet;

impl SingleDecreePaxos {
    /// Phase 1a: a proposer selects a ballot, and sends a prepare request. Repeating that changes nothing.
    pub(super) fn phase_1a(&self, s: &State, b: u8) -> State {
        State { msgs: self.sent(s, Message::Prepare(b)), ..*s }
    }

    /// Phase 1b: an acceptor receives a prepare request whose ballot is higher than any that it has promised. It
    /// promises to accept no lower ballot, and reports the highest proposal that it has accepted, if any.
    pub(super) fn phase_1b(&self, s: &State, a: usize, b: u8) -> Result<State, Guard> {
        self.require(self.is_sent(s, Message::Prepare(b)), Guard::PrepareSent)?;

        let mut is_higher = Some(b) > s.max_bal.get(a);
        mutate!(self, PromisesOnce => is_higher = s.max_bal.get(a).is_none());
        self.require(is_higher, Guard::AbovePromise)?;

        let mut report = s.max_vbal.get(a).zip(s.max_val.get(a));
        mutate!(self, ReportsNothing => report = None);

        Ok(State { max_bal: s.max_bal.with(a, Some(b)), msgs: self.sent(s, Message::Promise(a, b, report)), ..*s })
    }

    /// Phase 2a: a proposer has promises from a quorum, and sends one accept request. Its value is that of the highest
    /// proposal that they report, or any value if they report none.
    pub(super) fn phase_2a(&self, s: &State, b: u8, v: u8) -> Result<State, Guard> {
        self.require(self.all_values().all(|w| !self.is_sent(s, Message::Accept(b, w))), Guard::NothingProposed)?;

        let promised = self.promised(s, b);
        let mut quorum = self.quorum;
        mutate!(self, SmallPrepareQuorum => quorum = self.acceptors - self.quorum);
        self.require(promised.len() >= quorum, Guard::QuorumPromised)?;

        // The minimum matters only to the mutant that drops the guard above: it must still pass this one.
        self.require(self.shows_safe(s, b, v, quorum.min(promised.len())), Guard::HighestAccepted)?;

        Ok(State { msgs: self.sent(s, Message::Accept(b, v)), ..*s })
    }

    /// Phase 2b: an acceptor receives an accept request, and accepts the proposal unless it has promised a higher
    /// ballot. It need not have promised this one.
    pub(super) fn phase_2b(&self, s: &State, a: usize, b: u8, v: u8) -> Result<State, Guard> {
        self.require(self.is_sent(s, Message::Accept(b, v)), Guard::AcceptSent)?;

        let mut may_accept = Some(b) >= s.max_bal.get(a);
        mutate!(self, AcceptNeedsEqualBallot => may_accept = Some(b) == s.max_bal.get(a));
        mutate!(self, AcceptNeedsHigherBallot => may_accept = Some(b) > s.max_bal.get(a));
        self.require(may_accept, Guard::NotBelowPromise)?;

        Ok(State {
            max_bal: s.max_bal.with(a, Some(b)),
            max_vbal: s.max_vbal.with(a, Some(b)),
            max_val: s.max_val.with(a, Some(v)),
            msgs: self.sent(s, Message::Accepted(a, b, v)),
        })
    }

    /// An acceptor restarts. That changes nothing, since its variables are in stable storage (section 2.5).
    pub(super) fn restart(&self, s: &State, a: usize) -> State {
        let mut next = *s;
        mutate!(self, LogLost => erase_acceptor(&mut next, a));
        mutate!(self, BalOverwritten => next.max_bal = s.max_bal.with(a, s.max_vbal.get(a)));
        next
    }
}

/// The promises that the proposer of a ballot has received.
impl SingleDecreePaxos {
    /// Returns whether acceptor `a` has promised ballot `b` with this report.
    fn has_promised(&self, s: &State, a: usize, b: u8, report: Option<(u8, u8)>) -> bool {
        let is_sent = |b| self.is_sent(s, Message::Promise(a, b, report));
        let mut has_promised = is_sent(b);
        mutate!(self, StalePromiseCounted => has_promised = (0..=b).any(is_sent));
        has_promised
    }

    /// Returns the acceptors that have promised ballot `b`.
    pub(super) fn promised(&self, s: &State, b: u8) -> BitSet {
        (0..self.acceptors).filter(|&a| self.all_reports().any(|report| self.has_promised(s, a, b, report))).collect()
    }

    /// Returns whether the promises of some quorum show that `v` is safe at ballot `b`. Either no member reports a
    /// proposal, or one reports `v` in a ballot `c` and none reports a higher ballot.
    ///
    /// Every set of `quorum` acceptors is a quorum, so it is enough to count the possible members.
    fn shows_safe(&self, s: &State, b: u8, v: u8, quorum: usize) -> bool {
        let promised = self.promised(s, b);
        let reports = |a, c, w| self.has_promised(s, a, b, Some((c, w)));
        let reporting_only_below = |limit| -> BitSet {
            let is_below = |&a: &usize| self.all_votes().all(|(c, w)| c < limit || !reports(a, c, w));
            promised.iter().filter(is_below).collect()
        };

        let is_highest_report = |c| {
            let mut members = reporting_only_below(c + 1);
            mutate!(self, AdoptsAnyReport => members = promised);
            members.len() >= quorum && members.iter().any(|a| reports(a, c, v))
        };
        reporting_only_below(0).len() >= quorum || self.all_ballots().any(is_highest_report)
    }
}

// Code that only planted bugs call.

fn erase_acceptor(s: &mut State, a: usize) {
    s.max_bal = s.max_bal.with(a, None);
    s.max_vbal = s.max_vbal.with(a, None);
    s.max_val = s.max_val.with(a, None);
}
