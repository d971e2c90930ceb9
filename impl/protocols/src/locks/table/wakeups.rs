//! Wakeups that are decided under a latch and delivered after it is dropped.

use super::bug::Bug;
use super::entry::{Entry, Holding};
use super::waiter::Waiter;
use crate::planted::Planted;
use std::sync::Arc;

/// The waiters to wake once the latch is dropped: waking makes a system call, or runs a waker that may use the table.
pub(super) struct Wakeups {
    granted: Vec<Arc<Waiter>>,
    to_retry: Option<Arc<Waiter>>,
    planted: Planted<Bug>,
}

impl Wakeups {
    pub(super) const fn none(planted: Planted<Bug>) -> Self {
        Self { granted: Vec::new(), to_retry: None, planted }
    }

    /// Grants a holding to a waiter. Returns false if its wait has ended already.
    pub(super) fn grant(&mut self, waiter: &Arc<Waiter>, holding: &Holding) -> bool {
        mutate!(self, WakesBeforeGrant => waiter.wake());
        let granted = waiter.grant(holding.sequencer);
        if granted {
            self.granted.push(Arc::clone(waiter));
        }
        granted
    }

    /// Adds the entry's first waiter, if it has to retry.
    #[inline]
    pub(super) fn add_next(&mut self, entry: &mut Entry<Arc<Waiter>>) {
        let Some(waiter) = entry.wake_next() else { return };
        mutate!(self, WakesBeforeRetryFlag => { waiter.wake_to_retry(); return waiter.set_must_retry(true) });
        self.to_retry = Some(Arc::clone(waiter));
        waiter.set_must_retry(true);
    }

    /// Wakes them all. Returns whether one of them is a thread.
    #[inline]
    pub(super) fn wake(self) -> bool {
        let mut woke_thread = false;
        for waiter in self.granted {
            woke_thread |= waiter.wake();
        }
        if let Some(waiter) = self.to_retry {
            woke_thread |= waiter.wake_to_retry();
        }
        woke_thread
    }
}
