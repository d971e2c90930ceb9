//! Reads that need no entry in the log (`ReadIndex`; thesis, section 6.4).
//!
//! A leader must not answer a read before it knows that it still leads, since another one may have committed more. So
//! it numbers its reads in rounds. Each message to a follower has the number of the current round, and the answer
//! repeats it. When a quorum has answered, the leader still led after the round began.

use super::replication::SendIf;
use super::{Bug, Message, Outbox, Raft, Reply, Role, Timer};
use proofmark_core::{NodeId, Part};
use std::collections::{BTreeMap, BTreeSet};

/// The reads that a leader confirms.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Reads {
    /// The number of the latest round.
    round: u64,
    /// The commit index at the start of the current round.
    ///
    /// Invariant: it is at most the commit index, and 0 between rounds.
    index: u64,
    /// The reads of the current round. Without any, no round is under way.
    asked: ByServer,
    /// The servers that have answered in the current round.
    ///
    /// Invariant: it is empty between rounds.
    confirmed: BTreeSet<NodeId>,
    /// The reads of the next round.
    waiting: ByServer,
}

/// Reads by the server that has taken them.
type ByServer = BTreeMap<NodeId, Vec<u64>>;

impl Reads {
    /// Returns the number of the round that is under way, 0 if there is none.
    #[inline]
    pub fn round(&self) -> u64 {
        if self.asked.is_empty() { 0 } else { self.round }
    }

    /// Returns the number of the latest round, 0 if there was none since the server has started.
    pub fn latest(&self) -> u64 {
        self.round
    }

    /// Returns the commit index at the start of the round that is under way, 0 if there is none.
    pub fn index(&self) -> u64 {
        self.index
    }

    /// Returns the reads of the round that is under way, by the server that has taken them.
    pub fn asked(&self) -> &BTreeMap<NodeId, Vec<u64>> {
        &self.asked
    }

    /// Returns the reads of the next round, by the server that has taken them.
    pub fn waiting(&self) -> &BTreeMap<NodeId, Vec<u64>> {
        &self.waiting
    }

    /// Returns the servers that have answered in the round that is under way.
    pub fn confirmed(&self) -> &BTreeSet<NodeId> {
        &self.confirmed
    }

    pub(super) fn renamed(&self, names: &[NodeId]) -> Self {
        let renamed = |all: &ByServer| all.iter().map(|(id, reads)| (names[id.index()], reads.clone())).collect();
        let confirmed = self.confirmed.iter().map(|id| names[id.index()]).collect();
        Self { confirmed, asked: renamed(&self.asked), waiting: renamed(&self.waiting), ..*self }
    }
}

impl<C: Part> Raft<C> {
    /// Returns the reads of its application that have no answer yet.
    pub fn pending_reads(&self) -> impl Iterator<Item = u64> {
        self.own_reads().flatten().copied()
    }

    fn own_reads(&self) -> impl Iterator<Item = &Vec<u64>> {
        let as_leader = [&self.reads.asked, &self.reads.waiting].map(|reads| reads.get(&self.config.id));
        as_leader.into_iter().flatten().chain([&self.follower_reads.asked, &self.follower_reads.waiting])
    }

    pub(super) fn handle_reads(&mut self, reads: Vec<u64>, out: &mut Outbox<C>) {
        if reads.is_empty() {
            return;
        }
        if self.own_reads().map(Vec::len).sum::<usize>() as u64 >= self.config.limits.reads {
            out.reply(Reply::ReadsBusy(reads));
        } else if !matches!(self.role, Role::Leader(_)) {
            self.read_at_follower(reads, out);
        } else if self.has_lease(out.now) {
            out.reply(Reply::Readable(reads));
        } else {
            self.reads.waiting.entry(self.config.id).or_default().extend(reads);
            self.resume_pending(out);
        }
    }

