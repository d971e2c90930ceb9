//! The last answer of each session in one shard, so that a repeated request takes effect once.
//!
//! The control group gives out the IDs of sessions in ascending order, and a shard first hears of a session with its
//! first write. When it has too many, it ends the one that has not written for the longest time. It remembers only the
//! greatest ID that has ended, and refuses all unknown sessions up to that one.

use crate::kv::{Outcome, Rejection};
use crate::replicated::size;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) struct Sessions {
    /// The number of each session's last request, with its answer and its key in `order`.
    pub(super) last: BTreeMap<u64, (u64, Arc<Outcome>, u64)>,
    /// The sessions in the order of their last requests.
    order: BTreeMap<u64, u64>,
    /// All unknown sessions before this one may have ended.
    first: u64,
    /// The size of the answers.
    bytes: u64,
}

impl Sessions {
    /// Returns the answer to a request that must not be executed, because it was before or may have been.
    pub(super) fn answer(&self, (session, number): (u64, u64)) -> Option<Outcome> {
        match self.last.get(&session) {
            Some((last, outcome, _)) if *last == number => Some(Outcome::clone(outcome)),
            Some((last, ..)) => (*last > number).then_some(Err(Rejection::SessionExpired)),
            None => (session < self.first).then_some(Err(Rejection::SessionExpired)),
        }
    }

    pub(super) fn record(&mut self, (session, number): (u64, u64), outcome: Arc<Outcome>) {
        self.bytes += size(&outcome);
        let position = self.order.last_key_value().map_or(0, |(latest, _)| latest + 1);
        self.order.insert(position, session);
        if let Some((_, old, position)) = self.last.insert(session, (number, outcome, position)) {
            self.bytes -= size(&old);
            self.order.remove(&position);
        }
        while (self.last.len() > MOST || self.bytes > MOST_BYTES)
            && let Some((_, idle)) = self.order.pop_first()
        {
            self.bytes -= self.last.remove(&idle).map_or(0, |(_, outcome, _)| size(&outcome));
            self.first = self.first.max(idle.saturating_add(1));
        }
    }
}

const MOST: usize = 4_096;
/// The limit for all answers. It has room for the largest one.
const MOST_BYTES: u64 = 16 << 20;
