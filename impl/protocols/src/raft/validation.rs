//! Messages that no correct server sends. They come from a server that has lost its disk, belongs to another cluster or
//! has a bug. A server ignores those that would break its invariants. That is no defence against a peer that lies.

use super::{Entry, Message, Payload, Raft};
use crate::replicated::MAX_COUNTER;
use proofmark_core::{NodeId, Part};

impl<C: Part> Raft<C> {
    /// Returns false for a message that must be ignored. It is true for all that a correct server sends, however late.
    pub(super) fn is_valid(&self, from: NodeId, message: &Message<C>) -> bool {
        if (from == self.config.id) != matches!(message, Message::Durable { .. }) {
            return false;
        }
        match *message {
            // Only a leader uses these indexes, and its log never shrinks.
            Message::Durable { term, last: index } | Message::Match { term, index, .. } => {
                term <= MAX_COUNTER && (term != self.term || index <= self.log.last())
            }
            Message::AppendEntries { term, previous, previous_term, ref entries, .. } => {
                term <= MAX_COUNTER
                    && are_well_formed(entries, previous_term, term)
                    && (term < self.term || !self.conflicts_with_committed(previous, entries))
            }
            Message::InstallSnapshot { term, index, last_term, ref members, .. } => {
                let (members_index, members) = &**members;
                term.max(index) <= MAX_COUNTER
                    && last_term <= term
                    && *members_index <= index
                    && members.is_well_formed()
            }
            Message::PreVote { term, .. }
            | Message::PreVoteResponse { term, .. }
            | Message::RequestVote { term, .. }
            | Message::RequestVoteResponse { term, .. }
            | Message::Mismatch { term, .. }
            | Message::ReadIndex { term, .. }
            | Message::ReadIndexResponse { term, .. }
            | Message::TimeoutNow { term } => term <= MAX_COUNTER,
            Message::NextPart { .. } => true,
        }
    }

    /// Returns whether entries after `previous` differ from committed ones. By Leader Completeness, those of a current
    /// leader never do.
    fn conflicts_with_committed(&self, previous: u64, entries: &[Entry<C>]) -> bool {
        if !(self.log.start()..self.commit).contains(&previous) {
            return false;
        }
        let committed = self.log.after(previous).iter().take((self.commit - previous) as usize);
        committed.zip(entries).any(|(own, new)| own != new)
    }
}

/// Returns whether the terms of entries rise from that of the entry before them to at most the leader's, and their
/// memberships are well-formed.
fn are_well_formed<C>(entries: &[Entry<C>], mut previous_term: u64, leader_term: u64) -> bool {
    for entry in entries {
        if !(previous_term..=leader_term).contains(&entry.term) {
            return false;
        }
        if matches!(&entry.payload, Payload::Membership(members) if !members.is_well_formed()) {
            return false;
        }
        previous_term = entry.term;
    }
    true
}
