//! Reads that need no entry in the log (`ReadIndex`; thesis, section 6.4).
//!
//! A leader must not answer a read before it knows that it still leads, since another one may have committed more. So
//! it numbers its reads in rounds. Each message to a follower has the number of the current round, and the answer repeats
//! it. When a quorum has answered, the leader still led after the round began.

use super::node::Effects;
use super::replication::SendIf;
use super::{Bug, Message, Raft, Reply, Role};
use proofmark_core::{NodeId, Part, Time};
use std::collections::{BTreeMap, BTreeSet};

/// The reads that a leader confirms.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Reads {
    /// The number of the latest round.
    round: u64,
    /// The reads that it confirms. Without any, no round is under way.
    asked: BTreeSet<Read>,
    /// The servers that have answered in this round.
    confirmed: BTreeSet<NodeId>,
    /// The reads of the next round.
    waiting: BTreeSet<Read>,
}

/// The server that has taken a read, and the number that its application has given it.
type Read = (NodeId, u64);

impl Reads {
    /// Returns the number of the round that is under way, 0 if there is none.
    pub fn round(&self) -> u64 {
        if self.asked.is_empty() { 0 } else { self.round }
    }

    /// Returns the number of the latest round, 0 if there was none since the server has started.
    pub fn latest(&self) -> u64 {
        self.round
    }

    /// Returns the servers that have answered in the round that is under way.
    pub fn confirmed(&self) -> &BTreeSet<NodeId> {
        &self.confirmed
    }

    pub(super) fn is_empty(&self) -> bool {
        self.asked.is_empty() && self.waiting.is_empty()
    }

    pub(super) fn renamed(&self, names: &[NodeId]) -> Self {
        let renamed = |reads: &BTreeSet<Read>| reads.iter().map(|(id, read)| (names[id.index()], *read)).collect();
        let confirmed = self.confirmed.iter().map(|id| names[id.index()]).collect();
        Self { round: self.round, confirmed, asked: renamed(&self.asked), waiting: renamed(&self.waiting) }
    }

    /// Ends the round, and returns its reads.
    fn end(&mut self) -> BTreeSet<Read> {
        self.confirmed.clear();
        std::mem::take(&mut self.asked)
    }
}

impl<C: Part> Raft<C> {
    pub(super) fn read(&mut self, reads: Vec<u64>, now: Time) -> Effects<C> {
        if matches!(self.role, Role::Leader(_)) {
            self.read_at_leader(self.config.id, reads, now)
        } else {
            self.read_at_follower(reads)
        }
    }

    /// Takes reads of a server, which may be this one.
    pub(super) fn read_at_leader(&mut self, from: NodeId, reads: Vec<u64>, now: Time) -> Effects<C> {
        if !matches!(self.role, Role::Leader(_)) {
            return Effects::none();
        }
        if self.has_lease(now) {
            return self.answer(from, reads, Effects::none());
        }
        self.reads.waiting.extend(reads.into_iter().map(|read| (from, read)));
        self.begin_waiting(Effects::none())
    }

    /// Begins what may have waited for a commit: a round of reads, unless one is under way, and the next step of a change
    /// of members. Then it tells the followers.
    pub(super) fn begin_waiting(&mut self, effects: Effects<C>) -> Effects<C> {
        let before = self.reads.round();
        let numbered = self.number_round(effects);
        let effects = self.continue_change(numbered);
        if self.reads.round() == before {
            return effects;
        }
        // A follower that is sent nothing for now gets the number with the next heartbeat.
        self.replicate(SendIf::NotPaused, effects)
    }

    /// Begins a round without a message of its own.
    pub(super) fn number_round(&mut self, effects: Effects<C>) -> Effects<C> {
        let is_in_own_term = self.is_in_own_term() || self.config.planted.is(Bug::ReadsInEarlierTerm);
        let is_idle = self.reads.asked.is_empty() && !self.reads.waiting.is_empty();
        if !matches!(self.role, Role::Leader(_)) || !is_idle || !is_in_own_term {
            return effects;
        }
        self.reads.round += u64::from(!self.config.planted.is(Bug::RoundsAlike) || self.reads.round == 0);
        self.reads.asked = std::mem::take(&mut self.reads.waiting);
        self.confirm_round(self.config.id, self.reads.round, effects)
    }

    /// A server has answered in a round.
    pub(super) fn confirm_round(&mut self, from: NodeId, round: u64, effects: Effects<C>) -> Effects<C> {
        if round == 0 || round != self.reads.round() {
            return effects;
        }
        self.reads.confirmed.insert(from);
        let is_confirmed = self.is_quorum(|server| self.reads.confirmed.contains(&server));
        if !is_confirmed && !self.config.planted.is(Bug::ReadsUnconfirmed) {
            return effects;
        }
        let mut of_servers: BTreeMap<_, Vec<_>> = BTreeMap::new();
        self.reads.end().into_iter().for_each(|(server, read)| of_servers.entry(server).or_default().push(read));
        of_servers.into_iter().fold(effects, |all, (server, reads)| self.answer(server, reads, all))
    }

    /// Tells a server that its reads are confirmed.
    fn answer(&self, server: NodeId, reads: Vec<u64>, effects: Effects<C>) -> Effects<C> {
        if server == self.config.id {
            effects.reply(Reply::Readable(reads))
        } else {
            effects.send_early(server, Message::ReadIndexResponse { reads, index: self.commit })
        }
    }

    /// Whether the leader has committed an entry of its own term. Until then, it may not know all that is committed.
    pub(super) fn is_in_own_term(&self) -> bool {
        self.log.term(self.commit) == self.term
    }

    /// A server that no longer leads, or follows another leader, answers no reads.
    pub(super) fn refuse_reads(&mut self, effects: Effects<C>) -> Effects<C> {
        let taken = self.reads.end().into_iter().chain(std::mem::take(&mut self.reads.waiting));
        let own = taken.filter(|(server, _)| *server == self.config.id).map(|(_, read)| read);
        let reads: Vec<_> = own.chain(self.follower_reads.end()).collect();
        if reads.is_empty() { effects } else { effects.reply(Reply::ReadRefused { reads, leader: None }) }
    }
}
