//! Reads at followers (thesis, section 6.4).
//!
//! A follower asks the leader to confirm its reads, and answers them when it has committed as much as the leader had by
//! then. Reads that arrive meanwhile wait, and share the next request.

use super::{Bug, Message, Outbox, Raft, Reply, Timer};
use proofmark_core::Part;

/// The reads that a follower has taken.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct FollowerReads {
    /// The reads that the leader was asked to confirm.
    pub(super) asked: Vec<u64>,
    /// The commit index that they must show, once the leader has confirmed them.
    ///
    /// Invariant: it is beyond the follower's commit index, and `None` if `asked` is empty.
    index: Option<u64>,
    /// The reads of the next request.
    ///
    /// Invariant: it is empty if `asked` is.
    pub(super) waiting: Vec<u64>,
}

impl FollowerReads {
    /// Returns the reads that the leader was asked to confirm.
    pub fn asked(&self) -> &[u64] {
        &self.asked
    }

    /// Returns the commit index that they must show, once the leader has confirmed them.
    pub fn index(&self) -> Option<u64> {
        self.index
    }
}

impl<C: Part> Raft<C> {
    /// Takes reads, or refuses them if the server knows no leader.
    pub(super) fn read_at_follower(&mut self, reads: Vec<u64>, out: &mut Outbox<C>) {
        if self.leader.is_none() || !self.config.follower_reads {
            out.reply(Reply::ReadRefused { reads, leader: self.leader });
        } else if self.follower_reads.asked.is_empty() {
            self.follower_reads.asked = reads;
            self.send_read_index(out);
        } else {
            self.follower_reads.waiting.extend(reads);
        }
    }

    /// Asks the leader to confirm reads, until it does: messages can be lost.
    pub(super) fn send_read_index(&self, out: &mut Outbox<C>) {
        let FollowerReads { asked, index, .. } = &self.follower_reads;
        if let Some(leader) = self.leader.filter(|_| !asked.is_empty() && index.is_none()) {
            out.send_early(leader, Message::ReadIndex { term: self.term, reads: asked.clone() });
            out.arm(Timer::Read, self.config.heartbeat);
        }
    }

    /// The leader has confirmed reads when its commit index was `index`.
    pub(super) fn handle_read_index_response(&mut self, term: u64, reads: &[u64], index: u64, out: &mut Outbox<C>) {
        if term == self.term && !reads.is_empty() && reads == self.follower_reads.asked {
            self.follower_reads.index = Some(index);
            out.disarm(Timer::Read);
            self.answer_reads(out);
        }
    }

    /// Answers the confirmed reads if enough is committed, and asks for the next ones.
    #[inline]
    pub(super) fn answer_reads(&mut self, out: &mut Outbox<C>) {
        let mut is_committed = self.follower_reads.index.is_some_and(|index| index <= self.commit);
        mutate!(self.config, FollowerReadsEarly => is_committed = self.follower_reads.index.is_some());
        if is_committed {
            let FollowerReads { asked, waiting, .. } = std::mem::take(&mut self.follower_reads);
            out.reply(Reply::Readable(asked));
            self.follower_reads.asked = waiting;
            self.send_read_index(out);
        }
    }
}
