//! Linearizable reads without a slot in the log.
//!
//! An accept quorum confirms that it has promised no higher ballot. It meets every prepare quorum, so no higher ballot
//! had chosen anything when the read began. The values of lower ballots are among those that the leader has recovered.

use super::leader::IfNoValues;
use super::{Bug, Outbox, Paxos, Reply, Role};
use proofmark_core::Part;

/// The reads that a leader has not answered. All that arrive during a round share the next one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Reads {
    rounds: u64,
    /// The reads of the current round. Without any, no round is under way.
    confirming: Vec<u64>,
    /// The reads of the next round.
    ///
    /// Invariant: it is empty between rounds.
    waiting: Vec<u64>,
}

impl Reads {
    /// Returns the number of rounds that have begun in this ballot.
    pub fn rounds(&self) -> u64 {
        self.rounds
    }

    /// Returns the current round, 0 if there is none.
    #[inline]
    pub fn round(&self) -> u64 {
        if self.confirming.is_empty() { 0 } else { self.rounds }
    }

    /// Returns the reads that wait for the next round.
    pub fn waiting(&self) -> &[u64] {
        &self.waiting
    }

    /// Returns all reads.
    pub fn pending(&self) -> impl Iterator<Item = u64> {
        self.confirming.iter().chain(&self.waiting).copied()
    }
}

impl<C: Part> Paxos<C> {
    pub(super) fn handle_reads(&mut self, new: Vec<u64>, out: &mut Outbox<C>) {
        let Role::Leader(leader) = &mut self.role else {
            return out.reply(Reply::ReadRefused { reads: new, leader: self.leader });
        };
        let reads = &mut leader.reads;
        if (reads.confirming.len() + reads.waiting.len()) as u64 >= self.config.limits.reads {
            return out.reply(Reply::ReadsBusy(new));
        }
        mutate!(self.config, ReadJoinsRound if reads.round() > 0 => return reads.confirming.extend(new));
        reads.waiting.extend(new);
        self.continue_reads(out);
    }

    /// Answers the current round if it is confirmed, and then begins the next one.
    pub(super) fn continue_reads(&mut self, out: &mut Outbox<C>) {
        while let Role::Leader(leader) = &mut self.role {
            if leader.reads.round() > 0 {
                let mut round = leader.reads.round();
                mutate!(self.config, StaleRoundCounted => round = 1);
                let mut has_recovered = self.log.chosen() >= leader.recovered();
                mutate!(self.config, ReadsPastInProgress => has_recovered = true);
                if !has_recovered || !leader.is_quorum(|peer| peer.round >= round) {
                    return;
                }
                out.reply(Reply::Readable(std::mem::take(&mut leader.reads.confirming)));
            }
            if leader.reads.waiting.is_empty() {
                return;
            }
            leader.reads.confirming = std::mem::take(&mut leader.reads.waiting);
            leader.reads.rounds += 1;
            leader.progress[0].round = leader.reads.rounds;
            self.broadcast_accept(IfNoValues::SendEmpty, out);
        }
    }
}
