//! The leases and lock-delays that are running, as the log has them.

use super::Name;
use crate::tree::Tree;
use serde::{Deserialize, Serialize};

/// The running countdowns. Each has a new number, so a command for one that was replaced has no effect.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) struct Countdowns {
    running: Tree<u64, Countdown>,
    last: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) struct Countdown {
    pub(super) subject: Subject,
    /// The time that was left at the start, or at the last checkpoint.
    pub(super) left_ms: u64,
}

/// The thing that ends with a countdown.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Subject {
    /// The session with this number.
    Session(u64),
    /// The lock-delay of this lock.
    Delay(Name),
}

impl Countdowns {
    /// Starts a countdown, and returns its number, which is never 0.
    pub(super) fn start(&mut self, subject: Subject, left_ms: u64) -> u64 {
        self.last += 1;
        self.running.insert(self.last, Countdown { subject, left_ms });
        self.last
    }

    pub(super) fn stop(&mut self, number: u64) -> Option<Countdown> {
        self.running.remove(&number)
    }

    pub(super) fn checkpoint(&mut self, number: u64, left_ms: u64) {
        if let Some(countdown) = self.running.get_mut(&number) {
            countdown.left_ms = countdown.left_ms.min(left_ms);
        }
    }

    pub(super) fn get(&self, number: u64) -> Option<&Countdown> {
        self.running.get(&number)
    }

    pub(super) fn after(&self, number: u64) -> impl Iterator<Item = (u64, &Countdown)> {
        self.running.iter_from(&(number + 1)).map(|(number, countdown)| (*number, countdown))
    }

    pub(super) fn len(&self) -> usize {
        self.running.len()
    }
}
