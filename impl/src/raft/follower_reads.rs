//! Reads at followers (thesis, section 6.4).
//!
//! A follower asks the leader to confirm its reads, and answers them when it has committed as much as the leader had by
//! then. It asks again with each heartbeat, since messages can be lost.

use super::node::Effects;
use super::{Bug, Message, Raft, Reply, Role};
use proofmark_core::{NodeId, Part};
use std::collections::BTreeMap;

/// The reads that a follower has taken.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct FollowerReads {
    /// The commit index that each must show, once the leader has confirmed it.
    pending: BTreeMap<u64, Option<u64>>,
}

impl FollowerReads {
    /// Ends all reads, and returns them.
    pub(super) fn end(&mut self) -> impl Iterator<Item = u64> + use<> {
        std::mem::take(&mut self.pending).into_keys()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.pending.is_empty()
    }

    fn unconfirmed(&self) -> Vec<u64> {
        self.pending.iter().filter(|(_, index)| index.is_none()).map(|(&read, _)| read).collect()
    }
}

impl<C: Part> Raft<C> {
    /// Takes reads, or refuses them if the server knows no leader.
    pub(super) fn read_at_follower(&mut self, reads: Vec<u64>) -> Effects<C> {
        let leader = self.leader.filter(|_| self.config.follower_reads && matches!(self.role, Role::Follower));
        let Some(leader) = leader else {
            return Effects::none().reply(Reply::ReadRefused { reads, leader: self.leader });
        };
        self.follower_reads.pending.extend(reads.iter().map(|&read| (read, None)));
        Effects::none().send_early(leader, Message::ReadIndex { reads })
    }

    /// Asks the leader again for what it has not confirmed.
    pub(super) fn ask_again(&self, leader: NodeId, effects: Effects<C>) -> Effects<C> {
        let reads = self.follower_reads.unconfirmed();
        if reads.is_empty() { effects } else { effects.send_early(leader, Message::ReadIndex { reads }) }
    }

    /// The leader has confirmed reads when its commit index was `index`.
    pub(super) fn handle_read_index_response(&mut self, reads: &[u64], index: u64) -> Effects<C> {
        for read in reads {
            if let Some(pending) = self.follower_reads.pending.get_mut(read) {
                *pending = Some(index);
            }
        }
        self.answer_reads(Effects::none())
    }

    /// Answers the reads that show enough.
    pub(super) fn answer_reads(&mut self, effects: Effects<C>) -> Effects<C> {
        if self.follower_reads.pending.is_empty() {
            return effects;
        }
        let is_early = self.config.planted.is(Bug::FollowerReadsEarly);
        let shows = |index: &Option<u64>| index.is_some_and(|index| index <= self.commit || is_early);
        let reads: Vec<_> =
            self.follower_reads.pending.extract_if(.., |_, index| shows(index)).map(|(read, _)| read).collect();
        if reads.is_empty() { effects } else { effects.reply(Reply::Readable(reads)) }
    }
}
