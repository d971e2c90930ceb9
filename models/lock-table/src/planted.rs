//! Code that only planted bugs call.

use super::waits::is_on_cycle;
use super::{Guard, LockTable, Mode, State};
use proofmark_vocabulary::BitSet;

impl LockTable {
    /// Turns an upgrade into a release and a request.
    pub(super) fn release_and_request(&self, s: &State, o: usize, k: usize, mode: Mode) -> Result<State, Guard> {
        let released = self.serve(&Self::end_holding(s, o, k), k);
        let waiting = self.wait(&released, o, k, mode, released.waiters[k].len())?;
        Ok(self.serve(&waiting, k))
    }

    pub(super) fn release_first_holder(&self, s: &State, k: usize) -> State {
        let Some((holder, _)) = self.holders(s, k).next() else { return *s };
        self.serve(&Self::end_holding(s, holder, k), k)
    }

    pub(super) fn end_all_holdings(&self, s: &State, k: usize) -> State {
        self.holders(s, k).fold(*s, |after, (holder, _)| Self::end_holding(&after, holder, k))
    }

    /// Returns whether the owner holds the key in X, and the first waiter wants another mode.
    pub(super) fn is_writer_before_reader(s: &State, o: usize, k: usize) -> bool {
        s.mode(o, k) == Some(Mode::Exclusive) && s.waiters[k].first().is_some_and(|(_, mode)| mode != Mode::Exclusive)
    }

    pub(super) fn is_victim_ignoring_queues(&self, s: &State, o: usize) -> bool {
        is_on_cycle(o, BitSet::below(o + 1), |other| self.waits_for_holders(s, other))
    }

    pub(super) fn is_victim_ignoring_upgraders(&self, s: &State, o: usize) -> bool {
        let is_upgrader = |other| s.waits(other).is_some_and(|k| s.mode(other, k).is_some());
        let waits_for = |other| if is_upgrader(other) { BitSet::new() } else { self.waits_for(s, other) };
        is_on_cycle(o, BitSet::below(o + 1), waits_for)
    }

    pub(super) fn is_on_any_cycle(&self, s: &State, o: usize) -> bool {
        is_on_cycle(o, BitSet::below(self.owners), |other| self.waits_for(s, other))
    }

    /// Returns whether the owner waits for another both directly and through a third.
    pub(super) fn waits_along_two_paths(&self, s: &State, o: usize) -> bool {
        let direct = self.waits_for(s, o);
        direct.iter().any(|other| !direct.intersection(&self.waits_for(s, other)).is_empty())
    }
}
