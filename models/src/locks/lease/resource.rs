//! The resource that the lock protects, and its check of sequencers (Kleppmann, "Making the lock safe with fencing").

use super::{Bug, By, Guard, LeaseLock, Operation, Request, State};
use proofmark_model_parts::mutate;

impl LeaseLock {
    /// The resource executes an operation.
    pub(super) fn accept(&self, s: &State, by: By) -> Result<State, Guard> {
        let Request { sequencer, generation, operation, .. } = s.requests[by.request];
        let mut after = Self::remove_operation(s, by);

        // Extension (sequencers): the resource accepts no stale sequencer, and remembers the greatest one.
        let mut is_stale = self.sequencer && self.is_stale(s, sequencer);
        mutate!(self, ReadsUnfenced if operation == Operation::Read => is_stale = false);
        self.require(!is_stale, Guard::NotTooSmall)?;
        after.resource.greatest = s.resource.greatest.max(sequencer);
        mutate!(self, ReadsForgotten if operation == Operation::Read => after.resource.greatest = s.resource.greatest);

        after.resource.last = generation;
        after.resource.served = s.resource.served.with(generation.into());
        Ok(after)
    }

    /// The resource rejects an operation whose sequencer is stale.
    pub(super) fn refuse(&self, s: &State, by: By) -> Result<State, Guard> {
        self.require(self.is_stale(s, s.requests[by.request].sequencer), Guard::TooSmall)?;

        Ok(Self::remove_operation(s, by))
    }

    /// Returns whether the resource has accepted a greater sequencer. An equal one is not stale, since all operations
    /// of one grant have the same sequencer.
    fn is_stale(&self, s: &State, sequencer: u8) -> bool {
        mutate!(self, RefusesEqual => return sequencer <= s.resource.greatest);
        sequencer < s.resource.greatest
    }

    /// Removes the request's operation from the network.
    fn remove_operation(s: &State, by: By) -> State {
        let mut after = *s;
        after.requests[by.request].operation = Operation::Nothing;
        after.requests[by.request].held_up = false;
        after
    }
}
