//! Updates of the history variables. Properties and refinement mappings read them, but no rule does.

use super::{Call, LockService, Phase, State};
use proofmark_model_parts::Few;

impl LockService {
    /// Records the sequencer of a new holder, and whether it had to wait.
    pub(super) fn record_grant(&self, before: &State, after: &mut State, c: usize) {
        if self.attempts > 0 {
            let last = if after.cell.shared.contains(c) { &mut after.last_shared } else { &mut after.last_exclusive };
            *last = after.cell.sequencer.get(c).max(*last);
        }
        if before.cell.line.contains(c) {
            after.served = after.served.with(c);
        }
    }

    /// Records that a lock-delay must run, if the expired session held the lock.
    pub(super) fn record_expiry(&self, before: &State, after: &mut State, c: usize) {
        if self.lock_delay && before.cell.holds(c) {
            after.settling = true;
        }
    }

    /// Records how many commands the old master knew, and which clients hold the lock during the failover.
    pub(super) fn record_failover(&self, before: &State, after: &mut State) {
        if self.commands > 0 {
            after.knew.set(before.term.into(), before.log.len() as u8);
        }

        // An answer of the old master that is still in flight must not count as a renewal by the new one.
        let is_answered = |c| matches!(before.call.get(c), Call::Answered(_));
        let holders = (0..self.clients).filter(|&c| before.believes(c) && before.cell.holds(c) && !is_answered(c));
        if self.lease == 0 {
            // If time is not modelled, the holders need no renewal.
            after.inherited = Few::NONE;
            after.carried = holders.collect();
        } else {
            after.inherited = holders.collect();
            after.carried = Few::NONE;
        }
    }
}

impl State {
    /// Records that the client has a lease from the newest master.
    pub(super) fn record_renewal(&mut self, c: usize) {
        if self.inherited.contains(c) {
            self.inherited = self.inherited.without(c);
            self.carried = self.carried.with(c);
        }
    }

    /// Records a request that the resource has accepted, and whether one of a later, conflicting grant preceded it.
    pub(super) fn record_operation(&mut self, sequencer: u8) {
        if self.cell.is_exclusive(sequencer) {
            self.crossed |= Some(sequencer) < self.seen_exclusive.max(self.seen_shared);
            self.seen_exclusive = self.seen_exclusive.max(Some(sequencer));
        } else {
            self.crossed |= Some(sequencer) < self.seen_exclusive;
            self.seen_shared = self.seen_shared.max(Some(sequencer));
        }
    }

    /// Forgets the history of grants that have ended.
    pub(super) fn without_ended_grants(self) -> Self {
        let holds_in = |phase: Phase| move |&c: &usize| self.cell.holds(c) && self.phase.get(c) == phase;
        Self {
            served: self.served.iter().filter(holds_in(Phase::Waiting)).collect(),
            inherited: self.inherited.iter().filter(holds_in(Phase::Holding)).collect(),
            carried: self.carried.iter().filter(holds_in(Phase::Holding)).collect(),
            ..self
        }
    }
}
