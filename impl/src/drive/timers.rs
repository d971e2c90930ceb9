//! The timers of a node.

use proofmark_core::Wait;
use std::collections::BTreeMap;
use std::pin::Pin;
use std::time::Duration;
use tokio::time::{Instant, Sleep, sleep_until};

/// The armed timers. A node has only a few.
pub(super) struct Timers<T> {
    armed: BTreeMap<T, Instant>,
    /// Ends no later than the first timer. Most messages postpone a timer, which then needs no call to the runtime.
    alarm: Pin<Box<Sleep>>,
}

impl<T: Clone + Ord> Timers<T> {
    pub(super) fn new() -> Self {
        Self { armed: BTreeMap::new(), alarm: Box::pin(sleep_until(Instant::now())) }
    }

    pub(super) fn arm(&mut self, timer: T, now: Instant, wait: Wait) {
        let at = now + wait.least + wait.most.saturating_sub(wait.least).mul_f64(fastrand::f64());
        self.armed.insert(timer, at);
        if at < self.alarm.deadline() {
            self.alarm.as_mut().reset(at);
        }
    }

    /// Makes a timer fire later, if it is armed.
    pub(super) fn postpone(&mut self, timer: &T, delay: Duration) {
        if let Some(at) = self.armed.get_mut(timer) {
            *at += delay;
        }
    }

    pub(super) fn disarm(&mut self, timer: &T) {
        self.armed.remove(timer);
    }

    /// Waits until a timer fires. It is safe to cancel.
    pub(super) async fn fired(&mut self) -> T {
        loop {
            self.alarm.as_mut().await;
            let Some((timer, &at)) = self.armed.iter().min_by_key(|(_, at)| **at) else {
                return std::future::pending().await;
            };
            if at <= self.alarm.deadline() {
                let timer = timer.clone();
                self.armed.remove(&timer);
                return timer;
            }
            self.alarm.as_mut().reset(at);
        }
    }
}
