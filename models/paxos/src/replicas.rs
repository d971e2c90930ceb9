//! Actions of the replicas: learning, applying and trimming.

use super::{Bug, Guard, NO_OP, Paxos, Replica, State};

impl Paxos {
    pub(super) fn learn(&self, s: &State, r: usize, slot: usize, v: u8) -> Result<State, Guard> {
        self.require_up(s, r)?;
        let heard = self.bug != Some(Bug::IgnoresAccepted);
        self.require(heard && self.chosen(s, slot).contains(v.into()), Guard::QuorumAccepted)?;
        self.require(self.is_news(s, r, slot), Guard::NotApplied)?;
        Ok(self.learned(s, r, slot, v))
    }

    pub(super) fn catch_up(&self, s: &State, r: usize, other: usize, slot: usize) -> Result<State, Guard> {
        self.require_up(s, r)?;
        self.require_up(s, other)?;
        let told = s.replicas[other].learned.get(slot);
        self.require(told.is_some(), Guard::OtherKnows)?;
        self.require(self.is_news(s, r, slot), Guard::NotApplied)?;
        Ok(self.learned(s, r, slot, told.unwrap_or(NO_OP)))
    }

    /// Whether the replica still needs to know the slot.
    fn is_news(&self, s: &State, r: usize, slot: usize) -> bool {
        let replica = &s.replicas[r];
        let latest = || (0..self.slots).rev().find(|&slot| replica.learned.get(slot).is_some());
        let first = match self.bug {
            Some(Bug::IgnoresEarlierSlots) => latest().unwrap_or(0),
            _ => replica.applied.into(),
        };
        slot >= first
    }

    pub(super) fn learned(&self, s: &State, r: usize, slot: usize, v: u8) -> State {
        let mut next = *s;
        next.replicas[r].learned = s.replicas[r].learned.with(slot, Some(v));
        if self.bug == Some(Bug::RebuildsByWatching) && !s.begun.contains(slot) {
            next.lost = s.lost.without(r);
        }
        next
    }

    pub(super) fn apply(&self, s: &State, r: usize, slot: usize) -> Result<State, Guard> {
        self.require_up(s, r)?;
        let learned = s.replicas[r].learned.get(slot);
        self.require(learned.is_some(), Guard::Learned)?;
        self.require(slot == usize::from(s.replicas[r].applied), Guard::NextToApply)?;
        let mut next = *s;
        next.replicas[r].applied = slot as u8 + 1;
        let value = learned.unwrap_or(NO_OP);
        next.replicas[r].history = s.replicas[r].history.with(slot, Some(value));
        let contents = s.machines[r].contents;
        next.machines[r].contents = match self.bug {
            Some(Bug::ExecutesAgain) if value != NO_OP => contents.executing(value),
            _ => contents.after(value),
        };
        Ok(next)
    }

    /// Writes the replica's applied slots and the resulting contents atomically.
    pub(super) fn checkpoint(&self, s: &State, r: usize) -> Result<State, Guard> {
        self.require_up(s, r)?;
        let mut next = *s;
        if self.bug != Some(Bug::CheckpointInMemory) {
            next.replicas[r].checkpoint = s.replicas[r].applied;
            if self.bug != Some(Bug::CheckpointsIndexAlone) {
                next.machines[r].checkpoint = s.machines[r].contents;
            }
        }
        Ok(next)
    }

    /// Removes the trimmed slots from the server's state as acceptor and as replica.
    pub(super) fn trim(&self, s: &State, a: usize) -> Result<State, Guard> {
        self.require_up(s, a)?;
        let floor = s.memory[a].floor;
        let written = |replica: &Replica| match self.bug {
            Some(Bug::CheckpointInMemory) => replica.applied > floor,
            _ => replica.checkpoint > floor,
        };
        self.require(s.replicas[..self.replicas].iter().all(written), Guard::AppliedEverywhere)?;
        let slot = floor.into();
        let mut next = self.written(s, a, s.memory[a].trimmed());
        next.replicas[a].learned = s.replicas[a].learned.with(slot, None);
        Ok(next)
    }
}
