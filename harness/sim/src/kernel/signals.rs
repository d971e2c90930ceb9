//! The signals of a process.

use super::world;
use std::collections::BTreeSet;
use std::task::Waker;

#[derive(Default)]
pub(crate) struct Signals {
    handled: BTreeSet<i32>,
    /// A process gets at most one.
    received: Option<i32>,
    wakers: Vec<Waker>,
}

impl Signals {
    /// Notes that the process listens for a signal.
    pub(crate) fn handle(&mut self, signal: i32) {
        self.handled.insert(signal);
    }

    /// Returns the signal that a graceful stop would send, unless it would kill the process.
    pub(crate) fn of_stop(&self) -> Option<i32> {
        [SIGTERM, SIGINT].into_iter().find(|signal| self.handled.contains(signal))
    }

    pub(crate) fn received(&self) -> Option<i32> {
        self.received
    }

    /// Wakes a task when a signal arrives.
    pub(crate) fn register(&mut self, waker: &Waker) {
        world::add_waker(&mut self.wakers, waker);
    }

    /// Asks the process to stop, and returns whether it listens. Adds its waiting tasks to `woken`.
    pub(crate) fn ask_to_stop(&mut self, woken: &mut Vec<Waker>) -> bool {
        self.received = self.of_stop();
        woken.append(&mut self.wakers);
        self.received.is_some()
    }
}

const SIGINT: i32 = 2;
const SIGTERM: i32 = 15;
