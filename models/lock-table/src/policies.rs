//! Extensions that depend on the owners' age: wait-die and wound-wait (Rosenkrantz, Stearns and Lewis), and the
//! overtaking of waiters. A smaller number means an older owner.

use super::{Bug, Guard, LockTable, Policy, State};
use proofmark_model_parts::mutate;
use proofmark_vocabulary::BitSet;

impl LockTable {
    /// Wait-die: an owner may wait only if it is older than all other parties of the key.
    pub(super) fn may_wait(&self, s: &State, o: usize, k: usize) -> bool {
        self.policy != Policy::WaitDie || self.rivals(s, k).iter().all(|other| o <= other)
    }

    /// Wound-wait: an owner that has to wait wounds every younger party of the key. Returns all wounded owners.
    pub(super) fn wound_younger(&self, s: &State, o: usize, k: usize) -> BitSet {
        if self.policy != Policy::WoundWait {
            return s.wounded;
        }
        self.rivals(s, k).iter().filter(|&other| other > o).fold(s.wounded, BitSet::with)
    }

    /// Wound-wait: a wounded owner that waits leaves like a victim.
    pub(super) fn die(&self, s: &State, o: usize) -> Result<State, Guard> {
        self.require(s.wounded.contains(o) && s.waits(o).is_some(), Guard::WoundedWaiter)?;

        Ok(self.leave(s, o))
    }

    /// Wound-wait: an owner stays wounded until it neither holds nor waits. This ends every step.
    pub(super) fn heal(&self, s: &State) -> State {
        let is_healed = |&o: &usize| {
            let mut has_left = !(0..self.keys).any(|k| self.parties(s, k).contains(o));
            mutate!(self, NeverHeals => has_left = false);
            mutate!(self, HealsTooSoon => has_left = s.waits(o).is_none());
            has_left
        };
        State { wounded: s.wounded.iter().filter(is_healed).fold(s.wounded, BitSet::without), ..*s }
    }

    /// Returns the owners with whose age a new waiter's is compared. It waits for earlier waiters as for holders.
    fn rivals(&self, s: &State, k: usize) -> BitSet {
        let mut rivals = self.parties(s, k);
        mutate!(self, LooksAtHolders => rivals = self.holders(s, k).map(|(holder, _)| holder).collect());
        rivals
    }

    /// Rule 11: a request may overtake the waiters if the key has no upgrader, the head is not due, and the policy lets
    /// all waiters wait for its owner. In strict order, a queue has no head.
    pub(super) fn may_overtake(&self, s: &State, o: usize, k: usize) -> bool {
        let waiters = s.waiters[k];
        let Some(head) = waiters.head() else { return false };

        let mut has_upgrader = waiters.place_of(head) != Some(0);
        mutate!(self, OvertakesUpgrader => has_upgrader = false);

        let mut is_due = waiters.is_due();
        mutate!(self, OvertakesWithoutBound => is_due = false);

        let mut may_be_waited_for = match self.policy {
            Policy::Detect => true,
            Policy::WaitDie => waiters.iter().all(|(waiter, _)| waiter < o),
            Policy::WoundWait => waiters.iter().all(|(waiter, _)| waiter > o),
        };
        mutate!(self, OvertakesAtAnyAge => may_be_waited_for = true);

        !has_upgrader && !is_due && may_be_waited_for
    }
}
