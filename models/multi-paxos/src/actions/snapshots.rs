//! Extension: snapshots, which replace chosen slots.

use super::consensus::announce;
use super::{At, BUDGET, Next, PENDING, SENT, need};
use crate::{Body, Bug, Configuration, Guard, Message, Slot};
use proofmark_model_parts::mutate;

impl At<'_> {
    /// A server replaces the first slot of its log by a snapshot, if it knows that the slot is chosen.
    pub(super) fn trim(&self) -> Next {
        need(self.m.trimming, BUDGET)?;
        let record = &self.server.memory;
        let slot = record.trimmed + 1;
        need(slot <= record.last(), PENDING)?;
        self.require(slot <= self.server.chosen, Guard::KnownChosen)?;

        Ok(self.apply(|e| {
            // Only the mutant that drops the guard above gets here. Its snapshot applies the slot.
            if slot > self.server.chosen {
                self.learn_next(e);
            }

            // A snapshot includes the voters, since it may replace the stop sign that named them.
            e.server.memory.trim(slot, record.vote(slot).value.stop().unwrap_or(record.base));
            mutate!(self.m, SnapshotDropsVotes if !self.server.leads() => e.server.memory.truncate(e.server.chosen));
            announce(e);
        }))
    }

    /// A server that lacks slots continues from the snapshot of the leader whose ballot it has promised. It keeps its
    /// votes for later slots, since they may be part of a quorum.
    pub(super) fn restore(&self, slot: Slot, configuration: Configuration) -> Next {
        let mut snapshots = self.s.network.iter().filter(|message| message.body == Body::Snapshot(slot, configuration));
        let leader = snapshots.find(|message| self.is_from_leader(message)).ok_or(SENT)?.from;
        need(slot > self.server.accepted(), PENDING)?;

        let mut base = configuration;
        mutate!(self.m, SnapshotWithoutVoters => base = self.server.configuration());

        Ok(self.apply(|e| {
            e.server.memory.trim(slot, base);
            e.server.chosen = slot;

            // The server has now learned the values in the snapshot, which are those that the leader has learned.
            let own = e.history.learned[usize::from(self.i)];
            let sent = e.history.learned[usize::from(leader)];
            let new = sent.iter().take(slot.into()).skip(own.len());
            e.history.learned[usize::from(self.i)] = own.iter().chain(new).collect();

            self.acknowledge(e);
        }))
    }

    /// Returns whether another server has sent the message in the promised ballot.
    fn is_from_leader(&self, message: &Message) -> bool {
        let mut is_promised = message.ballot == self.ballot;
        mutate!(self.m, LearnsWithoutPromise => is_promised = true);
        is_promised && message.from != self.i
    }
}
