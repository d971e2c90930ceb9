//! Actions of the replicas, which are the learners and state machines of *Paxos Made Simple*.

use super::{Bug, Guard, NO_OP, Paxos, Replica, State};
use proofmark_model_parts::mutate;

impl Paxos {
    /// A learner finds out that a quorum of acceptors has accepted a proposal (section 2.3).
    pub(super) fn learn(&self, s: &State, r: usize, slot: usize, v: u8) -> Result<State, Guard> {
        self.require_up(s, r)?;

        let mut is_chosen = self.chosen(s, slot).contains(v.into());
        mutate!(self, IgnoresAccepted => is_chosen = false);
        self.require(is_chosen, Guard::QuorumAccepted)?;
        self.require(self.needs_slot(s, r, slot), Guard::NotApplied)?;

        Ok(self.store_learned(s, r, slot, v))
    }

    /// A learner finds out the chosen value from another learner (section 2.3).
    pub(super) fn catch_up(&self, s: &State, r: usize, other: usize, slot: usize) -> Result<State, Guard> {
        self.require_up(s, r)?;
        self.require_up(s, other)?;

        let value = s.replicas[other].learned.get(slot);
        self.require(value.is_some(), Guard::OtherKnows)?;
        self.require(self.needs_slot(s, r, slot), Guard::NotApplied)?;

        Ok(self.store_learned(s, r, slot, value.unwrap_or(NO_OP)))
    }

    /// A replica executes the chosen commands in the order of their slots, so it waits at a gap (section 3).
    pub(super) fn apply(&self, s: &State, r: usize, slot: usize) -> Result<State, Guard> {
        self.require_up(s, r)?;

        let learned = s.replicas[r].learned.get(slot);
        self.require(learned.is_some(), Guard::Learned)?;
        self.require(slot == usize::from(s.replicas[r].applied), Guard::NextToApply)?;

        let value = learned.unwrap_or(NO_OP);
        let mut next = *s;
        next.replicas[r].applied = slot as u8 + 1;
        next.replicas[r].history = s.replicas[r].history.with(slot, Some(value));

        // A no-op changes nothing, and neither does a command that was also chosen for an earlier slot.
        let contents = s.machines[r].contents;
        next.machines[r].contents = contents.after(value);
        mutate!(self, ExecutesAgain if value != NO_OP => next.machines[r].contents = contents.executing(value));
        Ok(next)
    }

    /// Returns whether the replica has yet to apply the slot.
    fn needs_slot(&self, s: &State, r: usize, slot: usize) -> bool {
        let mut first_needed = s.replicas[r].applied.into();
        mutate!(self, IgnoresEarlierSlots => first_needed = self.last_learned(s.replicas[r]));
        slot >= first_needed
    }

    fn store_learned(&self, s: &State, r: usize, slot: usize, v: u8) -> State {
        let mut next = *s;
        next.replicas[r].learned = s.replicas[r].learned.with(slot, Some(v));
        mutate!(self, RebuildsByWatching if !s.begun.contains(slot) => next.lost = s.lost.without(r));
        next
    }
}

/// Extension: checkpoints (the snapshots of *Paxos Made Live*, section 5.5), and trimming.
impl Paxos {
    /// A replica writes the number of applied slots and the resulting contents, atomically.
    pub(super) fn checkpoint(&self, s: &State, r: usize) -> Result<State, Guard> {
        self.require_up(s, r)?;

        let mut next = *s;
        mutate!(self, CheckpointInMemory => return Ok(next));
        next.replicas[r].checkpoint = s.replicas[r].applied;
        mutate!(self, CheckpointsIndexAlone => return Ok(next));
        next.machines[r].checkpoint = s.machines[r].contents;
        Ok(next)
    }

    /// A server removes the first slot of its log, as acceptor and as replica, once it is in every checkpoint.
    pub(super) fn trim(&self, s: &State, a: usize) -> Result<State, Guard> {
        self.require_up(s, a)?;

        let slot = s.memory[a].floor;
        let replicas = &s.replicas[..self.replicas];
        let mut is_saved = replicas.iter().all(|replica| replica.checkpoint > slot);
        mutate!(self, CheckpointInMemory => is_saved = replicas.iter().all(|replica| replica.applied > slot));
        self.require(is_saved, Guard::AppliedEverywhere)?;

        let mut next = self.write(s, a, s.memory[a].trimmed());
        next.replicas[a].learned = s.replicas[a].learned.with(slot.into(), None);
        Ok(next)
    }
}

/// Code that only planted bugs call.
impl Paxos {
    fn last_learned(&self, replica: Replica) -> usize {
        (0..self.slots).rev().find(|&slot| replica.learned.get(slot).is_some()).unwrap_or(0)
    }
}
