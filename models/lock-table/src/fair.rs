//! Eventual fairness: a request may overtake waiters until their time is up (rules 10 to 13).
//!
//! There is no clock. The time of a queue's head may be up at any moment, and by weak fairness it is at some moment.

use super::{LockTable, Mode, State};

impl LockTable {
    /// Rule 10: an owner that has joined the queue will have to retry.
    pub(super) fn join(&self, mut s: State, o: usize, k: usize) -> State {
        if self.eventual {
            s.waiters[k] = s.waiters[k].with_retries(o);
        }
        s
    }

    /// Rule 12: a woken head serves the key. For any other owner this changes nothing, like a spurious wakeup.
    pub(super) fn retry(&self, s: &State, o: usize) -> State {
        let Some(k) = key_headed_by(s, o).filter(|&k| s.waiters[k].is_woken()) else { return *s };
        let mut awake = *s;
        awake.waiters[k] = s.waiters[k].with_woken(false);
        self.heal(&self.grant_while(&awake, k, |_| true))
    }

    /// Rule 13: the head becomes due. Other waiters need no timer, since the head has waited longest.
    pub(super) fn expire(s: &State, o: usize) -> State {
        let mut after = *s;
        if let Some(k) = key_headed_by(s, o) {
            after.waiters[k] = s.waiters[k].with_due(true);
        }
        after
    }
}

/// Returns the key in whose queue the owner is the head.
fn key_headed_by(s: &State, o: usize) -> Option<usize> {
    s.waiters.iter().position(|waiters| waiters.head() == Some(o))
}

/// A writer is woken only when the key has no holder, so a holder next to it has overtaken it.
pub(super) fn woken_in_vain(m: &LockTable, s: &State) -> bool {
    s.waiters.iter().enumerate().any(|(k, waiters)| {
        let writes = waiters.head().and_then(|o| waiters.mode_of(o)) == Some(Mode::Exclusive);
        writes && waiters.is_woken() && m.holders(s, k).next().is_some()
    })
}
