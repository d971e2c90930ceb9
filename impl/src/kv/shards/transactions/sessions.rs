//! The last answer of each session in one shard, so that a repeated request takes effect once.
//!
//! The control group gives out the IDs of sessions in ascending order, and a shard first hears of a session with its
//! first write. When it has too many, it ends the one that has not written for the longest time. It remembers only the
//! greatest ID that has ended, and refuses all unknown sessions up to that one.

use crate::kv::{Outcome, Rejection};
use crate::replicated::size;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) struct Sessions {
    /// The last request of each session.
    pub(super) last: BTreeMap<u64, LastRequest>,
    /// The sessions in the order of their last requests.
    order: BTreeMap<u64, u64>,
    /// All unknown sessions before this one may have ended.
    first: u64,
    /// The size of the answers.
    bytes: u64,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) struct LastRequest {
    /// Its number in its session.
    number: u64,
    pub(super) outcome: Arc<Outcome>,
    /// The session's key in `order`.
    position: u64,
}

impl Sessions {
    /// Returns the answer to a request that must not be executed, because it was before or may have been.
    pub(super) fn answer(&self, (session, number): (u64, u64)) -> Option<Outcome> {
        match self.last.get(&session) {
            Some(last) if last.number == number => Some(Outcome::clone(&last.outcome)),
            Some(last) => (last.number > number).then_some(Err(Rejection::SessionExpired)),
            None => (session < self.first).then_some(Err(Rejection::SessionExpired)),
        }
    }

    pub(super) fn record(&mut self, (session, number): (u64, u64), outcome: Arc<Outcome>) {
        self.bytes += size(&outcome);
        let position = self.order.last_key_value().map_or(0, |(latest, _)| latest + 1);
        self.order.insert(position, session);
        if let Some(old) = self.last.insert(session, LastRequest { number, outcome, position }) {
            self.bytes -= size(&old.outcome);
            self.order.remove(&old.position);
        }
        while (self.last.len() > MOST_SESSIONS || self.bytes > MOST_BYTES)
            && let Some((_, idle)) = self.order.pop_first()
        {
            self.bytes -= self.last.remove(&idle).map_or(0, |last| size(&last.outcome));
            self.first = self.first.max(idle.saturating_add(1));
        }
    }
}

/// Prints a tuple, as stored counterexamples have it.
impl fmt::Debug for LastRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (self.number, &self.outcome, self.position).fmt(f)
    }
}

const MOST_SESSIONS: usize = 4_096;
/// The limit for all answers. It has room for the largest one.
const MOST_BYTES: u64 = 16 << 20;
