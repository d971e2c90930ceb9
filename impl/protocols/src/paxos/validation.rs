//! Messages that no correct server sends. They come from a server that has lost its disk, belongs to another cluster or
//! has a bug. A server ignores those that would break its invariants. That is no defence against a peer that lies.

use super::{Ballot, Message, Paxos, Role, Value};
use crate::replicated::MAX_COUNTER;
use proofmark_core::{NodeId, Part};

impl<C: Part> Paxos<C> {
    /// Returns false for a message that must be ignored. It is true for all that a correct server sends, however late.
    pub(super) fn is_valid(&self, from: NodeId, message: &Message<C>) -> bool {
        if from == self.config.id && !matches!(message, Message::Promise { .. } | Message::Accepted { .. }) {
            return false;
        }
        let is_of_sender =
            |ballot: Ballot| ballot.proposer() == from && ballot.round() > 0 && ballot.number() <= MAX_COUNTER;
        match *message {
            Message::Prepare { ballot, .. } => is_of_sender(ballot),
            Message::Promise { after, ref votes, .. } => are_well_formed(after, votes.iter().map(|vote| &vote.value)),
            Message::Accept { ballot, after, ref values, .. } => {
                is_of_sender(ballot) && are_well_formed(after, values.iter())
            }
            Message::Accepted { ballot, round, .. } => match &self.role {
                Role::Leader(leader) if ballot == self.log.promised() => round <= leader.reads.rounds(),
                _ => true,
            },
            Message::Rejected(ballot) => ballot.number() <= MAX_COUNTER,
            Message::Snapshot { ballot, ref part, .. } => {
                is_of_sender(ballot)
                    && part.slot <= MAX_COUNTER
                    && part.stop.as_ref().is_none_or(|stop| stop.slot <= part.slot && stop.number <= MAX_COUNTER)
            }
            // The numbers in these are only compared.
            Message::PreVote { .. } | Message::PreVoteGranted(_) | Message::NextPart { .. } | Message::TakeOver(_) => {
                true
            }
        }
    }
}

/// Returns whether values can be those of the slots after one: each stop sign names its own slot.
fn are_well_formed<'a, C: Part>(after: u64, values: impl Iterator<Item = &'a Value<C>>) -> bool {
    let is_in_place = |(slot, value): (u64, &Value<C>)| {
        value.stop().is_none_or(|stop| stop.slot == slot && stop.number <= MAX_COUNTER)
    };
    after <= MAX_COUNTER && (after + 1..).zip(values).all(is_in_place)
}