    /// A follower has one request at a time and repeats it, so only its latest one waits.
    pub(super) fn handle_read_index(&mut self, from: NodeId, term: u64, reads: Vec<u64>, out: &mut Outbox<C>) {
        if !matches!(self.role, Role::Leader(_)) || term != self.term || self.reads.asked.get(&from) == Some(&reads) {
            return;
        }
        if self.has_lease(out.now) {
            self.release_reads(from, reads, self.commit, out);
            // Otherwise the follower would wait for a heartbeat to learn the commit index.
            return self.send_append(from, SendIf::NotPaused, out);
        }
        self.reads.waiting.insert(from, reads);
        self.resume_pending(out);
    }

    /// Starts the work that may have waited for a commit: a round of reads, unless one is under way, and the next step
    /// of a membership change. A new round is broadcast to the followers.
    #[inline]
    pub(super) fn resume_pending(&mut self, out: &mut Outbox<C>) {
        if self.reads.waiting.is_empty() && !self.is_changing() {
            return;
        }
        let before = self.reads.round();
        self.begin_round(out);
        self.continue_change(out);
        if self.reads.round() != before {
            // A follower that is sent nothing for now gets the number with the next heartbeat.
            self.broadcast_append(SendIf::NotPaused, out);
        }
    }

    /// Begins a round if reads wait for one. It sends no message of its own.
    #[inline]
    pub(super) fn begin_round(&mut self, out: &mut Outbox<C>) {
        let is_due = self.reads.asked.is_empty() && !self.reads.waiting.is_empty();
        let mut may_begin = is_due && self.has_committed_in_term();
        mutate!(self.config, ReadsInEarlierTerm => may_begin = is_due);
        if may_begin {
            self.reads.round += 1;
            mutate!(self.config, RoundsAlike => self.reads.round = 1);
            self.reads.index = self.commit;
            self.reads.asked = std::mem::take(&mut self.reads.waiting);
            self.confirm_round(self.config.id, self.reads.round, out);
        }
    }

    /// Counts a server's response for a round of reads, and answers the reads when a quorum has responded.
    #[inline]
    pub(super) fn confirm_round(&mut self, from: NodeId, round: u64, out: &mut Outbox<C>) {
        if round == 0 || round != self.reads.round() {
            return;
        }
        self.reads.confirmed.insert(from);
        let mut is_confirmed = self.is_quorum(|server| self.reads.confirmed.contains(&server));
        mutate!(self.config, ReadsUnconfirmed => is_confirmed = true);
        if is_confirmed {
            self.reads.confirmed.clear();
            let index = std::mem::take(&mut self.reads.index);
            for (server, reads) in std::mem::take(&mut self.reads.asked) {
                self.release_reads(server, reads, index, out);
            }
        }
    }

    /// Tells a server that its reads are confirmed, and must show the entries up to `index`.
    fn release_reads(&self, server: NodeId, reads: Vec<u64>, mut index: u64, out: &mut Outbox<C>) {
        if server == self.config.id {
            return out.reply(Reply::Readable(reads));
        }
        mutate!(self.config, StaleReadIndex => index -= 1);
        out.send_early(server, Message::ReadIndexResponse { term: self.term, reads, index });
    }

    /// Whether the leader has committed an entry of its own term. Until then, it may not know all that is committed.
    pub(super) fn has_committed_in_term(&self) -> bool {
        self.log.term(self.commit) == self.term
    }

    /// A server that no longer leads, or follows another leader, answers no reads.
    pub(super) fn refuse_reads(&mut self, out: &mut Outbox<C>) {
        let reads: Vec<_> = self.pending_reads().collect();
        self.reads = Reads { round: self.reads.round, ..Reads::default() };
        if !std::mem::take(&mut self.follower_reads).asked.is_empty() {
            out.disarm(Timer::Read);
        }
        if !reads.is_empty() {
            out.reply(Reply::ReadRefused { reads, leader: None });
        }
    }
}
