//! The timers of the core. Each transaction has its own, so no operation looks at all of them.

use crate::two_phase::resources::Timer;
use std::collections::{BTreeMap, BTreeSet};
use std::pin::Pin;
use tokio::time::{Instant, Sleep, sleep_until};

/// The armed timers.
pub(super) struct Timers {
    deadlines: BTreeMap<Timer, Instant>,
    /// Invariant: it has the same pairs as `deadlines`.
    queue: BTreeSet<(Instant, Timer)>,
    /// Ends no later than the first timer. Most timers are disarmed early, and never need a call to the runtime.
    alarm: Pin<Box<Sleep>>,
}

impl Timers {
    pub(super) fn new() -> Self {
        Self { deadlines: BTreeMap::new(), queue: BTreeSet::new(), alarm: Box::pin(sleep_until(Instant::now())) }
    }

    pub(super) fn arm(&mut self, timer: Timer, deadline: Instant) {
        self.disarm(timer);
        self.deadlines.insert(timer, deadline);
        self.queue.insert((deadline, timer));
        if deadline < self.alarm.deadline() {
            self.alarm.as_mut().reset(deadline);
        }
    }

    pub(super) fn disarm(&mut self, timer: Timer) {
        if let Some(deadline) = self.deadlines.remove(&timer) {
            self.queue.remove(&(deadline, timer));
        }
    }

    /// Waits until a timer fires. It is safe to cancel.
    pub(super) async fn fired(&mut self) -> Timer {
        while let Some(&(deadline, timer)) = self.queue.first() {
            self.alarm.as_mut().await;
            if deadline <= self.alarm.deadline() {
                self.disarm(timer);
                return timer;
            }
            self.alarm.as_mut().reset(deadline);
        }
        std::future::pending().await
    }
}
