//! The resource that the lock protects, and its check of sequencers (Burrows, section 2.4).

use super::{Bug, Guard, LockService, Resource, State};
use proofmark_model_parts::{Few, mutate};

impl LockService {
    /// A holder that is not in jeopardy sends a request with its sequencer to the resource.
    ///
    /// `resource_actions` lists this action only for a holder that has no other request in flight to the resource.
    pub(super) fn operate(&self, s: &State, c: usize) -> Result<State, Guard> {
        self.require(self.is_lease_valid(s, c), Guard::LeaseValid)?;

        Ok(State { operation: s.operation.with(c, s.known.get(c)), ..*s })
    }

    /// The resource executes a request. If it checks sequencers, it accepts none that is older than the most recent one
    /// that it has observed.
    pub(super) fn accept(&self, s: &State, c: usize) -> Result<State, Guard> {
        let Some(sequencer) = s.operation.get(c) else { return Ok(*s) };
        let is_current = Some(sequencer) >= s.seen;
        self.require(is_current || self.resource != Resource::Sequencers, Guard::SequencerCurrent)?;

        let mut after = Self::remove_operation(s, c);
        after.seen = s.seen.max(Some(sequencer));
        mutate!(self, ReadsUnnoted if !s.cell.is_exclusive(sequencer) => after.seen = s.seen);

        after.record_operation(sequencer);
        Ok(after)
    }

    /// Removes the client's request to the resource from the network. A rejection has no other effect.
    ///
    /// `resource_actions` lists a rejection only if the resource checks sequencers, and has observed a greater one.
    pub(super) fn remove_operation(s: &State, c: usize) -> State {
        State { operation: s.operation.with(c, None), aged: s.aged.without(c), ..*s }
    }

    /// Extension (bounded requests): a request stays in flight during at most one tick, and is lost at the second.
    pub(super) fn age_operations(&self, s: &mut State) {
        for c in s.aged.iter() {
            s.operation.set(c, None);
        }

        s.aged = Few::NONE;
        if self.bounded {
            s.aged = (0..self.clients).filter(|&c| s.operation.get(c).is_some()).collect();
        }
    }
}
